package txn

import (
	"context"
	"errors"
	"fmt"
	"maps"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/exact"
	start "github.com/torture-harness/torture/checker/internal/initial"
	"github.com/torture-harness/torture/checker/internal/option"
	"github.com/torture-harness/torture/histories"
)

// Options says what a database promises, and what else is known about it. The zero Options
// demand strict serializability.
type Options struct {
	// Model is the consistency model that must hold: one of Models, or an alias such as PL-SI.
	Model string
	// Models are further models that must hold. If Model is empty and Models is nil, the
	// model is strict-serializable.
	Models []string
	// Anomalies are prohibited under any model, with all that imply them: G1 prohibits G1a.
	Anomalies []string
	// Lattice is "extended", the default, or "elle". With "elle" the checker knows only Elle's
	// anomalies and models, and infers no order of versions from the model.
	Lattice string
	// Instant means that a completion without an invocation took no time. Otherwise such a
	// transaction is not ordered by real time, as in Elle.
	Instant bool
	// Timestamps means that completions have the fields start-ts and commit-ts, by which the
	// database isolates snapshots.
	Timestamps bool
	// Budget is the number of times that a search may pass over the history; 0 means 256. Only
	// the searches for G-single, for violations of causality and for an order of the writes can
	// exceed it.
	Budget int
	// Exact demands a proof under the Lattice "elle" too, so that the verdict is Unknown where it
	// would be Valid with Result.Unproven. The extended lattice always demands a proof.
	Exact bool

	// EachList means that the models hold only for each list by itself. RWRegister ignores it.
	EachList bool
	// Sources order the values of a register. ListAppend ignores them.
	Sources

	init  start.Values
	exact exact.Option
}

// exactness returns whether a valid verdict needs a proof. A caller that chooses Elle's lattice asks for Elle's verdict.
func (o Options) exactness() exact.Option {
	if o.Lattice == "elle" && o.exact.Exact == nil {
		return exact.Option{Exact: &o.Exact}
	}
	return o.exact
}

// namesGoal reports whether the user has chosen what to check. The default model asks for real time only where a history has it.
func (o Options) namesGoal() bool { return o.Model != "" || len(o.Models)+len(o.Anomalies) > 0 }

// Sources are facts that order the values of each register. The checker trusts them.
type Sources struct {
	// WFRKeys means that a transaction's write follows the value that it read.
	WFRKeys bool `json:"wfr-keys"`
	// SequentialKeys means that each process sees the values of a key in their order.
	SequentialKeys bool `json:"sequential-keys"`
	// LinearizableKeys means that all processes together see them in their order, in real time.
	LinearizableKeys bool `json:"linearizable-keys"`
	// TxnOrder has a number for the index of a transaction's completion. Later commits have
	// greater numbers.
	TxnOrder map[int]int64 `json:"txn-order"`
	// Versions means that completions have the field version: a number for all writes of the
	// transaction, or an array with one for each micro-operation.
	Versions bool `json:"versions"`
}

// flags are the Options of both checkers, as --option names them.
type flags struct {
	Model      string       `json:"model"`
	Models     option.Names `json:"models"`
	Anomalies  option.Names `json:"anomalies"`
	Lattice    string       `json:"lattice"`
	Instant    *bool        `json:"instant"`
	Timestamps bool         `json:"timestamps"`
	Budget     int          `json:"budget"`
	Exact      *bool        `json:"exact"`
	start.Option
}

func (f flags) options() Options {
	return Options{
		Model: f.Model, Models: f.Models, Anomalies: f.Anomalies, Lattice: f.Lattice,
		Instant: f.Instant != nil && *f.Instant, Timestamps: f.Timestamps, Budget: f.Budget, init: f.Init, exact: exact.Option{Exact: f.Exact},
	}
}

type listFlags struct {
	flags
	EachList bool `json:"each-list"`
}

func (f listFlags) all() Options {
	o := f.options()
	o.EachList = f.EachList
	return o
}

type registerFlags struct {
	flags
	Sources
}

func (f registerFlags) all() Options {
	o := f.options()
	o.Sources = f.Sources
	return o
}

const initialValues = "the initial value of all keys, or an object with one for each key (default null)"

// describe adds the descriptions of the options of both checkers to own, and returns it.
func describe(own map[string]string) map[string]string {
	maps.Copy(own, map[string]string{
		"init":       initialValues,
		"model":      "the consistency model, from read-uncommitted to strict-serializable (default)",
		"models":     "several models, separated by commas; [] for none",
		"anomalies":  "further anomalies to prohibit, separated by commas",
		"lattice":    "extended (default), or elle for Elle's names and rules",
		"instant":    "true if completions without an invocation are ordered by real time",
		"timestamps": "true if completions have the fields start-ts and commit-ts of snapshot isolation",
		"budget":     "how often a search may pass over the history (default 256)",
		"exact":      exact.Doc,
	})
	return own
}

func newListAppend(o Options) (checker.Checker, error) {
	return newChecker(declareListAppend(), o, true)
}

func newAppends(f listFlags) (checker.Checker, error) {
	o := f.all()
	o.Instant = f.Instant == nil || *f.Instant
	return newChecker(declareAppends(), o, true)
}

func newRWRegister(o Options) (checker.Checker, error) {
	o.EachList = false
	return newChecker(declareRWRegister(), o, false)
}

func newChecker(d checker.Declaration, o Options, lists bool) (checker.Checker, error) {
	if o.Budget < 0 {
		return nil, fmt.Errorf("budget %d: want a positive number", o.Budget)
	}
	g, err := newGoal(o)
	if err != nil {
		return nil, err
	}
	if len(g.models) == 0 && len(o.Anomalies) == 0 {
		return nil, errors.New("nothing is prohibited: name a model or an anomaly")
	}
	return checker.Func(func(ctx context.Context, h histories.History) checker.Result {
		c := newCheck(ctx, d, o, g)
		c.followsSpread = true
		return c.judge(h, lists)
	}), nil
}

// orUnknown returns c, or a checker whose verdict is Unknown if err is not nil.
func orUnknown(c checker.Checker, err error) checker.Checker {
	if err == nil {
		return c
	}
	return checker.Func(func(context.Context, histories.History) checker.Result {
		return checker.Result{Checker: "txn", Why: err.Error()}
	})
}
