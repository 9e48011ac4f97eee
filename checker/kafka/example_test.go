package kafka_test

import (
	"context"
	"fmt"
	"log"
	"strings"

	"github.com/torture-harness/torture/checker/kafka"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
)

// A consumer polls a message whose send has failed.
func ExampleNew() {
	const events = `
{"process":0,"type":"invoke","f":"txn","value":[["send","t",1]]}
{"process":0,"type":"fail","f":"txn","value":[["send","t",[10,1]]]}
{"process":1,"type":"invoke","f":"poll","value":[["poll"]]}
{"process":1,"type":"ok","f":"poll","value":[["poll",{"t":[[10,1]]}]]}
`
	h, _, err := store.Read(strings.NewReader(events), "events.jsonl", histories.ReadOptions{})
	if err != nil {
		log.Fatal(err)
	}
	result := kafka.New(kafka.Options{}).Check(context.Background(), h)
	fmt.Println(result.Verdict, result.Anomalies[0].Kind)
	// Output: invalid G1a
}
