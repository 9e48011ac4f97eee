package run

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/nemesis"
)

func TestScheduleNamesTheStruckPoint(t *testing.T) {
	want := nemesis.Trigger{On: nemesis.OnDisk, Call: "rename", File: "snap-*", Side: "after", Within: histories.Duration(4 * time.Second)}
	inject := nemesis.InjectOp(nemesis.Fault{ID: "p", Kind: nemesis.Power, Targets: []string{"n1"}, Params: nemesis.Params{Trigger: &nemesis.Trigger{On: nemesis.OnDisk}}})
	done := inject
	done.Index, done.Type = 1, histories.OK
	done.Value = histories.Encode(nemesis.Evidence{ID: "p", Kind: nemesis.Power, Verified: true, Point: &nemesis.Point{
		Call: want.Call, File: want.File, Side: want.Side, Node: "n1", Path: "snap-7", Waited: 1, Within: want.Within,
	}})
	var b histories.Builder
	for _, op := range []histories.Op{inject, done} {
		if err := b.Add(op); err != nil {
			t.Fatal(err)
		}
	}
	f, err := nemesis.Decode(Schedule(b.History())[0])
	if err != nil || *f.Params.Trigger != want {
		t.Errorf("%v, %s", err, histories.Encode(f))
	}
}

func TestScheduleNamesTheReceiver(t *testing.T) {
	inject := nemesis.InjectOp(nemesis.Fault{ID: "k", Kind: nemesis.Kill, Targets: []string{"n1"}, Params: nemesis.Params{Trigger: &nemesis.Trigger{On: nemesis.OnSend}}})
	done := inject
	done.Index, done.Type = 1, histories.OK
	done.Value = histories.Encode(nemesis.Evidence{ID: "k", Kind: nemesis.Kill, Verified: true, Sent: &nemesis.Sent{Node: "n1", To: "n3"}})
	var b histories.Builder
	for _, op := range []histories.Op{inject, done} {
		if err := b.Add(op); err != nil {
			t.Fatal(err)
		}
	}
	f, err := nemesis.Decode(Schedule(b.History())[0])
	if err != nil || f.Params.Trigger.String() != "send:n3" {
		t.Errorf("%v, %s", err, histories.Encode(f))
	}
}

func TestReplayWaitsForACrashPointWhenTheOriginalDid(t *testing.T) {
	const ms = time.Millisecond
	anyPoint := nemesis.Trigger{On: nemesis.OnDisk}
	for name, c := range map[string]struct {
		trigger      nemesis.Trigger
		file         string // of the chosen point
		crash, limit time.Duration
		want         string
	}{
		"chosen after a survey":   {anyPoint, "log", 3100 * ms, time.Minute, "pause at 1.05s, power at 2.75s"},
		"chosen at once":          {anyPoint, "log", 1150 * ms, time.Minute, "power at 1s, pause at 1.05s"},
		"chosen after the load":   {anyPoint, "log", 3100 * ms, 2000 * ms, "pause at 1.05s, power at 1.75s"},
		"no point to choose":      {anyPoint, "", 3100 * ms, time.Minute, "power at 1s, pause at 1.05s"},
		"named, with a slow kill": {nemesis.Trigger{On: nemesis.OnDisk, Call: "sync", File: "*", Side: "before"}, "log", 3100 * ms, time.Minute, "power at 1s, pause at 1.05s"},
		"waiting for an activity": {nemesis.Trigger{On: nemesis.OnDisk, During: "command:compact"}, "log", 3100 * ms, time.Minute, "power at 1s, pause at 1.05s"},
	} {
		power := nemesis.InjectOp(nemesis.Fault{ID: "power", Kind: nemesis.Power, Targets: []string{"n1"}, Params: nemesis.Params{Trigger: &c.trigger}})
		pause := nemesis.InjectOp(nemesis.Fault{ID: "pause", Kind: nemesis.Pause, Targets: []string{"n2"}})
		evidence := nemesis.Evidence{ID: "power", Kind: nemesis.Power, Verified: true, Point: &nemesis.Point{
			Call: "sync", File: c.file, Side: "before", Node: "n1", Waited: histories.Duration(100 * ms),
		}}
		var b histories.Builder
		for i, op := range []histories.Op{
			{Time: histories.Time(1000 * ms), Process: nemesis.Power.Process(), Type: histories.Invoke, F: histories.Inject, Value: power.Value},
			{Time: histories.Time(1050 * ms), Process: nemesis.Pause.Process(), Type: histories.Invoke, F: histories.Inject, Value: pause.Value},
			{Time: histories.Time(1100 * ms), Process: histories.Named("n3"), Type: histories.Info, F: histories.CrashRecord},
			{Time: histories.Time(c.crash), Process: histories.Named("n1"), Type: histories.Info, F: histories.CrashRecord},
			{Time: histories.Time(c.crash + time.Second), Process: nemesis.Power.Process(), Type: histories.OK, F: histories.Inject, Value: histories.Encode(evidence)},
		} {
			op.Index = i
			if err := b.Add(op); err != nil {
				t.Fatal(err)
			}
		}
		_, script := RecordedFaults(store.Manifest{TimeLimit: c.limit}, b.History(), "")
		var got []string
		for _, op := range script {
			f, _ := nemesis.Decode(op)
			got = append(got, fmt.Sprintf("%s at %v", f.ID, op.Time.Duration()))
		}
		if strings.Join(got, ", ") != c.want {
			t.Errorf("%s: got %q, want %s", name, got, c.want)
		}
	}
}
