package canary

import (
	"math"
	"regexp"
	"slices"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/system"
)

// A sense is what the outcome of a request says about the system's health.
type sense int

const (
	served   sense = iota // a success, or an error that is a right answer, such as a held lock
	declined              // a redirect or a conflict: healthy, as long as other requests are served
	failed
	senses // the number of senses
)

const (
	// earlyMax is the greatest number of calls in a baseline.
	earlyMax = 2000
	// earlyMin is the least number for canaries. If the first fault comes sooner, the baseline includes calls under
	// that fault, whose failures make the comparison more lenient.
	earlyMin = 30
	// earlyCalm is the number in a run without faults.
	earlyCalm = 100
)

var (
	// conflict matches the errors with which databases abort one of two concurrent transactions.
	conflict = regexp.MustCompile(`(?i)conflict|deadlock|\bserializ|\b40001\b|\b40P01\b|lock wait|is locked|^abort|(restart|retry)\w* (the )?transaction`)
	// number matches the parts of an error that may differ between requests, such as a leader's address.
	number = regexp.MustCompile(`\w*\d\w*`)
	// status matches the codes of HTTP's redirects and errors.
	status = regexp.MustCompile(`^[345]\d\d$`)
	// unreachable matches the errors of a request that met no working node.
	unreachable = regexp.MustCompile(`(?i)connect|timeout|timed out|broken pipe|no answer`)
	// unwell matches further errors that are no right answer in any workload.
	unwell = regexp.MustCompile(`(?i)\b50[0-7]\b|unavailable|internal|overload|breaker|circuit|quorum|leader|read.?only|disk|no space`)
)

// A baseline describes how the system served before the first fault.
type baseline struct {
	calls     []call
	answers   []string
	learned   map[string]sense // by the result of shape
	failures  map[scope]ratio
	preceding bool // all its calls precede a fault
}

// shape returns the error of c without the words that have digits, except for status codes.
func shape(c call) string {
	return number.ReplaceAllStringFunc(c.err, func(word string) string {
		if word == c.err || status.MatchString(word) {
			return word
		}
		return ""
	})
}

// mayBeAnswer reports whether the error of c could be a right answer of an application, such as "sold out".
func mayBeAnswer(c call) bool {
	return c.outcome == histories.Fail && !unreachable.MatchString(c.err) && !unwell.MatchString(c.err) && !conflict.MatchString(c.err)
}

func notLeader(c call) bool { return c.outcome == histories.Fail && c.err == string(system.NotLeader) }

// newBaseline returns the baseline of the calls before the first fault. If they are few, the next calls fill
// it up, unless the baseline is for an aftermath: those calls all fail if the fault takes a service away.
func (a *account) newBaseline(forAftermath bool) *baseline {
	o, early, beforeFault := a.Options, a.early, a.beforeFault
	least := earlyMin
	if forAftermath {
		least = 0
	}
	b := &baseline{answers: o.Answers, learned: map[string]sense{}, failures: map[scope]ratio{}, preceding: beforeFault >= least}
	calm, n := early, earlyCalm
	if beforeFault >= 0 {
		calm, n = early[:beforeFault], max(beforeFault, least)
	}
	b.learnRedirects(calm)
	b.learnRedirects(slices.DeleteFunc(slices.Clone(early), func(c call) bool {
		return a.successes[c.scope] > 0 || forAftermath && !a.hasServed(c.class) // an outage is no redirect
	}))
	if o.Undeclared {
		b.learnAnswers(calm)
	}
	b.calls = early[:min(n, len(early))]
	for i, c := range b.calls {
		c.sense = b.senseOf(c)
		for _, s := range c.scopes() {
			if s.node == "" || i < len(calm) { // the failures of a fault's victim are not its usual ones
				b.failures[s] = b.failures[s].with(c)
			}
		}
	}
	return b
}

// learnRedirects learns the errors that only nodes gave which served no request of that class. Followers
// and replicas refuse with words of their own, and after a failover the former leader does so too.
func (b *baseline) learnRedirects(calls []call) {
	serves := map[scope]bool{}
	for _, c := range calls {
		serves[c.scope] = serves[c.scope] || c.outcome == histories.OK
	}
	for _, c := range calls {
		if !serves[c.scope] && !unreachable.MatchString(c.err) {
			b.learned[shape(c)] = declined
		}
	}
	for _, c := range calls {
		if serves[c.scope] {
			delete(b.learned, shape(c))
		}
	}
}

// learnAnswers learns the errors that a healthy node gave between its successes, such as "seat taken".
func (b *baseline) learnAnswers(calls []call) {
	servesLater := map[scope]bool{}
	for _, c := range slices.Backward(calls) {
		switch {
		case c.outcome == histories.OK:
			servesLater[c.scope] = true
		case mayBeAnswer(c) && servesLater[c.scope]:
			b.learned[shape(c)] = served
		}
	}
}

func (b *baseline) senseOf(c call) sense {
	switch {
	case notLeader(c), conflict.MatchString(c.err):
		return declined
	case c.outcome == histories.OK, c.outcome == histories.Fail && slices.Contains(b.answers, c.err):
		return served
	}
	if s, known := b.learned[shape(c)]; known {
		return s
	}
	return failed
}

// of returns the failures with which the canaries of s are compared. One node has few calls, so it is
// compared with all nodes, unless it failed more often than they did.
func (b *baseline) of(s scope) ratio {
	own, all := b.failures[s], b.failures[scope{class: s.class}]
	if own.share() > all.share() {
		return own
	}
	return all
}

// A ratio counts the failures among some calls.
type ratio struct{ failed, all int }

func ratioOf(calls []call) (r ratio) {
	for _, c := range calls {
		r = r.with(c)
	}
	return r
}

func (r ratio) with(c call) ratio {
	r.all++
	if c.sense == failed {
		r.failed++
	}
	return r
}

func (r ratio) share() float64 { return float64(r.failed) / float64(max(r.all, 1)) }

// differsFrom reports whether chance cannot explain the difference between two shares of failures. It is
// a likelihood-ratio test: two rates of failure must fit the samples 100,000 times better than one does.
// The threshold is high, since a run compares many scopes.
func (r ratio) differsFrom(other ratio) bool {
	both := ratio{r.failed + other.failed, r.all + other.all}
	gain := r.logLikelihood() + other.logLikelihood() - both.logLikelihood()
	return min(r.all, other.all) >= attemptsMin && gain >= math.Log(1e5)
}

// suspicious reports whether r has more failures than the usual rate would give by chance, by 20 to 1.
// The threshold is low, since a suspicion only withholds the verdict. A single failure raises none.
func (r ratio) suspicious(usual ratio) bool {
	rate := ratio{usual.failed + 1, usual.all + 2}.share() // Laplace's estimate, which is never 0 or 1
	atRate := float64(r.failed)*math.Log(rate) + float64(r.all-r.failed)*math.Log(1-rate)
	return r.failed > 1 && r.share() > rate && r.logLikelihood()-atRate >= math.Log(20)
}

// logLikelihood returns that of the calls of r, if each fails with the probability r.share().
func (r ratio) logLikelihood() (sum float64) {
	for _, n := range []int{r.failed, r.all - r.failed} {
		if n > 0 {
			sum += float64(n) * math.Log(float64(n)/float64(r.all))
		}
	}
	return sum
}
