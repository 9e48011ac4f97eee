package commit_test

import (
	"context"
	"fmt"
	"log"
	"strings"

	"github.com/torture-harness/torture/checker/pattern/commit"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
)

// A transaction commits without the vote of each participant.
func ExampleCheck() {
	const events = `
{"process":"c","type":"info","f":"begin","value":{"tx":"t","participants":["p1","p2"]}}
{"process":"p1","type":"info","f":"vote","value":{"tx":"t","vote":"yes"}}
{"process":"p2","type":"info","f":"vote","value":{"tx":"t","vote":"no"}}
{"process":"c","type":"info","f":"decide","value":{"tx":"t","decision":"commit"}}
{"process":"p1","type":"info","f":"decide","value":{"tx":"t","decision":"commit"}}
`
	h, _, err := store.Read(strings.NewReader(events), "events.jsonl", histories.ReadOptions{})
	if err != nil {
		log.Fatal(err)
	}
	result := commit.Check(commit.Options{}).Check(context.Background(), h)
	fmt.Println(result.Verdict, result.Anomalies[0].Kind)
	// Output: invalid AC3-commit-without-unanimity
}
