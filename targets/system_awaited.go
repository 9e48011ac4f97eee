package targets

import (
	"maps"
	"math"
	"slices"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/base/linked"
	"github.com/torture-harness/torture/internal/checker/kinds"
)

// awaited is what the final reads should return, and what they have shown so far. Keys and values are canonical JSON.
type awaited struct {
	elements  map[string]linked.List[string] // by set: those that were acknowledged or read
	unsure    map[keyValue]bool              // elements that were sent, but neither acknowledged nor read
	registers map[string]register
	asked     map[histories.Process]gen.Op // the latest invocation of each process

	seen    map[sighting]bool
	arrived histories.Time // when a final read last returned something new
	overdue bool           // the latest round was overdue
	confirmation
}

type keyValue struct{ key, value string }

// A sighting is a value that a final read at a node has returned.
type sighting struct {
	node string
	keyValue
}

// A register has the values that an up-to-date read may return.
type register struct {
	acknowledged bool  // some write was
	began        int64 // the start of the latest such write
	versions     []version
}

// A version is the value of a write, with its end. A write of unknown outcome never ends.
type version struct {
	value string
	ended int64
}

// eachAccess calls yield for an operation on one object, or for each step of a transaction.
func eachAccess(op gen.Op, yield func(f, key string, value []byte)) {
	if op.F != "txn" {
		yield(op.F, jsontext.Text(op.Key), op.Value)
		return
	}
	jsontext.Elements(op.Value, func(step []byte) {
		if part, n := jsontext.Parts(step); n == len(part) && part[0][0] == '"' {
			yield(string(jsontext.Unquote(part[0])), jsontext.Text(part[1]), part[2])
		}
	})
}

// eachValue calls yield for the elements of each set or list that a successful operation has read, and for the
// value of any other object.
func eachValue(done gen.Op, yield func(keyValue)) {
	eachAccess(done, func(f, key string, result []byte) {
		one := func(value []byte) { yield(keyValue{key, jsontext.Text(value)}) }
		if (kinds.Reads(f) || f == "r") && (jsontext.Null(result) || !jsontext.Elements(result, one)) {
			one(result)
		}
	})
}

// copyOf returns a copy of m that is never nil.
func copyOf[K comparable, V any](m map[K]V) map[K]V {
	if m == nil {
		return map[K]V{}
	}
	return maps.Clone(m)
}

func (r rereads) summarize(a awaited, events []gen.Op) awaited {
	a.elements, a.unsure, a.registers, a.asked = copyOf(a.elements), copyOf(a.unsure), copyOf(a.registers), copyOf(a.asked)
	for _, ev := range events {
		asked := ev
		if ev.Type == histories.Invoke {
			a.asked[ev.Process] = ev
		} else {
			asked = a.asked[ev.Process]
			delete(a.asked, ev.Process)
		}
		eachAccess(asked, func(f, key string, value []byte) {
			switch {
			case kinds.Inserts(f):
				a.addElement(keyValue{key, jsontext.Text(value)}, ev.Type)
			case f == "write", f == "w", f == "delete", f == "append": // of a list, only the last elements are kept
				a.registers[key] = r.afterWrite(a.registers[key], jsontext.Text(value), asked, ev)
			}
		})
		if ev.Type == histories.OK && len(a.unsure) > 0 {
			eachValue(ev, a.confirm)
		}
		a.addChanges(ev)
	}
	return a
}

func (a *awaited) addElement(e keyValue, event histories.Type) {
	switch event {
	case histories.Invoke:
		a.unsure[e] = true
	case histories.OK:
		a.confirm(e)
	case histories.Fail:
		delete(a.unsure, e)
	}
}

func (a *awaited) confirm(e keyValue) {
	if a.unsure[e] {
		delete(a.unsure, e)
		a.elements[e.key] = a.elements[e.key].With(e.value)
	}
}

// addChanges counts the changes that a successful watch has returned as acknowledged writes. Their own outcome may be unknown.
func (a *awaited) addChanges(done gen.Op) {
	if done.F != "watch" || done.Type != histories.OK {
		return
	}
	jsontext.Elements(done.Value, func(change []byte) {
		revision, ok := jsontext.Integer(jsontext.Field(change, "revision"))
		if !ok {
			return
		}
		key, value := jsontext.Text(done.Key), jsontext.Text(jsontext.Field(change, "value"))
		if own := jsontext.Field(change, "key"); own != nil {
			key = jsontext.Text(own)
		}
		reg := a.registers[key]
		reg.versions = slices.DeleteFunc(slices.Clone(reg.versions), func(v version) bool {
			return v.value == value && value != "null" // only deletes repeat a value
		})
		maps.DeleteFunc(a.asked, func(_ histories.Process, w gen.Op) bool { // its completion would tell nothing more
			return w.F == "write" && jsontext.Text(w.Key) == key && jsontext.Text(w.Value) == value
		})
		reg.acknowledged, reg.began = true, max(reg.began, revision)
		a.registers[key] = reg.with(version{value, revision})
	})
}

// with returns reg with v, and without the versions that an acknowledged write has replaced.
func (reg register) with(v version) register {
	reg.versions = slices.DeleteFunc(append(slices.Clone(reg.versions), v), func(v version) bool { return v.ended < reg.began })
	return reg
}

// afterWrite returns reg after an event of a write.
func (r rereads) afterWrite(reg register, value string, asked, ev gen.Op) register {
	began, ended := int64(asked.Time), int64(ev.Time)
	if revision, ok := jsontext.Integer(ev.Value); ok && r.revisions {
		began, ended = revision, revision
	} else if r.revisions && ev.Type == histories.OK { // its place in the order is unknown
		ev.Type = histories.Info
	}
	switch ev.Type {
	case histories.OK:
		reg.acknowledged, reg.began = true, max(reg.began, began)
	case histories.Info:
		if r.revisions && asked.F == "delete" { // it would excuse a missing key for good, even after a watch has shown its effect
			return reg
		}
		ended = math.MaxInt64
	default:
		return reg
	}
	return reg.with(version{value, ended})
}

// lacks reports whether a successful read misses a write.
func (a awaited) lacks(done gen.Op) (lacks bool) {
	has := map[keyValue]bool{}
	eachValue(done, func(v keyValue) { has[v] = true })
	eachAccess(done, func(_, key string, _ []byte) {
		reg := a.registers[key]
		stale := reg.acknowledged && !slices.ContainsFunc(reg.versions, func(v version) bool { return has[keyValue{key, v.value}] })
		lacks = lacks || stale || slices.ContainsFunc(a.elements[key].Items(), func(e string) bool { return !has[keyValue{key, e}] })
	})
	return lacks
}

// afterFinals returns a after more events of final operations.
func (a awaited) afterFinals(events []gen.Op) awaited {
	a.elements, a.unsure, a.seen = copyOf(a.elements), copyOf(a.unsure), copyOf(a.seen)
	for _, ev := range events {
		if ev.Type != histories.OK {
			continue
		}
		eachValue(ev, func(v keyValue) {
			if a.confirm(v); !a.seen[sighting{ev.Node, v}] {
				a.seen[sighting{ev.Node, v}], a.arrived = true, ev.Time
			}
		})
	}
	return a
}
