package canary

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/corruption"
	"github.com/torture-harness/torture/internal/fact"
)

const (
	noRecovery = "no-recovery"
	property   = "service at the end of the run"
)

// Checker returns the checker of whether the system as a whole serves again. It reports no-recovery if,
// for all of o.Patience,
//
//   - no node serves a final operation, and the nodes answer not-leader;
//   - no node serves a class of canaries, such as the writes; or
//   - the share of failed canaries stays far above that before the first fault.
//
// It also does so if an application's share of failures under load stays above that for all of o.UnderLoad.
// It blames nobody in a history that ends sooner, or in which a node has damaged data.
func Checker(o Options) checker.Checker {
	return checker.Func(func(_ context.Context, h histories.History) checker.Result {
		found := checker.Find(checker.Declaration{Name: "service", Kinds: []string{noRecovery}, Timely: []string{noRecovery}})
		j := judge{found, newAccount(o)}
		for _, op := range h.All() {
			j.add(op)
		}
		switch {
		case j.faulty || len(j.finals) == 0:
			j.Skipped(property + ": there is no final phase after the last cure")
		case anyDamaged(h):
			j.Skipped(property + ": a node has a damaged file")
		case j.judgeAftermath():
		case j.reportLeaderless():
		case len(j.canaries()) == 0:
			j.Skipped(property + ": no request followed the final operations")
		default:
			j.judgeCanaries()
		}
		return j.Result()
	})
}

func anyDamaged(h histories.History) bool {
	accounts := corruption.Read(h)
	for node := range accounts {
		if accounts.Damaged(node, h.Len()) {
			return true
		}
	}
	return false
}

type judge struct {
	*checker.Findings
	*account
}

// reportLeaderless reports the first final operation that the nodes have only left to each other. It
// returns whether there is one.
func (j judge) reportLeaderless() bool {
	i := slices.IndexFunc(j.finals, func(f *finalOp) bool { return notLeader(f.last) && j.refusedByAll(f) })
	if i < 0 {
		return false
	}
	f, key := j.finals[i], ""
	if f.key != "" {
		key = fmt.Sprintf(" on key %.80s", f.key)
	}
	j.blame(f.first, f.last, fmt.Sprintf("no node served any of %d final %s operations%s: the nodes answered not-leader", f.attempts, f.first.f, key))
	return true
}

func (j judge) judgeCanaries() {
	all := j.canaries()
	j.Stats["canaries"], j.Stats["failed"] = len(all), j.series[0].count[failed]
	hadItsTime := slices.ContainsFunc(all, func(c call) bool { return c.ended >= j.start.Add(j.Patience) })
	switch {
	case j.recovered():
	case !hadItsTime && slices.ContainsFunc(j.series, func(s *series) bool { return j.excess(s) >= farAbove }):
		j.Undecided("requests kept failing after the final operations, but ended before the system had had its time to recover")
		return
	case !hadItsTime:
		j.Skipped(property + ": the requests ended too soon")
		return
	case j.reportUnserved() || j.reportDegraded():
		return
	case j.wrote && !j.wroteAgain:
		j.Vacuous(fmt.Sprintf("no write was among the successes of %d requests after the final operations. Raise --rate, or lower --read-share", len(all)))
		return
	}
	var names []string
	for _, s := range j.series[1:] {
		if slices.ContainsFunc(s.calls, func(c call) bool { return c.outcome == histories.OK }) {
			names = append(names, s.f)
		}
	}
	slices.Sort(names)
	if len(names) > 0 {
		j.Looked(fmt.Sprintf("%s (%s)", property, strings.Join(slices.Compact(names), ", ")))
	}
}

// reportUnserved reports the classes of canaries that no node has served. It returns whether there are any.
func (j judge) reportUnserved() (found bool) {
	for _, s := range j.series {
		n := len(s.calls)
		if !j.unserved(s) || n < attemptsMin {
			continue
		}
		found = true
		last := s.calls[n-1]
		if failures := failuresIn(s.calls); len(failures) > 0 {
			last = failures[len(failures)-1] // its error says more than a redirect
		}
		j.blame(s.calls[0], last, fmt.Sprintf("no node served any of %d %s requests (%.200s)", n, s.class, last.err))
	}
	return found
}

// reportDegraded reports the canaries that keep failing far more often than the baseline. It returns
// whether there are any. Of the scopes that show it, it names the widest, unless a narrower one fails
// far more often still.
func (j judge) reportDegraded() (found bool) {
	var worst *series
	for _, s := range j.series {
		if j.excess(s) < farAbove || !j.failsLately(s) || !j.failsInTheEnd(s) {
			continue
		}
		switch before, after := j.baseline.of(s.scope), ratioOf(s.laterHalf()); {
		case after.differsFrom(before):
			if worst == nil || j.excess(s) >= j.excess(worst)+farAbove {
				worst = s
			}
		case min(before.all, after.all) < windowMax && after.suspicious(j.baseline.failures[scope{}]):
			found = true
			j.Vacuous(j.comparison(s) + ". These are too few to show whether the system has recovered: raise --rate, or begin the faults later")
		}
	}
	if worst == nil {
		return found
	}
	failures := failuresIn(worst.laterHalf())
	j.blame(failures[0], failures[len(failures)-1], j.comparison(worst))
	return true
}

// comparison returns a sentence about the failures of s and of the baseline. The later half of s must have one.
func (j judge) comparison(s *series) string {
	failures := failuresIn(s.laterHalf())
	return j.baseline.compare(s.scope, s.laterHalf(), failures[len(failures)-1])
}

// compare returns a sentence about the failures among calls, which belong to s. It quotes the error of example.
func (b *baseline) compare(s scope, calls []call, example call) string {
	requests, when := strings.TrimSpace(s.class.String()+" requests"), "at the start of the run"
	if s.node != "" {
		requests += " at " + s.node
	}
	if b.preceding {
		when = "before the first fault"
	}
	before := b.of(s)
	return fmt.Sprintf("%d of the last %d %s failed (%.200s), against %d of %d %s",
		ratioOf(calls).failed, len(calls), requests, example.err, before.failed, before.all, when)
}

func failuresIn(calls []call) []call {
	return slices.DeleteFunc(slices.Clone(calls), func(c call) bool { return c.sense != failed })
}

// blame adds an anomaly that the calls from first to last show. If the last error need not be the
// system's fault, it leaves the run without a verdict instead.
func (j judge) blame(first, last call, what string) {
	calm := "all faults had ended"
	if j.beforeFault < 0 {
		calm = "no fault was ever in force"
	}
	what += fmt.Sprintf("; %s, and the system had %v more than its recovery time", calm, j.Patience.Round(time.Second/10))
	switch {
	case last.err == histories.ClientSilent:
		j.Undecided(what + `. Either the system or the client program hangs: make the program give up after the request's "timeout", and answer info`)
	case j.Undeclared && mayBeAnswer(last):
		j.Undecided(what + ". Either the system has not recovered, or that error is a right answer: then make the client answer ok with a value")
	default:
		j.With(fact.WholeSystem.Holds()).Addf(noRecovery, []int{first.index, last.index}, "op %d to op %d: %s", first.index, last.index, what)
	}
}
