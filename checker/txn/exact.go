package txn

import (
	"fmt"
	"slices"

	"github.com/torture-harness/torture/checker/internal/cycles"
	"github.com/torture-harness/torture/checker/internal/polygraph"
	"github.com/torture-harness/torture/checker/internal/psi"
)

// ban is a class of cycles that a model prohibits. A history satisfies the ban if some order of its
// writes gives no such cycle. Each ban also prohibits the cycles without RW. The level selects the
// orders whose edges count: that of each process, and real time.
type ban struct {
	class class
	level cycles.Level
}

// class is a class of cycles by their anti-dependencies.
type class uint8

const (
	cursorCycles      class = iota // cursor stability
	singleCycles                   // parallel snapshot isolation, consistent view
	prefixCycles                   // prefix
	nonadjacentCycles              // snapshot isolation
	allCycles                      // serializability, repeatable read
)

// kind returns the name of the anomaly that refutes the ban.
func (b ban) kind() string {
	return [...]string{"G-cursor", "G-single-item", "prefix-cycle", "G-nonadjacent-item", "G2-item"}[b.class] + b.level.Suffix()
}

// includes reports whether b bans all cycles that other bans.
func (b ban) includes(other ban) bool {
	return b.level >= other.level && (b.class == other.class || b.class > other.class && b.class != prefixCycles)
}

// bans returns the bans of the goal, weaker ones first.
func (g goal) bans() (bans []ban) {
	for level := cycles.DataLevel; level <= cycles.RealtimeLevel; level++ {
		for class := cursorCycles; class <= allCycles; class++ {
			if b := (ban{class, level}); g.prohibited[b.kind()] {
				bans = append(bans, b)
			}
		}
	}
	return bans
}

// openBans returns the bans of the goal that need a search for an order of the writes. It leaves
// out each ban that another one includes. It assumes that the known dependencies have no
// prohibited cycle.
func (c *check) openBans() []ban {
	all := c.goal.bans()
	return slices.DeleteFunc(slices.Clone(all), func(b ban) bool {
		if slices.ContainsFunc(all, func(other ban) bool { return other != b && other.includes(b) }) {
			return true
		}
		permittedCycle := c.implied("G2" + b.level.Suffix())
		if !c.lists {
			// If the order of all values is known, the search for cycles has decided the ban. The
			// exception is G-cursor, which that search does not tell from other G-single.
			return !c.unordered && !(b.class == cursorCycles && permittedCycle)
		}
		// No read returned the unordered appends, so their order adds only edges of WW. If the known
		// dependencies have no cycle at all, the appends can follow a topological order of them.
		// Under prefix they can always follow the order of the commits. Neither adds a prohibited
		// cycle, so neither case needs a search.
		return !c.unordered || !permittedCycle || b.class == prefixCycles
	})
}

// refutation is a set of transactions whose writes have no order that satisfies a ban.
type refutation struct {
	*question
	polygraph.Result
}

// core returns the transactions that the refutation needs.
func (r *refutation) core() (txns []int32) {
	for _, v := range r.Core {
		txns = append(txns, r.members[v])
	}
	return txns
}

// searchOrders looks for an order of the writes for each open ban. It returns a refutation if
// there is none for one of them. If it cannot decide a ban, it sets c.doubt.
func (c *check) searchOrders() *refutation {
	for _, b := range c.openBans() {
		if !c.goal.extends() {
			c.doubt = "with Elle's lattice the checker does not search for an order of the writes. Choose the lattice extended"
			return nil
		}
		if g1c := "G1c" + b.level.Suffix(); !c.goal.prohibited[g1c] {
			c.doubt = fmt.Sprintf("the checker searches for an order of the writes without %s only if %s is prohibited too. Add that to the option anomalies", b.kind(), g1c)
			continue
		}
		a := c.newAsker(b.level)
		switch r := a.decide(b, a.suspects()); r.Verdict {
		case polygraph.Refuted:
			return a.sharpen(r)
		case polygraph.Undecided:
			c.doubt = "the search for an order of the writes " + c.exceeded()
		case polygraph.Satisfied:
			c.satisfied = append(c.satisfied, b)
		}
	}
	return nil
}

// exceeded returns the end of the sentence about a search that has used up its budget.
func (c *check) exceeded() string {
	return fmt.Sprintf("exceeded its budget. Raise it with --option budget=%d", 16*c.o.Budget)
}

// decide decides a ban for some transactions, which are in ascending order.
func (a *asker) decide(b ban, members []int32) *refutation {
	r := &refutation{question: a.ask(b, members)}
	// Snapshot isolation implies its parallel form, and has the faster search.
	if b.class != singleCycles || !a.implied("G-nonadjacent"+b.level.Suffix()) {
		var err error
		if r.Result, err = polygraph.Decide(a.ctx, r.Problem); err != nil {
			a.failure = err
			return r
		}
	}
	if b.class == singleCycles && r.Verdict != polygraph.Satisfied {
		r.Result = psi.Decide(a.ctx, r.Problem)
	}
	return r
}

// shrunkMax is the size of the largest core that sharpen minimises. That takes one decision for
// each transaction of the core.
const shrunkMax = 64

// The budgets of sharpen's decisions, in the unit of Options.Budget. They are small, because the
// verdict is settled, and an undecided question only leaves the explanation as it is.
const (
	shrinkBudget = 1 // without one transaction of the core
	renameBudget = 8 // for a weaker ban
)

// sharpen returns a refutation of the weakest ban that a minimal part of r's core violates. So
// the anomaly rules out as many models as it can, and has the same kind in its excerpt.
func (a *asker) sharpen(r *refutation) *refutation {
	a.budget = min(a.o.Budget, shrinkBudget)
	if core := r.core(); !r.Minimal && len(core) <= shrunkMax {
		for _, t := range core {
			if rest := slices.DeleteFunc(r.core(), func(u int32) bool { return u == t }); len(rest) < len(r.Core) {
				if smaller := a.decide(r.ban, rest); smaller.Verdict == polygraph.Refuted {
					r = smaller
				}
			}
		}
	}
	a.budget = min(a.o.Budget, renameBudget)
	for _, b := range a.goal.bans() {
		// G-cursor and prefix-cycle do not imply the kinds of the stronger bans. Under one of these
		// names, the anomaly would no longer rule out all models that r does.
		ownKind := b.class != r.class && (b.class == cursorCycles || b.class == prefixCycles)
		if b == r.ban || !r.includes(b) || ownKind {
			continue
		}
		if graver := a.decide(b, r.core()); graver.Verdict == polygraph.Refuted {
			return graver
		}
	}
	return r
}

// report adds a refutation as an anomaly.
func (c *check) report(r *refutation) {
	last := int32(0)
	for _, t := range r.core() {
		last = max(last, c.txns[t].End)
	}
	c.cases.add(r.kind(), last, func(p *proof) { (&analysis{proof: p, refutation: r}).tell() })
}
