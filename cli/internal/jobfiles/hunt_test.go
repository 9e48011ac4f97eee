package jobfiles

import (
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/internal/hunt"
	"github.com/torture-harness/torture/internal/hunt/hunts"
	"github.com/torture-harness/torture/report"
)

func TestCaveatsOfAHunt(t *testing.T) {
	why := []hunt.Reason{{Seed: 1, Why: "so"}}
	for _, c := range []struct {
		tally   hunt.Tally
		warning string
		skipped []string
		text    string // in the summary, in JUnit and in the terminal
	}{
		{hunt.Tally{Valid: 2, Vacuous: 2, WhyVacuous: why}, "", nil, "vacuous"},
		{hunt.Tally{Valid: 1, Vacuous: 3, WhyVacuous: why}, "", []string{"txn", "stats"}, "vacuous"},
		{hunt.Tally{Valid: 4, Unproven: 1, UnprovenBy: map[string]int{"txn": 1}, WhyUnproven: why}, "", []string{"txn"}, "valid but unproven"},
		{hunt.Tally{Valid: 4, Unproven: 1, UnprovenBy: map[string]int{"other": 1}, WhyUnproven: why}, "", []string{"txn", "stats"}, "seed 1: so"},
		{hunt.Tally{Valid: 4, SecondTries: 1, WhySecondTry: why}, "", []string{"second tries"}, "second tr"},
		{hunt.Tally{Valid: 3, Vacuous: 1, Excused: map[string]int{"few-operations": 1}}, "", []string{"excused few-operations"}, "few-operations"},
		{hunt.Tally{Known: 4}, "no seed was valid", []string{"valid seeds"}, "no seed was valid"},
	} {
		r := hunts.Result{Tally: &hunt.Tally{Seeds: 4}, Warning: c.warning, Settings: hunts.Settings{Guarantees: []string{"txn", "stats"}}}
		r.Add(&c.tally)
		j := Files{JUnit: "junit.xml", job: report.Job{Verdict: r.Verdict}}
		j.AddHunt(r)
		var skipped []string
		for _, c := range j.job.Cases {
			if c.Status == report.Skipped {
				skipped = append(skipped, c.Name)
			}
		}
		if !slices.Equal(skipped, c.skipped) {
			t.Errorf("%v\nskipped are %q, want %q", r, skipped, c.skipped)
		}
		for _, text := range []string{string(report.Summary(j.job)), string(report.JUnit(j.job)), r.String()} {
			if !strings.Contains(text, c.text) {
				t.Errorf("no %q in\n%s", c.text, text)
			}
		}
	}
}

func TestFaultWithOnlyVacuousSeeds(t *testing.T) {
	example := hunt.Reason{Seed: 7, Why: "no kill fault was injected", Repeat: "torture run --seed 7"}
	r := hunts.Result{Tally: &hunt.Tally{}, Settings: hunts.Settings{Guarantees: []string{"txn"}}}
	r.Add(&hunt.Tally{
		Seeds: 9, Valid: 5, Vacuous: 4, WhyVacuous: []hunt.Reason{{Seed: 1, Why: "so", Repeat: "torture run --seed 1"}},
		ByFault: []hunt.FaultTally{{Kind: "kill", Seeds: 3, Vacuous: 3, Example: example}},
	})
	j := Files{JUnit: "junit.xml", job: report.Job{Verdict: r.Verdict}}
	j.AddHunt(r)
	for _, text := range []string{string(report.Summary(j.job)), string(report.JUnit(j.job)), r.String()} {
		for _, want := range []string{"all 3 seeds with kill faults", example.Why, example.Repeat, "leave kill out of --nemesis"} {
			if !strings.Contains(text, want) {
				t.Errorf("no %q in\n%s", want, text)
			}
		}
	}
}
