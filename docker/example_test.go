package docker_test

import (
	"context"
	"fmt"

	"github.com/torture-harness/torture/docker"
)

// A test with torture.Run can skip itself on a machine without an engine.
func ExampleAvailable() {
	_, err := docker.Available(context.Background())
	if err != nil {
		fmt.Println("skipped:", err)
	}
}
