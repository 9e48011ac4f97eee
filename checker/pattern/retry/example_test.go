package retry_test

import (
	"context"
	"fmt"
	"log"
	"strings"

	"github.com/torture-harness/torture/checker/pattern/retry"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
)

// A call is repeated after its success.
func ExampleCheck() {
	const events = `
{"process":"c1","type":"info","f":"attempt","value":{"call":"a","n":0},"time":0}
{"process":"c1","type":"info","f":"attempt-end","value":{"call":"a","n":0,"result":"ok"},"time":10}
{"process":"c1","type":"info","f":"attempt","value":{"call":"a","n":1},"time":120}
{"process":"c1","type":"info","f":"attempt-end","value":{"call":"a","n":1,"result":"ok"},"time":130}
`
	h, _, err := store.Read(strings.NewReader(events), "events.jsonl", histories.ReadOptions{})
	if err != nil {
		log.Fatal(err)
	}
	result := retry.Check(retry.Options{}).Check(context.Background(), h)
	fmt.Println(result.Verdict, result.Anomalies[0].Kind)
	// Output: invalid retried-success
}
