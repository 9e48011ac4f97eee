package explore

import (
	"context"
	"slices"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/targets"
)

// Selftest is the result of exploring all planted bugs of some targets. It is invalid if a bug
// was not found, unknown if a search was interrupted, and vacuous if no bug was tried.
type Selftest struct {
	Verdict checker.Verdict `json:"verdict"`
	Bugs    []Power         `json:"bugs"`
	// Refused has a sentence for each target that cannot be explored, with the reason.
	Refused []string `json:"refused,omitempty"`
}

// Power is the result of exploring one planted bug.
type Power struct {
	Target string `json:"target"`
	Bug    string `json:"bug"`
	Tried  bool   `json:"tried"` // false: the bug is beyond exploring, or the search was interrupted
	Found  bool   `json:"found"`
	Beyond string `json:"beyond,omitempty"` // see targets.Scope
	Error  string `json:"error,omitempty"`

	Bounds Bounds        `json:"bounds"`
	States int           `json:"states"`
	Took   time.Duration `json:"took"`
	// Events counts the events of the violation or, if there is none, of the longest executions.
	Events int      `json:"events"`
	Steps  int      `json:"steps,omitempty"` // of the violation, with each tick and each step that changes no node
	Healed bool     `json:"healed,omitempty"`
	Kinds  []string `json:"kinds,omitempty"` // anomalies of the violation
}

// Verify explores each planted bug within its declared scope, until one of the bug's own anomalies
// shows or the time limit passes. It leaves out the bugs that are declared to be beyond a search.
// next, if it is not nil, is called before each bug.
func Verify(ctx context.Context, all targets.Catalogue, limit time.Duration, workers int, next func(targets.Target, targets.Bug)) *Selftest {
	s := &Selftest{Verdict: checker.Vacuous, Bugs: []Power{}}
	for _, t := range all {
		if err := t.Explorable(""); err != nil {
			s.Refused = append(s.Refused, err.Error())
			continue
		}
		for _, b := range t.Bugs {
			o := Defaults(t, b.Name, nil)
			o.For, o.Workers, o.Until = limit, workers, b.Anomalies
			p := Power{Target: t.Name, Bug: b.Name, Beyond: b.Explored.Beyond, Bounds: o.Bounds}
			if err := t.Explorable(o.Workload); err != nil && p.Beyond == "" {
				p.Beyond = err.Error()
			}
			if p.Beyond == "" && ctx.Err() == nil {
				if next != nil {
					next(t, b)
				}
				p.explore(ctx, t, o)
			}
			s.add(p)
		}
	}
	return s
}

func (p *Power) explore(ctx context.Context, t targets.Target, o Options) {
	began := time.Now()
	r, err := Run(ctx, t, o)
	if p.Took = time.Since(began); err != nil {
		p.Tried, p.Error = true, err.Error()
		return
	}
	p.Found, p.States, p.Events = r.Verdict == checker.Invalid && wants(o.Until, checker.Result{Anomalies: r.Anomalies}), r.States, r.Depth
	if p.Tried = p.Found || ctx.Err() == nil; r.Trial == nil {
		return
	}
	e := r.Trial.Manifest.Explored
	p.Events, p.Healed = r.Events, e.Healed
	for _, st := range e.Steps {
		p.Steps += bit(st.Kind != kindNames[wait] && (st.Event > 0 || st.Kind != kindNames[start]))
	}
	for _, a := range r.Anomalies {
		p.Kinds = append(p.Kinds, a.Kind)
	}
	p.Kinds = slices.Compact(p.Kinds)
}

func (s *Selftest) add(p Power) {
	s.Bugs = append(s.Bugs, p)
	if p.Beyond != "" {
		return
	}
	if s.Verdict == checker.Vacuous {
		s.Verdict = checker.Valid
	}
	switch {
	case !p.Tried:
		s.Verdict = checker.Worse(s.Verdict, checker.Unknown)
	case !p.Found:
		s.Verdict = checker.Invalid
	}
}
