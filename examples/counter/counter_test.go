package main

import (
	"testing"

	"github.com/torture-harness/torture"
)

func TestCounter(t *testing.T) { torture.Hunt(t, target, torture.Options{}) }

func TestAllExecutions(t *testing.T) {
	torture.Explore(t, target, torture.ExploreOptions{Nodes: 2, Exhaustive: true})
}
