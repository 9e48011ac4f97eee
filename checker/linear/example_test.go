package linear_test

import (
	"context"
	"fmt"
	"log"
	"strings"

	"github.com/torture-harness/torture/checker/linear"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
)

// A read returns a value that a completed write has replaced.
func ExampleLinearizable() {
	const events = `
{"process":0,"type":"invoke","f":"write","value":1}
{"process":0,"type":"ok","f":"write","value":1}
{"process":0,"type":"invoke","f":"write","value":2}
{"process":0,"type":"ok","f":"write","value":2}
{"process":1,"type":"invoke","f":"read"}
{"process":1,"type":"ok","f":"read","value":1}
`
	h, _, err := store.Read(strings.NewReader(events), "events.jsonl", histories.ReadOptions{})
	if err != nil {
		log.Fatal(err)
	}
	result := linear.Linearizable(linear.Register(linear.RegisterOptions{}), linear.Options{}).Check(context.Background(), h)
	fmt.Println(result.Verdict, result.Anomalies[0].Kind)
	// Output: invalid stale-read
}
