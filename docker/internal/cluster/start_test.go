package cluster

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/network"
	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"github.com/torture-harness/torture/docker/internal/engine"
	"github.com/torture-harness/torture/internal/testaid/short"
)

// If the Docker engine stops answering during a start, the start fails in time.
func TestEngineThatHangs(t *testing.T) {
	short.Skip(t, "the build of a node")
	program := filepath.Join(t.TempDir(), "testnode")
	build := exec.Command("go", "build", "-ldflags=-s -w", "-o", program, "../testnode")
	build.Env = append(os.Environ(), "CGO_ENABLED=0", "GOOS=linux")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	for name, hangs := range map[string]string{"at the image": "/images/", "at the network": "/networks/create", "at the containers": "/containers/create"} {
		t.Run(name, func(t *testing.T) {
			cl := fakeCluster(t, func(w http.ResponseWriter, r *http.Request) {
				switch {
				case strings.Contains(r.URL.Path, hangs):
					_, _ = io.Copy(io.Discard, r.Body) // otherwise the server does not notice when the client disconnects
					<-r.Context().Done()
				case strings.HasSuffix(r.URL.Path, "/attach"):
					conn, _, err := http.NewResponseController(w).Hijack()
					if err != nil {
						t.Error(err)
						return
					}
					t.Cleanup(func() { conn.Close() })
					_, _ = io.WriteString(conn, "HTTP/1.1 101 UPGRADED\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n")
				case r.Method == http.MethodGet:
					_, _ = io.WriteString(w, "{}")
				default:
					w.WriteHeader(http.StatusCreated)
					_, _ = io.WriteString(w, `{"Id":"x"}`)
				}
			}, nil)
			cl.Config.Binary, cl.upTimeout = program, 50*time.Millisecond
			err := cl.prepareAndStart(t.Context(), func(ctx context.Context) error { return cl.startNodes(ctx, context.Context.Err) })
			if err == nil || !strings.Contains(err.Error(), "not up after 50ms") {
				t.Errorf("error %v, want one with the timeout", err)
			}
		})
	}
}

// If another run removes the image before it has a container, the image is created again.
func TestImageVanishes(t *testing.T) {
	var imported, created atomic.Int32
	cl := fakeCluster(t, func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		switch {
		case strings.HasSuffix(r.URL.Path, "/images/create"):
			imported.Add(1)
			_, _ = io.WriteString(w, `{}`)
		case strings.HasSuffix(r.URL.Path, "/images/json"):
			_, _ = io.WriteString(w, `[]`)
		case strings.HasSuffix(r.URL.Path, "/containers/create") && created.Add(1) > 1:
			http.Error(w, `{"message":"enough"}`, http.StatusInternalServerError)
		default:
			http.Error(w, `{"message":"no such image"}`, http.StatusNotFound)
		}
	}, nil)
	err := cl.openLifeline(t.Context(), []engine.File{{Name: "torture"}})
	if err == nil || !strings.Contains(err.Error(), "enough") || imported.Load() != 2 {
		t.Errorf("%v; imported %d times, want 2", err, imported.Load())
	}
}

// An engine may enable IPv6 by default, over which peers would cross a partition.
func TestNetworkHasNoIPv6(t *testing.T) {
	var asked network.CreateRequest
	cl := fakeCluster(t, func(w http.ResponseWriter, r *http.Request) {
		if err := json.NewDecoder(r.Body).Decode(&asked); err != nil {
			t.Error(err)
		}
		fmt.Fprint(w, `{"Id":"x"}`)
	}, nil)
	if err := cl.Networks.createAll(t.Context()); err != nil || asked.EnableIPv6 == nil || *asked.EnableIPv6 {
		t.Errorf("EnableIPv6 is %v: %v", asked.EnableIPv6, err)
	}
}

// engineCreating returns a Docker engine that can only create containers, each with the given
// warnings. It calls asked with the settings of each container.
func engineCreating(t *testing.T, warnings []string, asked func(container.HostConfig)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if !strings.HasSuffix(r.URL.Path, "/containers/create") {
			http.NotFound(w, r)
			return
		}
		var body struct{ HostConfig container.HostConfig }
		if err := json.NewDecoder(r.Body).Decode(&body); err != nil {
			t.Error(err)
		}
		asked(body.HostConfig)
		w.WriteHeader(http.StatusCreated)
		_ = json.NewEncoder(w).Encode(container.CreateResponse{ID: "x", Warnings: warnings})
	}
}

// If the Docker engine does not enforce a limit, no node starts.
func TestDiscardedLimit(t *testing.T) {
	for warning, discards := range map[string]bool{
		"Your kernel does not support CPU CFS scheduler. CPU period/quota discarded.":                                           true,
		"Your kernel does not support CPU cfs quota or the cgroup is not mounted. Quota discarded.":                             true,
		"Your kernel does not support memory limit capabilities or the cgroup is not mounted. Limitation discarded.":            true,
		"Your kernel does not support cgroup namespaces.  Cgroup namespace setting discarded.":                                  false,
		"The requested image's platform (linux/arm64) does not match the detected host platform (linux/amd64) and none was set": false,
	} {
		var quota int64
		cl := fakeCluster(t, engineCreating(t, []string{warning}, func(h container.HostConfig) { quota = h.CPUQuota }), nil)
		core, logged := observer.New(zap.WarnLevel)
		cl.Log, cl.Config.CPUs = zap.New(core), 0.5
		err := cl.ByName["n1"].startNode(t.Context())
		if quota != 5000 {
			t.Errorf("half a processor: quota %d µs, want 5000 of 10000", quota)
		}
		if err == nil {
			t.Fatal("the node started, but the engine cannot start containers")
		}
		if got := strings.Contains(err.Error(), warning) && strings.Contains(err.Error(), "--cpus"); got != discards {
			t.Errorf("%q: error %v, want one about the limit: %v", warning, err, discards)
		}
		if noted := logged.FilterField(zap.String("warning", warning)).Len() > 0; noted == discards {
			t.Errorf("%q: logged %v, want %v", warning, noted, !discards)
		}
	}
}

// SELinux confines nodes, but not agents, which need the kernel's packet filter.
func TestConfinement(t *testing.T) {
	var asked container.HostConfig
	cl := fakeCluster(t, engineCreating(t, nil, func(h container.HostConfig) { asked = h }), nil)
	m := cl.ByName["n1"]
	for _, c := range []struct {
		what  string
		bring func(context.Context) error
		free  bool
	}{{"node", m.startNode, false}, {"agent", m.startAgent, true}} {
		if err := c.bring(t.Context()); err == nil {
			t.Fatalf("the %s started, but the engine cannot start containers", c.what)
		}
		if free := slices.Contains(asked.SecurityOpt, "label=disable"); free != c.free || !slices.Contains(asked.SecurityOpt, "no-new-privileges") {
			t.Errorf("the %s has security options %v, want label=disable: %v", c.what, asked.SecurityOpt, c.free)
		}
	}
}
