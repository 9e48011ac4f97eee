package raft

import (
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/elections"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/histories/record"
	"github.com/torture-harness/torture/internal/histories/recordreader"
	"github.com/torture-harness/torture/internal/histories/timeline"
)

// progress reports a cluster that makes no progress after all faults have ended, although
// a client sent a request. Progress is a commit or a successful operation. It must come
// within bound, or before the end of the history if bound is 0. A history is judged only
// if it has a final phase, in which clients ask all nodes for their state. The time begins anew
// with each election that no candidate won, as far as chance explains these.
func (r *check) progress(bound time.Duration) {
	end := checker.EndingOf(r.h)
	if end.From == r.h.Len() || !end.Judged {
		return
	}
	healed, since := end.Healed, histories.Time(0)
	if healed >= 0 {
		since = r.h.Time(healed)
	}
	for i := healed + 1; i < r.h.Len(); i++ {
		if r.h.Process(i).Client() && r.h.Type(i) == histories.Invoke {
			since = max(since, r.h.Time(i)) // without a request there is nothing to commit
			break
		}
	}
	deadline := elections.Of(r.h, len(r.nodes.Names)).LastLost(r.nodes.Names, since, bound).Add(bound)
	unserved := false // a request has ended without success
	for i := healed + 1; i < r.h.Len(); i++ {
		unserved = unserved || i >= end.From && r.h.Process(i).Client() && r.h.Type(i) != histories.Invoke
		ok := r.h.Process(i).Client() && r.h.Type(i) == histories.OK && (r.h.Pair(i) < 0 || r.h.Pair(i) > healed)
		if !ok && (r.h.Process(i).Client() || r.h.F(i) != "commit") {
			continue
		}
		took := max(time.Duration(r.h.Time(i)-since), 0) // a commit may come before the first request
		r.Stats["recovery-ns"] = int64(took)
		r.reportStragglers(healed, bound)
		if bound > 0 && r.h.Time(i) > deadline {
			r.Addf("no-progress", []int{max(healed, 0), i}, "op %d: this is the first commit or successful operation after the last fault. It took %v, where the rule requires %v at most", i, took, bound)
		}
		return
	}
	if endsTooSoon := bound == 0 && !unserved || r.h.Time(r.h.Len()-1) < deadline; endsTooSoon {
		r.Skipped("progress after the last fault: the history ends too soon")
		return
	}
	r.Addf("no-progress", []int{max(healed, 0), end.From}, "op %d: clients sent requests after the last fault, but nothing was committed and no operation succeeded", end.From)
}

// reportStragglers reports the anomaly no-progress for each member that is up at the end of the
// history, but has not applied an entry that was committed before op healed. That op ends the
// last fault. Nothing is reported unless the history goes on for the time bound after it.
func (r *check) reportStragglers(healed int, bound time.Duration) {
	if healed < 0 || len(r.groups) == 0 {
		return
	}
	if endsTooSoon := r.h.Clock(r.h.Len()-1).Add(-bound) < r.h.Clock(healed); endsTooSoon {
		return
	}
	committed, by, recorded, line := uint64(0), 0, map[int32]bool{}, timeline.Of(r.h)
	for i := range r.h.Len() {
		n := r.nodes.Of(r.h.Process(i))
		if n < 0 {
			continue
		}
		recorded[n] = true
		if i >= healed || r.h.F(i) != "commit" {
			continue
		}
		if idx := recordreader.Again[record.RaftCommit](r.reader, i).Idx; idx > committed {
			committed, by = idx, i
		}
	}
	for _, n := range r.groups[len(r.groups)-1].members {
		if int(n) >= len(r.members) || !recorded[n] || line.Down(r.name(n)).Contains(r.h.Len()) {
			continue
		}
		if m := r.members[n]; m.maxApplied < committed {
			r.With(fact.Nodes.Are(r.name(n))).
				Addf("no-progress", []int{by, healed}, "%s has executed the log only up to entry %d by the end. Entry %d was committed in op %d, before the last fault ended (op %d)", r.name(n), m.maxApplied, committed, by, healed)
		}
	}
}
