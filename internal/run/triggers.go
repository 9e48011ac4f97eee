package run

import (
	"errors"
	"fmt"
	"slices"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/nemesis"
)

// Triggers returns the events at which the trial's faults fall, each once. They come from the flag
// --trigger, from the script and from the sequence. Only the fields On, Pattern, To and During are set.
func (tr *Trial) Triggers() []nemesis.Trigger {
	listed := func(t nemesis.Trigger) bool { return slices.Contains(tr.triggers, t) }
	return slices.Concat(tr.triggers, slices.DeleteFunc(tr.sequenceTriggers(), listed))
}

// readTriggers sets the triggers of the trial and of its plan of faults. It returns an error for each
// one that the trial's nodes cannot have.
func (tr *Trial) readTriggers() error {
	byKind, err := nemesis.ParseTriggers(tr.Manifest.Triggers, tr.kinds)
	if tr.Script != nil {
		err = nil // the flags were those of the recorded run, which may have had more kinds
	}
	tr.faults.Triggers = byKind
	add := func(t nemesis.Trigger) {
		if t = (nemesis.Trigger{On: t.On, Pattern: t.Pattern, To: t.To}); !slices.Contains(tr.triggers, t) {
			tr.triggers = append(tr.triggers, t)
		}
	}
	for _, k := range tr.kinds {
		if t, ok := byKind[k]; ok {
			add(t)
		}
	}
	if tr.Replays() {
		tr.Script = withoutEvents(tr.Script)
	}
	for _, op := range tr.Script {
		if op.F != histories.Inject || !op.Process.Nemesis() {
			continue
		}
		if f, err := nemesis.Decode(op); err == nil && f.Params.Trigger != nil {
			add(*f.Params.Trigger)
		}
	}
	return err
}

// checkTriggers returns an error for each trigger whose event torture cannot see at the trial's nodes.
func (tr *Trial) checkTriggers() error {
	var errs []error
	for _, t := range tr.triggers {
		if why := tr.subject().blindTo(t); why != "" {
			errs = append(errs, fmt.Errorf("trigger %s: %s", t, why))
		}
	}
	return errors.Join(errs...)
}

// recordedTriggers returns the triggers whose events are records of the history, as the flag spells them.
func (tr *Trial) recordedTriggers() (all []string) {
	for _, t := range tr.triggers {
		if !t.AtVictim() {
			all = append(all, t.String())
		}
	}
	return all
}

// withoutEvents returns script without the triggers that name a recorded event. It is for a replay
// with the operations of clients, in which all keep their times: no fault there awaits an event.
func withoutEvents(script []histories.Op) []histories.Op {
	script = slices.Clone(script)
	for i, op := range script {
		if op.F != histories.Inject || !op.Process.Nemesis() {
			continue
		}
		if f, err := nemesis.Decode(op); err == nil && f.Params.Trigger != nil && !f.Params.Trigger.AtVictim() {
			f.Params.Trigger = nil
			script[i].Value = histories.Encode(f)
		}
	}
	return script
}
