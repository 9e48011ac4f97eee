package broadcast_test

import (
	"context"
	"fmt"
	"log"
	"strings"

	"github.com/torture-harness/torture/checker/pattern/broadcast"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
)

// A node never delivers its own broadcast.
func ExampleCheck() {
	const events = `
{"process":"n1","type":"info","f":"bcast","value":{"id":"m1"}}
{"process":"n2","type":"info","f":"crash","value":{"kind":"kill"}}
`
	h, _, err := store.Read(strings.NewReader(events), "events.jsonl", histories.ReadOptions{})
	if err != nil {
		log.Fatal(err)
	}
	result := broadcast.Check(broadcast.Options{}).Check(context.Background(), h)
	fmt.Println(result.Verdict, result.Anomalies[0].Kind)
	// Output: invalid validity
}
