// Package explore tries all executions of a small cluster: every order of deliveries and
// timers, every loss and duplicate, and crashes between any two effects. It is an explicit-state
// model checker whose model is the nodes' own code. The target's checker judges the histories.
//
// A state of the cluster has a machine and an inbox for each node, and the trace of its history.
// Each is a number, so a state is small, and most events are lookups. The search is
// breadth first. So the first violation has the fewest events.
//
// docs/reference/simulator.md#exploration describes the bounds and the limits.
package explore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/targets"
)

// Progress counts the work of a search.
type Progress struct {
	States      int `json:"states"`
	Depth       int `json:"depth"`        // all executions of up to this many events were tried
	Histories   int `json:"histories"`    // different ones that the checker has judged, without healing
	Healed      int `json:"healed"`       // states from which the cluster has healed
	HealedDepth int `json:"healed-depth"` // it has from all executions of up to this many events
}

// Result has the verdict of a search. Unless time or memory has ended the search, it is the same
// in each run.
type Result struct {
	// Verdict is Valid only if the search has covered all executions within the bounds. It is
	// Unknown if there are more, and Vacuous if the bounds allow no operation, or no history had
	// anything to judge.
	Verdict   checker.Verdict   `json:"verdict"`
	Why       string            `json:"why,omitempty"`       // reason of an Unknown or Vacuous verdict
	Undecided bool              `json:"undecided,omitempty"` // the verdict is Unknown because that of a history is
	Stopped   bool              `json:"stopped,omitempty"`   // time, memory or an interrupt ended the search before its bounds and its depth
	Target    string            `json:"target"`
	Workload  string            `json:"workload"`
	Bug       string            `json:"bug,omitempty"`
	Flags     map[string]string `json:"flags,omitempty"`
	Bounds    Bounds            `json:"bounds"`
	// Assumptions say how the search has treated time and chance.
	Assumptions []string `json:"assumptions,omitempty"`
	Progress

	// The following fields describe a violation.
	Events     int               `json:"events,omitempty"` // number of events, without the healing
	Sought     string            `json:"sought,omitempty"` // the kind of Options.Until that it has; other violations may be shorter
	Anomalies  []checker.Anomaly `json:"anomalies,omitempty"`
	Transcript []string          `json:"transcript,omitempty"`
	Trial      *run.Trial        `json:"-"` // a run that repeats the violation
}

// Reasons for which a search ends early.
var (
	errTime   = errors.New("the time is up")
	errMemory = errors.New("the memory is used up")
)

// Run explores the target t. If ctx ends first, the result is that of the search so far. An error
// is one of Options.Check, or means that a node broke the contract of package node.
//
// Run replaces crypto/rand.Reader while a node handles an event. So no simulation may run in the
// same process meanwhile.
func Run(ctx context.Context, t targets.Target, o Options) (*Result, error) {
	tr, err := o.trial(t)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	if o.For > 0 {
		defer time.AfterFunc(o.For, func() { cancel(errTime) }).Stop()
	}
	type reply struct {
		result *Result
		err    error
	}
	done := make(chan reply, 1)
	go func() {
		r, err := explore(ctx, newWorld(tr), o)
		done <- reply{r, err}
	}()
	watch := watchdog{memory: o.Memory, patience: cmp.Or(o.patience, stuckAfter)}
	for beat := time.NewTicker(watchEvery); ; {
		select {
		case a := <-done:
			beat.Stop()
			return a.result, a.err
		case <-beat.C:
			if err := watch.look(ctx, cancel); err != nil {
				beat.Stop()
				return nil, err
			}
		}
	}
}

// explore searches, and begins again whenever a node turns out to need a clock.
func explore(ctx context.Context, w *world, o Options) (*Result, error) {
	var timed [NodesMax]bool
	for {
		s := newSearch(w, o, timed)
		s.judges = newJudges(w, o)
		complete := s.run(ctx)
		s.judges.finish()
		var again errTimed
		if s.judges.found != nil || !errors.As(s.err, &again) {
			return s.result(ctx, complete)
		}
		for n, role := range w.roles {
			timed[n] = timed[n] || role == w.roles[again.node]
		}
	}
}

func (s *search) result(ctx context.Context, complete bool) (*Result, error) {
	m, j := s.Manifest, s.judges
	r := &Result{Target: m.Target, Workload: m.Workload, Bug: m.Bug, Flags: m.Flags, Bounds: s.Bounds, Progress: s.progress, Assumptions: s.assumptions()}
	switch cause := context.Cause(ctx); {
	case s.err != nil && j.found == nil: // with faster judges, the search would not have got that far
		return nil, s.err
	case j.found != nil && j.found.err != nil:
		return nil, fmt.Errorf("the nodes have made a malformed history: %w", j.found.err)
	case j.found != nil:
		r.Assumptions = nil // they depend on how far the search has run ahead of the judges
		return r, s.confirm(r, j.found)
	case j.other != nil: // it is a violation all the same
		r.Assumptions = nil
		return r, s.confirm(r, j.other)
	case j.undecided != nil:
		r.Why, r.Undecided = "a history has no verdict: "+j.undecided.result.Why, true
	case !complete && cause != nil && cause != errTime && cause != errMemory:
		r.Why, r.Stopped = "the search was interrupted", true
	case s.Ops == 0 && !s.neverHeal:
		r.Verdict, r.Why = checker.Vacuous, "the bounds allow no operation of a client. Raise ops to 1 or more"
	case !complete && cause != nil:
		r.Why, r.Stopped = cause.Error(), true
	case !complete:
		r.Why = "the limit of events is reached"
	case len(s.gaps) > 0:
		r.Why = "no state is left, but " + strings.Join(s.gaps, ", and ")
	case !j.valid && !s.neverHeal:
		r.Verdict, r.Why = checker.Vacuous, "no history within these bounds has anything to judge"
	default:
		r.Verdict = checker.Valid
	}
	return r, nil
}

// assumptions returns how the search has treated time and chance.
func (s *search) assumptions() (all []string) {
	var timed []string
	for n, name := range s.Trial.Nodes {
		if s.timed[n] {
			timed = append(timed, name)
		}
	}
	switch {
	case s.common:
		all = append(all, "all nodes share an exact clock")
	case len(timed) > 0:
		all = append(all, "each of "+strings.Join(timed, ", ")+" has its own clock")
	}
	if s.drawn {
		all = append(all, fmt.Sprintf("each random draw takes %d values, spread over its range", faces))
	}
	if !s.power && s.Faults > 0 {
		all = append(all, "no crash is a power loss, since the guarantees do not cover one")
	}
	return append(all, s.gaps...)
}

// confirm performs the execution of a finding with new nodes, and completes r with its verdict.
// So a violation never rests on what the search has remembered.
func (s *search) confirm(r *Result, f *finding) error {
	m := s.Manifest
	explored := *m.Explored
	explored.Steps, explored.Healed = s.stepsTo(&f.state), f.heal
	m.Explored = &explored
	tr, err := run.NewTrial(s.Target, m, nil, Place())
	if err != nil {
		return err
	}
	const advice = "Nodes must be deterministic, and Exploration.Opaque must list no part that changes their behaviour"
	_, h, err := play(tr)
	if err != nil {
		return fmt.Errorf("the search has found %s, but %w. %s", f.result.Anomalies[0].Kind, err, advice)
	}
	result := tr.Checker().Check(context.Background(), h)
	if result.Verdict != checker.Invalid {
		return fmt.Errorf("the search has found %s, but the same steps are %s with new nodes. %s", f.result.Anomalies[0].Kind, result.Verdict, advice)
	}
	for _, st := range explored.Steps {
		r.Events = max(r.Events, st.Event)
	}
	if i := slices.IndexFunc(result.Anomalies, func(a checker.Anomaly) bool { return slices.Contains(s.Until, a.Kind) }); i >= 0 {
		r.Sought = result.Anomalies[i].Kind
	}
	r.Verdict, r.Progress, r.Trial = checker.Invalid, f.progress, tr
	r.Anomalies, r.Transcript = slices.Clone(result.Anomalies), Transcript(tr, result)
	return nil
}
