package explore

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/targets"
	"github.com/torture-harness/torture/targets/all"
)

// explorableBugs returns the settings of the planted bugs that a search finds.
func explorableBugs() (settings []string) {
	for _, t := range all.Targets() {
		for _, b := range t.Bugs {
			if t.Explorable("") == nil && b.Explored.Beyond == "" {
				settings = append(settings, t.Name+" bug="+b.Name)
			}
		}
	}
	return settings
}

// shallow returns the number of events of a violation that needs few states and no healing. It
// returns 0 if there is none.
func shallow(t *testing.T, target targets.Target, o Options) (events int) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	o.Workers, o.neverHeal = 1, true
	o.observe = func(j job, _ histories.History, _ checker.Result) bool {
		tooMany := j.progress.States > 4000
		if tooMany {
			cancel()
		}
		return tooMany
	}
	o.Depth = 6
	r, err := Run(ctx, target, o)
	if err != nil {
		t.Fatal(err)
	}
	return r.Events
}

func TestTargetsThatCanBeExplored(t *testing.T) {
	var names []string
	for _, target := range all.Targets() {
		if target.Explorable("") == nil {
			names = append(names, target.Name)
		} else if target.Exploration.Refused == "" {
			t.Errorf("%s does not say why it cannot be explored", target.Name)
		}
	}
	if got, want := strings.Join(names, " "), "causal chain fifo gossip primary raft total 2pc"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// Correct nodes have no violation in short executions, with any workload and any one flag. Each
// history gets a verdict.
func TestCorrectNodes(t *testing.T) {
	for _, target := range all.Targets() {
		if target.Explorable("") != nil {
			continue
		}
		for i, c := range target.Configurations() {
			t.Run(target.Name+c, func(t *testing.T) {
				if i > 0 {
					short.Skip(t, "other flags than the defaults")
				}
				target, o := setting(t, target.Name+" "+strings.TrimPrefix(c, "--"))
				o.Depth = 2
				if r := mustRun(t, target, o); r.Verdict != checker.Unknown || r.Undecided || r.Depth != 2 || r.HealedDepth != 2 {
					t.Errorf("got\n%s\nwant no violation in 2 events", strings.Join(r.Lines(), "\n"))
				}
			})
		}
	}
}

func TestExhaustive(t *testing.T) {
	short.Skip(t, "exhaustive searches")
	for _, c := range []struct {
		setting string
		bounds  Bounds
		want    string // the reason of an unknown or vacuous verdict, or an assumption; "" for valid
	}{
		{"total", Bounds{Nodes: 3, Ops: 1, Faults: 1}, ""},
		{"causal", Bounds{Nodes: 3, Ops: 2}, ""},
		{"gossip", Bounds{Nodes: 3, Ops: 1}, ""},
		{"chain", Bounds{Nodes: 3, Horizon: 100 * time.Millisecond}, "time passed only"},
		{"fifo by=tcp", Bounds{Nodes: 2, Ops: 1, Horizon: 200 * time.Millisecond}, "no state is left, but time passed only from one timer to the next"},
		{"fifo by=tcp", Bounds{Nodes: 2, Ops: 1}, "time leapt"},
		{"raft", Bounds{Nodes: 3, Horizon: 200 * time.Millisecond}, "random timeouts got one value"},
	} {
		target, o := setting(t, c.setting)
		o.Bounds = c.bounds
		r := mustRun(t, target, o)
		if (r.Verdict == checker.Valid) != (c.want == "") || !strings.Contains(r.Why+strings.Join(r.Assumptions, "; "), c.want) || r.Verdict == checker.Invalid {
			t.Errorf("%s with %s: got\n%s\nwant the reason %q", c.setting, c.bounds, strings.Join(r.Lines(), "\n"), c.want)
		}
	}
}

// The result does not depend on the number of workers, or on their pace.
func TestSameResult(t *testing.T) {
	short.Skip(t, "repeated searches")
	for _, c := range []string{"total", "primary", "total bug=deliver-gap", "primary bug=ack-before-sync", "raft bug=misses-own-append", "chain bug=no-epoch-fence"} {
		target, o := setting(t, c)
		if o.Bug == "" {
			o.Depth = 3
		}
		first := ""
		for _, o.Workers = range []int{1, 2, 2, 7} {
			r := mustRun(t, target, o)
			text, _ := json.Marshal(r)
			if r.Trial != nil {
				text = append(text, histories.Encode(r.Trial.Manifest.Explored)...)
			}
			if first == "" {
				first = string(text)
			} else if string(text) != first {
				t.Errorf("%s with %d workers:\n%s\nwith 1:\n%s", c, o.Workers, text, first)
			}
		}
	}
}

// No violation is shorter than the one that a search reports, and the same steps are valid or
// impossible with correct nodes.
func TestViolationsAreShortestAndReal(t *testing.T) {
	for _, c := range []string{"total bug=deliver-gap", "gossip bug=forget-own-counter", "fifo bug=duplicate-on-retransmit", "raft bug=vote-not-persisted", "chain bug=no-epoch-fence"} {
		target, o := setting(t, c)
		r := mustRun(t, target, o)
		b, _ := target.Bug(o.Bug)
		if !wants(b.Anomalies, checker.Result{Anomalies: r.Anomalies}) {
			t.Fatalf("%s: got %v, want one of %v", c, r.Anomalies, b.Anomalies)
		}
		o.Depth, o.neverHeal = r.Events-1, true
		if shorter := mustRun(t, target, o); shorter.Verdict == checker.Invalid {
			t.Errorf("%s: got %d events, but %d suffice", c, r.Events, shorter.Events)
		}
		m := r.Trial.Manifest
		o.Bug, o.Flags = "", m.Flags
		correct, err := o.trial(target)
		if err != nil {
			t.Fatal(err)
		}
		correct.Manifest.Explored = m.Explored
		if _, h, err := play(correct); err == nil && correct.Checker().Check(t.Context(), h).Verdict == checker.Invalid {
			t.Errorf("%s: the steps are invalid with correct nodes too", c)
		}
	}
}

func TestVerify(t *testing.T) {
	target, _ := setting(t, "causal")
	found, _ := target.Bug("deliver-on-arrival")
	missed, beyond := found, found
	missed.Explored.Ops, beyond.Explored.Beyond = new(1), "it is too long"
	refused, _ := setting(t, "retry")
	cancelled, cancel := context.WithCancel(t.Context())
	cancel()
	for _, c := range []struct {
		ctx  context.Context
		bugs []targets.Bug
		want checker.Verdict
	}{
		{t.Context(), []targets.Bug{found, beyond}, checker.Valid},
		{t.Context(), []targets.Bug{missed}, checker.Invalid},
		{t.Context(), []targets.Bug{beyond}, checker.Vacuous},
		{cancelled, []targets.Bug{found}, checker.Unknown},
	} {
		target.Bugs = c.bugs
		s := Verify(c.ctx, targets.Catalogue{target, refused}, time.Hour, 2, nil)
		if s.Verdict != c.want || len(s.Bugs) != len(c.bugs) || len(s.Refused) != 1 {
			t.Errorf("got %+v, want %s", s, c.want)
		}
		if c.want == checker.Valid && (s.Bugs[0].Events != 3 || !slices.Equal(s.Bugs[0].Kinds, []string{"causal-order"}) || s.Bugs[1].Tried) {
			t.Errorf("got %+v, want causal-order after 3 events, and the second bug not tried", s.Bugs)
		}
	}
}

// BenchmarkSearch measures states per second. In the first two cases, the search is exhaustive.
func BenchmarkSearch(b *testing.B) {
	for _, c := range []struct {
		setting string
		bounds  Bounds
		depth   int
	}{
		{"total", Bounds{Nodes: 3, Ops: 2, Faults: 1}, 0},
		{"primary", Bounds{Nodes: 3, Ops: 1, Faults: 1}, 0},
		{"2pc", Bounds{Nodes: 4, Ops: 1}, 5},
		{"raft", Bounds{Nodes: 3, Ops: 1}, 4},
	} {
		b.Run(fmt.Sprintf("%s/ops=%d", c.setting, c.bounds.Ops), func(b *testing.B) {
			target, o := setting(b, c.setting)
			o.Bounds, o.Depth = c.bounds, c.depth
			states := 0
			for b.Loop() {
				states += mustRun(b, target, o).States
			}
			b.ReportMetric(float64(states)/b.Elapsed().Seconds(), "states/s")
		})
	}
}
