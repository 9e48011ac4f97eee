package run

import (
	"testing"
	"time"

	"github.com/torture-harness/torture/histories"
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
