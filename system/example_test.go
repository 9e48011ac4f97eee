package system_test

import (
	"errors"
	"fmt"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/system"
)

// The error of a client decides whether its operation may have taken effect.
func ExampleComplete() {
	write := histories.Op{Type: histories.Invoke, F: "write", Value: histories.Encode(7)}
	for _, err := range []error{nil, system.ErrNoEffect, errors.New("connection reset")} {
		done, _ := system.Complete(write, 7, err)
		fmt.Println(done.Type)
	}
	// Output:
	// ok
	// fail
	// info
}
