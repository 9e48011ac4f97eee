package raft_test

import (
	"context"
	"fmt"
	"log"
	"strings"

	"github.com/torture-harness/torture/checker/pattern/raft"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
)

// Two nodes lead in the same term.
func ExampleCheck() {
	const events = `
{"process":"n1","type":"info","f":"leader","value":{"term":1}}
{"process":"n2","type":"info","f":"leader","value":{"term":1}}
`
	h, _, err := store.Read(strings.NewReader(events), "events.jsonl", histories.ReadOptions{})
	if err != nil {
		log.Fatal(err)
	}
	result := raft.Check(raft.Options{}).Check(context.Background(), h)
	fmt.Println(result.Verdict, result.Anomalies[0].Kind)
	// Output: invalid two-leaders-in-term
}
