package campaign

import (
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/cli/internal/hunts"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/run/conduct"
	"github.com/torture-harness/torture/run/hunt"
)

// plainSource is a Source that learns nothing from its seeds.
type plainSource struct{ Source }

func (plainSource) Done(hunt.Seed, *conduct.Outcome) {}
func (plainSource) Coverage() (c hunts.Coverage)     { return c }

// roundWith returns the outcome of a round with a successful read, and with that many writes.
func roundWith(failed, succeeded int) *conduct.Outcome {
	var b histories.Builder
	call := func(f string, times int, outcome histories.Type) {
		for range times {
			b.Add(histories.Op{Type: histories.Invoke, F: f})
			b.Add(histories.Op{Type: outcome, F: f})
		}
	}
	call("read", 1, histories.OK)
	call("write", failed, histories.Fail)
	call("write", succeeded, histories.OK)
	return &conduct.Outcome{History: b.History()}
}

func TestRoundsNoticeAStall(t *testing.T) {
	vacuous := map[string]*conduct.Outcome{"thin": roundWith(unservedMin, 1), "idle": roundWith(unservedMin-1, 0), "refused": roundWith(unservedMin, 0)}
	for results, want := range map[string]string{
		"valid thin idle valid":       "",
		"refused valid":               "",
		"valid valid thin":            "the last round, seed 2, was vacuous",
		"valid refused refused valid": "none of the 5 writes of seed 1 succeeded",
		"known refused valid":         "none of the 5 writes of seed 1 succeeded",
	} {
		r := rounds{Source: plainSource{}}
		for i, result := range strings.Fields(results) {
			verdict := checker.Vacuous
			switch result {
			case "valid":
				verdict = checker.Valid
			case "known":
				verdict = checker.Invalid
			}
			r.Done(hunt.Seed{Seed: uint64(i), Verdict: verdict, Known: result == "known"}, vacuous[result])
		}
		if got := r.Coverage().Stalled; !strings.HasPrefix(got, want) || (got == "") != (want == "") {
			t.Errorf("%s: got %q, want %q", results, got, want)
		}
	}
}
