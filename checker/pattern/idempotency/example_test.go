package idempotency_test

import (
	"context"
	"fmt"
	"log"
	"strings"

	"github.com/torture-harness/torture/checker/pattern/idempotency"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
)

// One request takes effect twice.
func ExampleCheck() {
	const events = `
{"process":0,"type":"invoke","f":"transfer","value":{"key":"k1","from":"a","to":"b","amount":5}}
{"process":"s","type":"info","f":"effect","value":{"key":"k1"}}
{"process":"s","type":"info","f":"effect","value":{"key":"k1"}}
{"process":0,"type":"ok","f":"transfer","value":{"key":"k1","from":"a","to":"b","amount":5},"reply":{"id":"x"}}
`
	h, _, err := store.Read(strings.NewReader(events), "events.jsonl", histories.ReadOptions{})
	if err != nil {
		log.Fatal(err)
	}
	result := idempotency.Check(idempotency.Options{}).Check(context.Background(), h)
	fmt.Println(result.Verdict, result.Anomalies[0].Kind)
	// Output: invalid duplicate-effect
}
