package hunts

import (
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/results/conduct"
)

// ReadOutcome returns the stored outcome of the run in dir, without its history. The run may have
// moved there. The command that repeats it begins with program.
func ReadOutcome(dir, program string) (*conduct.Outcome, error) {
	o := new(conduct.Outcome)
	if err := store.Dir(dir).Load(store.ResultName, o); err != nil {
		return nil, err
	}
	o.Run, o.Repeat = dir, realsystem.RepeatCommand(program, dir)
	return o, nil
}

// OpenRun is like ReadOutcome, but also reads the history.
func OpenRun(dir, program string, limits store.Limits) (*conduct.Outcome, error) {
	o, err := ReadOutcome(dir, program)
	if err != nil {
		return nil, err
	}
	opened, err := limits.Open(dir)
	if err != nil {
		return nil, err
	}
	o.History = opened.History
	return o, nil
}
