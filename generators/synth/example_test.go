package synth_test

import (
	"context"
	"fmt"
	"log"

	"github.com/torture-harness/torture/checker/txn"
	"github.com/torture-harness/torture/generators/synth"
)

// A simulated database produces a history with a planted write skew.
func ExampleHistory() {
	o, err := synth.Defaults("list-append")
	if err != nil {
		log.Fatal(err)
	}
	o.Calls, o.Anomaly = 100, "G2-item"
	h, err := synth.History(o)
	if err != nil {
		log.Fatal(err)
	}
	result := txn.ListAppend(txn.Options{}).Check(context.Background(), h)
	fmt.Println(result.Verdict, result.Anomalies[0].Kind)
	// Output: invalid G2-item
}
