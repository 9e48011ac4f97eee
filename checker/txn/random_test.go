package txn

import (
	"encoding/json"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
)

// plainMop is a micro-operation of a random history. Values are unique over all keys.
type plainMop struct {
	write bool
	key   int
	value int   // written
	read  []int // a list; of a register the last element, if any
}

// plainTxn is a transaction of a random history.
type plainTxn struct {
	process    int
	begin, end int // times, all different
	outcome    histories.Type
	mops       []plainMop
	version    int // its place in the order of commits
}

// plainHistory is a small history, as the definitions see it.
type plainHistory struct {
	lists bool
	txns  []plainTxn
	// scrambled means that a list may have a transaction's appends in another order, or only the
	// later ones. The definitions below read-atomic are silent about that.
	scrambled bool
}

// randomHistory returns a history that is nearly valid. Its transactions commit one after the
// other, but some see only a part of the earlier ones, and some reads are spoilt.
func randomHistory(r *rand.Rand, lists bool, n int) plainHistory {
	h := plainHistory{lists: lists}
	keys, value := 1+r.IntN(3), 0
	state := make([][]int, keys)
	writer := map[int]int{}
	sloppy, spread := r.IntN(4), []int{1, 15, 60}[r.IntN(3)]
	forks := r.IntN(3) == 0 // long forks need transactions that write one key or read several
	if forks {
		sloppy = 4
	}
	for i := range n {
		t := plainTxn{outcome: histories.OK, version: i}
		at := 10*i + r.IntN(spread)
		t.begin, t.end = (at-r.IntN(2*spread))*256+2*i, (at+r.IntN(2*spread))*256+2*i+1
		commits := true
		switch r.IntN(12) {
		case 0:
			t.outcome, commits = histories.Fail, r.IntN(6) == 0
		case 1:
			t.outcome, commits = histories.Info, r.IntN(3) > 0
		}
		// The transaction sees all earlier ones, a prefix of them, or any of them.
		sees := make([]bool, n)
		choose := func() {
			mode, prefix := r.IntN(4), r.IntN(i+1)
			for j := range i {
				sees[j] = mode >= sloppy || mode == 0 && j < prefix || mode > 0 && r.IntN(3) > 0
			}
		}
		choose()
		own := make([][]int, keys)
		size, writes := 1+r.IntN(3), 2*i < n
		if forks && !writes {
			size = keys
		} else if forks {
			size = 1 + r.IntN(4)/3
		}
		for j := range size {
			m := plainMop{key: r.IntN(keys), write: r.IntN(2) == 0}
			if forks {
				m.key, m.write = (i+j)%keys, writes || r.IntN(8) == 0
			}
			if m.write {
				value++
				m.value, writer[value], own[m.key] = value, i, append(own[m.key], value)
			} else {
				if r.IntN(12) == 0 {
					choose()
				}
				m.read = slices.Clone(state[m.key])
				for len(own[m.key]) == 0 && len(m.read) > 0 && !sees[writer[m.read[len(m.read)-1]]] {
					m.read = m.read[:len(m.read)-1]
				}
				m.read = append(m.read, own[m.key]...)
			}
			t.mops = append(t.mops, m)
		}
		for key := range keys {
			if at := len(state[key]); commits && at > 0 && r.IntN(25) == 0 {
				state[key] = slices.Insert(state[key], at-1, own[key]...)
			} else if commits {
				state[key] = append(state[key], own[key]...)
			}
		}
		h.txns = append(h.txns, t)
	}
	if r.IntN(2) == 0 { // a last reader shows the order of all appends
		t := plainTxn{outcome: histories.OK, begin: 1 << 20, end: 1<<20 + 1, version: n}
		for key := range keys {
			t.mops = append(t.mops, plainMop{key: key, read: slices.Clone(state[key])})
		}
		h.txns = append(h.txns, t)
	}
	if r.IntN(4) == 0 {
		h.spoil(r, value)
	}
	h.assignProcesses(r)
	return h
}

// blindHistory returns transactions on registers that never read the initial value, or a key that
// they write. So no order of values is known beforehand.
func blindHistory(r *rand.Rand) (h plainHistory) {
	const keys = 3
	var values [keys][]int
	spread := []int{12, 30, 200}[r.IntN(3)]
	for i := range 5 + r.IntN(3) {
		t := plainTxn{outcome: histories.OK, begin: (10*i-r.IntN(spread))*256 + 2*i, end: (10*i+r.IntN(spread))*256 + 2*i + 1}
		for _, key := range r.Perm(keys)[:1+r.IntN(keys)] {
			m := plainMop{key: key, value: 10*i + key + 1, write: len(values[key]) == 0 || r.IntN(5) < 2}
			if n := len(values[key]); m.write {
				values[key] = append(values[key], m.value)
			} else {
				m.read = values[key][max(n-1-r.IntN(2), 0):][:1]
			}
			t.mops = append(t.mops, m)
		}
		h.txns = append(h.txns, t)
	}
	h.assignProcesses(r)
	return h
}

// spoil changes a read, if it hits one. values is the greatest value written.
func (h *plainHistory) spoil(r *rand.Rand, values int) {
	t := &h.txns[r.IntN(len(h.txns))]
	m := &t.mops[r.IntN(len(t.mops))]
	switch n := len(m.read); {
	case m.write:
	case n > 0 && r.IntN(3) == 0:
		m.read = m.read[:n-1]
	case n > 1 && r.IntN(3) == 0:
		m.read[n-1], m.read[n-2], h.scrambled = m.read[n-2], m.read[n-1], h.lists
	default:
		m.read, h.scrambled = append(m.read, 1+r.IntN(values+1)), h.lists
	}
}

// assignProcesses sorts the transactions by their begin, and gives each a process that is free.
func (h *plainHistory) assignProcesses(r *rand.Rand) {
	slices.SortFunc(h.txns, func(a, b plainTxn) int { return a.begin - b.begin })
	var busy []int // until when
	for i := range h.txns {
		t := &h.txns[i]
		if t.process = r.IntN(len(busy) + 1); t.process == len(busy) || busy[t.process] > t.begin {
			t.process, busy = len(busy), append(busy, 0)
		}
		busy[t.process] = t.end
	}
}

// ops returns the history's ops. Completions have the field version.
func (h plainHistory) ops() (ops []histories.Op) {
	for _, t := range h.txns {
		value := func(answered bool) json.RawMessage {
			var mops [][3]any
			for _, m := range t.mops {
				mop := [3]any{"r", m.key, nil}
				switch {
				case m.write && h.lists:
					mop[0], mop[2] = "append", m.value
				case m.write:
					mop[0], mop[2] = "w", m.value
				case answered && h.lists:
					mop[2] = m.read
				case answered && len(m.read) > 0:
					mop[2] = m.read[len(m.read)-1]
				}
				mops = append(mops, mop)
			}
			return histories.Encode(mops)
		}
		p := histories.Process(t.process)
		ops = append(ops,
			histories.Op{Time: histories.Time(t.begin), Process: p, Type: histories.Invoke, F: "txn", Value: value(false)},
			histories.Op{
				Time: histories.Time(t.end), Process: p, Type: t.outcome, F: "txn", Value: value(t.outcome == histories.OK),
				Ext: map[string]json.RawMessage{"version": histories.Encode(t.version)},
			})
	}
	slices.SortFunc(ops, func(a, b histories.Op) int { return int(a.Time - b.Time) })
	return ops
}

func (h plainHistory) history(t testing.TB) histories.History { return checkertest.History(t, h.ops()) }
