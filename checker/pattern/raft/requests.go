package raft

import (
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// requested reports effects that clients requested less often than they occurred. Either a
// request took effect twice, under two names, or no client requested the change, or it was
// refused.
func (r *check) requested() {
	wanted := map[uint64]int{} // for each effect, by its hash: number of requests for it, without refused ones
	for i := range r.h.Len() {
		if !r.h.Process(i).Client() || r.h.Type(i) != histories.Invoke {
			continue
		}
		if end := r.h.Pair(i); end < 0 || r.h.Type(end) != histories.Fail {
			effects(r.h.F(i), r.h.Key(i), r.h.Value(i), func(effect string) { wanted[r.hash(effect)]++ })
		}
	}
	type occurrences struct{ n, by int } // their number, and 1 + the last record that a request explains
	found := map[uint64]occurrences{}    // for each effect, by its hash
	for _, i := range r.effective {
		jsontext.Elements(r.effectsOf(i), func(effect []byte) {
			id := r.effect(effect)
			o := found[id]
			o.n++
			switch {
			case o.n <= wanted[id]:
				o.by = i + 1
			case o.by == 0:
				r.Addf("phantom-write", []int{i}, "op %d: %s applied %s with the effect %s, which no client had requested or whose request was refused", i, r.h.Process(i), r.opOf(i), effect)
			default:
				r.Addf("applied-twice", []int{o.by - 1, i}, "op %d: %s applied %s with the effect %s, like %s in op %d. Clients asked for this %d×", i, r.h.Process(i), r.opOf(i), effect, r.opOf(o.by-1), o.by-1, wanted[id])
			}
			found[id] = o
		})
	}
}

// unapplied reports acknowledged changes whose answers name no entry, and whose effects no node has
// applied. It needs records that list effects.
func (r *check) unapplied() {
	if len(r.effective) == 0 {
		return
	}
	applied := map[uint64]bool{}
	for _, i := range r.effective {
		jsontext.Elements(r.effectsOf(i), func(effect []byte) { applied[r.effect(effect)] = true })
	}
	for c := range r.h.Spans() {
		if c.Outcome != histories.OK || !jsontext.Null(r.h.Ext(c.End, "op")) {
			continue
		}
		effects(r.h.F(c.Begin), r.h.Key(c.Begin), r.h.Value(c.Begin), func(effect string) {
			if !applied[r.effect([]byte(effect))] {
				r.Addf("early-ack", []int{c.End}, "op %d: %s acknowledged a request with the effect %s, which no node has applied", c.End, r.answering(c.End), effect)
			}
		})
	}
}

// effect returns the hash of an effect. It does not depend on how the JSON text is formatted.
func (r *check) effect(text []byte) uint64 { return r.hash(jsontext.Text(text)) }

// effects calls yield with each effect of a request that succeeds, in the form that the
// field does of a record has.
func effects(f string, key, value []byte, yield func(effect string)) {
	text := func(kind string, key, value []byte) string {
		if jsontext.Null(key) {
			key = []byte("null")
		}
		return `["` + kind + `",` + string(key) + "," + string(value) + "]"
	}
	switch f {
	case "write":
		yield(text("w", key, value))
	case "add":
		yield(text("append", key, value))
	case "cas":
		if part, n := jsontext.Parts(value); n == 2 {
			yield(text("w", key, part[1]))
		}
	case "txn":
		jsontext.Elements(value, func(m []byte) {
			if part, n := jsontext.Parts(m); n == 3 && string(part[0]) == `"append"` {
				yield(text("append", part[1], part[2]))
			}
		})
	}
}
