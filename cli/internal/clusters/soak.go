package clusters

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/internal/real/hunted"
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
	kept map[result]int // number of stored runs; Pool.mu guards it
}

// A result is an aspect in which rounds are alike.
type result struct {
	workload string
	verdict  checker.Verdict
	failed   bool
	known    bool
	symptom  [3]string // an anomaly, its cause, and the first anomaly of the round
}

// NewSoak returns the Soak for one hunt. With cfg.Clusters 0, it performs one round at a time.
func NewSoak(cfg Config) *Soak {
	cfg.Clusters = cmp.Or(cfg.Clusters, 1)
	s := &Soak{Pool: NewPool(cfg), kept: map[result]int{}}
	s.keys = hunted.NewKeys()
	return s
}

// Equip gives h a worker for each round that may be in progress.
func (s *Soak) Equip(ctx context.Context, h *hunt.Hunt) {
	s.Pool.Equip(ctx, h)
	h.Workers.Start = func() (hunt.Worker, error) { return &soaker{soak: s}, nil }
}

// A soaker performs one round after the other.
type soaker struct {
	soak    *Soak
	began   time.Time     // of its latest round
	spacing time.Duration // from then to the start of the next one
}

func (*soaker) Close() {}

// Simulate performs the requested round as soon as it is due.
func (w *soaker) Simulate(ctx context.Context, r hunt.Request) (hunt.Seed, error) {
	select {
	case <-ctx.Done():
		return hunt.Seed{}, ctx.Err()
	case <-time.After(time.Until(w.began.Add(w.spacing))):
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
// mention of a deleted run.
func (s *Soak) thin(res hunt.Seed) hunt.Seed {
	s.mu.Lock()
	defer s.mu.Unlock()
	o := s.outcomes[res.Seed]
	if o == nil || provenValid(res) {
		return res
	}
	needed := false
	for _, r := range s.resultsOf(res) {
		needed = needed || s.kept[r] < examplesMax
		s.kept[r]++
	}
	if needed {
		return res
	}
	if err := os.RemoveAll(o.Run); err != nil {
		s.cfg.Say(fmt.Sprintf("seed %d: %v", res.Seed, err))
	}
	res.Run, res.Repeat, res.Error = "", "", strings.TrimSuffix(res.Error, runLine+o.Run)
	return res
}

// resultsOf returns a result for each symptom of a round, or a single one if it has none.
func (s *Soak) resultsOf(res hunt.Seed) (all []result) {
	r := result{workload: res.Manifest.Workload, verdict: res.Verdict, failed: res.Error != ""}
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
