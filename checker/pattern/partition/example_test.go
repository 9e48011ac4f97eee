package partition_test

import (
	"context"
	"fmt"
	"log"
	"strings"

	"github.com/torture-harness/torture/checker/pattern/partition"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
)

// Two nodes own one shard in the same epoch.
func ExampleCheck() {
	const events = `
{"process":"n1","type":"info","f":"own","value":{"shard":"s","epoch":1}}
{"process":"n2","type":"info","f":"own","value":{"shard":"s","epoch":1}}
`
	h, _, err := store.Read(strings.NewReader(events), "events.jsonl", histories.ReadOptions{})
	if err != nil {
		log.Fatal(err)
	}
	result := partition.Check(partition.Options{}).Check(context.Background(), h)
	fmt.Println(result.Verdict, result.Anomalies[0].Kind)
	// Output: invalid two-owners
}
