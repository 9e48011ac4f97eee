package txn

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/cycles"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/kinds"
)

// check is the state of one judgement.
type check struct {
	ctx  context.Context
	d    checker.Declaration
	o    Options
	goal goal
	*table

	orders     []order // known order of the values of registers, sorted by key, earlier and later
	orderStart []int32 // where those of each key begin
	unordered  bool    // the order of some versions is not known
	cases      cases
	undecided  []string // prohibited kinds whose search exceeded its budget
}

func newCheck(ctx context.Context, d checker.Declaration, o Options, g goal) *check {
	o.Budget = cmp.Or(o.Budget, 256)
	return &check{ctx: ctx, d: d, o: o, goal: g}
}

// judge returns the result for h, whose objects are lists or else registers.
func (c *check) judge(h histories.History, lists bool) checker.Result {
	f := checker.Find(c.d)
	f.Looked(c.looksAt(lists))
	if err := c.prepare(h, lists); err != nil {
		return f.Unknown(err)
	}
	if lists {
		c.reportCycles(c.findCycles(c.dependencies()))
	} else {
		c.judgeRegisters()
	}
	c.dropImpliedPrefixCycles()
	kinds := slices.DeleteFunc(slices.Clone(c.cases.kinds), func(kind string) bool { return c.goal.implies[kind] == nil })
	for _, kind := range kinds {
		if !c.goal.prohibited[kind] {
			f.Permit(kind)
		}
	}
	c.skip(f, len(kinds) > 0)
	r := c.result(f, kinds, func(kind string) string { return kind })
	r.Not, r.AlsoNot = c.goal.ruledOut(kinds)
	return r
}

// prepare loads h, and finds the anomalies that need no graph.
func (c *check) prepare(h histories.History, lists bool) (err error) {
	if c.table, err = load(h, lists, c.o); err != nil {
		return err
	}
	if err := c.analyseKeys(); err != nil {
		return err
	}
	c.reportUprooted()
	if c.o.Timestamps {
		if err := c.checkTimestamps(); err != nil {
			return err
		}
	}
	if !lists {
		return c.orderValues()
	}
	return nil
}

// judgeRegisters looks for cycles, first with the orders of values that are known, then with
// those that the goal implies.
func (c *check) judgeRegisters() {
	a, assumed := c.assumption()
	if !assumed || !c.unordered {
		c.reportCycles(c.findCycles(c.dependencies()))
		if !c.cyclic() {
			c.decideVisibility()
		}
		return
	}
	s := c.saturate(a)
	inferred := sync.OnceValue(func() []cycles.Cycle {
		b := c.dependencies()
		s.addTo(b)
		return c.findCycles(b).Cycles
	})
	// A valid history needs only the larger graph, and most invalid ones only the smaller.
	if slices.Contains(s.contradicted, true) || len(inferred()) > 0 {
		c.reportCycles(c.findCycles(c.dependencies()))
	}
	// Real time orders transactions that are far apart, so saturation misses little there.
	if !c.cyclic() && a.level < cycles.RealtimeLevel {
		c.decideVisibility()
	}
	if !c.cyclic() {
		s.report(inferred())
	}
	// In a short history, such as an excerpt, it is cheap to look for the gravest name everywhere.
	if c.cyclic() && len(c.txns) <= windowSize {
		c.nameVisibility(nil)
	}
}

func (c *check) invalid() bool {
	return c.cases.has(func(kind string) bool { return c.goal.prohibited[kind] })
}

// cyclic reports whether a prohibited cycle was found.
func (c *check) cyclic() bool {
	return c.cases.has(func(kind string) bool { return c.goal.prohibited[kind] && kinds.IsCycle(kind) })
}

// implied reports whether an anomaly was found that counts as kind.
func (c *check) implied(kind string) bool {
	return c.cases.has(func(found string) bool { return c.goal.implies[found][kind] })
}

// dropImpliedPrefixCycles removes prefix cycles if other anomalies rule out weaker models.
func (c *check) dropImpliedPrefixCycles() {
	for _, suffix := range []string{"", "-process"} {
		if c.implied("causality-violation"+suffix) || c.implied("G1"+suffix) && len(c.o.Anomalies) == 0 {
			c.cases.kinds = slices.DeleteFunc(c.cases.kinds, func(kind string) bool { return kind == "prefix-cycle"+suffix })
		}
	}
}

func (c *check) looksAt(lists bool) string {
	what := c.goal.phrase(c.o.Anomalies)
	if what == "strict-serializable" {
		what = "strict serializability"
	}
	switch {
	case c.o.EachList:
		return what + " per list"
	case lists:
		return what + " of transactions on lists"
	}
	return what + " of transactions on registers"
}

// skip lists what the checker did not judge. anomalous means that it found any anomaly.
func (c *check) skip(f *checker.Findings, anomalous bool) {
	for _, phenomenon := range c.goal.untested() {
		f.Skipped(phenomenon)
	}
	if c.split {
		f.Skipped("cycles over several lists")
	}
	if c.untimed && c.goal.prohibited["G0-realtime"] {
		f.Skipped("real-time order of completions without an invocation (--option instant=true takes the order of the file)")
	}
	switch prohibited := c.goal.prohibited; {
	case !c.unordered || c.invalid():
	case !c.lists && (prohibited["G-single-item"] || prohibited["prefix-cycle"] || prohibited["G0-process"] && !prohibited["causality-violation-process"] || !c.goal.extends()):
		f.Skipped("cycles that depend on an order of writes which the history leaves open")
	case c.lists && anomalous && (prohibited["G-single-item"] || prohibited["prefix-cycle"]) && !prohibited["G2-item"]:
		// Where all cycles are prohibited, or there is none, any topological order fits them.
		f.Skipped("cycles that depend on the order of appends that no read returned")
	}
}

// result explains the cases of the kinds, under the names that rename gives them.
func (c *check) result(f *checker.Findings, kinds []string, rename func(kind string) string) checker.Result {
	files := map[string][]byte{}
	for _, kind := range kinds {
		found, name := c.cases.byKind[kind], rename(kind)
		for i, pending := range found.kept {
			p := &proof{check: c}
			pending.tell(p)
			a := p.anomaly(name)
			if i == 0 && len(p.cycle) > 0 {
				a.File = kind + ".dot"
				files[a.File] = p.drawing(name)
			}
			f.Add(a)
		}
		f.Omit(name, found.count-len(found.kept))
	}
	objects := "registers"
	if c.lists {
		objects = "lists"
	}
	f.Stats[objects], f.Stats["reads"], f.Stats["transactions"] = len(c.keys), c.reads, len(c.txns)
	switch {
	case c.ctx.Err() != nil:
		f.Undecided(c.ctx.Err().Error())
	case len(c.undecided) > 0:
		f.Undecided(fmt.Sprintf("the search for %s exceeded its budget. Raise it with --option budget=%d", strings.Join(c.undecided, " and "), 16*c.o.Budget))
	case c.reads == 0:
		f.Vacuous("no " + strings.TrimSuffix(objects, "s") + " was read")
	case c.writes == 0:
		f.Skipped("isolation of writes: no transaction tried one")
	}
	r := f.Result()
	if len(files) > 0 {
		r.Files = files
	}
	return r
}
