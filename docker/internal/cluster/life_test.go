package cluster

import (
	"context"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/torture-harness/torture/histories"
)

// After a failed start, nothing waits for the end of the process, or copies its output.
func TestStartFails(t *testing.T) {
	left := make(chan string, 2)
	cl := fakeCluster(t, func(w http.ResponseWriter, r *http.Request) {
		switch {
		case strings.HasSuffix(r.URL.Path, "/attach"):
			conn, rw, err := http.NewResponseController(w).Hijack()
			if err != nil {
				t.Error(err)
				return
			}
			io.WriteString(conn, "HTTP/1.1 101 UPGRADED\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n")
			go func() {
				io.Copy(io.Discard, rw)
				left <- "attach"
			}()
		case strings.HasSuffix(r.URL.Path, "/wait"):
			http.NewResponseController(w).Flush()
			<-r.Context().Done()
			left <- "wait"
		case strings.HasSuffix(r.URL.Path, "/start"):
			http.Error(w, `{"message":"not now"}`, http.StatusInternalServerError)
		}
	}, nil)
	m := cl.ByName["n1"]
	m.state = Down
	if err := m.Start(t.Context()); err == nil || !strings.Contains(err.Error(), "not now") {
		t.Errorf("start: %v", err)
	}
	if m.Life() != 1 || m.State() != Down {
		t.Errorf("life %d, state %v after a start that failed", m.Life(), m.State())
	}
	for range 2 {
		select {
		case <-left:
		case <-time.After(10 * time.Second):
			t.Fatal("a request about the failed process is still open")
		}
	}
}

// A start also fails if the output of the process cannot be read.
func TestStartUnfollowed(t *testing.T) {
	cl := fakeCluster(t, nil, nil)
	m := cl.ByName["n1"]
	m.state = Down
	if err := m.Start(t.Context()); err == nil || m.Life() != 1 {
		t.Errorf("start: %v, life %d", err, m.Life())
	}
}

// The output of a container that never ran has no end. Close does not spend all its time
// on waiting for it.
func TestLogWithoutEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := &Cluster{}
		cl.logsContext, cl.closeLogs = context.WithCancel(t.Context())
		cl.logs.Go(func() { <-cl.logsContext.Done() })
		ctx, cancel := context.WithTimeout(t.Context(), closeTimeout)
		defer cancel()
		if cl.awaitLogs(ctx); ctx.Err() != nil {
			t.Errorf("awaitLogs did not return within %v", closeTimeout)
		}
	})
}

func TestCrashKindsOfForeignNodes(t *testing.T) {
	for _, c := range []struct {
		code          int
		planned, want string
	}{{1, "", "exit 1"}, {137, "", histories.CrashExternal}, {137, "kill", "kill"}} {
		if got := new(ForeignNode).crashKind(1, c.code, c.planned); got != c.want {
			t.Errorf("exit code %d, planned %q: the crash is %q, want %q", c.code, c.planned, got, c.want)
		}
	}
}
