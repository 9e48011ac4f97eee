package cluster

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
	"go.uber.org/zap/zaptest/observer"

	"github.com/torture-harness/torture/docker/internal/agent"
	"github.com/torture-harness/torture/docker/internal/control"
	"github.com/torture-harness/torture/docker/internal/host/wire"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/runclock"
)

// The run's loop passes on an operation without the timestamp that it has recorded.
func TestRequestFollowsInvocation(t *testing.T) {
	cl := fakeCluster(t, nil, nil)
	var received atomic.Uint64
	node := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var op wire.Operation
		_ = json.NewDecoder(r.Body).Decode(&op)
		received.Store(op.Lamport)
	}))
	defer node.Close()
	cl.Config.Timeout, cl.Members[0].Address = time.Minute, node.Listener.Addr().String()
	recorded := cl.clock.Stamp()
	cl.Members[0].Guest.Invoke(t.Context(), histories.Op{F: "read"})
	if got := received.Load(); got < recorded {
		t.Errorf("the request has the Lamport time %d, its invocation %d", got, recorded)
	}
}

func TestAgentOfAnotherBuildIsRefused(t *testing.T) {
	for _, answer := range []agent.Response{{Error: "unknown request"}, {Control: string(histories.Encode(control.Response{Time: runclock.Read()}))}} {
		cl := fakeCluster(t, nil, func(string, agent.Request) agent.Response { return answer })
		err := cl.engineClock.measure(t.Context())
		if err != errOtherAgent {
			t.Errorf("%+v: got %v", answer, err)
		}
	}
}

// Copied files are older than all that nodes write, and the user learns of a jump.
func TestEngineClockBehind(t *testing.T) {
	var lag atomic.Int64
	lag.Store(int64(time.Hour))
	cl := fakeCluster(t, nil, func(string, agent.Request) agent.Response {
		r := runclock.Read()
		r.Wall -= lag.Load()
		return agent.Response{Control: string(histories.Encode(control.Response{Time: r, Version: control.Version}))}
	})
	if err := cl.engineClock.measure(t.Context()); err != nil {
		t.Fatal(err)
	}
	if copied, now := cl.Storage.CopyTime(), time.Now().Add(-time.Hour); !copied.Before(now) {
		t.Errorf("copied files are dated %v, and the engine's time is %v", copied, now)
	}
	lag.Add(int64(time.Minute))
	core, warnings := observer.New(zap.WarnLevel)
	cl.Log = zap.New(core, zap.Hooks(func(zapcore.Entry) error {
		cl.cancel()
		return nil
	}))
	defer time.AfterFunc(time.Minute, cl.cancel).Stop()
	cl.engineClock.reportJumps(time.Millisecond)
	if all := warnings.All(); len(all) == 0 || all[0].ContextMap()["by"] != "-1m0s" {
		t.Errorf("warnings %v, want one about the jump", all)
	}
	if op, _ := cl.Out.Take(); op.F != runclock.JumpRecord || string(op.Value) != `{"by":-60000000000}` {
		t.Errorf("recorded %+v, want the jump", op)
	}
}
