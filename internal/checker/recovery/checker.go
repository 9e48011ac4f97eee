package recovery

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/checker/reason"
	"github.com/torture-harness/torture/internal/histories/timeline"
)

const (
	noRecovery = "no-recovery"
	underLoad  = "availability under load, between the last fault and the end of the load"
	atTheEnd   = "availability at the end of the run"
)

// Declaration returns the declaration of Checker, without options for users.
func Declaration() checker.Declaration {
	return checker.Declaration{
		Name:    "recovery",
		Doc:     "every node answers after the last fault",
		Kinds:   kinds.Names("recovery"),
		Timely:  []string{noRecovery},
		Records: true,
	}
}

// Checker returns the checker of the package's rules. It judges only a history whose final operations
// follow all faults. health.Recovery describes how it judges these.
func Checker(o Options) checker.Checker {
	return checker.Func(func(_ context.Context, h histories.History) checker.Result {
		j, ended := newJudge(Declaration(), o, h)
		if o.External {
			j.Skipped("faults, crashes and logs of nodes that torture did not start")
		}
		if j.judgeStop(); !ended {
			j.Skipped("recovery of nodes: the run does not end with final operations (such as final reads) on a fault-free cluster")
			j.judgeUpgraded()
			return j.Result()
		}
		j.judgeNodes()
		if o.Patience > 0 {
			j.judgeService()
		}
		r := j.Result()
		// The first anomaly heads the report. That of an application as a whole compares its rates, and so says most.
		if i := slices.IndexFunc(r.Anomalies, func(a checker.Anomaly) bool { return fact.WholeSystem.In(a.Facts) }); i > 0 && o.UnderLoad > 0 {
			r.Anomalies[0], r.Anomalies[i] = r.Anomalies[i], r.Anomalies[0]
		}
		return r
	})
}

type judge struct {
	*checker.Findings
	Options
	h      histories.History
	line   *timeline.Timeline
	healed int // index of the op by which all faults had ended; -1: there was none
}

// newJudge returns the judge of h for the checker d. ended is true if h ends with final operations that follow all faults.
func newJudge(d checker.Declaration, o Options, h histories.History) (j judge, ended bool) {
	j = judge{Findings: checker.Find(d), Options: o, h: h, line: timeline.Of(h)}
	// The other nodes must also answer without those that a fault has removed from their group.
	j.healed, ended = j.line.Healed("membership")
	final := checker.EndingOf(h).From
	return j, ended && final < h.Len() && j.healed <= final
}

// judgeService judges whether a real system as a whole serves again.
// It skips that test in a history without canaries.
func (j judge) judgeService() {
	a := NewAccount(j.Options)
	for _, op := range j.h.All() {
		a.Add(op)
	}
	j.noteTests(a)
	leaderless := slices.IndexFunc(a.finals, func(f *finalOp) bool { return f.last.redirected() && a.unserved(f) })
	switch {
	case a.Faulty():
		j.Skipped(atTheEnd + ": a change of membership was not undone")
	case slices.ContainsFunc(j.Nodes, j.damaged):
		j.Skipped(atTheEnd + ": a node has a damaged file")
	case a.Aftermath != nil && j.judgeProbe(a.Aftermath, underLoad):
	case leaderless >= 0:
		f := a.finals[leaderless]
		j.blame(f.first, f.last, fmt.Sprintf("no node served any of %d final %s operations%s: the nodes answered not-leader; %s", f.attempts, f.first.f, onKey(f.first.key), j.hadItsTime()))
	case a.Canaries == nil:
		j.Skipped(atTheEnd + ": no request followed the final operations")
	default:
		j.Stats["canaries"], j.Stats["failed"], j.Stats[byClassStat] = len(a.Canaries.calls), a.Canaries.failures, a.Canaries.byClass()
		if !j.judgeProbe(a.Canaries, atTheEnd) && a.Canaries.Limited() {
			j.Skipped(atTheEnd + " at the full rate: many requests failed at it. If the system limits its rate, lower --rate")
		}
	}
	if a.Aftermath != nil {
		j.Stats["under-load"] = len(a.Aftermath.calls)
	}
}

// judgeProbe judges the property that p tests. It reports whether p proves a loss of service.
func (j judge) judgeProbe(p *Probe, property string) (collapsed bool) {
	if p.recovered() {
		j.Looked(property + p.servedClasses())
		return false
	}
	if p.improving = p.improves(); !p.overdue() {
		starved := len(p.calls) >= p.window && p.starved(p.calls).odds == proven
		if p == p.account.Canaries && (starved || p.degraded(p.latest(p.window), nil).odds == proven) {
			j.Undecided("requests kept failing after the final operations, but ended before the system had had its time to recover")
		}
		j.Skipped(fmt.Sprintf("%s: %d requests, of which %d succeeded, ended too soon", property, len(p.calls), p.oks))
		return false
	}
	switch worst := p.worst(); {
	case worst.odds == proven:
		j.report(p, worst)
		return true
	case worst.odds == likely && !worst.starved:
		what, _ := p.describe(worst)
		j.Vacuous(what + ". These are too few to show whether the system has recovered: raise --rate, or begin the faults later")
	case p.lacksWrite() && p == p.account.Canaries:
		j.Vacuous(fmt.Sprintf("no write was among the successes of %d requests after the final operations. Raise --rate, or lower --read-share", len(p.calls)))
	case p.oks == 0 || p.lacksWrite():
		j.Skipped(fmt.Sprintf("%s: %d requests, of which %d succeeded, do not show it", property, len(p.calls), p.oks))
	default:
		j.Looked(property + p.servedClasses())
	}
	return false
}

// servedClasses returns a remark in parentheses that names the operations that have succeeded.
func (p *Probe) servedClasses() string {
	var names []string
	for _, c := range p.calls {
		if c.outcome == histories.OK && !slices.Contains(names, c.f) {
			names = append(names, c.f)
		}
	}
	if slices.Sort(names); len(names) == 0 {
		return " (only refusals that were usual before the faults)"
	}
	return " (operations of type " + plural.List(names, "and") + " succeeded)"
}

// describe returns a sentence about a loss, and the calls that show it.
func (p *Probe) describe(l loss) (what string, evidence []call) {
	calls := p.laterHalf()
	if l.starved {
		calls = p.calls
	}
	calls = slices.DeleteFunc(slices.Clone(calls), func(c call) bool { return !l.contains(c.scope) })
	evidence = slices.DeleteFunc(slices.Clone(calls), func(c call) bool { return !p.failed(c) })
	if l.starved {
		// If some node keeps answering for itself, the redirects of the others say nothing.
		if evidence = slices.DeleteFunc(slices.Clone(calls), call.redirected); len(evidence) < attemptsMin {
			evidence = calls
		}
		return fmt.Sprintf("no node served any of %d %s (%.200s)", len(calls), l.scope, evidence[len(evidence)-1].err), evidence
	}
	own, all, when := l.against.of(l.scope), l.against.of(scope{class: l.class}), "before the first fault"
	if p.account.faults == 0 {
		when = "at the start of the run"
	} else if all != p.before.of(scope{class: l.class}) {
		when = "while no fault was in force"
	}
	if own != all {
		when += fmt.Sprintf(" (%.0f of %.0f at all nodes)", all.failed, all.all)
	}
	return fmt.Sprintf("%d of the last %d %s failed (%.200s), against %.0f of %.0f %s",
		len(evidence), len(calls), l.scope, evidence[len(evidence)-1].err, own.failed, own.all, when), evidence
}

// report reports a proven loss. If most of its errors need not be the system's fault, it leaves the run without a verdict.
func (j judge) report(p *Probe, l loss) {
	what, evidence := p.describe(l)
	if p == p.account.Aftermath {
		lasted := (p.last().began - p.due).Duration() + p.allowed
		what = fmt.Sprintf("the load went on for %v after the last cure, and %s; %s%s", lasted.Round(time.Second), what, p.rates(), p.afterPause(l.scope))
	}
	what += "; " + j.hadItsTime()
	most := func(is func(call) bool) bool {
		r := sampleOf(evidence, is).of(scope{})
		return 2*r.failed > r.all
	}
	switch {
	case most(func(c call) bool { return c.err == histories.ClientSilent }):
		j.Undecided(reason.Independent(j.Stats, what+`. Either the system or the client program hangs: make the program give up after the request's "timeout", and answer info`))
	case most(p.refused):
		j.Undecided(reason.Independent(j.Stats, what+". The workload declares that error as a right answer, but such requests have succeeded earlier"))
	case j.Undeclared && most(call.mayBeAnswer):
		j.Undecided(reason.Independent(j.Stats, what+". Either the system has not recovered, or that error is a right answer. For a verdict, "+
			"make the client answer info if the error means that the system cannot serve, and ok with a value if it is a right answer"))
	default:
		if !l.starved {
			j.With(fact.PartlyServed.Holds())
		}
		j.blame(evidence[0], evidence[len(evidence)-1], what)
	}
}

// blame adds an anomaly of the whole system, which the calls from first to last show.
func (j judge) blame(first, last call, what string) {
	j.With(fact.WholeSystem.Holds()).Addf(noRecovery, []int{first.index, last.index}, "op %d to op %d: %s", first.index, last.index, what)
}

// hadItsTime returns a clause that says for how long the system could recover.
func (j judge) hadItsTime() string {
	calm := "all faults had ended"
	if j.healed < 0 {
		calm = "no fault was ever in force"
	}
	return fmt.Sprintf("%s, and the system was given its recovery time (--recovery) and another %v", calm, j.Patience.Round(time.Second/10))
}

// onKey returns words such as " on key k3", or "" without a key.
func onKey(key string) string {
	if key == "" {
		return ""
	}
	return fmt.Sprintf(" on key %.80s", strings.Trim(key, `"`))
}

// rates returns a clause that compares the throughput before the first fault with that of the later half.
func (p *Probe) rates() string {
	return fmt.Sprintf("%s requests a second succeeded before, and %s after", throughput(p.start), throughput(p.laterHalf()))
}

// throughput returns how many of calls succeeded and began per second, such as "12 of 50".
func throughput(calls []call) string {
	first, last, oks := histories.Time(0), histories.Time(0), 0
	for i, c := range calls {
		if last = max(last, c.began); i == 0 || c.began < first {
			first = c.began
		}
		if c.outcome == histories.OK {
			oks++
		}
	}
	perSecond := func(n int) string {
		rate, decimals := float64(n)/max((last-first).Duration(), time.Millisecond).Seconds(), 0
		if n > 0 && rate < 10 {
			decimals = 1
		}
		return strconv.FormatFloat(rate, 'f', decimals, 64)
	}
	return perSecond(oks) + " of " + perSecond(len(calls))
}

// afterPause returns a clause about the canaries in a scope, or "" if they are too few. They follow a pause of the
// load of p, and so tell a failure that the load sustains from one that lasts by itself.
func (p *Probe) afterPause(in scope) string {
	canaries := p.account.Canaries
	if canaries == nil {
		return ""
	}
	in.key = ""
	r := sampleOf(canaries.calls, p.failed).of(in)
	paused := (canaries.calls[0].began - p.last().began).Duration().Round(time.Second)
	switch {
	case r.all < attemptsMin:
	case canaries.recovered():
		return fmt.Sprintf("; after the load had paused for %v, %.0f of %.0f failed, which suggests a storm of retries or a backlog that the load sustains", paused, r.failed, r.all)
	case canaries.degraded(canaries.laterHalf(), nil).odds > 0:
		return fmt.Sprintf("; after the load had paused for %v, %.0f of %.0f still failed, so the pause did not help", paused, r.failed, r.all)
	}
	return ""
}
