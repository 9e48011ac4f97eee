package docker

import (
	"slices"
	"testing"
	"time"

	"github.com/torture-harness/torture/docker/internal/volatile"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/nemesis"
)

func crashAt(k nemesis.Kind, t nemesis.Trigger, victims ...string) nemesis.Fault {
	t.On = nemesis.OnDisk
	return nemesis.Fault{ID: string(k) + "-at-point", Kind: k, Targets: victims, Params: nemesis.Params{Trigger: &t}}
}

// unreached is a crash point that no node reaches.
var unreached = nemesis.Trigger{Call: "unlink", File: "nothing", Side: "after", Within: 50 * ms}

// strike injects f, and adds elements at n1 until it has fallen. It returns the evidence, and the acknowledged elements.
func (d *driver) strike(f nemesis.Fault) (e nemesis.Evidence, acknowledged []int) {
	d.t.Helper()
	op, from := nemesis.InjectOp(f), len(d.history)
	d.w.Stamp(&op)
	d.w.Invoke(op)
	completes := func(o histories.Op) bool { return o.Process == op.Process }
	for ; !slices.ContainsFunc(d.history[from:], completes); time.Sleep(10 * time.Millisecond) {
		if element := int(d.process); d.do("n1", "add", element).Type == histories.OK {
			acknowledged = append(acknowledged, element)
		}
	}
	e, err := histories.Decode[nemesis.Evidence](d.next(from, "completion of inject", completes))
	if err != nil || !e.Verified || e.Point == nil && e.Sent == nil {
		d.t.Fatalf("%s: %v, %s", f.ID, err, histories.Encode(e))
	}
	return e, acknowledged
}

// foreignPoints crashes a store that syncs each write before it answers.
func foreignPoints(d *driver) {
	t := d.t
	f := crashAt(nemesis.Power, nemesis.Trigger{Call: "sync", File: "log", Side: "before"}, d.w.cluster.Config.Nodes...)
	e, acknowledged := d.strike(f)
	if p := e.Point; p.Node == "" || p.Path != "log" || p.String() != "just before a sync of log" || *e.Lost == 0 {
		t.Errorf("want that the write before the sync is lost: %s", histories.Encode(e))
	}
	d.cure(f)

	f = crashAt(nemesis.Kill, nemesis.Trigger{Call: "write"}, "n1")
	e, more := d.strike(f)
	if p := e.Point; p.Node != "n1" || p.Call != "write" || p.File != "log" || p.Seen < 4 {
		t.Errorf("want a point of the census: %s", histories.Encode(e))
	}
	d.cure(f)
	elements, err := histories.Decode[[]int](d.do("n1", "read", nil))
	for _, element := range append(acknowledged, more...) {
		if !slices.Contains(elements, element) {
			t.Errorf("%d is lost: %v", element, err)
		}
	}

	f = crashAt(nemesis.Kill, unreached, "n2")
	if e := d.inject(f); e.Point == nil || e.Point.Node != "" || e.Point.Waited < e.Point.Within {
		t.Errorf("want a crash at the limit: %s", histories.Encode(e))
	}
	d.cure(f)
	d.sabotaged(f)

	// The run ends while calls are held.
	for _, m := range d.w.cluster.Members {
		if _, err := m.AskGate(t.Context(), volatile.GateRequest{Freeze: true}); err != nil {
			t.Fatal(err)
		}
	}
	if op := d.do("n1", "add", -1); op.Type == histories.OK {
		t.Error("frozen disks have taken a write")
	}
}

// unfrozen expects that a crash at a point is not verified if the agents only pretend to freeze the disks.
func (d *driver) unfrozen() {
	f := crashAt(nemesis.Kill, unreached, "n1")
	if e, _ := d.nemesis(nemesis.InjectOp(f)); e.Verified {
		d.t.Errorf("%s is verified: %+v", f.ID, e)
	}
	d.nemesis(nemesis.CureOp(f))
}

// snapshotting is the census of a store with a log, which replaces its snapshot every second.
func snapshotting(more ...volatile.Count) []volatile.Census {
	count := func(call, file string, n int64) volatile.Count {
		return volatile.Count{Site: volatile.Site{Call: call, File: file}, Calls: n}
	}
	return []volatile.Census{{For: time.Minute, Sites: append(more,
		count("write", "wal/*.log", 6000), count("sync", "wal/*.log", 6000), count("unlink", "wal/*.log", 60),
		count("write", "snap.tmp", 60), count("sync", "snap.tmp", 60), count("rename", "snap", 60), count("sync", "./", 60))}}
}

func describePoint(p volatile.Point) string { return sideOf(p) + " " + p.Call + " " + p.File }

func TestPointsTakeTurns(t *testing.T) {
	const points = 14
	turns := newPointTurns(1)
	for _, k := range []nemesis.Kind{nemesis.Power, nemesis.Kill} {
		count := map[volatile.Point]int{}
		for i := range 3 * points {
			p, _ := turns.next(crashAt(k, nemesis.Trigger{}), snapshotting(), time.Minute)
			if count[p]++; count[p] != i/points+1 {
				t.Fatalf("%s: crash %d is number %d %s", k, i+1, count[p], describePoint(p))
			}
		}
	}
}

func TestSeedsBeginAtDifferentPoints(t *testing.T) {
	for k, want := range map[nemesis.Kind][]string{
		nemesis.Power: {"after rename snap", "before sync wal/*.log"},
		nemesis.Kill:  {"after unlink wal/*.log", "before rename snap"},
	} {
		var got []string
		for seed := range uint64(20) {
			p, _ := newPointTurns(seed).next(crashAt(k, nemesis.Trigger{}), snapshotting(), 0)
			got = append(got, describePoint(p))
		}
		slices.Sort(got)
		if got = slices.Compact(got); !slices.Equal(got, want) {
			t.Errorf("%s begins %q, want %q", k, got, want)
		}
	}
}

func TestRarePointWaitsForItsShareOfTheRun(t *testing.T) {
	census := snapshotting(volatile.Count{Site: volatile.Site{Call: "rename", File: "rare"}, Calls: 10})
	f := crashAt(nemesis.Power, nemesis.Trigger{Call: "rename", Side: "after"})
	turns := newPointTurns(1)
	turns.waited = 10 * time.Second
	for range 3 {
		if p, limit := turns.next(f, census, 20*time.Second); p.File != "snap" || limit != 4*time.Second {
			t.Errorf("after 20 s: %s within %v", describePoint(p), limit)
		}
	}
	if p, limit := turns.next(f, census, 30*time.Second); p.File != "rare" || limit != pointWaitMax {
		t.Errorf("after 30 s: %s within %v", describePoint(p), limit)
	}
}

func TestBusyPointFollowsAMiss(t *testing.T) {
	turns := newPointTurns(1)
	turns.missed = true
	for range 6 {
		if p, _ := turns.next(crashAt(nemesis.Kill, nemesis.Trigger{}), snapshotting(), time.Minute); p.File != "wal/*.log" {
			t.Errorf("%s follows a miss", describePoint(p))
		}
	}
}

func TestTriggerLimitsThePoints(t *testing.T) {
	for _, c := range []struct {
		trigger nemesis.Trigger
		census  []volatile.Census
		want    string
		limit   time.Duration
	}{
		{nemesis.Trigger{}, nil, "before  ", pointWaitMin},
		{nemesis.Trigger{File: "*.log"}, snapshotting(), "before sync wal/*.log", pointWaitMin},
		{nemesis.Trigger{File: "*.sst", Side: "after"}, snapshotting(), "after  *.sst", pointWaitMax},
		{nemesis.Trigger{Call: "write", File: "*", Side: "after", Within: histories.Duration(time.Minute)}, snapshotting(), "after write *", time.Minute},
	} {
		if p, limit := newPointTurns(1).next(crashAt(nemesis.Power, c.trigger), c.census, 0); describePoint(p) != c.want || limit != c.limit {
			t.Errorf("%+v: %q within %v, want %q within %v", c.trigger, describePoint(p), limit, c.want, c.limit)
		}
	}
}

func TestSurvey(t *testing.T) {
	turns := newPointTurns(1)
	f, covering := crashAt(nemesis.Kill, nemesis.Trigger{}), []volatile.Census{{For: time.Second}, {For: 1500 * time.Millisecond}}
	for elapsed, want := range map[time.Duration]time.Duration{0: 500 * time.Millisecond, 15 * time.Second: 1500 * time.Millisecond, time.Hour: surveyMin} {
		if got := turns.survey(f, covering, elapsed); got != want {
			t.Errorf("after %v: %v, want %v", elapsed, got, want)
		}
	}
	if turns.survey(f, snapshotting(), time.Minute) != 0 || turns.survey(crashAt(nemesis.Kill, unreached), nil, 0) != 0 {
		t.Error("a fault waits for a census that it does not need")
	}
	for i := 1; i <= 30; i++ { // of 14 points
		turns.next(f, snapshotting(), time.Minute)
		if got := turns.survey(f, snapshotting(), time.Minute); (got == surveyMax) != (i%14 == 0) {
			t.Errorf("after %d crashes: %v", i, got)
		}
	}
}
