package classic

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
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
			lies := wrong() || wrong()
			for i, mop := range mops {
				if k := texts(raw("%s", mop))[1]; !lies && set[k] || lies && begun[k] && r.IntN(2) == 0 {
					mops[i] = fmt.Sprintf(`["r",%s,1]`, k)
				}
			}
			return list(mops), r.IntN(10) > 0
		})
	}
}

// defineLongFork compares all pairs of reads.
func defineLongFork(calls []histories.Call, o *outcome) {
	var reads []map[string]bool
	for _, c := range where(calls, "read", ok) {
		read := map[string]bool{}
		for _, mop := range texts(c.Complete.Value) {
			part := texts(raw("%s", mop))
			read[part[1]] = part[2] == "1"
			o.count("aborted-read", part[2] == "1" && len(where(with(calls, `[["w",`+part[1]+`,1]]`), "write", fail)) > 0)
		}
		reads = append(reads, read)
	}
	ahead := func(a, b map[string]bool) bool {
		return slices.ContainsFunc(slices.Collect(maps.Keys(a)), func(k string) bool { return a[k] && !b[k] })
	}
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
		for j, b := range reads {
			if i != j && maps.EqualFunc(a, b, func(bool, bool) bool { return true }) {
				o.vacuous = o.vacuous && (early || late)
				if ahead(a, b) && ahead(b, a) {
					o.kinds["long-fork"] = 1
				}
			}
		}
	}
}

func TestLongForkAgreesWithDefinition(t *testing.T) {
	agree(t, []string{"long-fork", "aborted-read"}, func(r *rand.Rand) subject {
		size := 2 + r.IntN(3)
		return subject{Checker: LongFork(LongForkOptions{GroupSize: size * r.IntN(2)}), simulate: simulateGroups(size), define: defineLongFork, atLeast: "long-fork"}
	})
}
