package explore

import (
	"math"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
)

// A job asks for the verdict on the history of a state.
type job struct {
	number   int64 // in the order of submission
	state    state
	path     []*outcome         // outcomes that lead to the state, except last
	last     *outcome           // it may be nil
	machines [NodesMax]*machine // of the state
	heal     bool               // the cluster heals before the verdict
	progress Progress           // of the search at the submission
}

// judges run the target's checker on several goroutines. Their findings do not depend on the
// order in which they work: of several violations, the one that was submitted first counts.
type judges struct {
	world   *world
	wanted  []string
	observe func(job, histories.History, checker.Result) (ignore bool)

	own       *judge // of the goroutine of the search
	batches   chan []job
	workers   sync.WaitGroup
	batch     []job // not passed to a worker yet
	weight    int   // of batch
	submitted int64
	first     atomic.Int64 // number of the job in found

	mu        sync.Mutex
	found     *finding                     // the first violation or error
	other     *finding                     // the first violation that is not wanted
	undecided *finding                     // the first healed history without a verdict
	valid     bool                         // a healed history was valid
	endings   map[[NodesMax]uint32]*ending // by the ids of the machines
	endingsBy map[uint64]*ending           // by hash
	passed    map[uint64]struct{}          // hashes of healed histories without a finding
}

// A finding is a job with its verdict, or with the error of a malformed history.
type finding struct {
	job
	result checker.Result
	err    error
}

// An ending has the entries with which a cluster heals.
type ending struct {
	entries []entry
	hash    uint64
}

const (
	batchWeight  = 256    // a history weighs 1
	endingWeight = 16     // of a history for which the cluster heals
	endingsMax   = 20_000 // different endings after which the judges forget them all, to bound memory
)

// newJudges starts the goroutines of the judges. The caller must call finish.
func newJudges(w *world, o Options) *judges {
	j := &judges{world: w, own: newJudge(w), wanted: o.Until, observe: o.observe, batches: make(chan []job, 4*(o.Workers-1))}
	j.first.Store(math.MaxInt64)
	j.forget()
	for range o.Workers - 1 { // the goroutine of the search is a worker, too
		j.workers.Go(func() {
			one := newJudge(w)
			for batch := range j.batches {
				j.work(one, batch)
			}
		})
	}
	return j
}

// ended reports whether the judges have a finding that ends the search.
func (j *judges) ended() bool { return j.first.Load() != math.MaxInt64 }

// submit queues a job. If the queue is full, the caller does a batch of jobs itself.
func (j *judges) submit(one job) {
	one.number, j.submitted = j.submitted, j.submitted+1
	j.batch = append(j.batch, one)
	if j.weight += 1 + endingWeight*bit(one.heal); j.weight < batchWeight {
		return
	}
	select {
	case j.batches <- j.batch:
		j.batch = make([]job, 0, len(j.batch))
	default:
		j.work(j.own, j.batch)
		j.batch = j.batch[:0]
	}
	j.weight = 0
}

// finish returns when all jobs are done.
func (j *judges) finish() {
	close(j.batches)
	j.work(j.own, j.batch)
	for batch := range j.batches {
		j.work(j.own, batch)
	}
	j.workers.Wait()
}

// work judges the jobs of a batch. It skips those that were submitted after a known violation, since
// only the earliest violation counts.
func (j *judges) work(by *judge, batch []job) {
	for i := range batch {
		if mayBeEarliest := batch[i].number < j.first.Load(); mayBeEarliest {
			j.do(by, &batch[i])
		}
	}
}

// do judges one job, and notes the finding.
func (j *judges) do(by *judge, one *job) {
	end := &ending{}
	if one.heal {
		if end = j.endingOf(one); j.hasPassed(one.state.hash ^ end.hash) {
			return
		}
	}
	h, result, err := by.check(one, end.entries)
	if j.observe != nil && j.observe(*one, h, result) {
		result = checker.Result{Verdict: checker.Valid}
	}
	found := func() *finding { return &finding{*one, result, err} }
	switch invalid := result.Verdict == checker.Invalid; {
	case err != nil:
		j.note(&j.found, found())
	case invalid && wants(j.wanted, result):
		if j.lasts(by, one) {
			j.note(&j.found, found())
		}
	case invalid:
		if j.precedes(&j.other, one) && j.lasts(by, one) {
			j.note(&j.other, found())
		}
	case !one.heal: // without an anomaly, only the verdict after the healing counts
	case result.Verdict == checker.Unknown:
		j.note(&j.undecided, found())
	default:
		j.mu.Lock()
		defer j.mu.Unlock()
		j.passed[one.state.hash^end.hash] = struct{}{}
		j.valid = j.valid || result.Verdict == checker.Valid
	}
}

// lasts reports whether the invalid history of a job is still invalid once the cluster has healed. A
// checker may expect a whole run, and miss in its first part what only the end brings.
func (j *judges) lasts(by *judge, one *job) bool {
	if one.heal {
		return true
	}
	_, result, _ := by.check(one, j.endingOf(one).entries)
	return result.Verdict == checker.Invalid || result.Verdict == checker.Unknown
}

// wants reports whether r has an anomaly of one of the named kinds. Without names, any counts.
func wants(names []string, r checker.Result) bool {
	return len(names) == 0 || slices.ContainsFunc(r.Anomalies, func(a checker.Anomaly) bool { return slices.Contains(names, a.Kind) })
}

// note stores f in a field of j, unless that has an earlier finding.
func (j *judges) note(field **finding, f *finding) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if *field == nil || f.number < (*field).number {
		*field = f
	}
	if j.found != nil {
		j.first.Store(j.found.number)
	}
}

// precedes reports whether a job was submitted before the finding in a field of j.
func (j *judges) precedes(field **finding, one *job) bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	return *field == nil || one.number < (*field).number
}

func (j *judges) hasPassed(hash uint64) bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	_, passed := j.passed[hash]
	return passed
}

// endingOf returns the ending of a job's state. It depends only on the machines.
func (j *judges) endingOf(one *job) *ending {
	j.mu.Lock()
	known := j.endings[one.state.machines]
	j.mu.Unlock()
	if known != nil {
		return known
	}
	var nodes []*process
	for _, m := range one.machines[:len(j.world.ids)] {
		nodes = append(nodes, m.revive(0))
	}
	end := &ending{entries: heal(j.world, nodes)}
	var b []byte
	for i := range end.entries {
		b = end.entries[i].encode(b, true)
	}
	end.hash = hashOf(b)

	j.mu.Lock()
	defer j.mu.Unlock()
	if len(j.endingsBy) >= endingsMax {
		j.forget()
	}
	if j.endingsBy[end.hash] == nil {
		j.endingsBy[end.hash] = end
	}
	j.endings[one.state.machines] = j.endingsBy[end.hash]
	return end
}

func (j *judges) forget() {
	j.endings, j.endingsBy, j.passed = map[[NodesMax]uint32]*ending{}, map[uint64]*ending{}, map[uint64]struct{}{}
}
