package classic

import (
	"encoding/json"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
)

// simulateSubkeys runs clients that write up to three subkeys in each call. In Jepsen's form,
// a call writes the key that has them all, and may end after any of them.
func simulateSubkeys(jepsen bool) func(*rand.Rand, func() bool) []histories.Op {
	return func(r *rand.Rand, wrong func() bool) []histories.Op {
		n, set := 0, map[string]bool{}
		return checkertest.Clients(r, r.IntN(12), func() (string, json.RawMessage) {
			if n > 6 || r.IntN(2) == 0 {
				return "read", nil
			}
			from := n
			if n += 1 + r.IntN(3); jepsen {
				return "write", raw("0")
			}
			return "write", list(values[from:n])
		}, func(f string, v json.RawMessage) (json.RawMessage, bool) {
			if f == "write" {
				succeeds, names := r.IntN(6) > 0, texts(v)
				if jepsen {
					names = values[:r.IntN(n+1)]
				}
				for _, name := range names {
					set[name] = set[name] || succeeds
				}
				return v, succeeds
			}
			names := slices.Clone(values[:n])
			if slices.Reverse(names); !jepsen && r.IntN(2) == 0 {
				r.Shuffle(n, func(i, j int) { names[i], names[j] = names[j], names[i] })
			}
			for i, name := range names {
				value := "null"
				if set[name] != wrong() {
					value = name
				}
				if names[i] = value; !jepsen {
					names[i] = "[" + name + "," + value + "]"
				}
			}
			if jepsen {
				return raw("[0,%s]", list(names)), true
			}
			return list(names), true
		})
	}
}

// writtenBefore reports whether a client wrote the subkey a, and then b.
func writtenBefore(calls []histories.Call, a, b string) bool {
	for _, second := range where(calls, "write", ok, info) {
		at := slices.Index(texts(second.Invoke.Value), b)
		if at < 0 {
			continue
		}
		return slices.Contains(texts(second.Invoke.Value)[:at], a) || slices.ContainsFunc(where(calls, "write", ok), func(first histories.Call) bool {
			return first.Invoke.Process == second.Invoke.Process && first.Complete.Index < second.Invoke.Index && slices.Contains(texts(first.Invoke.Value), a)
		})
	}
	return false
}

func TestSubkeysAgreesWithDefinition(t *testing.T) {
	agree(t, declareSubkeys().Kinds, func(r *rand.Rand) subject {
		jepsen := r.IntN(3) == 0
		return subject{Checker: SequentialSubkeys(), simulate: simulateSubkeys(jepsen), define: func(calls []histories.Call, o *outcome) {
			o.stats = map[string]int{"all": 0, "some": 0, "none": 0}
			for _, w := range where(calls, "write") {
				o.writes += len(texts(w.Invoke.Value))
			}
			for _, read := range where(calls, "read", ok) {
				entries := texts(read.Complete.Value)
				if jepsen {
					entries = texts(raw("%s", entries[1]))
				}
				var found []string
				var proof []histories.Call
				for _, entry := range entries {
					part := texts(raw("[%s]", entry))
					if !jepsen {
						part = texts(raw("%s", entry))
					}
					if part[len(part)-1] != "null" {
						found = append(found, part[0])
						continue
					}
					later := slices.DeleteFunc(slices.Clone(found), func(later string) bool { return !jepsen && !writtenBefore(calls, part[0], later) })
					if proof != nil || len(later) == 0 {
						continue
					}
					if proof = append(proof, read); !jepsen {
						last := slices.MaxFunc(later, func(a, b string) int { return slices.Index(values, a) - slices.Index(values, b) })
						for _, w := range where(calls, "write") {
							if names := texts(w.Invoke.Value); slices.Contains(names, part[0]) || slices.Contains(names, last) {
								proof = append(proof, w)
							}
						}
					}
				}
				if jepsen { // a write names only the key
					o.invented = o.invented || len(found) > 0 && len(found) == len(entries) && lacksWrite(calls, read, "0")
				} else {
					o.invented = o.invented || slices.ContainsFunc(found, func(v string) bool { return lacksWrite(calls, read, v) })
				}
				if proof != nil {
					o.report("missing-predecessor", proof...)
				}
				o.stats[map[int]string{0: "some", 1: "all", 2: "none", 3: "none"}[bit(len(found) == len(entries))+2*bit(len(found) == 0)]]++
			}
			o.vacuous = o.stats["all"]+o.stats["some"] == 0
		}}
	})
}

func bit(is bool) int {
	if is {
		return 1
	}
	return 0
}
