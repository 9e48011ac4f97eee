package clusters

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/real/hunted"
	"github.com/torture-harness/torture/internal/steer"
	"github.com/torture-harness/torture/report"
	"github.com/torture-harness/torture/run/hunt"
)

const (
	// examplesMax is the number of rounds that a soak keeps of each result.
	examplesMax = 5
	// spacingMin is the least time between the starts of two rounds of a worker. A generator may end a round at once.
	spacingMin = time.Second
	// spacingMax is the time between these starts after many failed rounds in a row.
	spacingMax = time.Minute
)

// A Soak performs the rounds of a hunt at a system that already runs. Each round has keys of its own. However long
// the system misbehaves, the Soak keeps only a few runs, and slows down while its rounds fail.
type Soak struct {
	*Pool
	// Pool.mu guards these.
	kept    map[result]int    // number of stored runs
	surplus map[uint64]string // by seed: the directories of vacuous rounds that Release deletes
}

// A result is an aspect in which rounds are alike.
type result struct {
	workload string
	verdict  checker.Verdict
	failed   bool
	worked   bool // a client has begun an operation
	known    bool
	symptom  [3]string // an anomaly, its cause, and the first anomaly of the round
}

// NewSoak returns the Soak for one hunt. With cfg.Clusters 0, it performs one round at a time.
func NewSoak(cfg Config) *Soak {
	cfg.Clusters = cmp.Or(cfg.Clusters, 1)
	s := &Soak{Pool: NewPool(cfg), kept: map[result]int{}, surplus: map[uint64]string{}}
	s.keys = hunted.NewKeys()
	return s
}

// Equip gives h a worker for each round that may be in progress. The workers take over the time limit of h, which
// then ends no round. The rounds of a sick system are the slow ones, so these must not be dropped.
func (s *Soak) Equip(ctx context.Context, h *hunt.Hunt) {
	s.Pool.Equip(ctx, h)
	var until time.Time
	if h.Limit > 0 {
		until, h.Limit = time.Now().Add(h.Limit), 0
	}
	h.Workers.Start = func() (hunt.Worker, error) { return &soaker{soak: s, until: until}, nil }
}

// A soaker performs one round after the other.
type soaker struct {
	soak    *Soak
	until   time.Time     // no round but its first begins later; zero: no limit
	began   time.Time     // of its latest round
	spacing time.Duration // from then to the start of the next one
}

func (*soaker) Close() {}

// Simulate performs the requested round as soon as it is due. It returns steer.ErrOver if that is too late.
func (w *soaker) Simulate(ctx context.Context, r hunt.Request) (hunt.Seed, error) {
	wait := max(0, time.Until(w.began.Add(w.spacing)))
	if limited := !w.until.IsZero() && !w.began.IsZero(); limited && time.Until(w.until) <= wait {
		return hunt.Seed{}, steer.ErrOver
	}
	select {
	case <-ctx.Done():
		return hunt.Seed{}, ctx.Err()
	case <-time.After(wait):
	}
	w.began = time.Now()
	res, err := worker{w.soak.Pool}.Simulate(ctx, r)
	w.spacing = spacingAfter(res, w.spacing)
	return w.soak.thin(res), err
}

// spacingAfter returns the time from the start of the round res to that of the next. last is the previous such time.
func spacingAfter(res hunt.Seed, last time.Duration) time.Duration {
	if res.Error == "" {
		return spacingMin
	}
	return min(2*max(last, spacingMin), spacingMax)
}

// thin deletes the run of a round if the store has enough examples of all its results. It returns res, without the
// mention of such a run. A vacuous round may be the evidence of a stall, so its run stays until Release.
func (s *Soak) thin(res hunt.Seed) hunt.Seed {
	s.mu.Lock()
	defer s.mu.Unlock()
	if provenValid(res) {
		return res
	}
	dir, worked := s.runOf(res.Seed)
	if dir == "" {
		return res
	}
	needed := false
	for _, r := range s.resultsOf(res, worked) {
		needed = needed || s.kept[r] < examplesMax
		s.kept[r]++
	}
	if needed {
		return res
	}
	if res.Verdict == checker.Vacuous {
		s.surplus[res.Seed] = dir
	} else {
		s.remove(res.Seed, dir)
	}
	res.Run, res.Repeat, res.Error = "", "", strings.TrimSuffix(res.Error, runLine+dir)
	return res
}

// Release deletes the run of a vacuous round, unless the store needs it as an example.
func (s *Soak) Release(seed uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if dir, isSurplus := s.surplus[seed]; isSurplus {
		delete(s.surplus, seed)
		s.remove(seed, dir)
	}
}

func (s *Soak) remove(seed uint64, dir string) {
	if err := os.RemoveAll(dir); err != nil {
		s.cfg.Say(fmt.Sprintf("seed %d: %v", seed, err))
	}
}

// runOf returns the directory of a round, or "", and reports whether its load has begun. A process that was killed
// has no outcome, and counts as one under load.
func (s *Soak) runOf(seed uint64) (dir string, worked bool) {
	if o := s.outcomes[seed]; o != nil {
		return o.Run, report.Worked(o.History)
	}
	for _, dir := range s.storedRuns(seed) { // other hunts may have runs of the same seed there
		var m store.Manifest
		if store.Dir(dir).Load(store.ManifestName, &m) == nil && s.keys.Gave(m.FirstKey) {
			return dir, true
		}
	}
	return "", false
}

// resultsOf returns a result for each symptom of a round, or a single one if it has none.
func (s *Soak) resultsOf(res hunt.Seed, worked bool) (all []result) {
	r := result{workload: res.Manifest.Workload, verdict: res.Verdict, failed: res.Error != "", worked: worked}
	if len(res.Symptoms) == 0 {
		return []result{r}
	}
	r.known = s.cfg.Known(res)
	for _, symptom := range res.Symptoms {
		r.symptom = [3]string{symptom.Anomaly, symptom.Cause, cmp.Or(symptom.Follows, &symptom).Anomaly}
		all = append(all, r)
	}
	return all
}
