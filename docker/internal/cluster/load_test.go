package cluster

import (
	"testing"
	"time"

	"github.com/torture-harness/torture/docker/agent"
	"github.com/torture-harness/torture/histories"
)

// The load that one agent measures is recorded for the whole cluster.
func TestLoad(t *testing.T) {
	want := histories.Load{Ready: 9.5, Processors: 2, For: time.Second, Wait: time.Second} // no wait of this process counts for so long
	cl := fakeCluster(t, nil, func(node string, r agent.Request) agent.Response {
		if node != "n1" || r.Load != time.Second {
			t.Errorf("%s is asked %+v", node, r)
		}
		return agent.Response{Load: (*agent.Load)(&want)}
	})
	cl.Working.Go(func() { cl.recordLoad(time.Second) })
	op, ok, err := cl.Wait(t.Context(), cl.Now().Add(time.Minute))
	if err != nil || !ok || op.Process != histories.World || op.F != histories.LoadRecord {
		t.Fatalf("got %v, %v, %v; want a load", op, ok, err)
	}
	if got, err := histories.Decode[histories.Load](op); err != nil || got != want {
		t.Errorf("got %+v, %v; want %+v", got, err, want)
	}
}
