package all

import (
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/system"
)

// answering returns a behaviour.answer that gives the matching operations an outcome, and performs the others.
func answering(outcome histories.Type, err string, matches func(histories.Op) bool) func(histories.Op) (histories.Type, string) {
	return func(op histories.Op) (histories.Type, string) {
		if matches(op) {
			return outcome, err
		}
		return histories.OK, ""
	}
}

func TestSlowStoreWithTimeoutsIsValid(t *testing.T) {
	eachSubject(t, func(t *testing.T, s subject) {
		r := rand.New(rand.NewPCG(s.Seed, 1))
		// Under at-least-once, a broker would deliver the element of an unanswered dequeue again. This store does not.
		mayRemove := s.Model == "exactly-once" || s.Model == "fifo"
		timesOut := func(op histories.Op) bool { return r.IntN(15) == 0 && (op.F != "dequeue" || mayRemove) }
		o := s.run(t, behaviour{latency: 60 * time.Millisecond, answer: answering(histories.Info, "timeout", timesOut)})
		if o.Verdict != checker.Valid {
			t.Fatal(o)
		}
		withholdEvidence(t, o)
	})
}

// Both stores serve the first requests of a run, and then fail about half. Only one serves all at a lower rate.
func TestRateLimitIsToldFromABrokenStore(t *testing.T) {
	for seed := range uint64(5) {
		s := subjectOf(anySystem(), "register", "", seed+1)
		s.Rate, s.Recovery = 100, 100*time.Millisecond
		tokens, filled := 150.0, histories.Time(0)
		limited := func(op histories.Op) bool {
			tokens, filled = min(150, tokens+40*(op.Time-filled).Duration().Seconds()), op.Time
			if tokens < 1 {
				return true
			}
			tokens--
			return false
		}
		o := s.run(t, behaviour{faultless: true, answer: answering(histories.Fail, "busy", limited)})
		if o.Verdict != checker.Valid || !strings.Contains(strings.Join(o.Unchecked, "; "), "at the full rate") {
			t.Errorf("a rate limit: %v, without %q", o, o.Unchecked)
		}
		r := rand.New(rand.NewPCG(seed, 1))
		broken := func(op histories.Op) bool { return op.Time > midway && r.IntN(2) == 0 }
		if o := s.run(t, behaviour{faultless: true, answer: answering(histories.Fail, "busy", broken)}); o.Verdict == checker.Valid {
			t.Errorf("a broken store: %v", o)
		}
	}
}

func TestRedirectingFollowersAreValid(t *testing.T) {
	eachSubject(t, func(t *testing.T, s subject) {
		if s.target.Name == "etcd" {
			t.Skip("the followers of etcd must forward requests")
		}
		atFollower := func(op histories.Op) bool { return op.Node != "n1" }
		if o := s.run(t, behaviour{answer: answering(histories.Fail, string(system.NotLeader), atFollower)}); o.Verdict != checker.Valid {
			t.Error(o)
		}
	})
}

func TestCorrectStoreIsValid(t *testing.T) {
	eachSubject(t, func(t *testing.T, s subject) {
		o := s.run(t, behaviour{})
		if o.Verdict != checker.Valid {
			t.Fatal(o)
		}
		withholdEvidence(t, o)
	})
}

// withholdEvidence verifies that no prefix of a valid run is invalid, and that timeouts in place of
// answers show no violation of safety.
func withholdEvidence(t *testing.T, valid outcome) {
	h, tr := valid.history, valid.trial
	r := rand.New(rand.NewPCG(tr.Manifest.Seed, 2))
	final := checker.EndingOf(h).From
	for _, n := range []int{r.IntN(40), r.IntN(final), final + r.IntN(h.Len()-final)} {
		if o := (outcome{Result: tr.Checker().Check(t.Context(), obscured(t, h, n, func(int) bool { return false })), trial: tr}); o.Verdict == checker.Invalid {
			t.Errorf("the first %d of %d ops: %v", n, h.Len(), o)
		}
	}
	safety := tr.Workload.Checker(tr.Params())
	for _, c := range []struct {
		name     string
		timesOut func(i int) bool
	}{
		{"some answers", func(int) bool { return r.IntN(20) == 0 }},
		{"the final answers", h.Final},
	} {
		if o := (outcome{Result: safety.Check(t.Context(), obscured(t, h, h.Len(), c.timesOut)), trial: tr}); o.Verdict == checker.Invalid {
			t.Errorf("timeouts for %s: %v", c.name, o)
		}
	}
}

// obscured returns the first n ops of h, with timeouts in place of some answers.
func obscured(t *testing.T, h histories.History, n int, timesOut func(i int) bool) histories.History {
	var b histories.Builder
	for i := range n {
		op := h.At(i)
		if op.Process.Client() && op.Type != histories.Invoke && timesOut(i) {
			op.Type, op.Value, op.Error = histories.Info, h.Value(h.Pair(i)), "timeout"
		}
		if err := b.Add(op); err != nil {
			t.Fatal(err)
		}
	}
	if n < h.Len() {
		return b.History().WithCompleteness(histories.Truncated)
	}
	return b.History()
}
