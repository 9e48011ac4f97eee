package sequence

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/health"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/system"
)

func TestEverySequence(t *testing.T) {
	completed := map[string]int{}
	for seed := range uint64(40) {
		c := clusterOf([]int{3, 1, 5, 2, 4}[seed%5])
		given := store.Manifest{Nemesis: allKinds, Budget: []string{"", "minority", "", "1; last=none"}[seed%4]}
		if seed%3 == 1 {
			c.Primary, c.Admin = "", c.Admin[:2]
		}
		if seed%7 == 1 {
			given.TimeLimit, given.Quiet = 30*time.Second, 3*time.Second
		}
		for _, name := range Possible(c, given) {
			w := newWorld(t, name, c, given, seed)
			h := w.play()
			completed[name] += Summarize(name, h).Completed
			if got := length(h); got < w.TimeLimit-w.Pace.Quiet || got > w.TimeLimit+w.Pace.Overtime+2*w.boot {
				t.Errorf("%s: the run took %v", w, got)
			}
			o := health.StatsOptions{MinOps: w.MinOps, Serving: w.Nodes, Faults: strings.Split(either(w.Kinds), " or ")}
			if r := health.Stats(o).Check(t.Context(), h); r.Verdict != checker.Valid {
				t.Errorf("%s: %s", w, r.Why)
			}
			var damaged []string
			for _, op := range scriptOf(h) {
				if f, _ := nemesis.Decode(op); f.Kind == nemesis.Corrupt {
					damaged = slices.Compact(append(damaged, f.Targets...))
				}
			}
			if len(damaged) > 1 {
				t.Errorf("%s: corruptions struck %v", w, damaged)
			}
		}
	}
	for _, name := range Names() {
		if completed[name] < 10 {
			t.Errorf("%s completed %d rounds in all runs", name, completed[name])
		}
	}
}

func partitioned(t *testing.T, name string, seed uint64) *world {
	return newWorld(t, name, clusterOf(3), store.Manifest{Nemesis: []string{"partition"}}, seed)
}

func TestFailoverOutlastsALease(t *testing.T) {
	w := partitioned(t, "failover", 0)
	w.election = 50 * time.Second
	h := w.play()
	if s := Summarize("failover", h); s.Completed != 1 || len(w.leaders) != 2 || length(h) > time.Minute {
		t.Errorf("%v in %v, with the leaders %v", s, length(h), w.leaders)
	}
	if got := LongestElection(h); (got - w.election).Abs() > time.Second {
		t.Errorf("the election took %v: want about %v", got, w.election)
	}
	w.election, w.TimeLimit, w.seed = 70*time.Second, length(h), 1
	if w.run(w.Replay(scriptOf(h), load())); len(w.leaders) != 2 {
		t.Errorf("a replay with a longer lease has the leaders %v", w.leaders)
	}
}

func TestNoFailoverCostsOneWait(t *testing.T) {
	w := partitioned(t, "failover", 0)
	w.election, w.TimeLimit = time.Hour, 2*time.Minute
	if s := Summarize("failover", w.play()); s.Completed != 0 || s.Rounds < 10 {
		t.Error(s)
	}
}

func TestElectionShortensALaterWaitInVain(t *testing.T) {
	w := partitioned(t, "failover", 0)
	w.electionsMax = 1
	h := w.play()
	if s := Summarize("failover", h); s.Completed != 1 || s.Rounds < 2 || length(h) > w.TimeLimit+electionMax {
		t.Errorf("%v in %v", s, length(h))
	}
}

func TestRunWithoutARoundTriesAgain(t *testing.T) {
	w := partitioned(t, "failover", 0)
	w.election = time.Hour
	if s := Summarize("failover", w.play()); s.Completed != 0 || s.Rounds != attemptedRoundsMax {
		t.Error(s)
	}
}

func TestCompletedRoundReturnsTheLeader(t *testing.T) {
	for seed := range uint64(20) {
		w := partitioned(t, "leader-returns", seed)
		w.TimeLimit = 2 * time.Second // one round
		s := Summarize("", w.play())
		if returned := slices.Contains(w.leaders[1:], w.leaders[0]); returned != (s.Completed == 1) {
			t.Errorf("%s: %v, with the leaders %v", w, s, w.leaders)
		}
	}
}

func TestDamagedNodeLeadsWithoutAProbe(t *testing.T) {
	restarted := 0
	for seed := range uint64(30) {
		c := clusterOf([]int{3, 5}[seed%2])
		c.Primary, c.Admin = "", nil
		w := newWorld(t, "damaged-leads", c, store.Manifest{Nemesis: allKinds}, seed)
		w.TimeLimit, w.Pace.Overtime = 2*time.Second, 3*time.Minute // one whole round
		var faults []nemesis.Fault
		for _, op := range scriptOf(w.play()) {
			f, _ := nemesis.Decode(op)
			faults = append(faults, f)
		}
		damaged := where(faults, func(f nemesis.Fault) bool { return f.Kind == nemesis.Corrupt })[0].Targets[0]
		if !slices.Contains(w.leaders, damaged) {
			t.Errorf("%s: %s is damaged, and the leaders are %v", w, damaged, w.leaders)
		}
		if faults[0].Kind == nemesis.Stop && faults[0].Targets[0] == damaged {
			restarted++
		}
	}
	if restarted < 20 {
		t.Errorf("%d of 30 damaged nodes had a graceful restart first: want most", restarted)
	}
}

func TestLaggardIsCutOffWhileItsDiskIsSlow(t *testing.T) {
	for seed := range uint64(10) {
		w := newWorld(t, "cut-in-catch-up", clusterOf(3), store.Manifest{Nemesis: allKinds, Budget: "minority"}, seed)
		w.Kinds, w.TimeLimit = kinds{nemesis.Disk, nemesis.Kill, nemesis.Partition}, 2*time.Second // one round
		var steps, victims []string
		for _, op := range scriptOf(w.play())[:8] {
			f, _ := nemesis.Decode(op)
			steps, victims = append(steps, op.F+" "+string(f.Kind)), append(victims, f.Targets...)
		}
		want := "inject kill, inject partition, cure kill, inject disk, cure partition, inject partition, cure disk, cure partition"
		if got := strings.Join(steps, ", "); got != want || len(slices.Compact(victims)) != 1 {
			t.Errorf("%s: %s, at %v", w, got, victims)
		}
	}
}

func TestLeaderIsCutOffWhileTheMembersChange(t *testing.T) {
	interrupted := map[string]int{}
	for seed := range uint64(20) {
		w := newWorld(t, "cut-in-membership", clusterOf(5), store.Manifest{Nemesis: []string{"membership", "partition"}}, seed)
		w.TimeLimit, w.command = 2*time.Second, time.Second // one round, with its rehearsal
		var request histories.Op                            // the step of a membership fault that is in progress
		for _, op := range w.play().All() {
			if op.Process == nemesis.Membership.Process() {
				request = op
			} else if op.F == histories.Inject {
				if request.Type != histories.Invoke || op.Time < request.Time.Add(w.command/5) {
					t.Errorf("%s: the partition at %v follows %+v", w, op.Time, request)
				}
				interrupted[request.F]++
				break
			}
		}
		if w.struck[2] != "partitiontrue" {
			t.Errorf("%s: the faults and whether they struck the leader: %v", w, w.struck)
		}
	}
	if interrupted[histories.Inject] < 3 || interrupted[histories.Cure] < 3 {
		t.Errorf("the partitions fell in these steps of the membership faults: %v", interrupted)
	}
}

func TestClientsWaitForASlowCommand(t *testing.T) {
	w := newWorld(t, "lag", clusterOf(3), store.Manifest{Nemesis: allKinds, TimeLimit: 3 * time.Minute}, 0)
	w.Kinds, w.command = kinds{nemesis.Partition, nemesis.Maintenance}, 2*hushMax
	hushes, running := 0, false
	for _, op := range w.play().All() {
		if op.F == histories.Inject {
			n, _ := noteOf(op)
			running = n.Hush && op.Type == histories.Invoke
			if running {
				hushes++
			}
		}
		if running && op.Process.Client() && op.Type == histories.Invoke {
			t.Fatalf("op %d begins during the command", op.Index)
		}
	}
	if hushes == 0 {
		t.Error("no command has held the clients back")
	}
}

func TestBrokenClusterGetsNoFurtherRound(t *testing.T) {
	for _, name := range Names() {
		for _, unhealed := range []bool{false, true} {
			w := newWorld(t, name, clusterOf(3), store.Manifest{Nemesis: allKinds}, 0)
			if w.unhealed = unhealed; !unhealed {
				w.stuckAt = warmUp
			}
			if s := Summarize(name, w.play()); s.Rounds != 1 {
				t.Errorf("%s: %v", w, s)
			}
		}
	}
}

func TestEndlessCatchUpGetsNoFurtherRound(t *testing.T) {
	for _, name := range Names() {
		w := newWorld(t, name, clusterOf(3), store.Manifest{Nemesis: allKinds}, 0)
		w.System.Nodes[0].Events = map[string]string{"catch-up": "installing"}
		w.logs = w.Config.Triggers()[0].String()
		if s := Summarize(name, w.play()); s.Rounds != 1 {
			t.Errorf("%s: %v", w, s)
		}
	}
}

func TestReplayInASlowerCluster(t *testing.T) {
	given := store.Manifest{Nemesis: allKinds, Budget: "minority"}
	file := filepath.Join(t.TempDir(), store.ScheduleName)
	for seed := range uint64(5) {
		for _, name := range Possible(clusterOf(3), given) {
			w := newWorld(t, name, clusterOf(3), given, seed)
			h := w.play()
			w.must(store.WriteSchedule(file, store.Schedule{Ops: scriptOf(h)}))
			stored, err := store.ReadSchedule(file)
			w.must(err)
			script, want := stored.Ops, w.struck
			w.must(nemesis.CheckScript(script, w.Nodes))
			w.seed, w.boot, w.election, w.TimeLimit = seed+1, 2*w.boot, 2*w.election, length(h)
			w.run(w.Replay(script, load()))
			if !Recorded(script) || len(w.struck) != len(want) || name == "churn" && !slices.Equal(w.struck, want) {
				t.Errorf("%s: the replay struck %v: want %v", w, w.struck, want)
			}
		}
	}
}

func TestSlowerReplayHasEnoughOperations(t *testing.T) {
	for seed := range uint64(10) {
		w := newWorld(t, "crash-in-recovery", clusterOf(3), store.Manifest{Nemesis: []string{"kill"}, Budget: "minority"}, seed)
		w.TimeLimit = 2 * time.Second // one round
		h := w.play()
		w.slowness, w.TimeLimit = 40*ms, length(h)
		stats := health.Stats(health.StatsOptions{MinOps: w.MinOps, Serving: w.Nodes, Faults: []string{"kill"}})
		if r := stats.Check(t.Context(), w.run(w.Replay(scriptOf(h), load()))); r.Verdict != checker.Valid {
			t.Errorf("%s: %s", w, r.Why)
		}
	}
}

func TestRunWithoutASequenceHasNoTriggers(t *testing.T) {
	c := Config{System: system.System{Nodes: []system.Node{{Events: map[string]string{"catch-up": "installing"}}}}}
	if got := c.Triggers(); got != nil {
		t.Error(got)
	}
}

func TestCheck(t *testing.T) {
	for _, c := range []struct {
		name  string
		nodes int
		kinds kinds
		want  string
	}{
		{"lags", 3, crashes, "want one of"},
		{"lag", 1, crashes, "needs 2 nodes"},
		{"lag", 2, crashes, "--budget minority forbids"},
		{"churn", 3, crashes, "needs the fault partition or pause"},
		{"churn", 3, abrupt, "never injects kill or power"},
		{"cut-in-membership", 3, kinds{nemesis.Membership, nemesis.Partition}, "takes two nodes out of service"},
		{"amnesia", 3, abrupt, "pass --budget all"},
	} {
		if err := Check(c.name, nemesis.Plan{Cluster: clusterOf(c.nodes), Kinds: c.kinds}); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

func TestReplicasLeaveOutHelpers(t *testing.T) {
	data := []string{"/data"}
	c := Config{Name: "failover", System: system.System{Nodes: []system.Node{
		{Name: "proxy"}, {Name: "coordinator", Data: data, Internal: true}, {Name: "a", Data: data}, {Name: "b", Data: data},
	}}}
	if got := c.findReplicas(); !slices.Equal(got, []string{"a", "b"}) {
		t.Error(got)
	}
}

func TestRoundWithoutEvidenceIsNotCompleted(t *testing.T) {
	unverified := partitioned(t, "failover", 0)
	unverified.unverified = true
	c := clusterOf(3)
	c.Primary = ""
	blind := newWorld(t, "failover", c, store.Manifest{Nemesis: []string{"partition"}}, 0)
	for _, w := range []*world{unverified, blind} {
		if s := Summarize("failover", w.play()); s.Rounds == 0 || s.Completed != 0 {
			t.Errorf("unverified %v: %v", w.unverified, s)
		}
	}
}
