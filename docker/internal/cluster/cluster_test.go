package cluster

import (
	"context"
	"encoding/json"
	"net/http"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/docker/docker/api/types"
	"github.com/docker/docker/api/types/container"

	"github.com/torture-harness/torture/docker/internal/fake"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/runclock"
)

// faultless is the Supervisor of a cluster without faults.
type faultless struct{}

func (faultless) Equip(*ForeignNode, *container.HostConfig)               {}
func (faultless) Restarting(context.Context, *Member, string) func()      { return func() {} }
func (faultless) ExplainExit(_ context.Context, _ *Member, e Exit) string { return e.Kind }
func (faultless) Broke(*Member, string)                                   {}
func (faultless) Restart(*Member)                                         {}
func (faultless) LogMark(*ForeignNode, int) string                        { return "" }

// fakeCluster returns a cluster with the running nodes n1, n2 and n3. See package fake for engine and agents.
func fakeCluster(t *testing.T, engine http.HandlerFunc, agents fake.Agents) *Cluster {
	t.Helper()
	fake.Engine(t, engine)
	cl, err := New(Config{RunID: "fake", Dir: t.TempDir(), Nodes: []string{"n1", "n2", "n3"}}, faultless{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(cl.Adopt(func(node string) types.HijackedResponse { return agents.Connect(t, node) }))
	return cl
}

func TestName(t *testing.T) {
	cl := &Cluster{Config: Config{RunID: "2024-05-01T10:20 raft/x"}}
	if got := cl.Name("n1"); got != "torture-2024-05-01T10-20-raft-x-n1" {
		t.Errorf("name %q", got)
	}
}

func TestStamps(t *testing.T) {
	clock := runclock.New(runclock.From(time.Now()))
	o := newOutbox(clock, func() histories.Time { return 1 })
	first := clock.Stamp()
	far := first + 1<<40 // a node whose clock is ahead
	o.Put(histories.Op{F: "a"}, far)
	o.Put(histories.Op{F: "b"}, 0)
	a, _ := o.Take()
	b, _ := o.Take()
	if !(first < far && far < a.Lamport && a.Lamport < b.Lamport) || a.F != "a" || a.Time != 1 {
		t.Errorf("Lamport times %d, %d, %d, %d: not in the order of the events", first, far, a.Lamport, b.Lamport)
	}
	if op, ok := o.Take(); ok {
		t.Errorf("take returns %+v from an empty outbox", op)
	}
	cl := &Cluster{clock: clock}
	op := histories.Op{Lamport: 5}
	if cl.Stamp(&op); op.Lamport != 5 {
		t.Errorf("Stamp changed an existing Lamport time to %d", op.Lamport)
	}
}

func TestComplete(t *testing.T) {
	for _, c := range []struct {
		answer string
		want   histories.Op
		after  uint64
		err    string
	}{
		{`{"type":"ok","value":[1],"lamport":7}`, histories.Op{Type: histories.OK, Value: json.RawMessage("[1]")}, 7, ""},
		{`{"type":"ok","value":1,"dot":"a"}`, histories.Op{Type: histories.OK, Value: json.RawMessage("1"), Ext: map[string]json.RawMessage{"dot": json.RawMessage(`"a"`)}}, 0, ""},
		{`{"type":"fail","error":"mismatch","lamport":9}`, histories.Op{Type: histories.Fail, Value: json.RawMessage("5"), Error: "mismatch"}, 9, ""},
		{`{"type":"ok","value":{"b":1.0,"a":"\u003c"}}`, histories.Op{Type: histories.OK, Value: json.RawMessage(`{"a":"<","b":1}`)}, 0, ""},
		{`{"type":"ok","value":{"a":1,"a":2}}`, histories.Op{}, 0, `value: member "a" appears twice`},
		{`{"type":"maybe"}`, histories.Op{}, 0, "neither ok nor fail"},
		{`{"type":"ok","lamport":"x"}`, histories.Op{}, 0, "field lamport"},
		{`<html>`, histories.Op{}, 0, "answer"},
	} {
		op := histories.Op{Value: json.RawMessage("5")}
		after, err := CompleteOp(&op, []byte(c.answer))
		switch {
		case c.err != "":
			if err == nil || !strings.Contains(err.Error(), c.err) {
				t.Errorf("%s: error %v, want %q", c.answer, err, c.err)
			}
		case err != nil || after != c.after || !reflect.DeepEqual(op, c.want):
			t.Errorf("%s: %+v %d %v, want %+v %d", c.answer, op, after, err, c.want, c.after)
		}
	}
}
