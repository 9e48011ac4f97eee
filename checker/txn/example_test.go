package txn_test

import (
	"context"
	"fmt"
	"log"
	"strings"

	"github.com/torture-harness/torture/checker/txn"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
)

// Two transactions read each other's appends.
func ExampleListAppend() {
	const events = `
{"process":0,"type":"invoke","f":"txn","value":[["append","p",1],["r","q",null]]}
{"process":1,"type":"invoke","f":"txn","value":[["append","q",1],["r","p",null]]}
{"process":0,"type":"ok","f":"txn","value":[["append","p",1],["r","q",[1]]]}
{"process":1,"type":"ok","f":"txn","value":[["append","q",1],["r","p",[1]]]}
`
	h, _, err := store.Read(strings.NewReader(events), "events.jsonl", histories.ReadOptions{})
	if err != nil {
		log.Fatal(err)
	}
	result := txn.ListAppend(txn.Options{}).Check(context.Background(), h)
	fmt.Println(result.Verdict, result.Anomalies[0].Kind)
	// Output: invalid G1c
}
