package campaign

import (
	"fmt"
	"slices"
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

// roundWith returns the outcome of a round with a successful read and dequeue, and with that many enqueues.
func roundWith(failed, succeeded int) conduct.Outcome {
	var b histories.Builder
	call := func(f string, times int, outcome histories.Type) {
		for range times {
			b.Add(histories.Op{Type: histories.Invoke, F: f})
			b.Add(histories.Op{Type: outcome, F: f})
		}
	}
	call("read", 1, histories.OK)
	call("dequeue", 1, histories.OK)
	call("enqueue", failed, histories.Fail)
	call("enqueue", succeeded, histories.OK)
	return conduct.Outcome{History: b.History()}
}

func TestRoundsNoticeAStall(t *testing.T) {
	outcomes := map[string]conduct.Outcome{
		"valid": roundWith(0, 1), "thin": roundWith(unservedMin, 1), "unlucky": roundWith(unservedMin-1, 0), "refused": roundWith(unservedMin, 0), "idle": {},
	}
	for results, want := range map[string]struct{ why, kept string }{
		"valid thin unlucky valid":    {},
		"refused valid":               {},
		"valid valid thin":            {},
		"valid unlucky unlucky":       {"the last round, seed 2, was vacuous", "2"},
		"valid idle":                  {"the last round, seed 1, was vacuous", "1"},
		"valid refused refused valid": {`none of the 5 "enqueue" operations of seed 1 succeeded`, "1"},
	} {
		var kept []string
		r := newRounds(plainSource{}, func(seed uint64) {
			kept = slices.DeleteFunc(kept, func(s string) bool { return s == fmt.Sprint(seed) })
		})
		for i, result := range strings.Fields(results) {
			s, o := hunt.Seed{Seed: uint64(i), Verdict: checker.Valid}, outcomes[result]
			o.Repeat = fmt.Sprint(i)
			if result != "valid" {
				s.Verdict, kept = checker.Vacuous, append(kept, o.Repeat)
			}
			r.Done(s, &o)
		}
		got := r.Coverage()
		if !strings.HasPrefix(got.Stalled, want.why) || got.StalledRepeat != want.kept || strings.Join(kept, " ") != want.kept {
			t.Errorf("%s: got %+v with the runs %v, want %+v", results, got, kept, want)
		}
	}
}
