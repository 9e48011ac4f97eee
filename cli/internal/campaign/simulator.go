package campaign

import (
	"cmp"
	"context"
	"errors"

	"github.com/torture-harness/torture/cli/internal/spec"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/resources"
	"github.com/torture-harness/torture/internal/hunt"
	"github.com/torture-harness/torture/internal/hunt/hunts"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/targets"
)

// A Simulator is the Executor of a simulated hunt. It serves one Campaign.
type Simulator struct {
	Start   func() (hunt.Worker, error)                 // starts a worker
	Keeping func()                                      // is called before a failing run is stored
	Lost    func(seed uint64, why error, repeat string) // is called if that run cannot be stored

	campaign  *Campaign
	conductor *conduct.Conductor
	target    targets.Target
	base      store.Manifest
	keeper    *hunt.Keeper
}

// Plan returns the hunt of t in the simulator. An error is a mistake in s.
func (e *Simulator) Plan(env Env, t targets.Target, s spec.Spec) (*Campaign, error) {
	if s.Base.Triggers != nil {
		return nil, errors.New("--trigger: a hunt has triggers only in containers. Pass --world docker, or leave it out")
	}
	base, note, err := s.Manifest(t, run.Simulator())
	if err != nil {
		return nil, err
	}
	tr, err := env.Conductor.Trial(t, base, nil)
	if err != nil {
		return nil, err
	}
	c := newCampaign(env, s, tr, note)
	c.Source = &inOrder{share: s.Search.Share(), draw: &hunt.Hunt{Target: t, Base: base, Steady: s.Search.Steady}}
	c.Executor = e
	e.campaign, e.conductor, e.target, e.base = c, env.Conductor, t, base
	e.keeper = e.newKeeper()
	return c, nil
}

// Base returns the settings of all seeds, before each draws the open ones.
func (e *Simulator) Base() store.Manifest { return e.base }

// First returns the run of the first failing seed, or nil.
func (e *Simulator) First() *hunt.Kept { return e.keeper.First }

func (e *Simulator) newKeeper() *hunt.Keeper {
	c := e.campaign
	return &hunt.Keeper{
		Target: e.target, Conductor: e.conductor, Start: e.Start,
		Lost:  func(s hunt.Seed, why error) { e.Lost(s.Seed, why, c.Repeat(s.Seed)) },
		Twice: func(seed uint64) string { return c.program + " " + c.Spec.Twice(seed).String() },
	}
}

// Equip makes h simulate each failing seed again to store its run.
func (e *Simulator) Equip(ctx context.Context, h *hunt.Hunt) {
	search := e.campaign.Spec.Search
	h.Target, h.Workers = e.target, hunt.Workers{Count: e.Capacity(), Start: e.Start}
	h.Twice, h.SeedLimit, h.Longer = search.Twice, search.SeedLimit, "raise --seed-limit"
	if e.target.Programs {
		e.equipForProgram(h)
	}
	h.Keep = func(s *hunt.Seed) {
		e.Keeping()
		e.keeper.Keep(ctx, s)
	}
}

// Capacity returns --workers, or else the number of cores within the CPU quota.
func (e *Simulator) Capacity() int {
	return cmp.Or(e.campaign.Spec.Search.Workers, resources.Processors())
}

// Judged never aborts, so that the result does not depend on which worker was faster.
func (e *Simulator) Judged(hunt.Seed) (*conduct.Outcome, bool) { return nil, false }

// Finish also keeps the examples of each known group. They show which guarantees the group breaks.
// It keeps that of each standstill too, which is probably a defect.
func (e *Simulator) Finish(ctx context.Context, t *hunt.Tally, r *hunts.Recorder) {
	if k := e.First(); k != nil && k.Run != nil {
		t.Run = k.Run
		r.Kept(k.Run.Manifest.Seed, k.Run.Run)
	}
	keeper := e.newKeeper()
	keeper.Apart = true // a node may get stuck
	kept := map[uint64]bool{}
	for _, g := range r.Groups() {
		for _, example := range g.Examples() {
			if (g.Known || g.Standstill) && example.Run == "" && !kept[example.Seed] && ctx.Err() == nil {
				s := hunt.Seed{Seed: example.Seed, Manifest: e.campaign.Source.Manifest(example.Seed)}
				keeper.Keep(ctx, &s)
				r.Kept(s.Seed, s.Run)
				kept[s.Seed] = true
			}
		}
	}
}

// inOrder is the Source that takes the seeds of a share in their order. It ignores their results.
type inOrder struct {
	share hunts.Share
	draw  *hunt.Hunt
	taken int
}

func (s *inOrder) Next() uint64 {
	s.taken++
	return s.share.Seed(s.taken - 1)
}

func (s *inOrder) Manifest(seed uint64) store.Manifest { return s.draw.Manifest(seed) }
func (s *inOrder) Done(hunt.Seed, *conduct.Outcome)    {}
func (s *inOrder) Coverage() hunts.Coverage            { return hunts.Coverage{} }
