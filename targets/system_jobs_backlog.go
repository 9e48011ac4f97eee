package targets

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/jobs"
	"github.com/torture-harness/torture/internal/targets/rounds"
)

const (
	// firstProbe is the number of the first probe. It exceeds the numbers of the load, and fits into 32 bits.
	firstProbe = 1_000_000_000
	// probesMax is the number of probes within the time limit, if none of them finishes.
	probesMax = 50
	// reconnectMax is the time beyond Params.Recovery for which workers may finish nothing. It outlasts the usual
	// pauses between attempts to reach a broker.
	reconnectMax = 40 * time.Second
)

// A backlog is the state of the wait for unfinished jobs. A probe is a job that is submitted during that wait.
// It shows whether the workers still run.
type backlog struct {
	awaited
	entries  []string // the nodes that have acknowledged a job
	longest  int      // the greatest number of jobs in a final read, with their repeats
	probes   int      // the number of probes so far
	retryAt  string   // the node that has failed to answer the latest probe, or ""
	accepted bool     // a probe was acknowledged
	working  bool     // a probe has finished
	repeated bool     // a final read lists a job twice
}

// awaitJobs returns the Workload.CatchUp of the workload jobs.
func awaitJobs(p Params) gen.Generator {
	return rounds.Plan[backlog]{
		Summarize: backlog.after,
		Next:      func(b backlog, past rounds.Past) (gen.Generator, backlog) { return b.next(p, past) },
	}.Generator()
}

// after returns b after more events of clients.
func (b backlog) after(events []gen.Op) backlog {
	b.awaited = rereads{}.summarize(b.awaited, events)
	for _, ev := range events {
		if ev.F == jobs.Submit && ev.Type == histories.OK && !slices.Contains(b.entries, ev.Node) {
			b.entries = append(slices.Clip(b.entries), ev.Node)
		}
		if ev.Final && ev.F == jobs.Submit && ev.Type != histories.Invoke {
			b = b.afterProbe(ev)
		} else if ev.Final && ev.Type == histories.OK {
			listed, distinct := 0, map[keyValue]bool{}
			eachValue(ev, func(job keyValue) {
				listed, distinct[job] = listed+1, true
				n, _ := strconv.Atoi(job.value)
				b.working = b.working || firstProbe <= n && n < firstProbe+b.probes
			})
			b.repeated = b.repeated || len(distinct) < listed
			if listed > b.longest { // workers that repeat finished jobs are not stalled
				b.longest, b.arrived = listed, ev.Time
			}
		}
	}
	return b
}

// afterProbe returns b after the completion of a probe. The workers' time begins with the first acknowledged probe.
func (b backlog) afterProbe(done gen.Op) backlog {
	if b.retryAt = ""; done.Type != histories.OK && !refused(done) {
		b.retryAt = done.Node // a node has not recovered until it answers
	}
	if done.Type == histories.OK && !b.accepted {
		b.accepted, b.arrived = true, done.Time
	}
	return b
}

// next returns the next round of reads, which may begin with a probe. The rounds end once a probe and all
// acknowledged jobs have finished, or after an overdue round in which no further job has finished.
// Under exactly-once, they go on while a first duplicate may still arrive.
func (b backlog) next(p Params, past rounds.Past) (gen.Generator, backlog) {
	b = b.after(past.Latest)
	if b.awaited = b.afterFinals(past.Latest); past.Rounds == 0 {
		b.arrived = past.Now
	}
	reads, complete := b.reads(past)
	entry, acknowledged := b.entry(reads), b.accepted && b.retryAt == ""
	// A finished job may be delivered again as late as a missing one: after its timeout, at the framework's next scan.
	mayRepeat := p.Model == exactlyOnce && !b.repeated && (!p.nearLimit(past) || past.Waited < 2*p.Recovery)
	if entry == "" || complete && acknowledged && b.working && !mayRepeat {
		return nil, b
	}
	overdue := p.overdue(past, b.arrived)
	if !b.working {
		overdue = b.accepted && (past.Now-b.arrived).Duration() >= min(p.Recovery+reconnectMax, p.CatchUpLimit*4/5)
	}
	answered := !slices.ContainsFunc(past.Latest, func(ev gen.Op) bool { return ev.Type == histories.Fail || ev.Type == histories.Info })
	if overdue && b.overdue && answered && !(complete && mayRepeat) {
		return nil, b
	}
	b.overdue = overdue
	round := gen.Seq(gen.Sleep(p.pause(past)), p.marked(past, overdue, p.spread(past, reads)))
	if acknowledged && b.working || overdue || past.Waited < p.CatchUpLimit/probesMax*time.Duration(b.probes) {
		return round, b
	}
	probe := gen.Op{F: jobs.Submit, Key: p.nthKey(0), Value: histories.Encode(firstProbe + b.probes), Node: entry}
	b.probes++
	return gen.Phases(gen.Of(probe), round), b
}

// entry returns the node for the next probe, or "" if there are no reads or the load has had no success. The
// nodes take turns. Those that serve no reads are left out, unless no other remains.
func (b backlog) entry(reads []gen.Op) string {
	if reads == nil || b.entries == nil {
		return ""
	}
	nodes := slices.DeleteFunc(slices.Clone(b.entries), func(node string) bool {
		return !slices.ContainsFunc(reads, func(read gen.Op) bool { return read.Node == node })
	})
	if len(nodes) == 0 {
		nodes = b.entries
	}
	return cmp.Or(b.retryAt, nodes[b.probes%len(nodes)])
}

// reads returns a read for each node that serves them. complete reports whether their latest results have all jobs.
func (b backlog) reads(past rounds.Past) (reads []gen.Op, complete bool) {
	for _, read := range finalReadsIn(past.Finals) {
		if read.asked.F == jobs.Submit {
			continue
		}
		served := slices.DeleteFunc(slices.Clone(read.answers), refused)
		if len(served) == 0 && read.succeeded { // an election is under way
			served = read.answers
		}
		for _, done := range served {
			reads = append(reads, gen.Op{F: read.asked.F, Key: read.asked.Key, Node: done.Node})
		}
		complete = !slices.ContainsFunc(served, refused) && !slices.ContainsFunc(served, b.lacks)
	}
	return reads, complete
}
