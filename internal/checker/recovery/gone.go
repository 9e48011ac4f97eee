package recovery

import (
	"strings"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/kinds"
)

// saysGone reports whether an error is system.Gone, alone or before a colon and the system's own words.
func saysGone(err string) bool {
	return err == "object-gone" || strings.HasPrefix(err, "object-gone:")
}

// objectsOf returns the keys of the objects that op i uses. With written, it leaves out those that it only reads.
// The only object of a workload without keys is "".
func objectsOf(h histories.History, i int, written bool) []string {
	keys := kinds.Keys(h.F(i), h.Key(i), h.Value(i), written)
	if len(keys) == 0 {
		return []string{""}
	}
	return keys
}

// A fate has what clients last heard of an object, as indices of completions.
type fate struct {
	served      int // its latest success
	first, last int // the first and the latest final answer "object-gone" since then; 0: none
}

// lostObjects reports the objects that existed, that no node serves in the final phase, and that nodes
// call gone for at least the recovery time. A shorter time proves nothing, since a node may still be
// loading its data. It returns whether there are any. The answers of exempt nodes do not count.
func (j judge) lostObjects() (found bool) {
	anyGone := false
	for i := j.h.Len() - 1; i >= 0 && !anyGone; i-- {
		anyGone = saysGone(j.h.Error(i))
	}
	if !anyGone {
		return false
	}
	fates := map[string]*fate{}
	var keys []string
	for c := range j.h.Spans() {
		gone := c.End != histories.Never && j.h.Final(c.Begin) && saysGone(j.h.Error(c.End)) && !j.exempt(j.h.Node(c.Begin))
		for _, key := range objectsOf(j.h, c.Begin, false) {
			switch f := fates[key]; {
			case c.Outcome == histories.OK && f == nil:
				fates[key], keys = &fate{served: c.End}, append(keys, key)
			case c.Outcome == histories.OK:
				*f = fate{served: c.End}
			case gone && f != nil && f.first == 0:
				f.first, f.last = c.End, c.End
			case gone && f != nil:
				f.last = c.End
			}
		}
	}
	reported := map[int]bool{} // a transaction does not say which of its objects is gone
	for _, key := range keys {
		f := fates[key]
		if f.first == 0 || j.h.Final(f.served) || reported[f.first] || j.h.Time(f.last) < j.h.Time(f.first).Add(j.Recovery) {
			continue
		}
		object := "its object"
		if len(objectsOf(j.h, j.h.Pair(f.last), false)) > 1 {
			object = "one of its objects"
		} else if key != "" {
			object = "key " + strings.Trim(key, `"`)
		}
		found, reported[f.first] = true, true
		j.Addf("lost-object", []int{f.served, f.first, f.last}, "op %d to op %d: %s answers a final %s that %s is gone. No node has served it since op %d",
			f.first, f.last, j.h.Node(f.last), j.h.F(f.last), object, f.served)
	}
	return found
}
