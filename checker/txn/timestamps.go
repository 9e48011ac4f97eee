package txn

import (
	"cmp"
	"slices"
)

// Fields of a completion with the timestamps of snapshot isolation. A transaction sees the
// writes whose commit timestamp is at most its start timestamp.
const (
	startField  = "start-ts"
	commitField = "commit-ts"
)

var timestampFields = []string{startField, commitField}

// checkTimestamps checks reads and writes against the timestamps that the database reports.
// Transactions of unknown outcome may lack them, and are then left out.
func (c *check) checkTimestamps() error {
	for key := range int32(len(c.keys)) {
		var writes []numbered
		commits := map[int32]int64{} // by transaction
		for _, m := range c.onKey(key) {
			if !c.installs(m) {
				continue
			}
			n, ok, err := c.number(c.mops[m].txn, commitField)
			if err != nil {
				return err
			}
			if ok {
				writes, commits[c.mops[m].txn] = append(writes, numbered{m, n}), n
			}
		}
		slices.SortStableFunc(writes, func(x, y numbered) int { return cmp.Compare(x.n, y.n) })
		if err := c.checkCommits(writes); err != nil {
			return err
		}
		for _, m := range c.onKey(key) {
			if err := c.checkSnapshot(m, writes, commits); err != nil {
				return err
			}
		}
	}
	return nil
}

// checkCommits checks that each writer of a key started after the one before had committed.
func (c *check) checkCommits(writes []numbered) error {
	for i := 1; i < len(writes); i++ {
		a, b := writes[i-1], writes[i]
		start, ok, err := c.number(c.mops[b.write].txn, startField)
		if err != nil {
			return err
		}
		last := c.lastOp(a.write, b.write)
		if ok && start < a.n {
			c.cases.add("G-SIa", last, func(p *proof) {
				p.sayf("%s started at timestamp %d and %s %s, although %s committed %s only at %d", p.op(b.write), start, p.wrote(), p.value(b.write), p.op(a.write), p.value(a.write), a.n)
			})
		}
		if !c.lists {
			continue
		}
		if first := c.firstAppend(c.mops[b.write].txn, c.mops[b.write].key, 0); a.n < b.n && c.mops[first].pos < c.mops[a.write].pos {
			c.cases.add("timestamp-inversion", last, func(p *proof) {
				p.sayf("%s committed %s at timestamp %d, and %s committed %s at %d, but %s shows the opposite order",
					p.op(a.write), p.value(a.write), a.n, p.op(first), p.value(first), b.n, p.op(p.witness(first, a.write)))
			})
		}
	}
	return nil
}

// checkSnapshot checks that a read returned the last version committed before its transaction
// started. It ignores other micro-operations.
func (c *check) checkSnapshot(read int32, writes []numbered, commits map[int32]int64) error {
	r := c.mops[read]
	if !r.is(isVersioned) {
		return nil
	}
	start, ok, err := c.number(r.txn, startField)
	if !ok {
		return err
	}
	seen, known := commits[c.writerOf(read)]
	if known && seen > start {
		c.cases.add("G-SIa", c.lastOp(read, r.link), func(p *proof) {
			p.sayf("%s started at timestamp %d, but read %s, which %s committed only at %d", p.op(read), start, p.value(r.link), p.op(r.link), seen)
		})
	}
	i, _ := slices.BinarySearchFunc(writes, start, func(w numbered, start int64) int { return cmp.Or(cmp.Compare(w.n, start), -1) })
	if i > 0 && c.mops[writes[i-1].write].txn == r.txn {
		i--
	}
	if i == 0 {
		return nil
	}
	due := writes[i-1]
	missed := r.link == initial || known && seen < due.n
	if c.lists {
		missed = r.pos < c.mops[due.write].pos
	}
	if missed {
		c.cases.add("G-SIb", c.lastOp(read, due.write), func(p *proof) {
			p.sayf("%s started at timestamp %d, but did not read %s, which %s had committed at %d", p.op(read), start, p.value(due.write), p.op(due.write), due.n)
			p.needs(read)
		})
	}
	return nil
}
