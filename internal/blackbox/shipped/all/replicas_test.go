package all

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/corruption"
	probe "github.com/torture-harness/torture/internal/histories/replica"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/system"
)

// catchUpTime is the time to catch up in the runs of subjectOf.
const catchUpTime = 6 * time.Second

// A prober changes the sample of a healthy node. idle is the time since the last request, or 0.
type prober func(node string, idle time.Duration, s *probe.Sample) error

// sample records a sample of each node every 100 ms. A healthy node's position is the time of the last
// request, in seconds.
func (w *world) sample() {
	lastRequest := w.now
	if w.idleSince > 0 {
		lastRequest = w.idleSince
	}
	for _, node := range w.nodes {
		s := probe.Sample{Began: w.now, Final: w.idleSince > 0, States: healthyAt(uint64(lastRequest.Duration() / time.Second))}
		err := w.probe(node, (w.now - lastRequest).Duration(), &s)
		w.ready = append(w.ready, s.Op(node, err))
	}
	w.after(100*time.Millisecond, w.sample)
}

func (w *world) BeginFinalSamples() bool {
	w.idleSince = w.now
	return w.probe != nil
}

func healthyAt(position uint64) []probe.State {
	return []probe.State{{Position: position, Digest: fmt.Sprint("d", position)}}
}

func runProbed(t *testing.T, p prober) outcome {
	target := anySystem().Amended(func(s *system.System) {
		for i := range s.Nodes {
			s.Nodes[i].Replica = &system.Replica{Probe: system.Probe{Path: "/replica"}}
		}
	})
	return subjectOf(target, "register", "", 1).run(t, behaviour{probe: p})
}

// atN3 returns a prober that changes the samples of n3, until the system has been idle for some time.
func atN3(until time.Duration, changes ...func(*probe.Sample)) prober {
	return func(node string, idle time.Duration, s *probe.Sample) error {
		for _, change := range changes {
			if node == "n3" && idle < until {
				change(s)
			}
		}
		return nil
	}
}

func rewinding(p prober) prober {
	return func(node string, idle time.Duration, s *probe.Sample) error {
		s.Rewinds = true
		return p(node, idle, s)
	}
}

func lagBehind(s *probe.Sample)   { s.States = healthyAt(0) }
func runAhead(s *probe.Sample)    { s.States = healthyAt(99) }
func otherDigest(s *probe.Sample) { s.States[0].Digest = "other" }

// rejudged returns the outcome for the ops that change makes of those of o.
func rejudged(t *testing.T, o outcome, change func([]histories.Op) []histories.Op) outcome {
	var ops []histories.Op
	for _, op := range o.history.All() {
		ops = append(ops, op)
	}
	var b histories.Builder
	for i, op := range change(ops) {
		op.Index = i
		if err := b.Add(op); err != nil {
			t.Fatal(err)
		}
	}
	o.history = b.History()
	o.Result = o.trial.Checker().Check(t.Context(), o.history)
	return o
}

func isFinalSample(op histories.Op) bool {
	s, _ := probe.Of(op)
	return s.Final
}

func TestCorrectReplicasAreValidAsSoonAsTheyCatchUp(t *testing.T) {
	const almost = catchUpTime - 100*time.Millisecond
	for name, c := range map[string]struct {
		prober
		wait   time.Duration
		judged string
	}{
		"healthy":           {atN3(0), 0, "n1, n2, n3"},
		"slow":              {atN3(almost, lagBehind), almost, "n1, n2, n3"},
		"reused positions":  {rewinding(atN3(almost, otherDigest)), almost, "n1, n2, n3"},
		"discarded entries": {rewinding(atN3(almost, runAhead)), almost, "n1, n2, n3"},
		"another group":     {atN3(time.Hour, lagBehind, otherDigest, func(s *probe.Sample) { s.Group = "b" }), 0, "n1, n2"},
		"another stream":    {atN3(time.Hour, lagBehind, otherDigest, func(s *probe.Sample) { s.States[0].Stream = "b" }), 0, "n1, n2"},
		"always moving": {func(node string, _ time.Duration, s *probe.Sample) error {
			s.States = healthyAt(uint64(s.Began) + uint64(node[1]))
			return nil
		}, 100 * time.Millisecond, "n1, n2, n3"},
	} {
		o := runProbed(t, c.prober)
		if o.Verdict != checker.Valid || !slices.Contains(o.Checked, "catch-up of "+c.judged) {
			t.Errorf("%s: %v, and has checked %q", name, o, o.Checked)
		}
		first := 0
		for !isFinalSample(o.history.At(first)) {
			first++
		}
		if waited := (o.history.Time(o.history.Len()-1) - o.history.Time(first)).Duration(); waited > c.wait {
			t.Errorf("%s: the run has waited for %v, want at most %v", name, waited, c.wait)
		}
		r := rand.New(rand.NewPCG(1, 2))
		for range 5 { // the first law: a prefix in which some probes have timed out
			partial := rejudged(t, o, func(ops []histories.Op) []histories.Op {
				for i, op := range ops {
					if op.F == probe.Record && r.IntN(3) == 0 {
						ops[i].Error = "timeout"
					}
				}
				return ops[:first+r.IntN(len(ops)-first+1)]
			})
			if partial.Verdict == checker.Invalid {
				t.Errorf("%s, with less evidence: %v", name, partial)
			}
		}
	}
}

func TestBrokenReplicasAndProbesDoNotPass(t *testing.T) {
	for name, c := range map[string]struct {
		prober
		want string
	}{
		"stuck":           {atN3(time.Hour, lagBehind), "invalid (replica-stuck: n3 "},
		"diverged":        {atN3(time.Hour, otherDigest), "invalid (replica-divergence: n3 "},
		"later repaired":  {atN3(1, otherDigest), "invalid (replica-divergence: n3 "},
		"never converges": {rewinding(atN3(time.Hour, otherDigest)), "invalid (replica-stuck: n3 "},
		"wrong probe":     {func(string, time.Duration, *probe.Sample) error { return errors.New("404") }, "never answered the probe replica (404)"},
		"silent at the end": {func(_ string, _ time.Duration, s *probe.Sample) error {
			if s.Final {
				return errors.New("timeout")
			}
			return nil
		}, "did not answer the probe"},
		"silent while it rewinds": {rewinding(func(node string, idle time.Duration, s *probe.Sample) error {
			if node == "n3" && idle > time.Second {
				return errors.New("loading")
			}
			return atN3(time.Hour, runAhead)(node, idle, s)
		}), "n3 did not answer the probe"},
		"crawling": {func(node string, idle time.Duration, s *probe.Sample) error {
			if node == "n3" {
				s.States = healthyAt(uint64(idle / time.Second))
			}
			return nil
		}, "n3 was still catching up"},
	} {
		if o := runProbed(t, c.prober); o.Verdict == checker.Valid || !strings.Contains(o.String(), c.want) {
			t.Errorf("%s: %v, want %q", name, o, c.want)
		}
	}
	constant := runProbed(t, func(_ string, _ time.Duration, s *probe.Sample) error {
		lagBehind(s)
		return nil
	})
	if !slices.Contains(constant.Unchecked, "catch-up of n1, n2, n3: no position ever changed") {
		t.Errorf("a constant answer has checked %q", constant.Checked)
	}
	constant = runProbed(t, func(_ string, _ time.Duration, s *probe.Sample) error {
		s.States[0].Digest = "0"
		return nil
	})
	ofDigests := func(what string) bool { return strings.HasPrefix(what, "digests of n1, n2, n3") }
	if slices.ContainsFunc(constant.Checked, ofDigests) || !slices.ContainsFunc(constant.Unchecked, ofDigests) {
		t.Errorf("a constant digest has checked %q, and skipped %q", constant.Checked, constant.Unchecked)
	}
}

func TestExcusesOfReplicas(t *testing.T) {
	stuck, diverged := runProbed(t, atN3(time.Hour, lagBehind)), runProbed(t, atN3(time.Hour, otherDigest))
	if o := overloaded(t, stuck); o.Verdict != checker.Unknown {
		t.Errorf("a lag under overload: %v", o)
	}
	if o := overloaded(t, diverged); !o.has("replica-divergence") {
		t.Errorf("a divergence under overload: %v", o)
	}
	removal := func(verified bool) []histories.Op {
		p := nemesis.Membership.Process()
		return []histories.Op{
			{Process: p, Type: histories.Invoke, F: histories.Inject, Value: histories.Encode(nemesis.Fault{ID: "m", Kind: nemesis.Membership, Targets: []string{"n3"}})},
			{Process: p, Type: histories.OK, F: histories.Inject, Value: histories.Encode(nemesis.Evidence{ID: "m", Kind: nemesis.Membership, Verified: verified})},
		}
	}
	first := func(added ...histories.Op) func([]histories.Op) []histories.Op {
		return func(ops []histories.Op) []histories.Op { return slices.Concat(added, ops) }
	}
	without := func(names ...string) func([]histories.Op) []histories.Op {
		return func(ops []histories.Op) []histories.Op {
			return slices.DeleteFunc(ops, func(op histories.Op) bool { return slices.Contains(names, op.F) })
		}
	}
	for name, c := range map[string]struct {
		change          func([]histories.Op) []histories.Op
		stuck, diverged bool
	}{
		"a node stays down":      {without(histories.RestartRecord), false, true},
		"a fault stays":          {without(histories.Cure, histories.HealRecord), false, true},
		"a cut run":              {func(ops []histories.Op) []histories.Op { return ops[:len(ops)-1] }, false, true},
		"an unconfirmed removal": {first(removal(false)...), false, true},
		"a removal and a return": {first(removal(true)...), true, true},
		"a damaged file":         {first(histories.Op{Process: histories.Named("n3"), Type: histories.Info, F: corruption.DamageRecord}), false, false},
	} {
		if o := rejudged(t, stuck, c.change); o.has("replica-stuck") != c.stuck {
			t.Errorf("a lag and %s: %v", name, o)
		}
		if o := rejudged(t, diverged, c.change); o.has("replica-divergence") != c.diverged {
			t.Errorf("a divergence and %s: %v", name, o)
		}
	}
}
