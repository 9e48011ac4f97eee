package primary_test

import (
	"context"
	"fmt"
	"log"
	"strings"

	"github.com/torture-harness/torture/checker/pattern/primary"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
)

// A replica applies another write than its primary.
func ExampleCheck() {
	const events = `
{"process":"n1","type":"info","f":"append","value":{"idx":1,"op":"w1"}}
{"process":"n2","type":"info","f":"apply","value":{"idx":1,"op":"w2"}}
`
	h, _, err := store.Read(strings.NewReader(events), "events.jsonl", histories.ReadOptions{})
	if err != nil {
		log.Fatal(err)
	}
	result := primary.Check(primary.Options{}).Check(context.Background(), h)
	fmt.Println(result.Verdict, result.Anomalies[0].Kind)
	// Output: invalid divergence
}
