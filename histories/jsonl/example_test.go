package jsonl_test

import (
	"log"
	"os"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/jsonl"
)

func ExampleWrite() {
	h, err := histories.Of(
		histories.Op{Index: 0, Type: histories.Invoke, F: "read"},
		histories.Op{Index: 1, Type: histories.OK, F: "read", Value: histories.Encode(7)},
	)
	if err != nil {
		log.Fatal(err)
	}
	err = jsonl.Write(os.Stdout, h)
	if err != nil {
		log.Fatal(err)
	}
	// Output:
	// {"index":0,"time":0,"process":0,"type":"invoke","f":"read"}
	// {"index":1,"time":0,"process":0,"type":"ok","f":"read","value":7}
}
