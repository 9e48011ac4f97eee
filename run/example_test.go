package run_test

import (
	"context"
	"fmt"
	"log"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/run"
	"github.com/torture-harness/torture/targets/total"
)

// A broadcast in total order survives a pause of one node.
func ExampleSimulate() {
	pause := nemesis.Fault{ID: "pause-1", Kind: nemesis.Pause, Targets: []string{"n2"}}
	faults := gen.Nemesis(gen.Seq(gen.Sleep(time.Second), gen.Of(nemesis.InjectOp(pause)), gen.Sleep(2*time.Second), gen.Of(nemesis.CureOp(pause))))
	h, result, err := run.Simulate(context.Background(), total.Target, store.Manifest{Seed: 1, TimeLimit: 4 * time.Second}, faults)
	if err != nil {
		log.Fatal(err)
	}
	for _, op := range h.All() {
		if op.Process.Nemesis() && op.Type == histories.OK {
			fmt.Printf("%s after %.0f s\n", op.F, op.Time.Duration().Seconds())
		}
	}
	fmt.Println(result.Verdict)
	// Output:
	// inject after 1 s
	// cure after 3 s
	// valid
}
