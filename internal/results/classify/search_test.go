package classify

import (
	"context"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/internal/checker/reason"
)

// families returns the families that have several models.
func families() []Family {
	return []Family{transactions("list-append", ""), registers("register"), objects("queue"), objects("set")}
}

func TestStrongerModelsComeFirst(t *testing.T) {
	for _, f := range families() {
		for i, m := range f.Models {
			for j, other := range f.Models {
				if j < i && f.Includes(m.Name, other.Name) || j > 0 && !f.Includes(f.Models[0].Name, other.Name) {
					t.Errorf("%s and %s are out of order", m.Name, other.Name)
				}
			}
		}
	}
}

// TestSearch draws a consistent truth for a family. The checks leave some models undecided, and name
// random models as ruled out.
func TestSearch(t *testing.T) {
	for seed := range uint64(1000) {
		r := rand.New(rand.NewPCG(seed, 0))
		f := families()[r.IntN(4)]
		pick := func() (names []string) {
			for range r.IntN(4) {
				names = append(names, f.Models[r.IntN(len(f.Models))].Name)
			}
			return names
		}
		strongest, unknown, unproven := pick(), pick(), pick()
		holds := func(model string) bool {
			return slices.ContainsFunc(strongest, func(s string) bool { return f.Includes(s, model) })
		}
		checks := map[string]int{}
		c := Search(t.Context(), f, func(m Model) checker.Result {
			checks[m.Name]++
			switch {
			case slices.Contains(unknown, m.Name):
				return checker.Result{Why: "budget"}
			case slices.Contains(unproven, m.Name):
				return checker.Result{Verdict: checker.Valid, Unproven: "budget"}
			case holds(m.Name):
				return checker.Result{Verdict: checker.Valid, Not: pick()}
			}
			return checker.Result{Verdict: checker.Invalid, Not: pick()}
		})
		for _, s := range c.Standings {
			right := map[Status]bool{
				Satisfied: holds(s.Name), Violated: !holds(s.Name),
				Undecided: s.Why != "" && slices.Contains(slices.Concat(unknown, unproven), s.Name),
			}
			if !right[s.Status] || checks[s.Name] > 1 {
				t.Fatalf("seed %d: %s is %s after %d checks, and holds: %v", seed, s.Name, s.Status, checks[s.Name], holds(s.Name))
			}
		}
		for _, s := range slices.Concat(c.Strongest(), c.WeakestViolated()) {
			if s.From != "" || checks[s.Name] == 0 {
				t.Fatalf("seed %d: %s had no check of its own", seed, s.Name)
			}
		}
	}
}

func TestVerdict(t *testing.T) {
	valid, invalid, unknown, vacuous := checker.Valid, checker.Invalid, checker.Unknown, checker.Vacuous
	for _, test := range []struct {
		claimed            string
		strong, weak, want checker.Verdict
		headline           string
	}{
		{"", valid, unknown, valid, "the history satisfies linearizable"},
		{"", invalid, valid, valid, "the history satisfies eventual, but not linearizable"},
		{"", unknown, invalid, invalid, "the history satisfies no model"},
		{"", unknown, valid, unknown, "the history satisfies eventual; linearizable is undecided"},
		{"", invalid, unknown, unknown, "the history violates linearizable; eventual is undecided"},
		{"", vacuous, vacuous, vacuous, "no model is decided"},
		{"eventual", unknown, valid, valid, "the history satisfies eventual; linearizable is undecided"},
		{"linearizable", invalid, valid, invalid, "the history satisfies eventual, but not linearizable"},
	} {
		f, err := objects("set").claiming(test.claimed)
		if err != nil {
			t.Fatal(err)
		}
		c := Search(t.Context(), f, func(m Model) checker.Result {
			return checker.Result{Verdict: map[string]checker.Verdict{linearizable: test.strong, "eventual": test.weak}[m.Name]}
		})
		if c.Verdict() != test.want || c.Headline() != test.headline {
			t.Errorf("%+v: %s, %s", test, c.Verdict(), c.Headline())
		}
	}
}

func TestClaimNeedsNoProofIfWaived(t *testing.T) {
	f, err := objects("set").claiming("eventual")
	if err != nil {
		t.Fatal(err)
	}
	for want, stats := range map[checker.Verdict]map[string]any{checker.Unknown: nil, checker.Valid: {reason.WaivedStat: true}} {
		c := Search(t.Context(), f, func(Model) checker.Result {
			return checker.Result{Verdict: checker.Valid, Unproven: "budget", Stats: stats}
		})
		if c.Verdict() != want {
			t.Errorf("with the statistics %v: %v, want %v", stats, c.Verdict(), want)
		}
	}
}

func TestSearchEndsWithContext(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	c := Search(ctx, registers("register"), func(Model) checker.Result {
		cancel()
		return checker.Result{Verdict: checker.Invalid}
	})
	if c.Checks != 1 || c.Verdict() != checker.Unknown {
		t.Errorf("%d checks, %s", c.Checks, c.Verdict())
	}
}
