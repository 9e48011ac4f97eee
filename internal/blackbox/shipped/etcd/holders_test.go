package etcd

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
)

// locker is a process of randomLocks.
type locker struct {
	process histories.Process
	op      histories.Op // Type is 0 while idle, Invoke until the service has acted, and then the outcome
	key     int
	tokens  [2]int
}

// randomLocks returns a history of a service whose leases expire at any time. A correct
// service fences writes, and counts tokens upward.
func randomLocks(r *rand.Rand, correct bool) (ops []histories.Op) {
	var owner [2]int
	lockers := []locker{{process: 0}, {process: 1}, {process: 2}}
	for range 48 {
		switch l := &lockers[r.IntN(len(lockers))]; l.op.Type {
		case 0:
			l.key = r.IntN(2)
			l.op = histories.Op{Process: l.process, Type: histories.Invoke, F: "acquire", Key: keyName(l.key)}
			if l.tokens[l.key] != 0 && r.IntN(3) > 0 {
				l.op.F = "write"
			}
			ops = append(ops, l.op)
		case histories.Invoke:
			errs := !correct && r.IntN(4) == 0
			l.op.Type = histories.OK
			if l.op.F == "acquire" {
				if owner[l.key] += 2; errs {
					owner[l.key] -= r.IntN(4)
				}
				l.tokens[l.key] = owner[l.key]
			} else if l.tokens[l.key] != owner[l.key] && !errs {
				l.op.Type = histories.Fail
			}
			l.op.Value = histories.Encode(l.tokens[l.key])
		default:
			done := l.op
			if l.op.Type = 0; r.IntN(8) == 0 {
				done.Type, *l = histories.Info, locker{process: l.process + 3}
			}
			ops = append(ops, done)
		}
	}
	return ops
}

// oracle compares all pairs of successful operations.
func oracle(h histories.History) (found []string) {
	for i, a := range h.All() {
		for j, b := range h.All() {
			if a.Type != histories.OK || b.Type != histories.OK || a.F != "acquire" || string(a.Key) != string(b.Key) {
				continue
			}
			x, _ := strconv.Atoi(string(a.Value))
			y, _ := strconv.Atoi(string(b.Value))
			switch superseded := i < h.Pair(j) && x > y; {
			case b.F == "write" && superseded:
				found = append(found, fmt.Sprint("two-holders ", j))
			case b.F == "acquire" && (superseded || i < j && x == y):
				found = append(found, fmt.Sprint("token-order ", j))
			}
		}
	}
	slices.Sort(found)
	return slices.Compact(found)
}

func history(t *testing.T, ops ...histories.Op) histories.History {
	t.Helper()
	for i := range ops {
		ops[i].Index = i
	}
	h, err := histories.Of(ops...)
	if err != nil {
		t.Fatal(err)
	}
	return h
}

func TestHoldersAgainstOracle(t *testing.T) {
	seen := map[string]int{}
	for seed := range uint64(2000) {
		correct := seed%2 == 0
		h := history(t, randomLocks(rand.New(rand.NewPCG(seed, 0)), correct)...)
		r := holders().Check(t.Context(), h)
		seen[r.Verdict.String()]++
		var got []string
		for _, a := range r.Anomalies {
			got = append(got, fmt.Sprint(a.Kind, " ", slices.Max(a.Ops)))
			seen[a.Kind]++
		}
		slices.Sort(got)
		if want := oracle(h); !slices.Equal(got, want) || correct && len(got) > 0 {
			t.Fatalf("seed %d, correct %v: the checker finds %q, the oracle %q", seed, correct, got, want)
		}
	}
	for _, what := range []string{"valid", "vacuous", "two-holders", "token-order"} {
		if seen[what] < 20 {
			t.Errorf("too few cases of %s: %v", what, seen)
		}
	}
}

func TestHoldersWithoutToken(t *testing.T) {
	h := history(t, histories.Op{Type: histories.Invoke, F: "acquire"}, histories.Op{Type: histories.OK, F: "acquire"})
	if r := holders().Check(t.Context(), h); r.Verdict != checker.Unknown || !strings.Contains(r.Why, "op 1") {
		t.Errorf("got %s: %s; want unknown because of op 1", r.Verdict, r.Why)
	}
}
