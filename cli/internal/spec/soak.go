package spec

import (
	"cmp"
	"errors"
	"time"

	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/run/external"
	"github.com/torture-harness/torture/internal/targets/registers"
	"github.com/torture-harness/torture/internal/targets/workload"
)

// This file has the settings for a system that already runs. A hunt there is a soak, and its runs are rounds.

// External reports whether --at names the nodes.
func (s Spec) External() bool { return len(s.System.At) > 0 }

// Endless reports whether s is a soak that only --for limits.
func (s Spec) Endless() bool { return s.External() && s.Given("for") && !s.Given("seeds") }

// Soak returns a soak of an hour with the settings of the run s. Its rounds have their default length, since
// they bound the memory. A drill is only repeated a few times, with its own length.
func (s Spec) Soak() Spec {
	if s.Given("fault") {
		s.Command, s.Search.Seeds = Hunt, drillsSuggested
		return s.keeping(not(named("seed", "swarm"))).Giving("seeds")
	}
	s.Command, s.Search.For = Hunt, time.Hour
	return s.keeping(not(named("time-limit", "seed", "swarm"))).Giving("for")
}

// RecoveryAt returns the pause before the final operations of the named workload at the nodes of --at.
// The result 0 stands for the usual pause.
func (s Spec) RecoveryAt(name string) time.Duration {
	traits := workload.Of("", OwnSystem().WorkloadOf(name, ""))
	weakModel := traits.Stale || s.Base.Model != "" && s.Base.Model != registers.Linearizable
	replicated := len(s.System.At) > 1 || len(s.declared.System.Nodes) > 1
	u, _ := realsystem.DatabaseOf(&s.declared.System)
	if mayLag := s.System.Generator != "" || weakModel && replicated || u.ReadsAnywhere(); mayLag || s.Given("fault") {
		return s.Base.Recovery
	}
	return cmp.Or(s.Base.Recovery, external.Recovery(traits))
}

// checkSoak returns an error for a flag of hunts that does not fit --at.
func (s Spec) checkSoak() error {
	switch {
	case s.Given("on"):
		return errors.New("--on spreads a hunt over pods, but the rounds of --at all load one system. Leave it out, and pass --workers for several rounds at once")
	case s.Given("twice") && s.Search.Twice > 0:
		return errors.New("--twice compares two simulated runs, and no round of --at repeats exactly. Leave it out")
	}
	return nil
}

func adaptAt(f *Flag, c Form) {
	if c.Command == Hunt {
		f.Usage = "soak-test a running system at these addresses or at a database's URL, without faults unless you pass --fault. The test writes data to the system. " +
			"It consists of short runs (rounds), each with fresh keys. --seeds sets the number of rounds. With only --for, rounds repeat until the time is up, and the last one runs to its end"
	}
}
