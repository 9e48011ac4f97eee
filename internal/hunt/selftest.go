package hunt

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/targets"
)

// Selftest is the result of searching for all planted bugs. It is invalid if a bug was
// not found, unknown if a search was interrupted, and vacuous if there are no bugs.
type Selftest struct {
	Verdict checker.Verdict `json:"verdict"`
	State   store.State     `json:"state"`
	// ClientsOnly means that only what clients saw was judged.
	ClientsOnly bool    `json:"clients-only,omitempty"`
	Bugs        []Power `json:"bugs"`
}

// Power is the result of searching for one planted bug.
type Power struct {
	Target string   `json:"target"`
	Bug    string   `json:"bug"`
	Tried  bool     `json:"tried"` // false: the search was interrupted
	Seeds  int      `json:"seeds"` // simulated until the bug was found
	Found  bool     `json:"found"`
	Seed   uint64   `json:"seed"`
	Kinds  []string `json:"kinds,omitempty"` // anomalies of the seed that found it, else of all seeds
	Error  string   `json:"error,omitempty"`
	// Flags and Workload are those with which clients notice the bug, if they differ from the bug's own.
	Workload string            `json:"workload,omitempty"`
	Flags    map[string]string `json:"flags,omitempty"`
	Hidden   string            `json:"hidden,omitempty"` // why clients do not notice the bug, which was not tried
}

// Verify searches for each planted bug of all targets. For each bug it tries seeds from
// first on, until a run shows one of the bug's anomalies or the bug's limit of seeds is
// reached. next, if it is not nil, is called before each bug. Verify fails if a bug names
// an anomaly that no checker reports, or if no worker can be started.
func Verify(ctx context.Context, all targets.Catalogue, first uint64, workers Workers, next func(targets.Target, targets.Bug)) (*Selftest, error) {
	return verify(ctx, all, first, workers, next, false)
}

// VerifyClients is Verify for what clients saw alone, as for systems that record nothing
// about themselves. A bug counts as found if a run shows any anomaly. Bugs whose field
// Clients is nil are left out, and those that clients do not notice are not tried.
func VerifyClients(ctx context.Context, all targets.Catalogue, first uint64, workers Workers, next func(targets.Target, targets.Bug)) (*Selftest, error) {
	return verify(ctx, all, first, workers, next, true)
}

func verify(ctx context.Context, all targets.Catalogue, first uint64, workers Workers, next func(targets.Target, targets.Bug), clients bool) (*Selftest, error) {
	var slips []error
	for _, t := range all {
		slips = append(slips, t.CheckKinds())
	}
	if err := errors.Join(slips...); err != nil {
		return nil, err
	}
	s := &Selftest{Verdict: checker.Valid, State: store.Complete, ClientsOnly: clients, Bugs: []Power{}}
	for _, t := range all {
		for _, b := range t.Bugs {
			if clients && b.Clients == nil {
				continue
			}
			if next != nil {
				next(t, b)
			}
			p, err := plant(ctx, t, b, first, workers, clients)
			if err != nil {
				return nil, err
			}
			s.add(p)
		}
	}
	if !slices.ContainsFunc(s.Bugs, func(p Power) bool { return p.Hidden == "" }) {
		s.Verdict = checker.Vacuous
	}
	return s, nil
}

func (s *Selftest) add(p Power) {
	s.Bugs = append(s.Bugs, p)
	switch {
	case p.Error != "":
		s.State = store.Failed
		s.Verdict = checker.Worse(s.Verdict, checker.Unknown)
	case p.Found, p.Hidden != "":
	case p.Tried:
		s.Verdict = checker.Invalid
	default:
		s.State = store.Interrupted
		s.Verdict = checker.Worse(s.Verdict, checker.Unknown)
	}
}

// plant searches for one bug. If clients is set, it looks only at what clients saw.
func plant(ctx context.Context, t targets.Target, b targets.Bug, first uint64, workers Workers, clients bool) (Power, error) {
	p := Power{Target: t.Name, Bug: b.Name}
	base := store.Manifest{Bug: b.Name, World: run.Simulator().Name}
	if clients {
		if p.Hidden = b.Clients.Hidden; p.Hidden != "" {
			return p, nil
		}
		p.Workload, p.Flags = b.Clients.Workload, b.Clients.Flags
		base.Workload, base.Flags = p.Workload, p.Flags
		b.Within = b.Clients.Within
		tr, err := run.NewTrial(t, base, nil)
		if err == nil && !tr.ClientsSuffice() {
			err = errors.New("the workload cannot be judged by what clients saw alone")
		}
		if err != nil {
			return p, fmt.Errorf("target %s, bug %s, field Clients: %w", t.Name, b.Name, err)
		}
	}
	if ctx.Err() != nil {
		return p, nil
	}
	for _, k := range run.Simulator().Promised(t, base) {
		base.Nemesis = append(base.Nemesis, string(k))
	}
	others := map[string]bool{}
	var mu sync.Mutex // of others
	h := Hunt{Target: t, Base: base, First: first, Seeds: b.Within, Workers: workers, ClientsOnly: clients, Wanted: func(s Seed) bool {
		mu.Lock()
		defer mu.Unlock()
		for _, k := range s.Kinds {
			others[k] = true
		}
		declared := func(k string) bool { return slices.Contains(b.Anomalies, k) }
		return s.Verdict == checker.Invalid && (clients || slices.ContainsFunc(s.Kinds, declared))
	}}
	tally, err := h.Run(ctx)
	if err != nil {
		return p, err
	}
	p.Seeds, p.Found = tally.Seeds, len(tally.Found) > 0
	p.Tried = p.Found || tally.State != store.Interrupted
	if p.Found {
		p.Seed, p.Kinds = tally.Found[0].Seed, tally.Found[0].Kinds
	} else {
		p.Kinds = slices.Sorted(maps.Keys(others))
	}
	if tally.Failed > 0 {
		p.Error = tally.WhyFailed[0].String()
	}
	return p, nil
}
