package object

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/checker/internal/initial"
	"github.com/torture-harness/torture/checker/internal/number"
	"github.com/torture-harness/torture/checker/internal/witness"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/checker/reason"
	"github.com/torture-harness/torture/internal/histories/catchup"
	"github.com/torture-harness/torture/internal/histories/jobs"
	"github.com/torture-harness/torture/internal/histories/timeline"
)

type jobsOptions struct {
	ExactlyOnce bool `json:"exactly-once,omitempty"`
}

func declareJobs() checker.Declaration {
	return checker.Declaration{
		Name:    jobs.Name,
		Doc:     "every acknowledged job finishes, and no refused one: submit v, read → [v, …]; one list of finished jobs for each key",
		Kinds:   kinds.Names(jobs.Name),
		Timely:  []string{jobs.Stalled},
		Looks:   "whether every acknowledged job finished, and no refused job did",
		New:     checker.Bind(jobsFrom),
		Fields:  []string{catchup.Overdue},
		Options: map[string]string{"exactly-once": "true if no job may finish twice"},
		Example: "--option exactly-once=true",
	}
}

// jobsFrom returns the checker of background jobs. A job that is submitted in the final phase is a probe.
// If a probe has finished, the workers run, and a missing job is lost. If none has, the workers are stalled.
func jobsFrom(o jobsOptions) checker.Checker {
	return checker.Func(func(ctx context.Context, h histories.History) checker.Result {
		f := witness.Find(ctx, declareJobs(), h)
		sets, err := readSets(ctx, f, h, jobs.Submit, initial.Option{}.Init)
		if err != nil {
			return f.Unknown(err)
		}
		if o.ExactlyOnce {
			f.Looked("whether a job finishes twice")
		} else {
			f.Permit("applied-twice")
			f.Skipped("whether a job finishes twice (only --model exactly-once forbids that)")
		}
		var sum jobCounts
		for _, s := range sets {
			f.Key = s.key
			l := jobList{Findings: f, setHistory: s, h: h, sum: &sum}
			l.judgeListed()
			l.judgeMissing()
		}
		sum.report(f, h)
		return f.Result()
	})
}

// jobCounts counts the acknowledged jobs of all keys by their outcome.
type jobCounts struct {
	finished, lost, stalled, waiting int
	drain                            time.Duration // from the end of the load until reads had listed its finished jobs
}

func (c jobCounts) report(f *witness.Findings, h histories.History) {
	f.Stats["finished"], f.Stats["lost"], f.Stats["stalled"], f.Stats["waiting"] = c.finished, c.lost, c.stalled, c.waiting
	if c.finished == 0 {
		f.Vacuous("no acknowledged job has finished")
	} else if c.stalled+c.waiting == 0 {
		const step = time.Second / 10
		f.Stats["drain-ns"] = int64(c.drain)
		drained := "that the backlog drained"
		if last := h.Len() - 1; h.Time(last) > histories.Time(last) { // in a file without times, an op's time is its index
			drained += fmt.Sprintf(" (within %v after the load ended)", c.drain.Truncate(step)+step)
		}
		f.Looked(drained)
	}
}

// A jobList judges the jobs of one key.
type jobList struct {
	*witness.Findings
	*setHistory
	h      histories.History
	sum    *jobCounts
	listed map[int32]int // by job: the completion of the first read that listed it
}

// judgeListed reports the jobs that a read lists wrongly or too often. It fills l.listed.
func (l *jobList) judgeListed() {
	l.listed = map[int32]int{}
	submits := make([][]int, len(l.ids.Texts))
	for _, c := range l.calls {
		submits[c.id] = append(submits[c.id], c.op)
	}
	times, repeated := make([]int, len(submits)), make([]bool, len(submits))
	for _, r := range l.reads {
		for _, id := range r.ids {
			if _, before := l.listed[id]; !before {
				l.listed[id] = r.end
				l.judgeOrigin(id, r)
			}
			if times[id]++; times[id] > len(submits[id]) && submits[id] != nil && !repeated[id] {
				repeated[id] = true
				l.Reportf("applied-twice", []int{submits[id][0], r.end}, l.Only(l.ids.Texts[id], submits[id]...),
					"job %s has finished more often than it was submitted (op %d), as op %d shows", l.ids.Texts[id], submits[id][0], r.end)
			}
		}
		for _, id := range r.ids {
			times[id] = 0
		}
	}
}

// judgeOrigin reports a job that the read r lists, unless a submit can have started it.
func (l *jobList) judgeOrigin(id int32, r setRead) {
	switch name := l.ids.Texts[id]; {
	case l.adds[id].outcome != 0 && l.adds[id].begin < r.end:
	case l.tried(id, r):
		l.Reportf("revived", []int{l.failed[id].end, r.end}, l.Only(name).With(fact.Revived.Is(fact.Text(name))),
			"op %d lists job %s as finished, but op %d refused it", r.end, name, l.failed[id].end)
	default:
		l.Reportf("unexpected", []int{r.end}, l.Only(name), "op %d lists job %s as finished, but no client had submitted it", r.end, name)
	}
}

// judgeMissing counts the acknowledged jobs, and reports those that the last reads lack.
func (l *jobList) judgeMissing() {
	acknowledged := slices.DeleteFunc(slices.Clone(l.order), func(id int32) bool { return l.adds[id].outcome != histories.OK })
	slices.SortFunc(acknowledged, func(a, b int32) int { return cmp.Compare(l.adds[a].end, l.adds[b].end) })
	l.measureDrain(acknowledged)
	overdue, waiting := l.missing(acknowledged)
	l.sum.finished += len(acknowledged) - len(overdue) - waiting

	probed := slices.ContainsFunc(l.calls, func(c addCall) bool { return l.h.Final(c.op) })
	working := slices.ContainsFunc(l.order, func(id int32) bool { return l.isProbe(id) && l.listed[id] > 0 })
	probe := slices.IndexFunc(overdue, func(m missingJob) bool { return l.isProbe(m.id) })
	switch {
	case probed && len(overdue) > 0 && !l.healedBefore(overdue[0].read):
		l.sum.waiting += len(overdue)
		l.Vacuous(fmt.Sprintf("%sop %d lacks %s, but a fault may still have been in force", display.Object(l.key), overdue[0].read, plural.Count(len(overdue), "job")))
	case working || !probed:
		l.reportLost(overdue)
	case probe >= 0:
		l.reportStall(overdue, overdue[probe])
	case len(overdue) > 0:
		l.sum.waiting += len(overdue)
		l.Undecided(fmt.Sprintf("%sop %d lacks %s; a loss and a stalled worker look alike, since no submit succeeded in the final phase",
			display.Object(l.key), overdue[0].read, plural.Count(len(overdue), "job")))
	}
	if !working && probe < 0 {
		l.Skipped("stalled workers: no job of the final phase has finished or is overdue")
	}
	if waiting > 0 && probed && !working && !slices.ContainsFunc(acknowledged, l.isProbe) {
		l.sum.waiting += waiting
		l.Undecided(fmt.Sprintf("%sa backlog of %s remains, and no submit succeeded in the final phase", display.Object(l.key), plural.Count(waiting, "job")))
	} else if waiting > 0 {
		l.reportBacklog(waiting)
	}
}

// healedBefore reports whether all faults had verifiably ended before the op with index i.
func (l *jobList) healedBefore(i int) bool {
	healed, ok := timeline.Of(l.h).Healed()
	return ok && healed < i
}

func (l *jobList) isProbe(id int32) bool { return l.h.Final(l.adds[id].begin) }

// A missingJob is an acknowledged job, with the completion of an overdue read that lacks it.
type missingJob struct {
	id   int32
	read int
}

// missing returns the acknowledged jobs that the last reads of some node lack, if such a read is overdue. waiting is the
// number of the other jobs that may still finish: the last reads of all lack them, or the last final read of some node does.
func (l *jobList) missing(acknowledged []int32) (overdue []missingJob, waiting int) {
	lackedBy, finished, awaited := map[int32]int{}, map[int32]bool{}, map[int32]bool{}
	last, lastAt := 0, map[string]int{} // invocations
	for _, r := range l.reads {
		last, lastAt[l.h.Node(r.begin)] = max(last, r.begin), max(lastAt[l.h.Node(r.begin)], r.begin)
	}
	var has number.Marks
	for _, r := range l.reads {
		node := l.h.Node(r.begin)
		if r.end < lastAt[node] {
			continue
		}
		has.Empty(len(l.ids.Texts))
		for _, id := range r.ids {
			has.Set(id)
		}
		for _, id := range acknowledged {
			switch {
			case has.Has(id):
				finished[id] = finished[id] || r.end >= last
			case l.adds[id].end > r.begin:
			case r.final:
				lackedBy[id] = max(lackedBy[id], r.end)
			case l.h.Final(r.begin) && !l.resigned[node]:
				awaited[id] = true
			}
		}
	}
	for _, id := range acknowledged {
		if read, lacked := lackedBy[id]; lacked {
			overdue = append(overdue, missingJob{id, read})
		} else if !finished[id] || awaited[id] {
			waiting++
		}
	}
	return overdue, waiting
}

// measureDrain measures the time from the last acknowledgement of the load until reads had listed its finished jobs.
func (l *jobList) measureDrain(acknowledged []int32) {
	loadEnd, drained := 0, 0
	for _, id := range acknowledged {
		if !l.isProbe(id) {
			loadEnd, drained = max(loadEnd, l.adds[id].end), max(drained, l.listed[id])
		}
	}
	if drained > loadEnd {
		l.sum.drain = max(l.sum.drain, (l.h.Time(drained) - l.h.Time(loadEnd)).Duration())
	}
}

func (l *jobList) reportLost(lost []missingJob) {
	l.sum.lost += len(lost)
	var proof []int // without a finished probe, the excerpt of a lost probe would show a stall
	finishedProbe := ""
	if i := slices.IndexFunc(l.order, func(id int32) bool { return l.isProbe(id) && l.listed[id] > 0 }); i >= 0 {
		proof, finishedProbe = []int{l.adds[l.order[i]].begin, l.listed[l.order[i]]}, l.ids.Texts[l.order[i]]
	}
	for _, m := range lost {
		name, acknowledged := l.ids.Texts[m.id], l.adds[m.id].end
		detail := l.Only(name)
		if l.isProbe(m.id) {
			detail = l.Keep(func(_ int, job []byte) bool { return string(job) == name || string(job) == finishedProbe }, proof...)
		}
		fate := "no read lists it as finished"
		if l.listed[m.id] > 0 {
			fate = "another read lists it, so only its record is missing"
		}
		l.Reportf("lost", []int{acknowledged, m.read}, detail.With(fact.Missing.Is(fact.Text(name))),
			"op %d lacks job %s, which op %d acknowledged; %s", m.read, name, acknowledged, fate)
	}
}

// reportStall reports one anomaly for all overdue jobs. None of them counts as lost, since a stalled worker may hold any.
func (l *jobList) reportStall(overdue []missingJob, probe missingJob) {
	l.sum.stalled += len(overdue)
	name, acknowledged := l.ids.Texts[probe.id], l.adds[probe.id].end
	detail, progress := l.Only(name).With(fact.Missing.Is(fact.Text(name))), 0
	for id := range l.ids.Texts {
		progress = max(progress, l.listed[int32(id)])
	}
	if progress > 0 {
		detail = detail.With(fact.LastProgress.Is(progress))
	}
	l.Reportf(jobs.Stalled, []int{acknowledged, probe.read}, detail, "op %d lacks %s; no job of the final phase has finished, such as job %s of op %d",
		probe.read, plural.Count(len(overdue), "acknowledged job"), name, acknowledged)
}

// reportBacklog withholds the verdict for jobs that may still finish.
func (l *jobList) reportBacklog(waiting int) {
	l.sum.waiting += waiting
	backlog := fmt.Sprintf("%sa backlog of %s remains", display.Object(l.key), plural.Count(waiting, "job"))
	if slices.ContainsFunc(l.reads, func(r setRead) bool { return l.h.Final(r.begin) }) {
		l.Undecided(reason.Independent(l.Stats, backlog+catchup.Advice("--recovery")))
	} else {
		l.Vacuous(backlog + ", and no final read succeeded")
	}
}
