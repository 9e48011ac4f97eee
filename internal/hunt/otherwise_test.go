package hunt

import (
	"context"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/checker/reason"
)

// seedBeside returns a seed with an anomaly of a kind, whose other checker has a verdict.
func seedBeside(t *testing.T, kind string, other checker.Verdict) (s Seed) {
	s.SetResult(histories.History{}, checker.Result{
		Verdict: checker.Invalid, Anomalies: []checker.Anomaly{{Kind: kind, Part: "workload/model"}},
		Parts: []checker.Result{{Checker: "workload", Verdict: checker.Invalid, Parts: []checker.Result{
			{Checker: "model", Verdict: checker.Invalid}, {Checker: "other", Verdict: other, Why: "its reason"},
		}}},
	})
	return throughJSON(t, s)
}

// huntKnown returns the tally of a hunt whose only seed is s. All its anomalies are known.
func huntKnown(t *testing.T, s Seed) *Tally {
	h := &Hunt{Seeds: 1, Steady: true, Known: func(Seed) bool { return true }}
	h.Workers = scripts(1, func(context.Context, uint64) (Seed, error) { return s, nil })
	tally, err := h.Run(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return tally
}

func TestKnownFindHidesNoUnknown(t *testing.T) {
	for _, name := range kinds.Checkers() {
		for _, kind := range kinds.Names(name) {
			merged := new(Tally)
			merged.Add(throughJSON(t, huntKnown(t, seedBeside(t, kind, checker.Unknown))))
			if merged.Verdict != checker.Unknown || !strings.Contains(merged.String(), "known finds, other: its reason") {
				t.Errorf("%s: the hunt is %v: %v", kind, merged.Verdict, merged)
			}
		}
	}
}

func TestKnownFindHidesNoDoubtOfItsOwnChecker(t *testing.T) {
	f := checker.Find(checker.Declaration{Name: "model", Kinds: []string{"stale-read"}})
	f.Addf("stale-read", nil, "a known find")
	f.Undecided(reason.Independent(f.Stats, "another key was not decided"))
	var s Seed
	s.SetResult(histories.History{}, throughJSON(t, f.Result()))
	if tally := huntKnown(t, s); tally.Verdict != checker.Unknown || !strings.Contains(tally.String(), "another key") {
		t.Errorf("the hunt is %v: %v", tally.Verdict, tally)
	}
}

func TestOnlyAKnownOutageExplainsAVacuousPart(t *testing.T) {
	for kind, want := range map[string]checker.Verdict{
		"stale-read": checker.Vacuous, "lost": checker.Vacuous,
		"unplanned-crash": checker.Valid, "no-recovery": checker.Valid, "livelock": checker.Valid, "stalled": checker.Valid,
	} {
		if got := huntKnown(t, seedBeside(t, kind, checker.Vacuous)); got.Verdict != want {
			t.Errorf("%s: the hunt is %v, want %v", kind, got.Verdict, want)
		}
		if got := huntKnown(t, seedBeside(t, kind, checker.Valid)); got.Verdict != checker.Valid || got.Known != 1 {
			t.Errorf("%s alone: %v", kind, got)
		}
	}
}

func TestKnownFindHadEnoughOperations(t *testing.T) {
	for lack, want := range map[string]checker.Verdict{
		"few-operations": checker.Valid, "few-operations:kill": checker.Valid,
		"never-ok:write": checker.Vacuous, "fault-not-verified:kill": checker.Vacuous,
	} {
		var s Seed
		s.SetResult(histories.History{}, checker.Result{
			Verdict: checker.Invalid, Anomalies: []checker.Anomaly{{Kind: "lost", Part: "set"}, {Kind: lack, Part: "stats"}},
			Parts: []checker.Result{{Checker: "set", Verdict: checker.Invalid}, {Checker: "stats", Verdict: checker.Vacuous}},
		})
		if got := huntKnown(t, s).Verdict; got != want {
			t.Errorf("%s: the hunt is %v, want %v", lack, got, want)
		}
	}
}
