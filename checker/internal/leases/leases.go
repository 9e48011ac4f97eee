// Package leases finds leases that overlap: a node may still serve by its lease, although
// the cluster has replaced it.
package leases

import (
	"time"

	"github.com/torture-harness/torture/checker/internal/records"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/timeline"
)

// Leases has the latest lease of each node. A lease belongs to an epoch, for example a
// Raft term. A node that a later epoch has replaced must have no lease any more.
type Leases struct {
	h        histories.History
	nodes    []holder // by the number of the node
	Recorded int      // number of records of leases
}

// New returns the leases of a history in which no node has recorded one yet.
func New(h histories.History) Leases { return Leases{h: h} }

// A holder is a node that may have a lease.
type holder struct {
	epoch    uint64         // epoch of the latest lease
	until    histories.Time // end of the latest lease
	by       int            // 1 + the index of its record; 0: none since the last crash
	replaced uint64         // the latest epoch that has replaced the node
	replacer int            // 1 + the index of the op by which that epoch began; 0: none
	restart  int            // 1 + the index of the node's latest restart record; 0: none
}

// Comparable reports whether the history tells when one node's lease ended and another
// node was chosen. The simulator records both with the time of one clock. In containers a
// record has the time at which it arrived, and a Lamport time.
func Comparable(h histories.History) bool {
	return h.Len() > 0 && h.Time(h.Len()-1) > 0 && h.Lamport(h.Len()-1) == 0
}

func (l *Leases) holder(n int32) *holder {
	for int(n) >= len(l.nodes) {
		l.nodes = append(l.nodes, holder{})
	}
	return &l.nodes[n]
}

// Read reads record i, by which node n tells of its lease in an epoch. The record's field left,
// given as text, is the time until the lease ends, such as "620ms". If an op has replaced the
// node before, and the lease is still valid, Read returns the index of that op. Otherwise
// it returns -1.
func (l *Leases) Read(i int, n int32, epoch uint64, text string) (replacer int, err error) {
	left, err := time.ParseDuration(text)
	if err != nil || left < 0 {
		return -1, records.Missing(l.h.At(i), `want an object with left, the time until the lease ends, such as "620ms"`)
	}
	l.Recorded++
	m := l.holder(n)
	m.epoch, m.until, m.by = epoch, l.h.Time(i).Add(left), i+1
	if left > 0 && m.replaced >= epoch {
		return m.replacer - 1, nil
	}
	return -1, nil
}

// Crash notes that node n has crashed. It serves nothing until it has a new lease.
func (l *Leases) Crash(n int32) { l.holder(n).by = 0 }

// startTime is the time after a restart record within which records belong to the node's start. A
// start takes no virtual time, but explored histories put a microsecond between two ops.
const startTime = time.Millisecond

// Restart notes that node n has restarted in op i.
func (l *Leases) Restart(i int, n int32) { l.holder(n).restart = i + 1 }

// Forgotten reports whether op i, by which node n helps to replace another node, is too close to
// the restart of n. Leases last for span. The node knows neither which leases it granted before,
// nor for how long it was down. So it must wait for all of span.
//
// restart is the index of the restart record, and after is the time since then. An op of the start
// itself does not count: it tells of a write from before the crash. Nor does one under a clock
// fault, since the node may have waited long enough by its own clock.
func (l *Leases) Forgotten(i int, n int32, span time.Duration) (restart int, after time.Duration, forgotten bool) {
	if restart = l.holder(n).restart - 1; restart < 0 || !Comparable(l.h) {
		return restart, 0, false
	}
	after = (l.h.Time(i) - l.h.Time(restart)).Duration()
	return restart, after, startTime <= after && after < span && !timeline.Of(l.h).Faults.OfKind("clock").Possibly().Overlaps(restart, i)
}

// Replace notes that node n must have no lease of this epoch or an earlier one since op i.
// If it still has one, Replace returns the time until its end, and the index of its record.
// Otherwise it returns 0.
func (l *Leases) Replace(i int, n int32, epoch uint64) (left time.Duration, record int) {
	m := l.holder(n)
	if m.replacer == 0 || epoch > m.replaced {
		m.replaced, m.replacer = epoch, i+1
	}
	if m.by == 0 || m.epoch > epoch || m.until <= l.h.Time(i) {
		return 0, 0
	}
	return time.Duration(m.until - l.h.Time(i)), m.by - 1
}
