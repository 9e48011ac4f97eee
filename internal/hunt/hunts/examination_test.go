package hunts

import (
	"strings"
	"testing"

	"github.com/torture-harness/torture/internal/hunt"
)

func TestExaminationBlamesTheUpgradeOnlyWithEvidence(t *testing.T) {
	passed, failed := Frequency{0, 2}, Frequency{1, 1}
	for _, c := range []struct {
		upgraded, old, next Frequency
		want                string
	}{
		{Frequency{3, 4}, passed, passed, "the upgrade is its likely cause"},
		{Frequency{1, 4}, passed, passed, "too little to tell"},
		{Frequency{3, 4}, passed, Frequency{}, "too little to tell"},
		{Frequency{3, 4}, passed, failed, "the new version has it even without an upgrade"},
		{Frequency{3, 4}, failed, passed, "it does not need the upgrade"},
	} {
		e := Examination{Run: "run", Faults: []string{"upgrade of n1"}, After: c.upgraded, OldAlone: c.old, NewAlone: c.next}
		if !strings.Contains(e.String(), c.want) {
			t.Errorf("got %q, want %q", e, c.want)
		}
	}
}

func TestExaminationSaysWhetherTheOrderMatters(t *testing.T) {
	for _, c := range []struct {
		own, reversed Frequency
		want          string
	}{
		{Frequency{3, 4}, Frequency{0, 2}, "upgraded app before worker, and it showed in 0 of 2 replays with the reverse order. So it probably depends"},
		{Frequency{1, 4}, Frequency{0, 2}, "too little to tell whether the order matters"},
		{Frequency{3, 4}, Frequency{1, 1}, "does not depend on that order"},
		{Frequency{3, 4}, Frequency{}, "No replay has shown whether that order matters"},
	} {
		e := Examination{Run: "run", Faults: []string{"upgrade of n1"}, After: c.own, Order: []string{"app", "worker"}, Reversed: c.reversed}
		if !strings.Contains(e.String(), c.want) {
			t.Errorf("got %q, want %q", e, c.want)
		}
	}
}

func TestExaminationOfARunThatDidNotShrink(t *testing.T) {
	e := Examination{Run: "whole", Original: true, Faults: []string{"upgrade (migrate)"}, Kinds: []string{"upgrade"}, Total: Frequency{1, 1}}
	const want = "It shows with the run's only fault: upgrade (migrate). There were too few replays to tell whether it needs that fault. " +
		"That schedule reproduced it in one replay, and no further replay had a result. " +
		"No replay on one version alone had a result, so the upgrade may or may not be its cause."
	if e.String() != want {
		t.Errorf("got  %s\nwant %s", e, want)
	}
	g := Group{Entry: "lost", Example: Example{Run: "whole"}, Examination: &e}
	r := Result{Tally: new(hunt.Tally), Groups: []Group{g}, Settings: Settings{KeepGoing: true}}
	if r.SmallRun(g) != "" || strings.Contains(r.GroupsText(), "shrunk") {
		t.Errorf("the shrunk run is %q, in\n%s", r.SmallRun(g), r.GroupsText())
	}
}
