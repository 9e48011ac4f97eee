package clusters

import (
	"time"

	"github.com/torture-harness/torture/internal/run/hunted"
)

// Most is the largest number of clusters that a hunt chooses by itself. An engine with default
// settings has addresses for about 30 networks.
const Most = 24

const (
	// spareLoad is the number of runnable threads for each processor below which another cluster may start.
	// An overload begins at 4.
	spareLoad = 2.5
	// waitPerThread is the wait for a processor that counts as one runnable thread for each processor. Only the
	// wait shows a CPU quota. An overload begins at 12 ms.
	waitPerThread = 3 * time.Millisecond
	// loadMemory is about the time over which the load is averaged. Restarts of nodes come in shorter bursts.
	loadMemory = 5 * time.Second
	// startGap, divided by the number of processors, is the least time between two starts. It is about twice
	// the processor time in which an engine starts three nodes.
	startGap = 8 * time.Second
	// nodeMemory is the number of bytes that a node is assumed to need, with its agent and its volumes, which are in memory.
	nodeMemory = 256 << 20
	// overloadShare is the part of a run for which the machine may be overloaded. At a third, a run may lose its verdict.
	overloadShare = 0.25
	// shortRun is the least duration that is assumed for a run in progress.
	shortRun = 20 * time.Second
	// slowRecovery is a time after a cure. Most runs have ended by then, or have injected their next fault. In
	// any other run the system may be stuck, and overload would excuse that.
	slowRecovery = 6 * time.Second
)

// A pacer decides when a hunt starts another cluster. It follows the present load instead of keeping a number
// of clusters, since runs differ much in cost.
type pacer struct {
	runs       map[uint64]*pacedRun // in progress, by seed
	load       float64              // recent number of runnable threads for each processor
	processors int
	most       int // clusters for which the engine has memory and addresses
	lastStart  time.Time
}

// A pacedRun is starting until its first report, and then working until it is over.
type pacedRun struct {
	measured, overloaded time.Duration
	recovering           time.Duration // see hunted.Report
	over                 bool          // only its removal and its check remain

	crowded bool // another cluster has started or worked beside it
	waits   bool // it has ended, and is to be repeated as soon as it has the machine to itself
	alone   bool // it is such a repetition
}

func (r *pacedRun) working() bool { return r.measured > 0 && !r.over }

// atRisk reports whether further overload could cost the run its verdict.
// That is so if it has exceeded overloadShare, and has injected no fault for slowRecovery after healing one.
func (r *pacedRun) atRisk() bool {
	oftenOverloaded := r.overloaded.Seconds() > overloadShare*max(r.measured, shortRun).Seconds()
	return r.working() && r.recovering >= slowRecovery && oftenOverloaded
}

func newPacer() *pacer { return &pacer{runs: map[uint64]*pacedRun{}, most: Most} }

// begin notes the start of a seed's run.
func (p *pacer) begin(seed uint64, now time.Time) {
	begun := new(pacedRun)
	for _, other := range p.runs {
		if !other.over {
			other.crowded, begun.crowded = true, true
		}
	}
	p.runs[seed], p.lastStart = begun, now
}

// askAlone reports whether the ended run of a seed was crowded. If so, the seed waits for a repetition, and no
// cluster is admitted until it has ended.
func (p *pacer) askAlone(seed uint64) bool {
	p.note(seed, hunted.Report{Over: true})
	r := p.runs[seed]
	r.waits = r.crowded
	return r.waits
}

// beginAlone notes the repetition of a seed that has asked for it, unless another run is in progress. It
// reports whether the repetition may start.
func (p *pacer) beginAlone(seed uint64) bool {
	for _, r := range p.runs {
		if !r.waits {
			return false
		}
	}
	p.runs[seed] = &pacedRun{alone: true}
	return true
}

// end notes that the process of a seed's run has ended.
func (p *pacer) end(seed uint64) {
	p.note(seed, hunted.Report{Over: true})
	delete(p.runs, seed)
}

// note takes a report of a seed's run.
func (p *pacer) note(seed uint64, report hunted.Report) {
	r, l := p.runs[seed], report.Load
	_, working := p.count()
	if report.Over {
		if r.working() {
			p.load -= p.load / float64(working)
		}
		r.over = true
	}
	if l.Processors == 0 {
		return
	}
	weight := 1.0
	if working > 0 { // all these runs measure the same machine
		weight = min(1, l.For.Seconds()/loadMemory.Seconds()/float64(working))
	}
	p.processors = l.Processors
	if report.MemoryPerNode > 0 {
		p.most = int(min(report.MemoryPerNode/nodeMemory, Most))
	}
	p.load += weight * (max(l.Ready/float64(l.Processors), float64(l.Wait)/float64(waitPerThread)) - p.load)
	r.measured += l.For
	r.recovering = report.Recovering
	if l.Overloaded() {
		r.overloaded += l.For
	}
}

func (p *pacer) count() (starting, working int) {
	for _, r := range p.runs {
		if r.working() {
			working++
		} else if !r.over {
			starting++
		}
	}
	return starting, working
}

// admits reports whether another cluster may start now. A starting cluster counts with the mean load of
// the working ones, so their number at most doubles before the load is known again.
// No cluster starts while a run is at risk, or while a seed is repeated or waits for that.
func (p *pacer) admits(now time.Time) bool {
	for _, r := range p.runs {
		if r.waits || r.alone || r.atRisk() {
			return false
		}
	}
	starting, working := p.count()
	if working == 0 { // nothing measures the load, so a start overlaps with at most one removal
		return starting == 0 && len(p.runs) <= 1
	}
	expected := p.load * float64(working+starting) / float64(working)
	staggered := now.Sub(p.lastStart) >= startGap/time.Duration(p.processors)
	return expected < spareLoad && staggered && starting < working && len(p.runs) < p.most
}
