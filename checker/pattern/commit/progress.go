package commit

import (
	"time"

	"github.com/torture-harness/torture/checker/internal/number"
	"github.com/torture-harness/torture/checker/internal/progress"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/histories/record"
	"github.com/torture-harness/torture/internal/histories/recordreader"
)

// checkProgress reports transactions that stay unfinished for too long at a node in contact with
// their coordinator. No other node is needed: a coordinator can abort without a participant.
func (c *check) checkProgress() {
	line := progress.Of(c.Findings, "end of transactions during faults", c.h, c.nodes.Names, c.Progress)
	if line == nil {
		return
	}
	type part struct {
		t    *transaction
		node int32
	}
	reported := map[part]bool{}
	// judge judges a transaction that was unfinished at a node from op since to op until.
	judge := func(p part, since, until int, what string) {
		if p.t.coordinator == number.NotNode || reported[p] {
			return
		}
		if waited := line.Together(since, until, int(p.node), int(p.t.coordinator)); waited > c.Progress {
			reported[p] = true
			c.With(fact.Nodes.Are(c.nodes.Names[p.node])).
				Addf("stalled", []int{since, until}, "%s %s %s from op %d to op %d, although it could reach the coordinator %s for %v",
					c.nodes.Names[p.node], what, p.t.name, since, until, c.nodes.Names[p.t.coordinator], waited.Round(time.Millisecond))
		}
	}

	// A late message or a restart can bring back a finished transaction. So the time for which a
	// transaction has blocked others counts from its latest record, and from the latest crash.
	in := recordreader.New(c.h, record.CommitWait{}, record.CommitLocked{}, record.CommitVote{}).Judging(c.Findings)
	latest := map[part]int{}
	for i := range c.h.Len() {
		n := c.nodes.Of(c.h.Process(i))
		if n == number.NotNode {
			continue
		}
		switch v, _ := in.Read(i); v := v.(type) { // read has found no error
		case *record.CommitLocked:
			latest[part{c.txn(v.Tx), n}] = i
		case *record.CommitVote:
			latest[part{c.txn(v.Tx), n}] = i
		case *record.CommitWait:
			latest[part{c.txn(v.Tx), n}] = i
			blocker := part{c.txn(v.For), n}
			if since, known := latest[blocker]; known {
				crash, _ := c.line.CrashAt(c.nodes.Names[n], i)
				judge(blocker, max(since, crash.From), i, "kept the locks of")
			}
		}
	}

	orEnd := func(op int) int {
		if op < 0 {
			return c.h.Len() - 1
		}
		return op
	}
	for _, t := range c.txns {
		decided, writes := -1, false
		for _, m := range t.members {
			if m.vote == "yes" {
				judge(part{t, m.node}, m.voted, orEnd(m.decided), "had no decision on")
			}
			if m.node == t.coordinator {
				decided = m.decided
			}
			writes = writes || m.participant && m.vote != "read-only"
		}
		if t.begin < 0 || !writes { // a transaction that only reads needs no decision
			continue
		}
		until := min(orEnd(decided), c.line.Lives.Next(c.nodes.Names[t.coordinator], t.begin)) // a crash is a presumed abort
		if waited := line.Together(t.begin, until, int(t.coordinator)); waited > c.Progress {
			c.With(fact.Nodes.Are(c.nodes.Names[t.coordinator])).
				Addf("stalled", []int{t.begin}, "%s began %s in op %d, and ran for %v without a decision", c.nodes.Names[t.coordinator], t.name, t.begin, waited.Round(time.Millisecond))
		}
	}
}
