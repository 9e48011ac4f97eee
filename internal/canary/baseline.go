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
	unheard               // the client program gave no answer, which may be its own fault
	failed
	senses // the number of senses
)

const (
	// earlyMax is the greatest number of calls in a baseline.
	earlyMax = 2000
	// earlyMin is the least number. If the first fault comes sooner, the baseline includes calls under
	// that fault, which only makes the comparison more lenient.
	earlyMin = 30
	// earlyCalm is the number in a run without faults.
	earlyCalm = 100
)

var (
	// conflict matches the errors with which databases abort one of two concurrent transactions.
	conflict = regexp.MustCompile(`(?i)conflict|deadlock|\bserializ|\b40001\b|\b40P01\b|lock wait|is locked|^abort|(restart|retry)\w* (the )?transaction`)
	// number matches the parts of an error that may differ between requests, such as a leader's address.
	number = regexp.MustCompile(`\w*\d\w*`)
)

// A baseline describes how the system served before the first fault.
type baseline struct {
	answers   []string
	learned   map[string]sense // by the result of shape
	failures  map[scope]ratio
	preceding bool // all its calls precede a fault
}

// shape returns the error of c without the words that have digits. An error that is only a code stays.
func shape(c call) string {
	if rest := number.ReplaceAllString(c.err, ""); rest != "" {
		return rest
	}
	return c.err
}

func notLeader(c call) bool { return c.outcome == histories.Fail && c.err == string(system.NotLeader) }

// newBaseline returns the baseline of a run that began with the calls early. beforeFault of them
// ended before the first fault; -1 means that there was none.
func newBaseline(o Options, early []call, beforeFault int) *baseline {
	b := &baseline{answers: o.Answers, learned: map[string]sense{}, failures: map[scope]ratio{}, preceding: beforeFault >= earlyMin}
	calm, n := early, earlyCalm
	if beforeFault >= 0 {
		calm, n = early[:beforeFault], max(beforeFault, earlyMin)
	}
	early = early[:min(n, len(early))]
	b.learnRedirects(early)
	if o.Undeclared {
		b.learnAnswers(calm)
	}
	for _, c := range early {
		c.sense = b.senseOf(c)
		for _, s := range c.scopes() {
			b.failures[s] = b.failures[s].with(c)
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
		unreachable := c.err == histories.NotReceived || c.err == "timeout"
		if !serves[c.scope] && !unreachable {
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
		case c.outcome == histories.Fail && servesLater[c.scope] && !conflict.MatchString(c.err):
			b.learned[shape(c)] = served
		}
	}
}

func (b *baseline) senseOf(c call) sense {
	refused := c.outcome == histories.Fail
	switch {
	case c.outcome == histories.OK, refused && slices.Contains(b.answers, c.err):
		return served
	case notLeader(c), conflict.MatchString(c.err):
		return declined
	case c.err == histories.ClientSilent:
		return unheard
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

// provenAbove reports whether chance cannot explain that r has a greater share of failures than before.
// By the Chernoff bound, a system that always failed as in r would do as well as before in less than one
// of 1,000 samples. The bound uses the smaller sample, and takes no share for more than 80 %.
func (r ratio) provenAbove(before ratio) bool {
	p, q := before.share(), min(r.share(), 0.8)
	if p >= q {
		return false
	}
	divergence := (1 - p) * math.Log((1-p)/(1-q))
	if p > 0 {
		divergence += p * math.Log(p/q)
	}
	return float64(min(r.all, before.all))*divergence >= math.Log(1000)
}
