package txn

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/cycles"
	"github.com/torture-harness/torture/checker/internal/explain"
	"github.com/torture-harness/torture/checker/internal/spread"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/checker/reason"
)

// check is the state of one judgement.
type check struct {
	ctx  context.Context
	d    checker.Declaration
	o    Options
	goal goal
	*table

	orders        []order // known order of the values of registers, sorted by key, earlier and later
	orderStart    []int32 // where those of each key begin
	unordered     bool    // the order of some versions is not known
	cases         cases
	undecided     []string // prohibited kinds whose search exceeded its budget
	satisfied     []ban    // bans for which an order of the writes was found
	doubt         string   // why a valid verdict is no proof, with the remedy
	auxiliary     bool     // the check serves that of a weaker model, which tries the other models itself
	followsSpread bool     // the result is the checker's own, and so needs judgeSpread
	failure       error    // error of a search for an order
}

// budgetDefault is the value of Options.Budget that 0 stands for.
const budgetDefault = 256

func newCheck(ctx context.Context, d checker.Declaration, o Options, g goal) *check {
	o.Budget = cmp.Or(o.Budget, budgetDefault)
	return &check{ctx: ctx, d: d, o: o, goal: g, cases: cases{most: explain.Max(ctx)}}
}

// judge returns the result for h, whose objects are lists or else registers.
func (c *check) judge(h histories.History, lists bool) checker.Result {
	f := checker.Find(c.d)
	err := c.prepare(h, lists)
	f.Looked(c.looksAt(lists))
	if err != nil {
		return f.Unknown(err)
	}
	if lists {
		c.judgeLists()
	} else {
		c.judgeRegisters()
	}
	if model := c.provenStronger(); model != "" {
		c.doubt, c.undecided, f.Stats["follows-from"] = "", nil, model
	}
	c.dropImpliedPrefixCycles()
	kinds := slices.DeleteFunc(slices.Clone(c.cases.kinds), func(kind string) bool { return c.goal.implies[kind] == nil })
	for _, kind := range kinds {
		if !c.goal.prohibited[kind] {
			f.Permit(kind)
		}
	}
	c.skip(f)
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

// judgeLists looks for cycles, and then for an order of the appends that no read returned.
func (c *check) judgeLists() {
	c.reportCycles(c.findCycles(c.dependencies()))
	if c.invalid() {
		return
	}
	if r := c.searchOrders(); r != nil {
		c.report(r)
	}
}

// judgeRegisters looks for cycles with the orders of values that are known, and then for an order
// of all values. If it finds none, saturation may still explain why. That shows many anomalies,
// each with a single cycle, whereas a refutation is one anomaly with many cycles.
//
// The search of a whole long history takes the most memory, so segments and saturation precede it.
// An order of the segments is serial, and leaves no cycle to report, not even a permitted one.
func (c *check) judgeRegisters() {
	triesSegments := c.suitsSegments() && len(c.staleWindows()) == 0 // a stale read excludes a serial order
	if triesSegments && c.orderedInSegments(narrow) {
		return
	}
	c.reportCycles(c.findCycles(c.dependencies()))
	a, assumed := c.assumption()
	if c.suitsSegments() {
		if triesSegments && c.orderedInSegments(wide) {
			return
		}
		if assumed {
			c.saturate(a, nil).report()
		}
	}
	var refuted *refutation
	if !c.invalid() {
		refuted = c.searchOrders()
	}
	proven := !c.invalid() && refuted == nil && c.doubt == ""
	saturates := assumed && c.unordered && !proven
	// Real time orders transactions that are far apart, so saturation misses little there.
	if !c.cyclic() && (!saturates || a.level < cycles.RealtimeLevel) {
		c.decideVisibility()
	}
	if saturates && !c.cyclic() {
		c.saturate(a, refuted).report()
	}
	if refuted != nil && !c.cyclic() {
		c.report(refuted)
	}
	if c.doubt != "" { // c.doubt already says that the verdict is no proof, so an undecided axiom adds nothing
		c.undecided = slices.DeleteFunc(c.undecided, isAxiom)
	}
	// In a short history, such as an excerpt, it is cheap to look for the gravest name everywhere.
	if saturates && c.cyclic() && len(c.txns) <= windowSize {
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
	if c.table != nil && c.untimed && !c.o.namesGoal() {
		what = "strong-session-serializable"
	} else if what == "strict-serializable" {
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

// skip lists what the checker did not judge. It sets c.doubt if no rule looks for a phenomenon of the
// goal's models.
func (c *check) skip(f *checker.Findings) {
	untested := c.untested()
	for _, phenomenon := range untested {
		f.Skipped(phenomenon)
	}
	if c.split {
		f.Skipped(reason.CyclesOfLists)
	}
	ignoresReads := c.goal.prohibited["G0"] && !c.invalid() && c.cases.has(func(kind string) bool { return kind == "incompatible-order" })
	if ignoresReads {
		f.Skipped("cycles in the order of reads that contradict the longest read of their list")
	}
	lacksTimes := c.untimed && c.goal.prohibited["G0-realtime"]
	if lacksTimes {
		f.Skipped("real-time order of completions without an invocation (--option instant=true takes the order of the file)")
	}
	switch {
	case c.doubt == "" || c.invalid():
	case c.lists:
		f.Skipped("cycles that depend on the order of appends that no read returned")
	default:
		f.Skipped(reason.CyclesOfWrites)
	}
	if len(untested) > 0 && c.doubt == "" {
		c.doubt = "the checker does not look for " + strings.Join(untested, ", or for ") + c.goal.remedy()
	}
	if ignoresReads && c.doubt == "" {
		c.doubt = "reads of a list contradict each other, so the order of its appends is not known. The model read-committed forbids such reads"
	}
	if lacksTimes && c.doubt == "" && c.o.namesGoal() {
		c.doubt = "transactions without an invocation have no real-time order. If they took no time, pass --option instant=true. Otherwise choose a model without real time"
	}
}

// untested returns the phenomena of the goal's models that no rule looks for, unless a stronger
// model is proven to hold.
func (c *check) untested() (phenomena []string) {
	for _, model := range c.goal.models {
		if phenomenon, stronger := c.goal.untested(model); phenomenon != "" && !c.proves(stronger) {
			phenomena = append(phenomena, phenomenon)
		}
	}
	return phenomena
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
	f.Vacuous(spread.Transactions.Unserved(c.h))
	switch {
	case c.ctx.Err() != nil:
		f.Undecided(c.ctx.Err().Error())
	case c.failure != nil:
		f.Undecided(reason.Independent(f.Stats, c.failure.Error()))
	case len(c.undecided) > 0:
		f.Undecided(reason.Independent(f.Stats, "the search for "+plural.List(c.undecided, "and")+" "+c.exceeded()))
	case c.reads == 0:
		f.Vacuous("no " + strings.TrimSuffix(objects, "s") + " was read")
	case !c.readsWrittenKey():
		f.Vacuous("no " + strings.TrimSuffix(objects, "s") + " was both written and read")
	}
	if v := f.Result().Verdict; c.followsSpread && (v == checker.Valid || v == checker.Vacuous) {
		c.judgeSpread(f)
	}
	r := c.o.exactness().Result(f, c.doubt)
	if len(files) > 0 {
		r.Files = files
	}
	return r
}

// readsWrittenKey reports whether a read that counts is of a key that some transaction tried to write, or that
// has an initial value.
func (t *table) readsWrittenKey() bool {
	writes := func(m int32) bool { return t.mops[m].is(isWrite) }
	reads := func(m int32) bool { return !writes(m) && t.about[t.mops[m].txn].answered }
	for key := range int32(len(t.keys)) {
		if (t.inits[key] != nil || slices.ContainsFunc(t.onKey(key), writes)) && slices.ContainsFunc(t.onKey(key), reads) {
			return true
		}
	}
	return false
}
