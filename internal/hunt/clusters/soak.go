package clusters

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/blackbox/database"
	"github.com/torture-harness/torture/internal/checker/failover"
	"github.com/torture-harness/torture/internal/checker/recovery"
	"github.com/torture-harness/torture/internal/histories/variant"
	"github.com/torture-harness/torture/internal/hunt"
	"github.com/torture-harness/torture/internal/hunt/hunts"
	"github.com/torture-harness/torture/internal/hunt/stall"
	"github.com/torture-harness/torture/internal/hunt/steer"
	"github.com/torture-harness/torture/internal/run/hunted"
	"github.com/torture-harness/torture/report"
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
	*Queue
	// Removal returns a sentence on how to remove the data of the round with this first key, or "". It may be nil.
	Removal func(firstKey int) string
	// Pool.mu guards these.
	kept     map[result]int // number of stored runs
	baseline stall.Baseline
	rounds   recovery.Rounds
	passed   bool      // some round was valid, or had only known finds
	stalled  hunt.Seed // the first round in which the system stood still; its Why is "" if there is none

	// halted is the latest drill. Its Why says why no further one may begin, or is "". Drills have only one worker, so it needs no lock.
	halted hunt.Seed
}

// A result is an aspect in which rounds are alike.
type result struct {
	workload string
	verdict  checker.Verdict // apart from known finds
	failed   bool
	worked   bool      // a client has begun an operation
	symptom  [3]string // an anomaly, its cause, and the first anomaly of the round
}

// NewSoak returns the Soak for one hunt. With cfg.Clusters 0, it performs one round at a time.
func NewSoak(cfg Config, seeds *Queue) *Soak {
	cfg.Clusters = cmp.Or(cfg.Clusters, 1)
	s := &Soak{Pool: NewPool(cfg), Queue: seeds, kept: map[result]int{}, baseline: stall.Baseline{}}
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

// Finish drops the seeds after a halt from the tally, which would blame its time limit for them.
func (s *Soak) Finish(ctx context.Context, t *hunt.Tally, r *hunts.Recorder) {
	if s.halted.Why != "" && t.State != store.Interrupted {
		t.Asked = t.Seeds
	}
	s.Pool.Finish(ctx, t, r)
}

// A soaker performs one round after the other.
type soaker struct {
	soak    *Soak
	until   time.Time     // no round but its first begins later; zero: no limit
	began   time.Time     // of its latest round
	spacing time.Duration // from then to the start of the next one
}

func (*soaker) Close() {}

// Simulate performs the requested round as soon as it is due. It returns steer.ErrOver if that is too late,
// or if a drill may have left the system harmed.
func (w *soaker) Simulate(ctx context.Context, r hunt.Request) (hunt.Seed, error) {
	wait := max(0, time.Until(w.began.Add(w.spacing)))
	if limited := !w.until.IsZero() && !w.began.IsZero(); limited && time.Until(w.until) <= wait {
		return hunt.Seed{}, steer.ErrOver
	}
	if w.soak.halted.Why != "" {
		w.soak.halt()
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
	w.soak.compare(res)
	w.soak.adviseRemoval(res)
	if r.Manifest.Drill != nil {
		w.soak.halted = hunt.Seed{Seed: res.Seed, Verdict: res.Verdict, Why: w.soak.harmAfter(res)}
	}
	return w.soak.thin(res), err
}

// halt tells the user why a due drill does not begin. After a valid drill, the soak counts as stalled, since it has tested less than it was to.
func (s *Soak) halt() {
	s.say("the hunt performs no further drill, since " + s.halted.Why)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.halted.Verdict == checker.Valid {
		s.stalled = hunt.Seed{Why: fmt.Sprintf("no drill followed seed %d, since %s", s.halted.Seed, s.halted.Why)}
	}
}

// adviseRemoval tells the user of the data that a round has left in a database. Only a valid round removes its own.
func (s *Soak) adviseRemoval(res hunt.Seed) {
	s.mu.Lock()
	o := s.outcomes[res.Seed]
	dir, worked := s.runOf(res.Seed)
	s.mu.Unlock()
	var m store.Manifest
	if removed := o != nil && o.Verdict == checker.Valid && o.State == store.Complete; removed || !worked || s.Removal == nil || database.HasNoData(dir) {
		return
	} else if o != nil {
		m = o.Manifest
	} else if store.Dir(dir).Load(store.ManifestName, &m) != nil {
		return
	}
	if advice := s.Removal(m.FirstKey); advice != "" {
		s.cfg.Say(fmt.Sprintf("seed %d: %s", res.Seed, advice))
	}
}

// harmAfter returns why the drill res may have left the system harmed, or "" if the system has passed the test of recovery with all its replicas.
func (s *Soak) harmAfter(res hunt.Seed) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	recovered := func(part checker.Result) bool {
		return part.Checker == recovery.Declaration().Name && part.Verdict == checker.Valid
	}
	switch o := s.outcomes[res.Seed]; {
	case o == nil || res.Error != "":
		return fmt.Sprintf("seed %d has failed", res.Seed)
	case !slices.ContainsFunc(o.Result.Parts, recovered):
		return fmt.Sprintf("the system was not seen to serve again in seed %d", res.Seed)
	}
	summary, _ := failover.SummaryIn(s.outcomes[res.Seed].Result.Stats)
	for _, c := range summary.Replicas {
		if c.Missing {
			return c.State + ", so the system has less redundancy than before"
		}
	}
	return ""
}

// compare compares a round with the earlier ones, and notes a stall. Only the first round that passes clears one, since
// a system may need time to start. A later one may have a workload that the stall does not affect.
// A round with only known finds passes too, unless it shows a stall that is none of them. Among the attempts of a vacuous round, each
// operation but torture's own reads counts as a write. A valid round is compared only with those that had its workload and
// keys. One of these must have had at least its rate and clients.
func (s *Soak) compare(res hunt.Seed) {
	s.mu.Lock()
	defer s.mu.Unlock()
	o := s.outcomes[res.Seed]
	if o == nil || res.Error != "" {
		return
	}
	verdict, why := s.counted(res), ""
	switch {
	case verdict == checker.Unknown && res.StoodStill() && !s.cfg.Known(res):
		why = res.Counted(s.cfg.Known).Why
	case verdict != checker.Valid && verdict != checker.Vacuous:
	case res.Verdict != checker.Valid && !res.StoodStill() && s.baseline.StoodStill(o.Result): // only a known standstill excuses a stall
		why = cmp.Or(res.Why, "too little succeeded beside its known finds")
	case verdict == checker.Valid:
		if !s.passed {
			s.passed, s.stalled = true, hunt.Seed{}
		}
		why = s.rounds.Compare(loadOf(o.Manifest), o.Result)
	}
	if why != "" && s.stalled.Why == "" {
		s.stalled, s.stalled.Why = res, fmt.Sprintf("the system stood still in seed %d: %s", res.Seed, why)
	}
	s.baseline.Add(o.Result)
}

// loadOf returns the load of the round m. Requests conflict more often on fewer keys, and large values may be refused.
func loadOf(m store.Manifest) recovery.Load {
	kind := m.Workload + " " + m.Keys
	if slices.Contains(m.Variants, variant.LargeValues) {
		kind += " " + variant.LargeValues
	}
	return recovery.Load{Kind: kind, Rate: m.Rate, Clients: m.Clients}
}

// Coverage adds the stall to the coverage of the seeds. A shard reports it even if none of its own rounds has passed.
func (s *Soak) Coverage() hunts.Coverage {
	s.mu.Lock()
	defer s.mu.Unlock()
	c := s.Queue.Coverage()
	if r := s.stalled; r.Why != "" {
		c.Stalled, c.StalledRun, c.StalledRepeat = r.Why, r.Run, r.Repeat
	}
	return c
}

// spacingAfter returns the time from the start of the round res to that of the next. last is the previous such time.
func spacingAfter(res hunt.Seed, last time.Duration) time.Duration {
	if res.Error == "" {
		return spacingMin
	}
	return min(2*max(last, spacingMin), spacingMax)
}

// thin deletes the run of a round if the store has enough examples of all its results. It returns res, without the
// mention of such a run. The round that shows a stall always stays.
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
	needed := dir == s.stalled.Run
	for _, r := range s.resultsOf(res, worked) {
		needed = needed || s.kept[r] < examplesMax
		s.kept[r]++
	}
	if needed {
		return res
	}
	if err := os.RemoveAll(dir); err != nil {
		s.cfg.Say(fmt.Sprintf("seed %d: %v", res.Seed, err))
	}
	res.Run, res.Repeat, res.Error = "", "", strings.TrimSuffix(res.Error, runLine+dir)
	return res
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
	r := result{workload: res.Manifest.Workload, verdict: s.counted(res), failed: res.Error != "", worked: worked}
	if len(res.Symptoms) == 0 {
		return []result{r}
	}
	for _, symptom := range res.Symptoms {
		r.symptom = [3]string{symptom.Anomaly, symptom.Cause, cmp.Or(symptom.Follows, &symptom).Anomaly}
		all = append(all, r)
	}
	return all
}
