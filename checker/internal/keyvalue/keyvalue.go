// Package keyvalue judges reads and writes of registers under the consistency models that know
// no real time: sequential consistency, the causal models, PRAM and the session guarantees.
// Unlike linearizability, these models do not hold key by key, so all keys are judged together.
//
// The reader turns a history into a table of operations. Each model has a function that judges
// this table, and explains each anomaly by a proof.
package keyvalue

import (
	"context"
	"fmt"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/initial"
	"github.com/torture-harness/torture/checker/internal/option"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/kinds"
)

// Name is the name of the checker.
const Name = "key-value"

// Additional fields of ops.
const (
	sessionField = "session"
	versionField = "version"
)

const (
	// defaultBudget is the value of Options.Budget that 0 stands for.
	defaultBudget = 256
	// budgetMax is the value of Options.Budget that greater ones count as, so that no product overflows.
	budgetMax = 1 << 30
)

// Options are the options of the checker. Declaration describes them.
type Options struct {
	Model  string       `json:"model"`
	Models option.Names `json:"models"`
	initial.Option
	Threads int `json:"threads"`
	Budget  int `json:"budget"`
}

// Declaration returns the declaration of the checker.
func Declaration() checker.Declaration {
	return checker.Declaration{
		Name:   Name,
		Doc:    "sequential or causal consistency, PRAM or session guarantees of reads and writes with unique values",
		Kinds:  kinds.Names(Name),
		Fields: []string{sessionField, versionField},
		New:    checker.BindChecked(New),
		Options: map[string]string{
			"model":   "sequential, causal (default), causal-memory, weak-causal, pram, or a session guarantee",
			"models":  "several models, separated by commas",
			"init":    "the initial value of all keys, or an object with one for each key (default null)",
			"threads": "N if process p continues its session as process p+N, as in Jepsen",
			"budget":  "how often a search may pass over the history (default 256)",
		},
		Example: "--option model=causal-memory",
	}
}

// New returns the checker, or an error that names an invalid option.
func New(o Options) (checker.Checker, error) {
	switch {
	case o.Threads < 0:
		return nil, fmt.Errorf("threads %d: want a positive number", o.Threads)
	case o.Budget < 0:
		return nil, fmt.Errorf("budget %d: want a positive number", o.Budget)
	case o.Budget == 0:
		o.Budget = defaultBudget
	}
	wanted, err := wantedBy(o)
	if err != nil {
		return nil, err
	}
	return checker.Func(func(ctx context.Context, h histories.History) checker.Result {
		c := &check{Findings: checker.Find(Declaration()), ctx: ctx, options: o, wanted: wanted}
		return c.judge(h)
	}), nil
}
