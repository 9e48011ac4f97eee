package run

import (
	"slices"

	"github.com/torture-harness/torture/checker"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/real/canary"
	"github.com/torture-harness/torture/system"
)

func (s ownNodes) final(g gen.Generator) gen.Generator { return s.tr.clock().final(g, s.tr.Manifest) }

// canaries returns nil, since a target declares the requests that its nodes must serve. The checker
// availability judges them throughout the run.
func (ownNodes) canaries() *canary.Phase { return nil }

// final gives a silent cluster the whole time, since a real system may need that long for an election.
func (s realSystem) final(g gen.Generator) gen.Generator { return s.finalFrom(0, g) }

// finalFrom is like final, with limits that count from the given time. With 0, they count from the first operation.
func (s realSystem) finalFrom(began histories.Time, g gen.Generator) gen.Generator {
	m := s.tr.Manifest
	return &givingUp{final: &untilServed{final: g, round: g}, failed: m.Recovery + m.Timeout, silent: s.tr.finalPatience(), began: began}
}

func (s realSystem) canaries() *canary.Phase {
	return canary.New(s.canaryOptions(), s.tr.Manifest.Rate)
}

func (s realSystem) canaryOptions() canary.Options {
	o := canary.Options{Patience: s.tr.finalPatience(), Answers: slices.Clone(s.tr.Target.Answers), Undeclared: s.tr.ownWorkload()}
	o.UnderLoad, o.MinOps = s.tr.underLoad(), s.tr.minOps()
	for _, r := range s.tr.Workload.Requests {
		for _, refusal := range r.Refusals {
			o.Answers = append(o.Answers, string(refusal))
		}
	}
	o.Answers = slices.DeleteFunc(append(o.Answers, string(system.Mismatch)), func(answer string) bool { return answer == string(system.NotLeader) })
	return o
}

// service returns the checker of whether the system as a whole serves again.
func (s realSystem) service() checker.Checker {
	return canary.Checker(s.canaryOptions())
}
