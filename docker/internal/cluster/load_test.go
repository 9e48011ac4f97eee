package cluster

import (
	"context"
	"io"
	"net/http"
	"testing"
	"time"

	"github.com/torture-harness/torture/docker/internal/agent"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/overload"
)

// The load that one agent measures is recorded for the whole cluster, with the longer of its wait and that of this process.
func TestLoad(t *testing.T) {
	const ms = time.Millisecond
	engine := func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, `{"MemTotal": 3000}`) }
	for _, c := range []struct{ agent, own, want time.Duration }{{20 * ms, ms, 20 * ms}, {ms, 30 * ms, 30 * ms}} {
		t.Run(c.want.String(), func(t *testing.T) {
			cl := fakeCluster(t, engine, func(node string, r agent.Request) agent.Response {
				if node != "n1" || r.Load != time.Second {
					t.Errorf("%s is asked %+v", node, r)
				}
				return agent.Response{Load: &agent.Load{Ready: 9.5, Processors: 2, For: time.Second, Wait: c.agent}}
			})
			cl.Working.Go(func() {
				cl.recordLoad(time.Second, func(context.Context, time.Duration, func()) time.Duration { return c.own })
			})
			op, ok, err := cl.Wait(t.Context(), cl.Now().Add(time.Minute))
			if err != nil || !ok || op.Process != histories.World || op.F != histories.LoadRecord {
				t.Fatalf("got %v, %v, %v; want a load", op, ok, err)
			}
			want := histories.Load{Ready: 9.5, Processors: 2, For: time.Second, Wait: c.want}
			if got, err := histories.Decode[histories.Load](op); err != nil || got != want {
				t.Errorf("got %+v, %v; want %+v", got, err, want)
			}
			if got, _ := histories.Decode[overload.Machine](op); got.MemoryPerNode != 1000 {
				t.Errorf("each of three nodes has %d of 3000 bytes", got.MemoryPerNode)
			}
		})
	}
}
