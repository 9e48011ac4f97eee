package chain

import (
	"github.com/torture-harness/torture/checker/internal/number"
	"github.com/torture-harness/torture/checker/internal/records"
)

// A log is the log of one node, as far as its records show it. Positions count from 1.
type log struct {
	entries    number.Table[entry]  // recorded entries, by position
	positionOf number.Table[uint64] // by update: position of its first entry
	positions  []uint64             // recorded positions, in the order of their appends; after a copy, the first is the copy's last
	last       uint64               // highest recorded position
	unrecorded uint64               // up to this position, the log may have entries without a record

	// interrupted is 1 + the index of the last crash, restart or append in an unknown epoch, if
	// nothing was appended since, else 0. If it is not 0, the node may have appended entries
	// after last before that op, without a usable record.
	interrupted int
	down        bool // crashed and not restarted
	crashed     int  // 1 + the index of the last crash or restart, or 0

	outdated   bool               // the node left the chain or moved towards the tail, and has not copied a log since
	copied     int                // 1 + index of the snapshot record with which the log began, or 0
	copiedUpTo uint64             // number of entries in the copy
	copyEpoch  uint64             // epoch of the snapshot record
	compared   map[peer]int       // by the log of a predecessor: how many of positions were compared with it
	tailEpoch  uint64             // 1 + the last epoch in which the node was the tail, or 0
	epochs     []records.Progress // over time: the highest epoch that the node recorded, or that began without it
	known      []records.Progress // over time: the highest epoch of its records chain, append and snapshot
}

// An entry is an update in a log. The zero value means that no entry is recorded.
type entry struct {
	op     int32 // number of the update in check.ops
	chain  int32 // index in check.chains of the epoch in which it was appended
	record int   // 1 + index of its append record, or 0 without one
}

// A peer identifies the log of a node's predecessor in the chain, to note which entries
// were compared with it. If the predecessor replaces its log by a copy of another one,
// the copy is another peer.
type peer struct {
	node   int // as wide as copied, since a key without padding is hashed faster
	copied int // 1 + index of the snapshot record with which the log began, or 0
}

// put adds an entry at a position for which no entry is recorded yet.
func (l *log) put(seq uint64, e entry) {
	if seq > l.last {
		if l.interrupted > 0 && seq > l.last+1 {
			l.unrecorded = seq - 1
		}
		l.last, l.interrupted = seq, 0
	}
	l.entries.Put(seq, e)
	if l.positionOf.Get(uint64(e.op)) == 0 {
		l.positionOf.Put(uint64(e.op), seq)
	}
	l.positions = append(l.positions, seq)
}

// reset replaces the log by a copy of seqs entries. The node made the copy in the given
// epoch, as record i shows.
func (l *log) reset(i int, epoch, seqs uint64) {
	*l = log{positions: []uint64{seqs}, last: seqs, unrecorded: seqs, copyEpoch: epoch, copied: i + 1, copiedUpTo: seqs, crashed: l.crashed, known: l.known, compared: map[peer]int{}, tailEpoch: l.tailEpoch, epochs: l.epochs}
}

// lacks reports whether the log certainly does not have e at seq. For the zero entry, it
// reports whether the log certainly has nothing at seq.
func (l *log) lacks(seq uint64, e entry) bool {
	if has := l.entries.Get(seq); has.record > 0 {
		return e.record > 0 && has.op != e.op
	}
	return seq > l.unrecorded && (l.interrupted == 0 || seq <= l.last)
}

// replaced reports whether a copy has since replaced the log that the node had in the epoch e.
// A copy made in epoch e itself counts, unless the node was the tail: a new tail may make its
// copy after it has joined the chain.
func (l *log) replaced(e chainEpoch, isTail bool) bool {
	return l.copied > 0 && (l.copyEpoch > e.epoch || l.copyEpoch == e.epoch && !isTail)
}
