package nemesis

import (
	"slices"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
)

// A stepper decides the faults of a kind that has several steps, such as a rolling upgrade. Each step is one fault.
// The schedule injects it, cures it as soon as it has been observed, and only then asks for the next one.
// The steps have no aim and no trigger, and go on in all turns.
//
// A stepper is immutable, since the caller of a generator may discard its successor.
type stepper interface {
	// check returns an error if the plan cannot take all steps. It is called on the value in the kind's row.
	check(Plan) error
	// begin returns the stepper of a new run. It is called on the value in the kind's row.
	begin(*rules, draws) stepper
	// after returns the stepper after the completion ev of a client's operation, or of the injection or cure of f.
	// f may have any kind, and is zero for a client's operation.
	after(ev gen.Op, f Fault) stepper

	// due returns the earliest time of the next step. ready is false if no step is left, or if the next one awaits an event.
	due() (at histories.Time, ready bool)
	// next returns the fault of the step that is due, without an ID. ok is false if other faults are in its way.
	// It is then asked again once faults or roles have changed. The fault must fit the budget, see clusterState.allows.
	next(clusterState, draws) (f Fault, ok bool)
	// holdsOthers reports whether faults of other kinds must wait. slow has the nodes that are slow to restart.
	holdsOthers(now histories.Time, slow []string) bool
	// stuck reports whether more time is unlikely to finish the steps, so that the run needs no overtime.
	stuck(now histories.Time) bool
	// done reports whether all steps are over and tested. Until then, a run goes on in overtime.
	done() bool
}

// hasSteps reports whether a stepper decides the faults of kind k.
func (k Kind) hasSteps() bool { return table[k].steps != nil }

// beginSteps returns the stepper of each kind that has one, at the kind's index. It returns nil if no kind has one.
func (s *schedule) beginSteps(ctx gen.Context) []stepper {
	if !slices.ContainsFunc(s.rules.kinds, Kind.hasSteps) {
		return nil
	}
	all := make([]stepper, len(s.states))
	for i, k := range s.rules.kinds {
		if k.hasSteps() {
			all[i] = table[k].steps.begin(s.rules, s.draws(ctx, i))
		}
	}
	return all
}

// stepper returns the stepper of the state i, or nil if it has none.
func (s *schedule) stepper(i int) stepper {
	if s.steppers == nil {
		return nil
	}
	return s.steppers[i]
}

// tellSteppers returns s after each stepper has learned of ev, see stepper.after.
func (s *schedule) tellSteppers(ev gen.Op, f Fault) *schedule {
	if s.steppers == nil || ev.Type == histories.Invoke {
		return s
	}
	next := *s
	next.steppers = slices.Clone(s.steppers)
	for i, steps := range s.steppers {
		if steps != nil {
			next.steppers[i] = steps.after(ev, f)
		}
	}
	return &next
}

// holders returns the indices of the kinds whose steppers keep other faults waiting. These kinds do not wait for each other.
func (s *schedule) holders(now histories.Time) (kinds []int) {
	for i, steps := range s.steppers {
		if steps != nil && steps.holdsOthers(now, s.slowVictims()) {
			kinds = append(kinds, i)
		}
	}
	return kinds
}

// noteUnsteady returns s with the present value of anyUnsteady.
func (s *schedule) noteUnsteady(ctx gen.Context) *schedule {
	if s.steppers == nil || s.unsteady == anyUnsteady(ctx) {
		return s
	}
	next := *s
	next.unsteady = !s.unsteady
	return &next
}

// yieldsToSteps reports whether the stepper of another kind keeps the faults of the state i waiting.
func (s *schedule) yieldsToSteps(now histories.Time, i int) bool {
	holders := s.holders(now)
	return holders != nil && !slices.Contains(holders, i)
}

// dueTime returns the time for which the next fault of the idle state i is planned.
func (s *schedule) dueTime(i int) histories.Time {
	if steps := s.stepper(i); steps != nil {
		at, _ := steps.due()
		return at
	}
	return s.states[i].due
}
