package classic

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/initial"
	"github.com/torture-harness/torture/checker/internal/number"
	"github.com/torture-harness/torture/checker/internal/spread"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/kinds"
)

// CausalReverse returns a checker of the operations write(v), which inserts a row, and
// read() → [v, …], which returns all rows in one transaction. It reports
//
//	missing-predecessor  a read returned a value, but lacked one whose write had succeeded
//	                     before the value's write began
//	aborted-read         a read returned a value whose write failed
//	unexpected           a read returned a value that no client had written
//
// A serializable database may have missing predecessors, a strictly serializable one may not.
func CausalReverse() checker.Checker { return causalReverseFrom(initial.Option{}) }

func causalReverseFrom(o initial.Option) checker.Checker {
	return checker.Func(func(ctx context.Context, h histories.History) checker.Result {
		c := causalReverse{check: begin(ctx, declareCausalReverse(), h).from(o)}
		if err := c.objects(c.judge, "write", "read"); err != nil {
			return c.Unknown(err)
		}
		c.Stats["acknowledged"], c.Stats["reads"] = c.acknowledged, c.reads
		c.Skipped("whether reads are stale")
		spread.Collections(h, "write", "read").From(o.Init).Stalled(h).Report(c)
		if !c.sawValue {
			c.Vacuous("no read returned a value")
		}
		return c.Result()
	})
}

func declareCausalReverse() checker.Declaration {
	return checker.Declaration{
		Name:    "causal-reverse",
		Doc:     "a read that returns a write also returns those that succeeded before it began: write v, read → [v, …]",
		Kinds:   kinds.Names("causal-reverse"),
		Looks:   "each read against the real-time order of the writes",
		New:     checker.Bind(causalReverseFrom),
		Options: map[string]string{"init": "the values of the initial rows, which are not judged"},
		Example: "--option init=[1,2]",
	}
}

type causalReverse struct {
	*check
	acknowledged, reads int
	sawValue            bool
	seen                number.Marks
}

func (c *causalReverse) judge(calls []histories.Span) error {
	w, err := c.readWrites(calls)
	if err != nil {
		return err
	}
	var acked []int32 // values, in the order in which their writes succeeded
	for id, v := range w.of {
		if v.acked != never {
			acked = append(acked, int32(id))
		}
	}
	slices.SortFunc(acked, func(a, b int32) int { return cmp.Compare(w.of[a].acked, w.of[b].acked) })
	c.acknowledged += len(acked)
	for _, s := range calls {
		if c.h.F(s.Begin) == "read" && s.Outcome == histories.OK {
			if err := cmp.Or(c.interrupted(), c.read(s.End, w, acked)); err != nil {
				return err
			}
		}
	}
	return nil
}

// read judges one read. The predecessors of a write are a prefix of acked, so those of
// the write that began last include all others.
func (c *causalReverse) read(op int, w *writes, acked []int32) error {
	c.reads++
	c.seen.Empty(len(w.of))
	newest := int32(none)
	written := len(w.of)
	err := c.elements(op, c.withoutInitial(func(value []byte) {
		c.sawValue = true
		id := w.id(value)
		switch v := w.of[id]; {
		case v.aborted(op):
			c.abortedRead(op, v.failed, w.Texts[id])
		case v.begin > op:
			c.Reportf("unexpected", []int{op}, c.Only(w.Texts[id]), "op %d read %s, which nobody had written", op, w.Texts[id])
		case newest == none || v.begin > w.of[newest].begin:
			newest = id
		}
		if int(id) < written {
			c.seen.Set(id)
		}
	}))
	if err != nil || newest == none {
		return err
	}
	later := w.of[newest]
	for _, id := range acked { // ends after at most as many steps as the read has values
		earlier := w.of[id].acked
		if earlier >= later.begin {
			break
		}
		if c.seen.Has(id) {
			continue
		}
		missing, visible := w.Texts[id], w.Texts[newest]
		c.Reportf("missing-predecessor", []int{earlier, later.op, op}, func(a *checker.Anomaly) {
			c.Only(visible)(a)
			a.Steps = []string{
				fmt.Sprintf("op %d wrote %s, and ended before op %d began", earlier, missing, later.op),
				fmt.Sprintf("op %d wrote %s before op %d read it", later.op, visible, op),
				fmt.Sprintf("op %d lacked %s, so it read before op %d wrote it", op, missing, earlier),
			}
		}, "op %d read %s without %s, although op %d had written %s before op %d began to write %s", op, visible, missing, earlier, missing, later.op, visible)
		break
	}
	return nil
}
