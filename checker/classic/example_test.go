package classic_test

import (
	"context"
	"fmt"
	"log"
	"strings"

	"github.com/torture-harness/torture/checker/classic"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
)

// Two clients get the same id.
func ExampleUniqueIDs() {
	const events = `
{"process":0,"type":"invoke","f":"generate"}
{"process":0,"type":"ok","f":"generate","value":7}
{"process":1,"type":"invoke","f":"generate"}
{"process":1,"type":"ok","f":"generate","value":7}
`
	h, _, err := store.Read(strings.NewReader(events), "events.jsonl", histories.ReadOptions{})
	if err != nil {
		log.Fatal(err)
	}
	result := classic.UniqueIDs().Check(context.Background(), h)
	fmt.Println(result.Verdict, result.Anomalies[0].Kind)
	// Output: invalid duplicated
}
