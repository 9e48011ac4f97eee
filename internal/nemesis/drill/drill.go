// Package drill schedules the one fault of a run at a system that runs elsewhere. That fault and its heal are
// commands of the user. This package knows only their texts, and package external executes them.
package drill

import (
	"errors"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/nemesis"
)

const (
	// Kind is the kind of a drill's fault. It is not among nemesis.Kinds, since no seed or schedule may choose it.
	Kind nemesis.Kind = "drill"
	// ID names the fault in its injection and in its cure.
	ID = string(Kind) + "-1"

	// commandMinutes is the time that a command may take, unless the run's time limit is longer.
	commandMinutes = 5
	// calmShare divides the time limit. The first part has no fault, and is the baseline of the test of recovery.
	calmShare = 4
)

// ErrStored is the error of an attempt to repeat a drill from its files.
var ErrStored = errors.New("the run is a drill, and torture never executes the commands of a stored one. " +
	"Read its command line in run.json, and repeat it with run --at … --fault COMMAND")

// Faults returns the kinds of faults of the run m, with that of a drill.
func Faults(m store.Manifest) []string {
	if m.Drill == nil {
		return m.Nemesis
	}
	return []string{string(Kind)}
}

// Calm returns the time from the start of the load to the fault.
func Calm(m store.Manifest) time.Duration { return m.TimeLimit / calmShare }

// CommandLimit returns the time after which a command of the run m counts as hanging.
func CommandLimit(m store.Manifest) time.Duration {
	return max(commandMinutes*time.Minute, m.TimeLimit)
}

// Longest returns the longest time from the fault of the drill m to the end of its heal.
func Longest(m store.Manifest) time.Duration { return 2*CommandLimit(m) + m.Interval }

// fault is the value of an injection or a cure. It has the form of a nemesis.Fault without targets.
type fault struct {
	ID     string       `json:"id"`
	Kind   nemesis.Kind `json:"kind"`
	Params params       `json:"params,omitzero"`
}

type params struct {
	Command string `json:"command"`
}

// Generator returns the injection and the cure of the drill m. It must begin with the load. The cure follows at once
// if the drill has no heal, or if the command of the fault has failed.
func Generator(m store.Manifest) gen.Generator {
	op := func(f, command string) gen.Op {
		return gen.Op{Process: Kind.Process(), F: f, Value: histories.Encode(fault{ID, Kind, params{command}})}
	}
	return gen.Seq(gen.Sleep(Calm(m)), gen.Then(op(histories.Inject, m.Drill.Fault), func(done gen.Op) gen.Generator {
		cure := gen.Of(op(histories.Cure, m.Drill.Heal))
		if done.Type != histories.OK || m.Drill.Heal == "" {
			return cure
		}
		return gen.Seq(gen.Sleep(m.Interval), cure)
	}))
}
