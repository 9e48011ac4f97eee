package breaker_test

import (
	"context"
	"fmt"
	"log"
	"strings"

	"github.com/torture-harness/torture/checker/pattern/breaker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
)

// A closed breaker refuses a call.
func ExampleCheck() {
	const events = `
{"process":"b","type":"info","f":"call","value":{"id":"a","decision":"reject"},"time":0}
`
	h, _, err := store.Read(strings.NewReader(events), "events.jsonl", histories.ReadOptions{})
	if err != nil {
		log.Fatal(err)
	}
	result := breaker.Check(breaker.Options{}).Check(context.Background(), h)
	fmt.Println(result.Verdict, result.Anomalies[0].Kind)
	// Output: invalid refused-when-closed
}
