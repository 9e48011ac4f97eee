package extent

import (
	"slices"

	"github.com/torture-harness/torture/histories"
)

const (
	// tailMin is the least number of ignored writes in a tail. Fewer may be single losses that happen to come last.
	tailMin = 8
	// tailRatio is the least number of missing writes in a tail for each one that appeared.
	tailRatio = 9
	// bridgeMax is the number of kept writes in a row that do not end a stretch. Concurrent writes take
	// effect in another order than that of their acknowledgements.
	bridgeMax = 3
)

// A fate is the outcome of an acknowledged write.
type fate struct {
	op      int // the acknowledgement
	missing bool
	unread  bool // it is not missing only because no read came late enough to tell
	seen    bool // a read has returned the write
	ignored bool // no read has returned it, and one lacked it before the next crash
}

// lossOf returns the damage that the fates show, with the shape Tail or Gaps. They must be sorted by their ops.
func lossOf(h histories.History, unit Unit, fates []fate) Damage {
	d, start := Damage{Shape: Gaps, Unit: unit, Of: len(fates)}, tailStart(fates)
	kept, unread := 0, 0 // since the last missing write
	for i, f := range fates {
		if f.unread {
			unread++
			continue
		}
		if !f.missing {
			kept++
			continue
		}
		if d.Missing == 0 || i == start || i < start && kept > bridgeMax {
			d.Stretches, kept, unread = append(d.Stretches, Stretch{From: f.op}), 0, 0
		}
		s := &d.Stretches[len(d.Stretches)-1]
		s.To, s.Missing, s.Kept, s.Unread = f.op, s.Missing+1, s.Kept+kept, s.Unread+unread
		kept, unread = 0, 0
		if d.Missing++; f.seen {
			d.Seen++
		}
	}
	if d.Missing == 0 {
		return Damage{}
	}
	last := &d.Stretches[len(d.Stretches)-1]
	d.Writer = soleWriter(h, fates)
	d.From, d.To, d.Later = d.Stretches[0].From, last.To, kept
	if start < len(fates) {
		d.Shape, d.From, d.To = Tail, last.From, histories.Never
		last.Kept, last.Unread = last.Kept+kept, last.Unread+unread
	}
	return d
}

// soleWriter returns the node that acknowledged all missing writes. It returns "" if there is none, or if no write at another node was kept.
func soleWriter(h histories.History, fates []fate) string {
	node := func(f fate) string { return h.Node(invocation(h, f.op)) }
	writer := node(fates[slices.IndexFunc(fates, func(f fate) bool { return f.missing })])
	others := slices.DeleteFunc(slices.Clone(fates), func(f fate) bool { return f.unread || node(f) == writer })
	if len(others) == 0 || slices.ContainsFunc(others, func(f fate) bool { return f.missing }) {
		return ""
	}
	return writer
}

// tailStart returns the index of the first write of the tail, or len(fates) if there is no tail.
//
// A crash at the end of the load also leaves the last writes missing. But reads have returned those
// before, or had no chance to, so they are not ignored.
func tailStart(fates []fate) int {
	start, score, best, ignored := len(fates), 0, 0, 0
	for i := len(fates) - 1; i >= 0; i-- {
		f := fates[i]
		if f.unread {
			continue
		}
		if !f.missing || f.seen {
			score -= tailRatio
			continue
		}
		if f.ignored {
			ignored++
		}
		if score++; score > best && ignored >= tailMin {
			start, best = i, score
		}
	}
	return start
}
