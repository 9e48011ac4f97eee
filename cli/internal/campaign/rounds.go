package campaign

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/cli/internal/hunts"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/run/conduct"
	"github.com/torture-harness/torture/run/hunt"
)

// unservedMin is the least number of writes of one kind without any success that shows a stall. Fewer may be bad luck.
const unservedMin = 5

// rounds is the Source of a soak. It notices a stall of the system: a vacuous round in which a kind of write no longer
// succeeds, or a vacuous last round that does not show that writes still do. Any other vacuous round is harmless.
type rounds struct {
	Source
	release func(seed uint64) // gets each vacuous round as soon as it cannot be the evidence of a stall

	served     map[string]bool // by F: a write has succeeded in some round
	unwritable *stall          // the first round in which a kind of write no longer succeeded
	vacuousEnd *stall          // the latest round, if it is a stall unless another one follows
}

// A stall is a round that shows that the system may have stopped serving.
type stall struct {
	seed             uint64
	why, run, repeat string
}

func newRounds(seeds Source, release func(seed uint64)) *rounds {
	return &rounds{Source: seeds, release: release, served: map[string]bool{}}
}

func (r *rounds) Done(s hunt.Seed, o *conduct.Outcome) {
	r.Source.Done(s, o)
	if r.vacuousEnd != nil {
		r.release(r.vacuousEnd.seed)
		r.vacuousEnd = nil
	}
	if o == nil {
		return
	}
	writes := countWrites(o.History)
	if s.Verdict == checker.Vacuous {
		r.judgeVacuous(s.Seed, o, writes)
	}
	for f, n := range writes {
		r.served[f] = r.served[f] || n.succeeded > 0
	}
}

// judgeVacuous notes a vacuous round as a stall, or releases it.
func (r *rounds) judgeVacuous(seed uint64, o *conduct.Outcome, writes map[string]writeCount) {
	ceased, anySucceeded := "", false // of the kinds that no longer succeed, the one with the most tries
	for _, f := range slices.Sorted(maps.Keys(writes)) {
		n := writes[f]
		anySucceeded = anySucceeded || n.succeeded > 0
		if r.served[f] && n.succeeded == 0 && n.tried > writes[ceased].tried {
			ceased = f
		}
	}
	switch tried := writes[ceased].tried; {
	case r.unwritable != nil, anySucceeded && ceased == "":
		r.release(seed)
	case tried >= unservedMin:
		why := fmt.Sprintf("none of the %d %q operations of seed %d succeeded, although some did in an earlier round", tried, ceased, seed)
		r.unwritable = &stall{seed, why, o.Run, o.Repeat}
	default:
		why := fmt.Sprintf("the last round, seed %d, was vacuous, so the system may have stopped serving", seed)
		r.vacuousEnd = &stall{seed, why, o.Run, o.Repeat}
	}
}

func (r *rounds) Coverage() hunts.Coverage {
	c := r.Source.Coverage()
	if s := cmp.Or(r.unwritable, r.vacuousEnd); s != nil {
		c.Stalled, c.StalledRun, c.StalledRepeat = s.why, s.run, s.repeat
	}
	return c
}

type writeCount struct{ tried, succeeded int }

// countWrites returns the counts of the operations of h that are not known as reads, by F. One sum would hide a stall
// behind empty dequeues, or behind the reads of a user's generator.
func countWrites(h histories.History) map[string]writeCount {
	counts := map[string]writeCount{}
	for call := range h.Spans() {
		op := h.At(call.Begin)
		if gen.ReadOnly(op) {
			continue
		}
		n := counts[op.F]
		n.tried++
		if call.Outcome == histories.OK {
			n.succeeded++
		}
		counts[op.F] = n
	}
	return counts
}
