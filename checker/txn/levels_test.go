package txn_test

import (
	"cmp"
	"math/rand/v2"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/checker/txn"
	"github.com/torture-harness/torture/generators/synth"
	"github.com/torture-harness/torture/histories"
)

// nextStronger has the levels directly above that of each simulated database.
var nextStronger = map[string][]string{
	"read-uncommitted":                           {"read-committed"},
	"read-committed":                             {"read-atomic"},
	"read-atomic":                                {"causal-cerone"},
	"causal-cerone":                              {"strong-session-causal", "parallel-snapshot-isolation", "prefix"},
	"strong-session-causal":                      {"strong-session-parallel-snapshot-isolation", "strong-session-prefix"},
	"parallel-snapshot-isolation":                {"strong-session-parallel-snapshot-isolation", "snapshot-isolation"},
	"strong-session-parallel-snapshot-isolation": {"strong-session-snapshot-isolation"},
	"prefix":                            {"strong-session-prefix", "snapshot-isolation"},
	"strong-session-prefix":             {"strong-session-snapshot-isolation"},
	"snapshot-isolation":                {"strong-session-snapshot-isolation", "serializable"},
	"strong-session-snapshot-isolation": {"strong-snapshot-isolation", "strong-session-serializable"},
	"strong-snapshot-isolation":         {"strict-serializable"},
	"serializable":                      {"strong-session-serializable"},
	"strong-session-serializable":       {"strict-serializable"},
	"strict-serializable":               nil,
}

// longHistories has the number of transactions for the levels whose anomalies are rare.
var longHistories = map[string]int{
	"read-atomic":                                640,
	"causal-cerone":                              320,
	"parallel-snapshot-isolation":                800,
	"strong-session-parallel-snapshot-isolation": 320,
	"snapshot-isolation":                         320,
	"strong-session-snapshot-isolation":          320,
}

// TestLevels requires that each simulated database is accepted at its own level, and
// refuted at the next stronger ones in 99 % of the seeds. With -v it prints the counts.
//
// With -rounds it takes 1,000 seeds, whatever the factor, and minutes. Otherwise it takes 5.
func TestLevels(t *testing.T) {
	const most = 1000
	sample := most
	if checkertest.Due(most) < most {
		sample = 50
	}
	for _, kind := range []string{"list-append", "rw-register"} {
		for _, level := range synth.Models() {
			t.Run(kind+"/"+level, func(t *testing.T) {
				stronger, ok := nextStronger[level]
				if !ok {
					t.Fatal("nextStronger lacks this level")
				}
				o, err := synth.Defaults(kind)
				if err != nil {
					t.Fatal(err)
				}
				o.Model, o.Calls = level, cmp.Or(longHistories[level], 160)
				o.Clients, o.Keys, o.Mops, o.WritesPerKey = 4, 8, 8, 32
				seeds, refuted := 0, make([]int, len(stronger))
				checkertest.Sample(t, sample, func(t *testing.T, r *rand.Rand) {
					if seeds == most {
						return
					}
					o.Seed = r.Uint64()
					h, err := synth.History(o)
					if err != nil {
						t.Fatal(err)
					}
					if result := checkLevel(t, kind, level, h); result.Verdict != checker.Valid {
						t.Errorf("%+v: %v %v %s", o, result.Verdict, checkertest.Kinds(result), result.Why)
					}
					seeds++
					for i, model := range stronger {
						if checkLevel(t, kind, model, h).Verdict == checker.Invalid {
							refuted[i]++
						}
					}
				})
				for i, model := range stronger {
					t.Logf("%d of %d histories of %d transactions refute %s", refuted[i], seeds, o.Calls, model)
					if missed := seeds - refuted[i]; missed > max(1, seeds/100) {
						t.Errorf("%d histories are not refuted as %s", missed, model)
					}
				}
			})
		}
	}
}

func checkLevel(t *testing.T, kind, model string, h histories.History) checker.Result {
	if kind == "list-append" {
		return txn.ListAppend(txn.Options{Model: model}).Check(t.Context(), h)
	}
	return txn.RWRegister(txn.Options{Model: model, Sources: txn.Sources{WFRKeys: true}}).Check(t.Context(), h)
}
