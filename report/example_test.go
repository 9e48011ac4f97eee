package report_test

import (
	"context"
	"fmt"
	"log"
	"strings"

	"github.com/torture-harness/torture/checker/linear"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/report"
)

// A read returns a value that nobody wrote.
func ExampleText() {
	h, err := histories.Of(
		histories.Op{Index: 0, Type: histories.Invoke, F: "read"},
		histories.Op{Index: 1, Type: histories.OK, F: "read", Value: histories.Encode(7)},
	)
	if err != nil {
		log.Fatal(err)
	}
	registers := linear.Linearizable(linear.Register(linear.RegisterOptions{}), linear.Options{})
	var text strings.Builder
	err = report.Text(&text, report.Input{File: "reads.jsonl", History: h, Result: registers.Check(context.Background(), h)})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(strings.Fields(text.String())[0])
	// Output: INVALID
}
