package all

import (
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
)

// together are kinds of anomaly that have not been seen without another so far, by
// their checkers; and those that no history shows, but files beside it.
var together = map[string][]string{
	"list-append":        {"applied-twice", "lost-append", "dirty-update"},
	"weak-isolation":     {"NonRepeatableRead"},
	"dirty-reads":        {"some-lost"},
	"linearizable":       {"applied-twice"},
	"set-full":           {"applied-twice"},
	"versioned-register": {"id-reused"},
	"partitioning":       {"two-maps-in-epoch"},
	"primary-replica":    {"replica-reorder", "no-truncate"},
	"logs":               {"log-pattern"},
}

// Each rule is needed: with a kind of anomaly switched off, a checker passes a golden
// history that is bad.
func TestEachRuleIsNeeded(t *testing.T) {
	type rule struct{ checker, kind string }
	needed := map[rule]bool{}
	for _, g := range goldens(t) {
		for _, kind := range g.Permitted { // without the rule nobody would hear of it
			needed[rule{ownName(g.Checker), kind}] = true
		}
		for _, kind := range g.Anomalies {
			kind, _, _ = strings.Cut(kind, ":")
			c, err := Checkers().ByName(g.Checker, g.Opts)
			if err != nil {
				t.Fatal(err)
			}
			without := checker.Permit(c, func(a checker.Anomaly) bool { return a.Kind == kind || strings.HasPrefix(a.Kind, kind+":") })
			if without.Check(t.Context(), g.history).Verdict != checker.Invalid {
				needed[rule{ownName(g.Checker), kind}] = true
			}
		}
	}
	for _, d := range Checkers() {
		for _, kind := range d.Kinds {
			alone, listed := needed[rule{ownName(d.Name), kind}], slices.Contains(together[ownName(d.Name)], kind)
			if !alone && !listed {
				t.Errorf("checker %s without %s passes no golden history that is bad: add one of which that is all that is wrong", d.Name, kind)
			}
			if alone && listed {
				t.Errorf("checker %s: a golden history shows %s alone: it need not be on the list any more", d.Name, kind)
			}
		}
	}
}
