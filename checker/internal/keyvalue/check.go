package keyvalue

import (
	"context"
	"fmt"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/spread"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/checker/fact"
)

// check is the judgement of one history.
type check struct {
	*checker.Findings
	*table
	ctx     context.Context
	options Options
	wanted  []string // models that must hold

	doubt  string // why a model other than sequential is not decided, or ""
	cases  []*cases
	broken []string // models that the anomalies rule out
	// causalJudged is the strongest model that judgeCausalAs has decided, or "".
	causalJudged     string
	weakCausalBroken bool // judgeCausalAs has found a pattern that both models forbid
}

// wants reports whether the options name the model.
func (c *check) wants(model string) bool { return slices.Contains(c.wanted, model) }

// implies reports whether the options name the model, or a stronger one.
func (c *check) implies(model string) bool {
	return slices.ContainsFunc(c.wanted, func(wanted string) bool { return wanted == model || stronger(wanted, model) })
}

// budget returns the number of steps that a search may take. A short history counts as one of
// 4,096 operations.
func (c *check) budget() int { return min(c.options.Budget, budgetMax) * max(len(c.ops), 1<<12) }

func (c *check) judge(h histories.History) checker.Result {
	var err error
	if c.table, err = read(c.ctx, h, c.options); err != nil {
		c.lookAtModels("")
		return c.Unknown(err)
	}
	c.describe()
	c.findUnwritten()
	for _, j := range judges {
		if slices.ContainsFunc(j.models, c.wants) {
			j.judge(c)
		}
	}
	if c.doubt != "" && (c.invalid() || !c.provesStronger()) {
		c.Undecided(c.doubt)
	}
	files := c.explain()
	if err := c.ctx.Err(); err != nil {
		return c.Unknown(err)
	}
	r := c.Result()
	r.Files = files
	r.Not, r.AlsoNot = ruledOut(c.broken)
	return r
}

func (c *check) lookAtModels(scope string) {
	for _, name := range c.wanted {
		c.Looked(modelNamed(name).title + scope)
	}
}

// describe states what the history has to judge, and whether that is too little for a verdict.
func (c *check) describe() {
	var reads, writes, foreign int
	for i := range c.ops {
		switch o := &c.ops[i]; {
		case o.write:
			writes++
		case o.source >= 0 && c.ops[o.source].session != o.session:
			foreign++
			fallthrough
		default:
			reads++
		}
	}
	c.Stats["sessions"], c.Stats["keys"] = len(c.sessions), len(c.keys)
	c.Stats["reads"], c.Stats["writes"], c.Stats["reads-from-other-sessions"] = reads, writes, foreign
	bound := ""
	if c.ambiguous != none {
		bound = "values repeat, so at least "
	}
	c.lookAtModels(fmt.Sprintf(" of %s on %s (%s%d of %s returned a write of another session)",
		plural.Count(len(c.sessions), "session"), plural.Count(len(c.keys), "key"), bound, foreign, plural.Count(reads, "read")))
	if c.hasCas && !c.wants(sequential) {
		c.Skipped("the atomicity of cas: it counts as a read and a write, so two of them may replace the same value")
	}
	switch {
	case reads == 0:
		c.Vacuous("no read succeeded")
	case writes == 0:
		c.Vacuous("no write succeeded")
	default:
		c.Vacuous(spread.Reads("read").Unserved(c.h))
		c.stalled(c.implies(causal), c.implies(writesFollowReads)).Report(c)
	}
}

// findUnwritten reports the reads of values that no write can have stored. They break every model.
func (c *check) findUnwritten() {
	for read := range c.len() {
		switch o := &c.ops[read]; o.source {
		case fromNowhere:
			c.found("ThinAirRead", o.end, func(p *proof) {
				p.sayf("%s, but no call wrote that value", p.event(read))
				p.facts.Add(fact.Unwritten.Is(fact.Text(c.texts[c.values[o.value].text])))
			}, Models()...)
		case fromFailed:
			failed := c.values[o.value].failed
			c.found("AbortedRead", max(o.end, failed), func(p *proof) {
				p.sayf("%s, but the write of that value failed (%s)", p.event(read), p.call(failed))
			}, Models()...)
		}
	}
}

// requireUnique is for a model that ignores the reads with an ambiguous source, and that takes a
// cas for a read and a write. Its anomalies are real, since a history that satisfies a model
// still does so without some reads. But if there are such reads, only a stronger model can prove it.
func (c *check) requireUnique() {
	if c.ambiguous != none {
		c.doubt = c.whyAmbiguous()
	}
}

// whyAmbiguous returns the reason of an Unknown verdict for a history in which values repeat.
func (c *check) whyAmbiguous() string {
	read := &c.ops[c.ambiguous]
	v := &c.values[read.value]
	other := "which is also the initial value"
	if !v.initial {
		again := slices.IndexFunc(c.ops[v.writer+1:], func(o op) bool { return o.write && o.value == read.value })
		other = fmt.Sprintf("as did op %d", c.ops[int(v.writer)+1+again].end)
	}
	return fmt.Sprintf("op %d wrote %s, %s, so the write that op %d read is unknown: write each value at most once to a key",
		c.ops[v.writer].end, c.assignment(v.writer), other, read.end)
}
