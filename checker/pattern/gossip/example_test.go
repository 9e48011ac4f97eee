package gossip_test

import (
	"context"
	"fmt"
	"log"
	"strings"

	"github.com/torture-harness/torture/checker/pattern/gossip"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
)

// A deleted value returns.
func ExampleCheck() {
	const events = `
{"process":"n1","type":"info","f":"state","value":{"live":[["n1",1]]}}
{"process":"n1","type":"info","f":"tombstone","value":{"dots":[["n1",1]]}}
{"process":"n1","type":"info","f":"state","value":{"live":[]}}
{"process":"n1","type":"info","f":"state","value":{"live":[["n1",1]]}}
`
	h, _, err := store.Read(strings.NewReader(events), "events.jsonl", histories.ReadOptions{})
	if err != nil {
		log.Fatal(err)
	}
	result := gossip.Check(gossip.Options{}).Check(context.Background(), h)
	fmt.Println(result.Verdict, result.Anomalies[0].Kind)
	// Output: invalid resurrected-delete
}
