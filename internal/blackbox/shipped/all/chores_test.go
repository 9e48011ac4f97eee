package all

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	checkers "github.com/torture-harness/torture/checker/all"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/checker/probe"
	"github.com/torture-harness/torture/internal/histories/jobs"
	"github.com/torture-harness/torture/internal/targets/workload"
	"github.com/torture-harness/torture/targets"
)

// This file declares chores: a copy of the workload jobs, with other names for the workload, its checker, its operations
// and its anomalies. Its generators and its checker translate to those of jobs, and all other code sees only the new names.

const chores = "chores"

// A dictionary translates names. It leaves other words as they are.
type dictionary map[string]string

// toChores keeps the alphabetical order of the operations, by which reports list them.
var toChores = dictionary{
	jobs.Name: chores, "read": "chore-list", jobs.Submit: "chore-start",
	jobs.Stalled: "idle-crew", "lost": "dropped-chore", "revived": "refused-chore", "unexpected": "unasked-chore", "applied-twice": "repeated-chore",
}

var toJobs = func() dictionary {
	d := dictionary{}
	for old, name := range toChores {
		d[name] = old
	}
	return d
}()

func (d dictionary) word(w string) string {
	if other, ok := d[w]; ok {
		return other
	}
	return w
}

func (d dictionary) words(ws []string) (translated []string) {
	for _, w := range ws {
		translated = append(translated, d.word(w))
	}
	return translated
}

func (d dictionary) op(op histories.Op) histories.Op {
	if op.Process.Client() {
		op.F = d.word(op.F)
	}
	return op
}

func (d dictionary) history(h histories.History) histories.History {
	var b histories.Builder
	for _, op := range h.All() {
		if err := b.Add(d.op(op)); err != nil {
			panic(err)
		}
	}
	return b.History().WithCompleteness(h.Completeness())
}

// declareChores adds the two rows of chores to the tables, until the test ends.
func declareChores(t *testing.T) {
	c := kinds.CheckerNamed(jobs.Name)
	c.Kinds, c.Operations.Ops, c.Causes = slices.Clone(c.Kinds), slices.Clone(c.Operations.Ops), maps.Clone(c.Causes)
	for i, k := range c.Kinds {
		c.Kinds[i].Name = toChores[k.Name]
	}
	for i, o := range c.Operations.Ops {
		c.Operations.Ops[i].Name = toChores[o.Name]
	}
	for cause, names := range c.Causes {
		c.Causes[cause] = strings.Join(toChores.words(strings.Fields(names)), " ")
	}
	t.Cleanup(kinds.AddForTest(chores, c))

	w := workload.Of("", jobs.Name)
	w.BuiltinOnly, w.Files.Checker, w.Files.Guesses = false, chores, chores // only package targets can make a workload built-in
	t.Cleanup(workload.AddForTest(chores, w))
}

// choresChecker returns the declaration of the checker chores.
func choresChecker() checker.Declaration {
	known := checkers.Checkers()
	d := known[slices.IndexFunc(known, func(d checker.Declaration) bool { return d.Name == jobs.Name })]
	d.Name, d.Kinds, d.Timely = chores, kinds.Names(chores), toChores.words(d.Timely)
	type options struct {
		ExactlyOnce bool `json:"exactly-once,omitempty"`
	}
	d.New = checker.Bind(func(o options) checker.Checker {
		c, err := known.ByName(jobs.Name, map[string]json.RawMessage{"exactly-once": histories.Encode(o.ExactlyOnce)})
		if err != nil {
			panic(err)
		}
		return judgingChores(d, c)
	})
	return d
}

// judgingChores returns a checker with the declaration d, which has the findings of c, a checker of jobs.
func judgingChores(d checker.Declaration, c checker.Checker) checker.Checker {
	return checker.Func(func(ctx context.Context, h histories.History) checker.Result {
		of, f := c.Check(ctx, toJobs.history(h)), checker.Find(d)
		if of.Truncated != nil {
			panic(fmt.Sprint("the copy cannot translate unlisted anomalies: ", of.Truncated))
		}
		for _, a := range of.Permitted {
			f.Permit(toChores[a.Kind])
		}
		for _, a := range slices.Concat(of.Anomalies, of.Permitted) {
			if a.Kind = toChores[a.Kind]; a.Excerpt != nil {
				a.Excerpt = slices.Clone(a.Excerpt)
				for i, op := range a.Excerpt {
					a.Excerpt[i] = toChores.op(op)
				}
			}
			f.Add(a)
		}
		switch of.Verdict {
		case checker.Unknown:
			f.Undecided(of.Why)
		case checker.Vacuous:
			f.Vacuous(of.Why)
		}
		r := f.Result()
		r.Stats, r.Checked, r.Unchecked = of.Stats, of.Checked, of.Unchecked
		return r
	})
}

// asChores is a generator of jobs under the names of chores.
type asChores struct{ gen.Generator }

func generatingChores(g gen.Generator) gen.Generator {
	if g == nil {
		return nil
	}
	return asChores{g}
}

func (c asChores) Op(ctx gen.Context) (*gen.Op, gen.Generator, histories.Time) {
	op, rest, at := c.Generator.Op(ctx)
	if op != nil {
		op = new(toChores.op(*op))
	}
	return op, generatingChores(rest), at
}

func (c asChores) Update(ctx gen.Context, event gen.Op) gen.Generator {
	return generatingChores(c.Generator.Update(ctx, toJobs.op(event)))
}

// withChores returns t with chores in the place of its workload jobs.
func withChores(t targets.Target) targets.Target {
	t.Workloads, t.Promises = slices.Clone(t.Workloads), slices.Clone(t.Promises)
	for i, p := range t.Promises {
		t.Promises[i].Workload = toChores.word(p.Workload)
	}
	w := &t.Workloads[slices.Index(t.WorkloadNames(), jobs.Name)]
	of := *w
	w.Name, w.Requests = chores, slices.Clone(of.Requests)
	for i, r := range w.Requests {
		w.Requests[i].F = toChores[r.F]
	}
	w.Ops = func(p targets.Params) gen.Generator { return generatingChores(of.Ops(p)) }
	w.CatchUp = func(p targets.Params) gen.Generator { return generatingChores(of.CatchUp(p)) }
	w.LastWrites = func(p targets.Params) gen.Generator { return generatingChores(of.LastWrites(p)) }
	w.Final = func(p targets.Params, node string) []targets.FinalOp {
		final := of.Final(p, node)
		for i := range final {
			final[i].F = toChores[final[i].F]
		}
		return final
	}
	w.Checker = func(p targets.Params) checker.Checker {
		return probe.Judging(judgingChores(choresChecker(), of.Checker(p)))
	}
	w.Clients = w.Checker
	return t
}
