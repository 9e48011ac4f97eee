package chain_test

import (
	"context"
	"fmt"
	"log"
	"strings"

	"github.com/torture-harness/torture/checker/pattern/chain"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
)

// A node that is not the tail answers a client.
func ExampleCheck() {
	const events = `
{"process":"cfg","type":"info","f":"chain","value":{"epoch":1,"chain":["h","t"]}}
{"process":"h","type":"info","f":"append","value":{"epoch":1,"seq":1,"op":"w1"}}
{"process":"h","type":"info","f":"answer","value":{"epoch":1}}
`
	h, _, err := store.Read(strings.NewReader(events), "events.jsonl", histories.ReadOptions{})
	if err != nil {
		log.Fatal(err)
	}
	result := chain.Check(chain.Options{}).Check(context.Background(), h)
	fmt.Println(result.Verdict, result.Anomalies[0].Kind)
	// Output: invalid answer-not-at-tail
}
