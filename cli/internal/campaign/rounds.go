package campaign

import (
	"cmp"
	"fmt"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/cli/internal/hunts"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/run/conduct"
	"github.com/torture-harness/torture/run/hunt"
)

// unservedMin is the least number of writes without any success that shows a stall. Fewer may be bad luck.
const unservedMin = 5

// rounds is the Source of a soak. It notices a stall of the system: a round without a successful write after one
// that has passed, or a vacuous last round. Any other vacuous round is harmless, since a later one shows that the
// system still serves.
type rounds struct {
	Source
	passed     bool   // some round was valid, or had only known finds
	unwritable string // describes the first round after it in which no write succeeded
	vacuousEnd string // describes the latest round if that was vacuous
}

func (r *rounds) Done(s hunt.Seed, o *conduct.Outcome) {
	r.Source.Done(s, o)
	r.passed = r.passed || s.Verdict == checker.Valid || s.Known
	r.vacuousEnd = ""
	if s.Verdict != checker.Vacuous {
		return
	}
	r.vacuousEnd = fmt.Sprintf("the last round, seed %d, was vacuous, so the system may have stopped serving", s.Seed)
	if tried, succeeded := countWrites(o.History); r.passed && r.unwritable == "" && tried >= unservedMin && succeeded == 0 {
		r.unwritable = fmt.Sprintf("none of the %d writes of seed %d succeeded, although the system had served an earlier round", tried, s.Seed)
	}
}

func (r *rounds) Coverage() hunts.Coverage {
	c := r.Source.Coverage()
	c.Stalled = cmp.Or(r.unwritable, r.vacuousEnd)
	return c
}

func countWrites(h histories.History) (tried, succeeded int) {
	for call := range h.Spans() {
		if gen.ReadOnly(h.At(call.Begin)) {
			continue
		}
		tried++
		if call.Outcome == histories.OK {
			succeeded++
		}
	}
	return tried, succeeded
}
