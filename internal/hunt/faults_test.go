package hunt

import (
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories/store"
)

func TestFaultWithOnlyVacuousSeeds(t *testing.T) {
	// Each word is a seed: its verdict, and its kinds of faults. Ten valid seeds with pauses follow.
	for seeds, want := range map[string]string{
		"o:kill o:kill":                            "",
		"o:kill o:kill o:kill":                     "kill",
		"o:kill,pause o:loss,kill o:kill":          "kill",
		"o:kill o:kill o:kill v:kill":              "",
		"o:kill o:kill o:kill k:kill":              "",
		"o:kill o:loss o:power":                    "",
		"o:kill,kill o:kill":                       "",
		"o:kill,loss o:kill,loss o:kill o:loss":    "kill loss",
		"v:loss o:loss,kill o:loss,kill o:kill o:": "kill",
	} {
		for shards := 1; shards <= 3; shards++ {
			tallies, first := make([]Tally, shards), -1
			for i, word := range strings.Fields(seeds + strings.Repeat(" v:pause", 10)) {
				verdict := map[byte]checker.Verdict{'o': checker.Vacuous, 'v': checker.Valid, 'k': checker.Invalid}[word[0]]
				kinds := strings.FieldsFunc(word[2:], func(r rune) bool { return r == ',' })
				tallies[i%shards].add(Seed{Seed: uint64(i), Verdict: verdict, Known: word[0] == 'k', Manifest: store.Manifest{Nemesis: kinds}}, false)
				if first < 0 && strings.Contains(word, "kill") {
					first = i
				}
			}
			merged := new(Tally)
			for i := range tallies {
				merged.Add(throughJSON(t, &tallies[shards-1-i]))
			}
			var got []string
			for _, f := range merged.VacuousFaults {
				got = append(got, f.Kind)
			}
			if strings.Join(got, " ") != want || (merged.Verdict == checker.Valid) != (want == "") || want != "" && merged.VacuousFaults[0].Example.Seed != uint64(first) {
				t.Errorf("%s in %d shards: %v with %+v, want the faults %q", seeds, shards, merged.Verdict, merged.VacuousFaults, want)
			}
		}
	}
}

func TestTallyWithoutCountsOfFaultsKeepsItsVerdict(t *testing.T) {
	merged := new(Tally)
	if merged.Add(&Tally{Seeds: 9, Valid: 5, Vacuous: 4}); merged.Verdict != checker.Valid {
		t.Errorf("the hunt is %v", merged.Verdict)
	}
}
