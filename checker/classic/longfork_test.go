package classic

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
)

// simulateGroups runs two groups of registers. A wrong read returns any of the writes begun.
func simulateGroups(size int) func(*rand.Rand, func() bool) []histories.Op {
	return func(r *rand.Rand, wrong func() bool) []histories.Op {
		unwritten, set, begun := r.Perm(2*size), map[string]bool{}, map[string]bool{}
		return checkertest.Clients(r, 4+r.IntN(16), func() (string, json.RawMessage) {
			if len(unwritten) > 0 && r.IntN(2) == 0 {
				k := unwritten[0]
				unwritten, begun[fmt.Sprint(k)] = unwritten[1:], true
				return "write", raw(`[["w",%d,1]]`, k)
			}
			var mops []string
			first := size * r.IntN(2)
			for _, k := range r.Perm(size) {
				mops = append(mops, fmt.Sprintf(`["r",%d,null]`, first+k))
			}
			return "read", list(mops)
		}, func(f string, v json.RawMessage) (json.RawMessage, bool) {
			mops := texts(v)
			if f == "write" {
				k := texts(raw("%s", mops[0]))[1]
				set[k] = r.IntN(8) > 0
				return v, set[k]
			}
			lies := wrong()
			lies = lies || wrong() // twice the odds
			for i, mop := range mops {
				if k := texts(raw("%s", mop))[1]; !lies && set[k] || lies && begun[k] && r.IntN(2) == 0 {
					mops[i] = fmt.Sprintf(`["r",%s,1]`, k)
				}
			}
			return list(mops), r.IntN(10) > 0
		})
	}
}

// defineLongFork compares all pairs of reads. If there are forks, those are reported whose reads
// follow each other when a group's reads are sorted by how many writes they returned.
func defineLongFork(calls []histories.Call, o *outcome) {
	var registers []string // in the order of their appearance
	for _, c := range calls {
		if c.Invoke.F == "write" || c.Complete.Type == ok {
			for _, mop := range texts(c.Invoke.Value) {
				registers = append(registers, strings.Split(mop, ",")[1])
			}
		}
	}
	writes := func(k string, outcomes ...histories.Type) []histories.Call {
		return where(with(calls, `[["w",`+k+`,1]]`), "write", outcomes...)
	}
	readers := byEnd(where(calls, "read", ok))
	slices.SortStableFunc(readers, func(a, b histories.Call) int {
		return strings.Count(string(b.Complete.Value), "null") - strings.Count(string(a.Complete.Value), "null")
	})
	var reads []map[string]bool
	for _, c := range readers {
		read := map[string]bool{}
		for _, mop := range texts(c.Complete.Value) {
			part := strings.Split(strings.Trim(mop, "[]"), ",")
			if read[part[1]] = part[2] == "1"; read[part[1]] && len(writes(part[1], fail)) > 0 {
				o.report("aborted-read", writes(part[1], fail)[0], c)
			}
		}
		reads = append(reads, read)
	}
	ahead := func(a, b map[string]bool) int {
		return slices.IndexFunc(registers, func(k string) bool { return a[k] && !b[k] })
	}
	forked := false
	o.vacuous = true
	o.stats = map[string]int{"reads": len(reads), "early-reads": 0, "late-reads": 0}
	for i, a := range reads {
		all := slices.Collect(maps.Values(a))
		early, late := !slices.Contains(all, true), !slices.Contains(all, false)
		if early {
			o.stats["early-reads"]++
		} else if late {
			o.stats["late-reads"]++
		}
		next := true
		for j, b := range reads {
			if i != j && maps.EqualFunc(a, b, func(bool, bool) bool { return true }) {
				o.vacuous = o.vacuous && (early || late)
				x, y := ahead(a, b), ahead(b, a)
				forked = forked || x >= 0 && y >= 0
				if j > i && next && x >= 0 && y >= 0 {
					both := slices.Concat(writes(registers[x], ok, info), writes(registers[y], ok, info))
					if len(both) < 2 {
						both = nil
					}
					o.report("long-fork", append(both, readers[i], readers[j])...)
				}
				next = next && j < i
			}
		}
	}
	if forked {
		o.kinds["long-fork"] = max(1, o.kinds["long-fork"])
	}
}

func TestLongForkAgreesWithDefinition(t *testing.T) {
	agree(t, []string{"long-fork", "aborted-read"}, func(r *rand.Rand) subject {
		size := 2 + r.IntN(3)
		return subject{Checker: LongFork(LongForkOptions{GroupSize: size * r.IntN(2)}), simulate: simulateGroups(size), define: defineLongFork}
	})
}
