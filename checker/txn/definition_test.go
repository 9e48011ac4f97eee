package txn

import (
	"slices"
	"strings"

	"github.com/torture-harness/torture/histories"
	_ "github.com/torture-harness/torture/internal/testaid/testgc"
)

// definition decides consistency models by trying every order of commits. Its axioms are those
// of Biswas and Enea (OOPSLA 2019) and Cerone et al. (CONCUR 2015). It knows no cycles.
type definition struct {
	plainHistory
	committed []int
	reads     []plainRead
	before    relation // orders of writes that lists or versions show
	writes    []uint8  // keys of each transaction, a bit for each

	// What is wrong with single reads, by the weakest level that forbids it.
	impossible, uncommitted, internal bool
	incompatible                      bool
	notOwn                            bool // a read does not show the transaction's own write
}

// plainRead is a read of another transaction's version. writer is -1 for the initial one.
type plainRead struct{ reader, at, key, writer int }

// relation has for each transaction those that it relates to, a bit for each.
type relation [8]uint8

func (r *relation) add(a, b int) {
	if a != b {
		r[a] |= 1 << b
	}
}

func (r relation) has(a, b int) bool { return r[a]>>b&1 != 0 }

func (r relation) or(other relation) relation {
	for i := range r {
		r[i] |= other[i]
	}
	return r
}

func (r relation) closed() relation {
	for via := range r {
		for i := range r {
			if r.has(i, via) {
				r[i] |= r[via]
			}
		}
	}
	return r
}

// define returns the definition for h. With versions, the field version orders the writes.
func define(h plainHistory, versions bool) *definition {
	d := &definition{plainHistory: h, writes: make([]uint8, len(h.txns))}
	type place struct{ txn, at, key int }
	written := map[int]place{}
	for i, t := range h.txns {
		for at, m := range t.mops {
			if m.write {
				written[m.value], d.writes[i] = place{i, at, m.key}, d.writes[i]|1<<m.key
			}
		}
	}
	longest, happened := map[int][]int{}, make([]bool, len(h.txns))
	for i, t := range h.txns {
		if t.outcome != histories.OK {
			continue
		}
		happened[i] = true
		known, own := map[int][]int{}, map[int][]int{} // by key: the last read, the writes since
		for at, m := range t.mops {
			if m.write {
				own[m.key] = append(own[m.key], m.value)
				continue
			}
			shown := m.read
			if !h.lists {
				shown = shown[max(len(shown)-1, 0):]
			}
			d.checkOwn(known, own, m.key, shown)
			writer, sound := -1, true
			for j, v := range shown {
				w, ok := written[v]
				if !ok || w.key != m.key || slices.Contains(shown[:j], v) {
					d.impossible, sound = true, false
					continue
				}
				failed := h.txns[w.txn].outcome == histories.Fail
				happened[w.txn] = happened[w.txn] || !failed
				later := slices.ContainsFunc(h.txns[w.txn].mops[w.at+1:], func(o plainMop) bool {
					return o.write && o.key == m.key && !slices.Contains(shown, o.value)
				})
				d.uncommitted = d.uncommitted || failed || w.txn == i && w.at > at || w.txn != i && later
				if w.txn != i {
					writer = w.txn
				}
			}
			if sound && (writer >= 0 || len(shown) == 0) {
				d.reads = append(d.reads, plainRead{i, at, m.key, writer})
			}
			other := longest[m.key]
			n := min(len(other), len(shown))
			if d.incompatible = d.incompatible || h.lists && !slices.Equal(other[:n], shown[:n]); len(shown) > n {
				longest[m.key] = shown
			}
		}
	}
	for i := range h.txns {
		if happened[i] {
			d.committed = append(d.committed, i)
		}
	}
	for a, x := range written {
		for b, y := range written {
			if x.key != y.key || !happened[x.txn] || !happened[y.txn] {
				continue
			}
			i, j := slices.Index(longest[x.key], a), slices.Index(longest[x.key], b)
			if h.lists && i >= 0 && (j < 0 || i < j) || versions && h.txns[x.txn].version < h.txns[y.txn].version {
				d.before.add(x.txn, y.txn)
				d.internal = d.internal || x.txn == y.txn && x.at > y.at
			}
		}
	}
	return d
}

// checkOwn notes whether a read contradicts its transaction's earlier micro-operations.
func (d *definition) checkOwn(known, own map[int][]int, key int, shown []int) {
	last, read := known[key]
	want := slices.Concat(last, own[key])
	got := shown
	if !d.lists {
		want = want[max(len(want)-1, 0):]
	} else if !read {
		got = got[max(len(got)-len(want), 0):]
	}
	if (read || len(own[key]) > 0) && !slices.Equal(got, want) {
		d.internal, d.notOwn = true, d.notOwn || len(own[key]) > 0
	}
	if known[key] = shown; d.lists {
		own[key] = nil
	}
}

// definedModels are the models that holds decides.
var definedModels = []string{
	"read-uncommitted", "strong-session-read-uncommitted", "strong-read-uncommitted",
	"read-committed", "strong-session-read-committed", "strong-read-committed",
	"cursor-stability", "monotonic-atomic-view", "read-atomic", "causal-cerone", "strong-session-causal", "prefix", "strong-session-prefix",
	"parallel-snapshot-isolation", "strong-session-parallel-snapshot-isolation",
	"snapshot-isolation", "strong-session-snapshot-isolation", "strong-snapshot-isolation",
	"serializable", "strong-session-serializable", "strict-serializable",
}

// holds reports whether the history satisfies a model. defined is false if the definitions are
// silent. Besides definedModels it knows the levels RC, RA and TCC of WeakIsolation.
func (d *definition) holds(model string) (holds, defined bool) {
	base, session := strings.CutPrefix(model, "strong-session-")
	base, realtime := strings.CutPrefix(base, "strong-")
	switch base {
	case "strict-serializable":
		base, realtime = "serializable", true
	case "RC", "RA", "TCC":
		session = true
	}
	weak := slices.Contains([]string{"read-uncommitted", "read-committed", "cursor-stability", "monotonic-atomic-view", "RC"}, base)
	switch {
	case d.impossible, base != "read-uncommitted" && (d.incompatible || d.uncommitted && !(weak && d.scrambled)):
		return false, true
	case d.internal && !weak, base == "RC" && d.notOwn:
		return false, true
	case weak && (d.scrambled || d.incompatible):
		return false, false
	}
	var flows, orders relation
	for _, r := range d.reads {
		if r.writer >= 0 && base != "read-uncommitted" {
			flows.add(r.writer, r.reader)
		}
	}
	for _, i := range d.committed {
		for _, j := range d.committed {
			if a, b := d.txns[i], d.txns[j]; a.outcome == histories.OK && a.end < b.begin && (realtime || session && a.process == b.process) {
				orders.add(i, j)
			}
		}
	}
	sees := flows.or(orders)
	return d.anyOrder(sees.or(d.before), func(co relation) bool {
		var conflicts relation
		for _, i := range d.committed {
			for _, j := range d.committed {
				if co.has(i, j) && d.writes[i]&d.writes[j] != 0 {
					conflicts.add(i, j)
				}
			}
		}
		var visible relation
		switch base {
		case "read-atomic", "RA":
			visible = sees
		case "causal", "causal-cerone", "TCC":
			visible = sees.closed()
		case "parallel-snapshot-isolation":
			visible = sees.or(conflicts).closed()
		case "prefix":
			visible = withPrefixes(sees, co)
		case "snapshot-isolation":
			visible = withPrefixes(sees.or(conflicts), co)
		case "serializable":
			visible = co
		}
		return !slices.ContainsFunc(d.reads, func(r plainRead) bool {
			return slices.ContainsFunc(d.committed, func(u int) bool {
				seen := visible.has(u, r.reader)
				if base == "monotonic-atomic-view" || base == "RC" {
					seen = slices.ContainsFunc(d.reads, func(e plainRead) bool { return e.reader == r.reader && e.at < r.at && e.writer == u })
				}
				if base == "cursor-stability" { // an update sees all earlier writers of its key
					seen = co.has(u, r.reader) && slices.ContainsFunc(d.txns[r.reader].mops[r.at:], func(m plainMop) bool { return m.write && m.key == r.key })
				}
				return seen && u != r.writer && u != r.reader && d.writes[u]>>r.key&1 != 0 && (r.writer < 0 || !co.has(u, r.writer))
			})
		})
	}), true
}

// withPrefixes returns visible, and with each transaction all that commit before it.
func withPrefixes(visible, co relation) relation {
	all := visible
	for i := range co {
		for j := range co {
			if co.has(i, j) {
				all[i] |= visible[j]
			}
		}
	}
	return all
}

// anyOrder reports whether ok is true for a total order of the committed transactions that
// contains must.
func (d *definition) anyOrder(must relation, ok func(co relation) bool) bool {
	var try func(left uint8, co relation) bool
	try = func(left uint8, co relation) bool {
		if left == 0 {
			return ok(co)
		}
		for _, next := range d.committed {
			waits := slices.ContainsFunc(d.committed, func(i int) bool { return left>>i&1 != 0 && must.has(i, next) })
			if left>>next&1 != 0 && !waits {
				longer := co
				if longer[next] = left &^ (1 << next); try(longer[next], longer) {
					return true
				}
			}
		}
		return false
	}
	all := uint8(0)
	for _, i := range d.committed {
		all |= 1 << i
	}
	return try(all, relation{})
}
