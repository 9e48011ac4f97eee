package realsystem

import (
	"context"
	"os"

	"github.com/torture-harness/torture/checker"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets"
)

// OwnWorkload names the workload whose operations come from a generator program.
const OwnWorkload = "own"

// OfSystem returns the target of a user's system. If s has a generator, its only workload is
// OwnWorkload. That has a read in place of its operations, and no verdict, until package ownwork
// connects it to the programs.
func OfSystem(s system.System) targets.Target {
	t := targets.OfSystem(s)
	t.SendsLastWrites = true
	if u, ok := DatabaseOf(&s); ok {
		return servedBy(t, u)
	}
	if s.Generator == nil {
		return t
	}
	unjudged := checker.Func(func(context.Context, histories.History) checker.Result {
		return checker.Result{Checker: kinds.Judge, Why: "no program has judged the generator's operations: pass --judge to run or to check"}
	})
	read := gen.Op{F: "read"}
	t.Workloads = []targets.Workload{{
		Name: OwnWorkload, Doc: "the operations of a generator program", Requests: []system.Request{},
		Ops: func(targets.Params) gen.Generator { return gen.Of(read) },
		Final: func(targets.Params, string) []targets.FinalOp {
			return []targets.FinalOp{{Op: read, Refusal: string(system.NotLeader)}}
		},
		Checker: func(targets.Params) checker.Checker { return unjudged },
	}}
	t.Promises = []targets.Promise{{Workload: OwnWorkload, Guarantee: "that of the judge", Under: t.Faults}}
	return t
}

// Program returns the program that runs a shell command in the working directory, or nil for "".
func Program(command string) (*system.Program, error) {
	if command == "" {
		return nil, nil
	}
	dir, err := os.Getwd()
	return &system.Program{Command: command, Dir: dir}, err
}

// JudgeOf returns the judge program of s, or nil. s may be nil.
func JudgeOf(s *system.System) *system.Program {
	if s == nil {
		return nil
	}
	return s.Judge
}

// GeneratorOf returns the generator program of s, or nil. s may be nil.
func GeneratorOf(s *system.System) *system.Program {
	if s == nil {
		return nil
	}
	return s.Generator
}
