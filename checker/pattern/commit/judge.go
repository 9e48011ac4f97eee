package commit

import (
	"slices"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/histories/timeline"
)

// judge reports the anomalies of all transactions.
func (c *check) judge() {
	c.line = timeline.Of(c.h)
	disturbed := c.line.Disturbed()
	decided := 0
	for _, t := range c.txns {
		if t.commit < 0 && t.abort < 0 {
			continue
		}
		decided++
		c.checkAgreement(t)
		c.checkUnanimity(t)
		c.checkLogged(t)
		c.checkNeedless(t, disturbed)
	}
	if decided == 0 {
		c.Vacuous("no node recorded a decision")
		return
	}
	c.Looked("agreement of votes, decisions and answers")
	settled := c.settled()
	if settled == nil {
		c.Skipped("transactions without a decision at the end: a fault was in force")
	} else {
		c.Looked("a decision for every prepared transaction")
	}
	for _, t := range c.txns {
		c.checkAnswer(t)
		c.checkEffects(t, settled)
		if settled != nil {
			c.checkDecided(t, settled)
		}
	}
	c.checkFinals(settled)
	c.checkUnserved()
	c.checkProgress()
	c.checkExpired()
	c.checkOverdrawn()
	c.Stats["transactions"], c.Stats["decided"] = len(c.txns), decided
	c.countBlocked()
}

// checkAgreement reports nodes that decide differently. Only the first decision of each
// counts.
func (c *check) checkAgreement(t *transaction) {
	var first [2]*member // that decided to abort, and to commit
	for _, m := range t.members {
		k := 0
		if m.commits {
			k = 1
		}
		if m.decided >= 0 && (first[k] == nil || m.decided < first[k].decided) {
			first[k] = m
		}
	}
	if a, b := first[0], first[1]; a != nil && b != nil {
		c.Addf("AC1-disagreement", []int{b.decided, a.decided}, "%s committed %s in op %d, but %s aborted it in op %d", c.nodes.Names[b.node], t.name, b.decided, c.nodes.Names[a.node], a.decided)
	}
}

// checkUnanimity reports a commit although a participant had not voted yes.
func (c *check) checkUnanimity(t *transaction) {
	if t.commit < 0 {
		return
	}
	by := c.h.Process(t.commit)
	for _, m := range t.members {
		switch {
		case !m.participant || m.vote == "read-only":
		case m.vote == "no":
			c.Addf("AC3-commit-without-unanimity", []int{m.voted, t.commit}, "%s committed %s in op %d, although %s voted no in op %d", by, t.name, t.commit, c.nodes.Names[m.node], m.voted)
			return
		case m.vote == "" || m.voted > t.commit:
			c.With(fact.Nodes.Are(c.nodes.Names[m.node])).
				Addf("AC3-commit-without-unanimity", []int{t.commit}, "%s committed %s in op %d, before %s had voted", by, t.name, t.commit, c.nodes.Names[m.node])
			return
		}
	}
}

// checkLogged reports a participant that committed before the coordinator had this decision on
// disk. A power loss at the coordinator would then have turned the commit into an abort. A
// coordinator that never records its decision proves nothing.
func (c *check) checkLogged(t *transaction) {
	k := slices.IndexFunc(t.members, func(m *member) bool { return m.node == t.coordinator })
	if k < 0 || t.commit < 0 {
		return
	}
	if m := t.members[k]; m.commits && m.decided > t.commit {
		c.Addf("commit-before-decision", []int{t.begin, t.commit, m.decided}, "%s committed %s in op %d, but the coordinator %s had this decision on disk only in op %d",
			c.h.Process(t.commit), t.name, t.commit, c.nodes.Names[m.node], m.decided)
	}
}

// checkNeedless reports an abort although all participants had voted yes, nothing had failed,
// and no answer was late.
func (c *check) checkNeedless(t *transaction, disturbed timeline.Periods[int]) {
	if t.begin < 0 || t.abort < t.begin || disturbed.Overlaps(t.begin, t.abort) || c.Patience > 0 && c.h.Time(t.abort)-c.h.Time(t.begin) >= histories.Time(c.Patience) {
		return
	}
	for _, m := range t.members {
		if m.participant && (m.vote != "yes" || m.voted > t.abort) {
			return
		}
	}
	c.Addf("AC4-needless-abort", []int{t.begin, t.abort}, "%s aborted %s in op %d, although all participants had voted yes since it began in op %d, and no fault was in force", c.h.Process(t.abort), t.name, t.abort, t.begin)
}

// checkAnswer reports an answer to a client that contradicts the decision or precedes it. If
// all participants only read, there is nothing to decide.
func (c *check) checkAnswer(t *transaction) {
	if t.told < 0 {
		return
	}
	right, wrong, told := t.commit, t.abort, "committed"
	if c.h.Type(t.told) == histories.Fail {
		right, wrong, told = t.abort, t.commit, "aborted"
	} else if len(t.members) > 0 && !slices.ContainsFunc(t.members, func(m *member) bool { return m.participant && m.vote != "read-only" }) {
		return
	}
	switch {
	case right < 0 && wrong >= 0:
		c.Addf("client-disagrees", []int{t.told, wrong}, "op %d told the client that %s has %s, but %s decided to %s it in op %d", t.told, t.name, told, c.h.Process(wrong), verb(wrong == t.commit), wrong)
	case right < 0:
		c.Addf("answer-before-decision", []int{t.told}, "op %d told the client that %s has %s, but no node has recorded a decision", t.told, t.name, told)
	case right > t.told:
		c.Addf("answer-before-decision", []int{t.told, right}, "op %d told the client that %s has %s, but the first such decision was recorded in op %d", t.told, t.name, told, right)
	}
}

// checkEffects reports participants that made the changes of a transaction too early or
// never.
func (c *check) checkEffects(t *transaction, settled func(since, until int) bool) {
	for _, m := range t.members {
		switch name := c.nodes.Names[m.node]; {
		case m.applied >= 0 && (t.commit < 0 || t.commit > m.applied):
			c.Addf("applied-uncommitted", []int{m.applied}, "%s made the changes of %s in op %d, but no node had decided to commit it", name, t.name, m.applied)
		case c.applies && m.vote == "yes" && m.commits && m.applied < 0 && settled != nil && settled(m.decided, histories.Never):
			c.With(fact.AtEnd.Holds()).
				Addf("partial-commit", []int{m.decided}, "%s committed %s in op %d, but never made its changes", name, t.name, m.decided)
		case m.unchanged != "":
			c.Addf("partial-commit", []int{m.applied}, "%s made the changes of %s in op %d, but not its change of key %s", name, t.name, m.applied, m.unchanged)
		}
	}
}

// checkDecided reports participants that voted yes, and do not know the decision at the end.
func (c *check) checkDecided(t *transaction, settled func(since, until int) bool) {
	for _, m := range t.members {
		if m.vote == "yes" && m.decided < 0 && !c.down(m.node) && (t.coordinator < 0 || !c.down(t.coordinator)) && settled(m.voted, histories.Never) {
			c.With(fact.AtEnd.Holds()).
				Addf("AC5-undecided", []int{m.voted}, "%s voted yes on %s in op %d, and has no decision at the end", c.nodes.Names[m.node], t.name, m.voted)
		}
	}
}

// checkFinals reports nodes that still have an old transaction when clients ask them at the
// end. It may hold locks for ever.
func (c *check) checkFinals(settled func(since, until int) bool) {
	for _, a := range c.finals {
		jsontext.Elements(c.h.Value(a.op), func(name []byte) {
			t := c.byName[string(name)]
			if t == nil || t.begin < 0 || settled == nil || !settled(t.begin, a.begin) || t.begin > a.begin {
				return
			}
			c.Addf("AC5-undecided", []int{t.begin, a.op}, "%s still had %s unfinished in op %d, although that began in op %d", c.h.Node(a.op), t.name, a.op, t.begin)
		})
	}
}

// settled returns a function that reports whether nodes had enough time between two ops to finish what
// the first began. That time begins after the last fault and the last restart. settled returns nil if a
// fault is in force at the end.
func (c *check) settled() func(since, until int) bool {
	if _, healed := c.line.Healed(); !healed {
		return nil
	}
	last := c.line.Faults.Possibly().Last(histories.Never)
	for _, node := range c.nodes.Names {
		last = max(last, c.line.Started(node, histories.Never))
	}
	return func(since, until int) bool {
		return c.line.Time(until)-c.h.Time(max(since, last)) >= histories.Time(c.Bound)
	}
}

// down reports whether node n is down at the end of the history.
func (c *check) down(n int32) bool {
	_, down := c.line.CrashAt(c.nodes.Names[n], c.h.Len())
	return down
}

// blockedMin is the time after which a participant that does not know a decision counts as
// blocked.
const blockedMin = time.Second

// countBlocked reports participants that were blocked: they had to keep their locks, because
// they did not know the decision. Two-phase commit permits that.
func (c *check) countBlocked() {
	longest, total := time.Duration(0), time.Duration(0)
	for _, w := range c.waits() {
		total, longest = total+w.For, max(longest, w.For)
		if w.For >= blockedMin {
			c.Addf("blocked", []int{w.Voted, w.Decided}, "%s kept the locks of %s for %v after its vote in op %d, until it learnt the decision in op %d", w.Node, w.Tx, w.For.Round(time.Millisecond), w.Voted, w.Decided)
		}
	}
	c.Stats["longest-wait"], c.Stats["total-wait"] = longest.String(), total.String()
}
