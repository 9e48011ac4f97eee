package classic

import (
	"bytes"
	"encoding/json"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
)

// simulateTable runs a table into which clients insert values, now and then the same again.
// A wrong read lacks a value, or has another. reads are the operations that read it.
func simulateTable(reads ...string) func(*rand.Rand, func() bool) []histories.Op {
	return func(r *rand.Rand, wrong func() bool) []histories.Op {
		var held []string
		n, repeats := 0, 1+r.IntN(3)
		effect := func(f string, v json.RawMessage) (json.RawMessage, bool) {
			if f == "write" {
				succeeds := r.IntN(5) > 0
				if succeeds != wrong() {
					held = append(held, string(v))
				}
				return v, succeeds
			}
			seen := slices.Clone(held)
			if len(seen) > 0 && wrong() {
				i := r.IntN(len(seen))
				seen = slices.Delete(seen, i, i+1)
			}
			if r.IntN(2) == 0 && wrong() {
				seen = append(seen, values[r.IntN(n+1)])
			}
			if len(seen) > 0 && r.IntN(8) == 0 {
				seen = append(seen, seen[0])
			}
			r.Shuffle(len(seen), func(i, j int) { seen[i], seen[j] = seen[j], seen[i] })
			if len(reads) > 1 && f == "read" && len(seen) > 0 && r.IntN(2) == 0 {
				return raw("%s", seen[0]), true
			}
			return list(seen), r.IntN(10) > 0
		}
		ops := checkertest.Clients(r, r.IntN(12), func() (string, json.RawMessage) {
			switch k := r.IntN(10); {
			case k < repeats && n > 0:
				return "write", raw("%s", values[r.IntN(n)])
			case k < 5:
				n++
				return "write", raw("%s", values[n-1])
			}
			return reads[r.IntN(len(reads))], nil
		}, effect)
		return then(ops, checkertest.Clients(r, r.IntN(2+len(reads)), func() (string, json.RawMessage) { return reads[len(reads)-1], nil }, effect))
	}
}

func has(read histories.Call, v string) bool { return slices.Contains(texts(read.Complete.Value), v) }

func TestCausalReverseAgreesWithDefinition(t *testing.T) {
	define := func(calls []histories.Call, o *outcome) {
		reads, acked := where(calls, "read", ok), where(calls, "write", ok)
		o.vacuous = true
		for _, read := range reads {
			var visible []histories.Call // the first write of each value read
			for _, v := range texts(read.Complete.Value) {
				o.vacuous = false
				writes, failed := where(with(calls, v), "write", ok, info), byEnd(where(with(calls, v), "write", fail))
				switch {
				case begunBy(writes, read.Complete.Index) > 0:
					visible = append(visible, writes[0])
				case len(failed) > 0:
					o.report("aborted-read", failed[0], read)
				default:
					o.report("unexpected", read)
				}
			}
			slices.SortFunc(visible, func(a, b histories.Call) int { return a.Invoke.Index - b.Invoke.Index })
			for _, w := range byEnd(acked) {
				if !has(read, string(w.Invoke.Value)) && begunBy(visible, w.Complete.Index) < len(visible) {
					o.report("missing-predecessor", w, lastOf(visible)[0], read)
					break
				}
			}
		}
		o.stats["reads"] = len(reads)
		for _, v := range values {
			o.stats["acknowledged"] += min(1, len(with(acked, v)))
		}
	}
	agree(t, declareCausalReverse().Kinds, func(*rand.Rand) subject {
		return subject{Checker: CausalReverse(), simulate: simulateTable("read"), define: define}
	})
}

// lacksWrite reports whether each write of v failed, or began after the read had ended.
func lacksWrite(calls []histories.Call, read histories.Call, v string) bool {
	return !slices.ContainsFunc(where(calls, "write", ok, info), func(w histories.Call) bool {
		return w.Invoke.Index < read.Complete.Index && slices.Contains(texts(w.Invoke.Value), v)
	})
}

// inventsRow reports whether a read returned a value that was neither written nor initial. The reads up
// to the first one that returns a list may show initial values.
func inventsRow(calls []histories.Call) bool {
	initial, listed := map[string]bool{}, false
	for _, read := range calls {
		if read.Invoke.F == "write" || read.Complete.Type != ok {
			continue
		}
		for _, v := range texts(read.Complete.Value) {
			if !initial[v] && lacksWrite(calls, read, v) {
				if listed {
					return true
				}
				initial[v] = true
			}
		}
		listed = listed || bytes.HasPrefix(read.Complete.Value, []byte("["))
	}
	return false
}

func TestDirtyReadsAgreesWithDefinition(t *testing.T) {
	define := func(calls []histories.Call, o *outcome) {
		reads, strong := where(calls, "read", ok), where(calls, "strong-read", ok)
		o.vacuous = true
		for _, v := range values {
			lacks := func(c histories.Call) bool { return !has(c, v) }
			of := with(calls, v)
			acked, possible := where(of, "write", ok), where(of, "write", ok, info)
			saw, kept := slices.DeleteFunc(slices.Clone(reads), lacks), slices.DeleteFunc(slices.Clone(strong), lacks)
			missedAfter := func(earlier []histories.Call) bool {
				return slices.ContainsFunc(strong, func(s histories.Call) bool { return lacks(s) && endedBy(earlier, s.Invoke.Index) > 0 })
			}
			acked, saw, kept = byEnd(acked), byEnd(saw), byEnd(kept)
			if seen, failed := byEnd(slices.Concat(saw, kept)), byEnd(where(of, "write", fail)); len(seen) > 0 && len(failed) > 0 && begunBy(possible, seen[0].Complete.Index) == 0 {
				o.report("aborted-read", failed[0], seen[0])
			}
			without := lastOf(slices.DeleteFunc(slices.Clone(strong), func(c histories.Call) bool { return has(c, v) }))
			if len(kept) == 0 && missedAfter(saw) {
				o.report("dirty", saw[0], without[0])
			}
			if len(kept) == 0 && missedAfter(acked) {
				o.report("lost", acked[0], without[0])
			}
			if len(kept) > 0 && missedAfter(acked) {
				o.report("some-lost", acked[0], kept[0], without[0])
			}
			differ := 0 < len(kept) && len(kept) < len(strong)
			if known := byEnd(slices.Concat(acked, saw)); differ && (len(possible) == 0 || missedAfter(kept)) {
				o.report("nodes-disagree", kept[0], without[0])
			} else if differ && missedAfter(known) {
				o.report("nodes-disagree", known[0], kept[0], without[0])
			}
			o.unknown = o.unknown || differ && len(acked) == 0
			o.vacuous = o.vacuous && len(saw)+len(kept) == 0
			o.stats["values"] += min(1, len(where(of, "write")))
			if len(strong) > 0 {
				o.stats["on-some"] += min(1, len(kept))
				o.stats["on-all"] += len(kept) / len(strong)
			}
		}
		o.unwritten = o.stats["values"] == 0
		o.invented, o.writes = inventsRow(calls), len(where(calls, "write"))
		o.stats["reads"], o.stats["strong-reads"] = len(reads), len(strong)
	}
	agree(t, append(declareDirtyReads().Kinds, "unknown"), func(*rand.Rand) subject {
		return subject{Checker: DirtyReads(), simulate: simulateTable("read", "read", "strong-read"), define: define}
	})
}
