package store_test

import (
	"fmt"
	"log"
	"strings"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
)

// Read recognises the format of a history, here the EDN of Jepsen.
func ExampleRead() {
	const events = `{:process 0, :type :invoke, :f :read} {:process 0, :type :ok, :f :read, :value 7}`
	h, info, err := store.Read(strings.NewReader(events), "history.edn", histories.ReadOptions{})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(info.Format, h.Len(), string(h.Value(1)))
	// Output: edn 2 7
}
