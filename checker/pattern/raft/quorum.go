package raft

import (
	"cmp"
	"fmt"
	"math"
	"strconv"

	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/histories/record"
)

// place is the place of a log's last entry. Of two logs, the one with the greater place is
// more up to date.
type place struct{ term, idx uint64 }

func (p place) compare(o place) int {
	return cmp.Or(cmp.Compare(p.term, o.term), cmp.Compare(p.idx, o.idx))
}

// or returns the greater of two places.
func (p place) or(o place) place {
	if p.compare(o) < 0 {
		return o
	}
	return p
}

func (p place) String() string {
	switch {
	case p.idx == 0:
		return "no entry"
	case p.idx == math.MaxUint64:
		return fmt.Sprintf("none after term %d", p.term)
	}
	return fmt.Sprintf("none after entry %d of term %d", p.idx, p.term)
}

// shownTerm is the greatest term in which a node acted, with the record that shows it.
type shownTerm struct {
	term uint64
	by   int
}

func (s *shownTerm) reach(i int, term uint64) {
	if term > s.term {
		s.term, s.by = term, i
	}
}

// showTerm notes that node n acted in a term, as record i shows. It reports a term lower
// than one in which the node acted before. The argument does is a phrase such as "votes
// in".
func (r *check) showTerm(i int, n int32, term uint64, does string) {
	m := r.members[n]
	if term < m.term.term {
		r.Addf("term-regressed", []int{m.term.by, i}, "op %d: %s %s term %d. It was in term %d before (op %d)", i, r.name(n), does, term, m.term.term, m.term.by)
	}
	m.term.reach(i, term)
	if term > m.leads {
		m.leads = 0
	}
}

// compareLogs reports a vote for a candidate whose log is less up to date than the log of
// the voter n.
func (r *check) compareLogs(i int, n int32, term uint64, who string) {
	m, c := r.members[n], r.nodes.Named(display.Name(who))
	if c < 0 || c == n || int(c) >= len(r.members) || m.uncertain {
		return
	}
	idx := m.log.last()
	last := m.log.at(idx)
	newest := r.members[c].newest
	if last.by == 0 || (place{last.term, idx}).compare(newest) <= 0 {
		return
	}
	r.With(fact.Nodes.Are(r.name(c))).
		Addf("stale-vote", []int{last.by - 1, i}, "op %d: %s voted for %s in term %d, although its own log was more up to date. It ended with entry %d of term %d (op %d), and %s had %s",
			i, r.name(n), r.name(c), term, idx, last.term, last.by-1, r.name(c), newest)
}

// group returns the numbers of the nodes in a snapshot's list of members. Without a list it returns
// the group that was known before. If the list is malformed, the group is unknown.
func (r *check) group(snapshot *record.RaftSnapshot, before []int32) []int32 {
	if r.reader.Text("members") == nil {
		return before
	}
	var all []int32
	for _, who := range snapshot.Members {
		name := display.Name(string(who))
		n := r.nodes.OfName(name)
		if _, err := strconv.Atoi(name); err == nil { // OfName takes it for a client, but it counts for the majority
			n = r.nodes.Of(histories.Named(name))
		}
		if n >= 0 {
			all = append(all, n)
		}
	}
	return all
}

// elected reports a leader for which no majority of the group has voted. A node records
// its vote before the candidate can learn of it.
func (r *check) elected(i int, n int32, term uint64) {
	group := r.members[n].members
	votes := 0
	for _, k := range group {
		if int(k) < len(r.members) && display.Name(r.members[k].votes[term].candidate) == r.name(n) {
			votes++
		}
	}
	if group != nil && votes <= len(group)/2 {
		r.Addf("minority-elected", []int{i}, "op %d: %s leads in term %d when %d of %d nodes had a vote for it on disk, where the rule requires a majority", i, r.name(n), term, votes, len(group))
	}
}

// replicated reports an entry that a leader commits before a majority of the group has it
// on disk. It judges only entries of the leader's own term, as Raft commits earlier ones
// together with these.
func (r *check) replicated(i int, n int32, idx uint64) {
	m := r.members[n]
	e := m.log.at(idx)
	if m.members == nil || m.leads == 0 || e.by == 0 || e.term != m.leads {
		return
	}
	have := 0
	for _, k := range m.members {
		if int(k) < len(r.members) && r.members[k].mayHave(idx, e) {
			have++
		}
	}
	if have <= len(m.members)/2 {
		r.Addf("under-replicated", []int{e.by - 1, i}, "op %d: %s committed entry %d (op %d) when %d of %d nodes had it on disk, where the rule requires a majority", i, r.name(n), idx, e.by-1, have, len(m.members))
	}
}

// mayHave reports whether the node may have entry e at idx on disk, as far as its records
// show.
func (m *node) mayHave(idx uint64, e entry) bool {
	switch has := m.log.at(idx); {
	case idx < m.log.first():
		return true // in a snapshot
	case idx > m.log.last():
		return m.uncertain
	default:
		return has.by == 0 || has.term == e.term
	}
}

// keptPrefix processes the record by which node n tells, after a crash, that its log ends
// with entry idx of this term. If the node had the same entry before, its log is the same
// up to there. keptPrefix then reports entries that the node had after it, and returns
// true. A node replaces entries and adds the new ones in one step, so it cannot have cut
// them.
func (r *check) keptPrefix(i int, n int32, idx, term uint64) bool {
	m := r.members[n]
	has := m.log.at(idx)
	if has.by == 0 || has.term != term {
		return false
	}
	if last := m.log.last(); idx < last {
		if next := m.log.at(idx + 1); next.by > 0 {
			r.Addf("durability-lost", []int{next.by - 1, i}, "op %d: the log of %s ends at entry %d after a crash. Before, it had entry %d on disk (op %d)", i, r.name(n), idx, idx+1, next.by-1)
		}
	}
	m.log.truncate(idx)
	m.uncertain = false
	return true
}

// ordered reports a log that has an entry of an earlier term after one of a later term. A
// node that replaces entries removes all that follow. Here, a crash has brought back some of
// them. The argument terms lists the terms of the log's entries, in order.
func (r *check) ordered(i int, n int32, terms []uint64) {
	last := int64(0)
	for _, t := range terms {
		term := int64(t)
		if term < last {
			r.Addf("durability-lost", []int{i}, "op %d: after a crash, the log of %s has an entry of term %d after one of term %d. The node had removed the former", i, r.name(n), term, last)
		}
		last = max(last, term)
	}
}

// unknownPlace is the greatest place that a log can have while no term is later than the
// given one.
func unknownPlace(term uint64) place { return place{term, math.MaxUint64} }
