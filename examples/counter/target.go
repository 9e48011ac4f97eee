package main

import (
	"context"

	"github.com/torture-harness/torture/checker"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/node"
	"github.com/torture-harness/torture/targets"
)

var faults = []nemesis.Kind{nemesis.Partition, nemesis.Kill, nemesis.Power, nemesis.Duplicate, nemesis.Reorder}

var target = targets.Target{
	Name:     "counter",
	Doc:      "A counter that only grows, to which every node adds.",
	Source:   "Shapiro et al.: A comprehensive study of Convergent and Commutative Replicated Data Types, INRIA 2011",
	Nodes:    []targets.Role{{Name: "replica", Doc: "adds and reads", Count: 3, Grows: true, New: newCounter}},
	Messages: node.Messages(sums{}),
	Faults:   faults,
	Checkers: checker.Registry{total()},
	Workloads: []targets.Workload{{
		Name: "add",
		Doc:  "additions of 1, and now and then a read",
		Ops: func(targets.Params) gen.Generator {
			return gen.MixWeighted(
				gen.Weighted{Weight: 9, Generator: gen.Repeat(gen.Once("add", 1))},
				gen.Weighted{Weight: 1, Generator: gen.Repeat(gen.Once("read", nil))})
		},
		Menu: func(targets.Params, string, int) []gen.Op {
			return []gen.Op{{F: "add", Value: histories.Encode(1)}, {F: "read"}}
		},
		Final:   targets.Asked(gen.Op{F: "read"}),
		Checker: func(targets.Params) checker.Checker { return checker.Func(check) },
	}},
	Promises: []targets.Promise{{Workload: "add", Guarantee: "in the end every node has counted each addition, once", Under: faults}},
	Bugs: []targets.Bug{{
		Name: "answers-early", Doc: "A node answers before an addition is on its disk, and forgets it when the power fails.",
		Workload: "add", Under: []nemesis.Kind{nemesis.Power}, Anomalies: []string{"lost"}, Within: 50,
	}},
}

// total declares the checker. It is a function because a variable and check would refer
// to each other.
func total() checker.Declaration {
	return checker.Declaration{
		Name:  "total",
		Doc:   "what is read is what was added",
		Kinds: []string{"lost", "invented"},
		Looks: "reads against the additions before them",
	}
}

// check compares each read with the additions before it. A read shows no more than was
// attempted until then. After the last fault it shows no less than was acknowledged.
func check(_ context.Context, h histories.History) checker.Result {
	f := checker.Find(total())
	attempted, acknowledged, last := 0, 0, 0
	for i, op := range h.All() {
		if !op.Process.Client() {
			continue
		}
		n, err := histories.Decode[int](op)
		if err != nil {
			return f.Unknown(err)
		}
		switch {
		case op.F == "add" && op.Type == histories.Invoke:
			attempted += n
		case op.F == "add" && op.Type == histories.OK:
			acknowledged, last = acknowledged+n, i
		case op.F == "read" && op.Type == histories.OK && n > attempted:
			f.Addf("invented", []int{i}, "op %d read %d, but additions sum up to only %d", i, n, attempted)
		case op.F == "read" && op.Type == histories.OK && op.Final && n < acknowledged:
			f.Addf("lost", []int{last, i}, "op %d read %d at the end, but by op %d additions of %d were acknowledged", i, n, last, acknowledged)
		}
	}
	return f.Result()
}
