package crdt

import (
	"cmp"
	"encoding/binary"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/causal"
	"github.com/torture-harness/torture/internal/checker/fact"
)

// judgeVectors reports the anomalies that show only if answers say which updates a read
// includes. They do so by a number for each update, and a version vector for each read.
func (x *object) judgeVectors(f *checker.Findings) {
	logs := x.logsByReplica(f)
	x.checkConvergence(f)
	x.checkVisibility(f)
	x.checkOwnUpdates(f, logs)
	x.checkDelivery(f, logs)
	x.checkStale(f)
	for replica, log := range logs {
		logs[replica] = slices.DeleteFunc(log, func(u *update) bool { return !u.replayable })
	}
	x.prepare(logs)
	x.replay(f, logs)
	x.judgeUpdates(f, logs)
}

// logsByReplica returns the updates of each replica, in the order in which it accepted
// them. If a replica gave two updates the same number, it reports the anomaly dot-reused.
// Such updates are then ignored when the checker computes what a read should have
// returned.
func (x *object) logsByReplica(f *checker.Findings) []log {
	logs := make([]log, len(x.replicas.Texts))
	for _, u := range x.updates {
		if u.dot.N > 0 {
			logs[u.dot.Replica] = append(logs[u.dot.Replica], u)
		}
	}
	for r, log := range logs {
		slices.SortStableFunc(log, func(a, b *update) int { return cmp.Compare(a.dot.N, b.dot.N) })
		for i, u := range log {
			if i > 0 && log[i-1].dot == u.dot {
				log[i-1].replayable, u.replayable = false, false
				f.With(fact.Nodes.Are(x.replicas.Texts[r])).
					Addf("dot-reused", []int{log[i-1].end, u.end}, "%s gave two updates the number %d: op %d and op %d", x.replicas.Texts[r], u.dot.N, log[i-1].end, u.end)
			}
		}
	}
	return logs
}

// checkConvergence reports reads with equal version vectors and different values.
func (x *object) checkConvergence(f *checker.Findings) {
	first := map[string]*read{}
	var vv []byte
	for _, r := range x.reads {
		if r.vv == nil {
			continue
		}
		vv = vv[:0]
		for _, n := range r.vv {
			vv = binary.AppendUvarint(vv, uint64(n))
		}
		switch same := first[string(vv)]; {
		case same == nil:
			first[string(vv)] = r
		case !same.sameResult(r):
			f.Addf("strong-convergence", []int{same.end, r.end}, "%s and %s had the same updates, but op %d read %.80s, and op %d read %.80s",
				same.node, r.node, same.end, same.raw, r.end, r.raw)
		}
	}
}

// checkOwnUpdates reports a read that lacks an update which its own node had acknowledged. A
// crash is no excuse.
func (x *object) checkOwnUpdates(f *checker.Findings, logs []log) {
	acked := slices.DeleteFunc(slices.Concat(logs...), func(u *update) bool { return !u.ok })
	slices.SortFunc(acked, func(a, b *update) int { return cmp.Compare(a.end, b.end) })
	last := map[string]*update{} // by node
	for _, r := range x.reads {
		for ; len(acked) > 0 && acked[0].end < r.begin; acked = acked[1:] {
			if u := acked[0]; last[u.node] == nil || u.dot.N > last[u.node].dot.N {
				last[u.node] = u
			}
		}
		if u := last[r.node]; u != nil && r.vv != nil && r.shows(int(u.dot.Replica)) < u.dot.N {
			f.Addf("non-monotonic-visibility", []int{u.end, r.end}, "%s forgot its own update %d: op %d acknowledged it, and op %d, later, included only %d of its updates",
				r.node, u.dot.N, u.end, r.end, r.shows(int(u.dot.Replica)))
		}
	}
}

// checkDelivery reports reads at the end of the history that lack updates. Only updates
// count that were acknowledged before clients began to read the final state.
func (x *object) checkDelivery(f *checker.Findings, logs []log) {
	last := make([]*update, len(logs))
	for replica, log := range logs {
		for _, u := range log {
			if u.doneAt() < x.end.From {
				last[replica] = u
			}
		}
	}
	for _, r := range x.reads {
		if !r.final || r.vv == nil {
			continue
		}
		for replica, u := range last {
			if u != nil && r.shows(replica) < u.dot.N {
				f.With(fact.Nodes.Are(x.replicas.Texts[replica])).With(fact.AtEnd.Holds()).
					Addf("undelivered", []int{u.end, r.end}, "%s never received update %d of %s: op %d acknowledged it, and op %d does not include it at the end",
						r.node, u.dot.N, x.replicas.Texts[replica], u.end, r.end)
				break
			}
		}
	}
}

// checkStale reports the anomaly stale-read for a read, except a final one, that lacks an
// update which another replica had acknowledged before. If several are missing, it names
// the one acknowledged last.
func (x *object) checkStale(f *checker.Findings) {
	acked := slices.SortedFunc(slices.Values(x.updates), func(a, b *update) int { return cmp.Compare(a.doneAt(), b.doneAt()) })
	reads := slices.SortedFunc(slices.Values(x.reads), func(a, b *read) int { return cmp.Compare(a.begin, b.begin) })
	last := make([]*update, len(x.replicas.Texts)) // by replica: its newest acknowledged update
	for _, r := range reads {
		for ; len(acked) > 0 && acked[0].doneAt() < r.begin; acked = acked[1:] {
			if u := acked[0]; u.dot.N > 0 && (last[u.dot.Replica] == nil || u.dot.N > last[u.dot.Replica].dot.N) {
				last[u.dot.Replica] = u
			}
		}
		if r.vv == nil || r.final {
			continue
		}
		var missed *update
		for replica, u := range last {
			if u != nil && r.shows(replica) < u.dot.N && x.replicas.Texts[replica] != r.node && (missed == nil || u.end > missed.end) {
				missed = u
			}
		}
		if missed != nil {
			f.With(fact.Nodes.Are(x.replicas.Texts[missed.dot.Replica])).
				Addf("stale-read", []int{missed.end, r.end}, "%s read %.80s in op %d without update %d of %s, which op %d had acknowledged before",
					r.node, r.raw, r.end, missed.dot.N, x.replicas.Texts[missed.dot.Replica], missed.end)
		}
	}
}

// replay compares each read with the state that results from the updates in its version
// vector. Reads are sorted by node. Consecutive ones then include nearly the same
// updates, so that few must be added or taken back in between.
func (x *object) replay(f *checker.Findings, logs []log) {
	reads := slices.DeleteFunc(slices.Clone(x.reads), func(r *read) bool { return r.vv == nil })
	slices.SortStableFunc(reads, func(a, b *read) int { return cmp.Compare(a.node, b.node) })
	at := make([]int, len(logs)) // by replica: how many updates of its log are in the state
	for _, r := range reads {
		incomplete := false
		for replica, log := range logs {
			n := r.shows(replica)
			to := len(log.upTo(n))
			incomplete = incomplete || int64(to) < n
			for ; at[replica] < to; at[replica]++ {
				x.include(log[at[replica]])
			}
			for ; at[replica] > to; at[replica]-- {
				x.exclude(log[at[replica]-1])
			}
		}
		if incomplete {
			x.incomplete++
		}
		x.compare(f, r, incomplete)
	}
}

// checkTimestamps reports the anomaly timestamp-reused for updates with the same
// timestamp. Their order is unknown. So they count as updates without a timestamp, and
// are ignored when the checker computes what a read should have returned.
func (x *object) checkTimestamps(f *checker.Findings) {
	first := map[causal.Stamp]*update{}
	var same []*update
	for _, u := range x.updates {
		if u.f == "delete" {
			continue // a delete has no timestamp
		}
		if u.ts.Node == "" {
			u.replayable = false
			continue
		}
		before := first[u.ts]
		if before == nil {
			first[u.ts] = u
			continue
		}
		same = append(same, before, u)
		f.With(fact.Nodes.Are(u.ts.Node)).
			Addf("timestamp-reused", []int{before.end, u.end}, "op %d and op %d both have the timestamp %d of %s", before.end, u.end, u.ts.Time, u.ts.Node)
	}
	for _, u := range same {
		u.ts, u.replayable = causal.Stamp{}, false
	}
}
