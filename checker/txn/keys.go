package txn

import (
	"bytes"
	"fmt"

	"github.com/torture-harness/torture/checker/internal/parallel"
	"github.com/torture-harness/torture/histories"
)

// shardMops is the number of micro-operations from which on keys make a job of their own.
const shardMops = 1 << 14

// shards splits the keys into ranges of similar work. Range i is from shard[i] to shard[i+1].
// The ranges do not depend on the number of processors, and so neither do results.
func (t *table) shards() []int32 {
	bounds := []int32{0}
	for k := int32(1); int(k) <= len(t.keys); k++ {
		if int(k) == len(t.keys) || t.keyStart[k]-t.keyStart[bounds[len(bounds)-1]] >= shardMops {
			bounds = append(bounds, k)
		}
	}
	return bounds
}

// answerRounds bounds the chain of transactions of unknown outcome in which each is shown to
// be committed by a read of the one before. The reads of later ones are ignored.
const answerRounds = 4

// analyseKeys links each read to its write, finds the anomalies that show within one key, and
// marks as committed each transaction of unknown outcome that was observed.
func (c *check) analyseKeys() error {
	bounds := c.shards()
	for round := 1; ; round++ {
		found, errs := make([]cases, len(bounds)-1), make([]error, len(bounds)-1)
		parallel.Each(len(found), func(k *keyScan, i int) {
			k.table, k.cases, found[i].most = c.table, &found[i], c.cases.most
			for key := bounds[i]; key < bounds[i+1] && errs[i] == nil; key++ {
				errs[i] = k.analyse(key)
			}
		})
		for _, err := range errs {
			if err != nil {
				return err
			}
		}
		if c.commitObserved(round < answerRounds) {
			continue
		}
		for i := range found {
			c.cases.merge(&found[i])
		}
		c.values = nil
		return nil
	}
}

// commitObserved marks as committed the transactions of unknown outcome of which a write was
// read. If answer is true, their reads count from now on, and the result reports whether
// there are any. Before, such reads prove nothing: an aborted transaction may see anything.
func (t *table) commitObserved(answer bool) (moreReads bool) {
	for i := range t.txns {
		if t.about[i].outcome != histories.Info || t.txns[i].Committed {
			continue
		}
		from, to := t.span(int32(i))
		reads := false
		for _, m := range t.mops[from:to] {
			t.txns[i].Committed = t.txns[i].Committed || m.is(isWrite) && m.link >= 0
			reads = reads || !m.is(isWrite)
		}
		if t.txns[i].Committed && reads && answer {
			t.about[i].answered, moreReads = true, true
		}
	}
	return moreReads
}

// keyScan analyses one key at a time. It changes only the micro-operations on that key.
type keyScan struct {
	*table
	cases *cases

	reads  []int32 // those that count
	writes []int32
	index  valueIndex
	// updater has, for each version, the first read of it by a transaction that then wrote.
	updater map[int32]int32
	list    listScan
}

func (k *keyScan) analyse(key int32) error {
	all := k.onKey(key)
	k.reads, k.writes, k.updater = k.reads[:0], k.writes[:0], emptied(k.updater)
	k.index.reset(len(all))
	for _, i := range all {
		m := &k.mops[i]
		m.link, m.next, m.flags = none, none, m.flags&isWrite
		if !m.is(isWrite) {
			if k.about[m.txn].answered {
				k.reads = append(k.reads, i)
			}
			continue
		}
		if first := k.index.add(k.values, i); first != i {
			return k.repeated(first, i)
		}
		if n := len(k.writes); n > 0 && k.mops[k.writes[n-1]].txn == m.txn {
			k.mops[k.writes[n-1]].flags &^= isLast
		}
		m.pos, m.flags, k.writes = unobserved, isWrite|isLast, append(k.writes, i)
	}
	switch {
	case len(k.reads) == 0:
	case k.lists:
		k.analyseList(all)
	default:
		k.analyseRegister(all)
	}
	return nil
}

// emptied returns an empty map, in the memory of m unless clearing that would be slow.
func emptied[K comparable, V any](m map[K]V) map[K]V {
	if m == nil || len(m) > 256 {
		return map[K]V{}
	}
	clear(m)
	return m
}

// repeated returns the error for two writes of one value.
func (k *keyScan) repeated(first, again int32) error {
	format := "duplicate-writes: op %d writes %.80s to %s again, after op %d: values must be unique. The model multi-register of linearizable accepts any"
	if k.lists {
		format = "duplicate-appends: op %d appends %.80s to %s again, after op %d: elements must be unique"
	}
	return fmt.Errorf(format, k.txnOf(again).Begin, k.values[again], k.keys[k.mops[again].key], k.txnOf(first).Begin)
}

// eachTxn calls f with the micro-operations of each transaction in all.
func (t *table) eachTxn(all []int32, f func(run []int32)) {
	for len(all) > 0 {
		n := 1
		for n < len(all) && t.mops[all[n]].txn == t.mops[all[0]].txn {
			n++
		}
		f(all[:n])
		all = all[n:]
	}
}

// firstWrite returns the index of the first write in run, or -1.
func (t *table) firstWrite(run []int32) int {
	for i, m := range run {
		if t.mops[m].is(isWrite) {
			return i
		}
	}
	return -1
}

// observe notes that read shows write.
func (t *table) observe(write, read int32) {
	if w := &t.mops[write]; w.link < 0 || t.compareReads(read, w.link) < 0 {
		w.link = read
	}
}

// compareReads orders reads by the end of their transactions. Those of successful
// transactions come first, since only they prove anything by themselves.
func (t *table) compareReads(a, b int32) int {
	x, y := t.txnOf(a), t.txnOf(b)
	switch {
	case x.OK == y.OK:
		return int(x.End - y.End)
	case x.OK:
		return -1
	}
	return 1
}

// checkUpdate reports a lost update if another transaction has also read the version and
// then written the key.
func (k *keyScan) checkUpdate(version, read, write int32) {
	other, lost := k.updater[version]
	if !lost {
		k.updater[version] = read
		return
	}
	k.found("lost-update", func(p *proof) {
		first := p.mopsOf(p.mops[other].txn, p.mops[other].key)
		p.sayf("%s and %s both read %s, and %s %s and %s to it", p.op(other), p.op(read), p.value(read),
			p.wrote(), p.value(first[p.firstWrite(first)]), p.value(write))
	}, other, read)
}

// found adds an anomaly between the transactions of some micro-operations.
func (k *keyScan) found(kind string, tell func(*proof), mops ...int32) {
	k.cases.add(kind, k.lastOp(mops...), tell)
}

// lastOp returns the last op of the transactions of some micro-operations.
func (t *table) lastOp(mops ...int32) (last int32) {
	for _, m := range mops {
		last = max(last, t.txnOf(m).End)
	}
	return last
}

// valueIndex finds the write of a value. It is a hash table with open addressing, whose
// entries are 1 + the number of a micro-operation.
type valueIndex []int32

func (x *valueIndex) reset(entries int) {
	size := 4
	for size < 2*entries {
		size *= 2
	}
	if cap(*x) < size {
		*x = make(valueIndex, size)
	}
	*x = (*x)[:size]
	clear(*x)
}

// slot returns the entry of a value, or the empty one where it belongs.
func (x valueIndex) slot(values [][]byte, value []byte) *int32 {
	h := uint64(14695981039346656037) // FNV-1a
	for _, c := range value {
		h = (h ^ uint64(c)) * 1099511628211
	}
	for h ^= h >> 29; ; h++ {
		if e := &x[h&uint64(len(x)-1)]; *e == 0 || bytes.Equal(values[*e-1], value) {
			return e
		}
	}
}

// add enters a write unless its value is there, and returns the first write of that value.
func (x valueIndex) add(values [][]byte, write int32) int32 {
	e := x.slot(values, values[write])
	if *e == 0 {
		*e = write + 1
	}
	return *e - 1
}

// find returns the write of a value, or none.
func (x valueIndex) find(values [][]byte, value []byte) int32 { return *x.slot(values, value) - 1 }
