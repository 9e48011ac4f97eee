package histories_test

import (
	"fmt"
	"log"

	"github.com/torture-harness/torture/histories"
)

func ExampleHistory_Calls() {
	h, err := histories.Of(
		histories.Op{Index: 0, Type: histories.Invoke, F: "read"},
		histories.Op{Index: 1, Type: histories.OK, F: "read", Value: histories.Encode(7)},
	)
	if err != nil {
		log.Fatal(err)
	}
	for _, call := range h.Calls() {
		value, err := histories.Decode[int](call.Complete)
		fmt.Println(call.Invoke.F, value, err)
	}
	// Output: read 7 <nil>
}
