package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/histories/replica"
	"github.com/torture-harness/torture/nemesis"
)

// staleKinds are the anomalies of a read that lacks a write.
var staleKinds = []string{"lost", "stale", "stale-read", "nonlinearizable", "lost-write"}

// skippedEntry recognises 13766: after a crash, one member of several lacks a write for good, or its revisions are too low.
func skippedEntry(r *run) string {
	if r.manifest.Nodes == 1 || revisionBelowCompaction(r) != "" {
		return ""
	}
	if s, ok := firstShift(r); ok {
		lowIsWrong := s.tooLow || !s.tooHigh && !crashedInDefragmentation(r, s.high.node, s.time)
		// A crash in a defragmentation has also left too low revisions on 3.5.5, which has the fix of 13766.
		hasOtherCause := crashedInDefragmentation(r, s.low.node, s.time)
		if lowIsWrong && !hasOtherCause && crashedBefore(r, s.low.node, s.time) {
			return fmt.Sprintf("%s crashed, and %s", s.low.node, s)
		}
		return ""
	}
	for _, a := range r.anomalies(staleKinds...) {
		read := slices.Max(a.Ops)
		node, at := r.history.Node(read), r.history.Time(read)
		if crashedBefore(r, node, at) && !crashedInDefragmentation(r, node, at) && lostAtOneNode(r.history, a, read) {
			return fmt.Sprintf("%s crashed, and to the end lacks a write that another member has (op %d)", node, read)
		}
	}
	return ""
}

// lostAtOneNode reports whether the final read at the node of a stale read is as stale, unlike that at another node.
func lostAtOneNode(h histories.History, a checker.Anomaly, read int) bool {
	isStale := func(value json.RawMessage) bool { return bytes.Equal(value, h.Value(read)) }
	if missing, ok := fact.Missing.In(a.Facts); ok {
		isStale = func(value json.RawMessage) bool {
			var elements []json.Number
			return json.Unmarshal(value, &elements) == nil && !slices.Contains(elements, json.Number(missing))
		}
	}
	here, elsewhere := false, true
	for i := range h.Len() {
		switch isFinalRead := h.Final(i) && h.F(i) == "read" && h.Type(i) == histories.OK; {
		case !isFinalRead || h.KeyID(i) != h.KeyID(read):
		case h.Node(i) == h.Node(read):
			here = isStale(h.Value(i))
		default:
			elsewhere = elsewhere && isStale(h.Value(i))
		}
	}
	return here && !elsewhere
}

func crashedBefore(r *run, node string, t histories.Time) bool {
	return slices.ContainsFunc(r.crashes(node), func(f fault) bool { return f.inForce < t })
}

// crashedInDefragmentation reports whether node crashed before t, between the start of a defragmentation and the next commit.
func crashedInDefragmentation(r *run, node string, t histories.Time) bool {
	interval, _ := time.ParseDuration(r.manifest.Flags["batch-interval"]) // earlier revisions lack the flag
	commitDelay := interval + time.Second                                 // with the time to confirm the crash
	lines := r.logged(node, `"(starting defragment|finished defragment|starting an etcd server)"`)
	return slices.ContainsFunc(r.crashes(node), func(f fault) bool {
		earlier := filter(lines, func(l line) bool { return l.Time <= f.inForce })
		if f.inForce >= t || len(earlier) == 0 {
			return false
		}
		last := earlier[len(earlier)-1]
		justFinished := strings.Contains(last.Text, "finished defragment") && f.inForce < last.Time.Add(commitDelay)
		return justFinished || strings.Contains(last.Text, "starting defragment")
	})
}

// appliedTwice recognises 14685: a member crashes in a defragmentation, and its revisions are too high afterwards.
func appliedTwice(r *run) string {
	s, ok := firstShift(r)
	highIsWrong := ok && (s.tooHigh || !s.tooLow && !crashedBefore(r, s.low.node, s.time))
	if !highIsWrong || !crashedInDefragmentation(r, s.high.node, s.time) {
		return ""
	}
	return fmt.Sprintf("%s crashed in a defragmentation, and %s", s.high.node, s)
}

// acknowledgedBeforeSync recognises 14370: the only member crashes before it has saved its log, and goes back on one of its last answers.
func acknowledgedBeforeSync(r *run) string {
	if r.manifest.Nodes != 1 {
		return ""
	}
	kinds := slices.Concat(staleKinds, []string{"incompatible-order", "lost-append"})
	if !crashedInDefragmentation(r, "n1", never) && revisionBelowCompaction(r) == "" { // 14685 and 17780 change revisions too
		kinds = append(kinds, "version-conflict", "version-order", "replica-divergence")
	}
	h := r.history
	_, shifted := firstShift(r)
	for _, f := range r.crashes("") {
		from := lastUpdateBefore(h, f.inForce)
		isLast := func(op int) bool {
			if op <= from || h.Time(op) > f.inForce {
				return false
			}
			if interruptsLog(f) {
				return h.Type(op) == histories.OK || h.F(op) == replica.Record
			}
			// A crash before the write to the log leaves no evidence at the disk. A read, a sample or
			// a shifted revision would also fit an earlier entry that the member has skipped.
			return h.Type(op) == histories.OK && isUpdate(h, op) && !shifted
		}
		for _, a := range r.anomalies(kinds...) {
			if i := slices.IndexFunc(a.Ops, isLast); i >= 0 && h.Time(slices.Max(a.Ops)) > f.inForce {
				return fmt.Sprintf("%s struck the only member, and undid op %d, one of its last answers", f.ID, a.Ops[i])
			}
		}
	}
	return ""
}

// interruptsLog reports whether a crash fell on a call to the write-ahead log, or discarded a part of it.
func interruptsLog(f fault) bool {
	atLog := f.evidence.Point != nil && strings.HasSuffix(f.evidence.Point.Path, ".wal")
	return atLog || slices.ContainsFunc(f.evidence.Files, func(lost nemesis.LostFile) bool { return strings.HasSuffix(lost.Path, ".wal") })
}

// lastUpdateBefore returns the latest invocation among the updates that were acknowledged by t. A member
// saves one batch at a time, so all updates that it had acknowledged before that op are in its log.
func lastUpdateBefore(h histories.History, t histories.Time) (op int) {
	for c := range h.Spans() {
		if c.Outcome == histories.OK && isUpdate(h, c.Begin) && h.Time(c.End) <= t {
			op = c.Begin
		}
	}
	return op
}

// isUpdate reports whether a client's op may change the store.
func isUpdate(h histories.History, op int) bool {
	f := h.F(op)
	return f != "read" && f != "watch" && (f != "txn" || bytes.Contains(h.Value(op), []byte("append")))
}

// tornRecord recognises 15069: a member does not start, since the last record of its log reaches beyond the file's end.
func tornRecord(r *run) string {
	for _, l := range r.logged("", `"level":"(fatal|panic)".*max entry size limit exceeded`) {
		if crashedBefore(r, l.node, l.Time) {
			return fmt.Sprintf(`%s crashed, and refused its log with "max entry size limit exceeded"`, l.node)
		}
	}
	return ""
}

// revisionBelowCompaction recognises 17780: a member restarts at a revision below that of its unfinished compaction.
func revisionBelowCompaction(r *run) string {
	lines := r.logged("", `"compaction encountered error".*future revision`)
	if s, ok := firstShift(r); ok {
		lines = filter(between(lines, 0, s.time), func(l line) bool { return l.node == s.low.node })
	}
	if len(lines) == 0 || !r.has(revisionKinds...) && !r.has("replica-stuck") {
		return ""
	}
	return lines[0].node + " restarted at a revision below that of its unfinished compaction"
}

// staleAfterPause recognises 20418: a read index is retried, and a member that resumes misses a write from the time of its pause.
func staleAfterPause(r *run) string {
	const margin = 2 * time.Second
	if r.has(revisionKinds...) {
		return ""
	}
	h, retries := r.history, r.logged("", `ReadIndex response took too long, retrying|resending ReadIndex request`)
	for _, a := range r.anomalies("stale", "stale-read", "nonlinearizable", "G-single-item-realtime") {
		read := slices.Max(a.Ops)
		node, at := h.Node(read), h.Time(read)
		for _, f := range r.struck(node, nemesis.Pause) {
			elsewhereMeanwhile := func(op int) bool { return h.Node(op) != node && f.from < h.Time(op) }
			retried := len(between(retries, f.from.Add(-margin), at)) > 0
			if at < f.until.Add(margin) && retried && slices.ContainsFunc(a.Ops, elsewhereMeanwhile) && !lostAtOneNode(h, a, read) {
				return fmt.Sprintf("a read index was retried, and %s answered a stale read just after %s (op %d)", node, f.ID, read)
			}
		}
	}
	return ""
}
