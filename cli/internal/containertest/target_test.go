//go:build unix

package containertest

import (
	"bytes"
	"context"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/docker/docker/api/types/container"

	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/histories/store"
)

// clusterRun starts a run in containers, and waits until clients have sent
// operations.
func clusterRun(t *testing.T, store string, env []string, args ...string) (p *clitest.Command, dir string) {
	t.Helper()
	program, err := clitest.Static()
	if err != nil {
		t.Fatal(err)
	}
	args = append([]string{"run", "total", "--world", "docker", "--nodes", "3", "--recovery", "2s", "--timeout", "500ms", "--seed", "1", "--store", store}, args...)
	p = clitest.Start(t, program, env, args...)
	clitest.Eventually(t, "clients are at work", func() bool {
		if files, _ := filepath.Glob(filepath.Join(store, "*", "history.jsonl")); len(files) == 1 {
			dir = filepath.Dir(files[0])
			return bytes.Count([]byte(clitest.Read(t, files[0])), []byte(`"type":"ok"`)) > 20
		}
		return false
	})
	t.Cleanup(func() { clitest.Run(t, "clean", dir) })
	return p, dir
}

// checkable fails the test unless the run's directory opens and can be judged again.
func checkable(t *testing.T, dir string) {
	t.Helper()
	opened, err := store.Open(dir)
	if err != nil || opened.History.Len() < 20 {
		t.Fatalf("opened: %+v, %v", opened, err)
	}
	d := clitest.Run(t, "check", dir)
	d.Want(t, d.Code, "run     "+dir)
	if d.Code >= clitest.ExitUsage {
		t.Errorf("check: exit %d\n%s", d.Code, d)
	}
}

func TestContainers(t *testing.T) {
	cli := clitest.Engine(t)
	p, dir := clusterRun(t, t.TempDir(), nil, "--nemesis", "none", "--time-limit", "5s")
	p.Wait(t).Want(t, clitest.ExitValid, "VALID  total/broadcast  docker", "total in containers, seed 1: 3 nodes, 6 clients, faults: none", "run     "+dir)
	clitest.NothingLeft(t, cli, dir)
	for _, node := range []string{"n1", "n2", "n3"} {
		if log := clitest.Read(t, dir, "nodes", node, "log"); log == "" {
			t.Errorf("%s has left no log", node)
		}
	}
	checkable(t, dir)
}

// If the engine disappears during a run, torture reports it and keeps the history.
// Once the engine is back, clean removes what is left.
func TestContainersEngineGone(t *testing.T) {
	cli := clitest.Engine(t)
	proxy := newProxy(t, cli.DaemonHost())
	p, dir := clusterRun(t, t.TempDir(), []string{"DOCKER_HOST=unix://" + proxy.path}, "--nemesis", "none", "--time-limit", "1h")
	proxy.close()
	p.Wait(t).Want(t, clitest.ExitFailed, "torture failed: ", "docker engine at unix://"+proxy.path+" is gone", "UNKNOWN", "run     "+dir)
	if result := clitest.Read(t, dir, "result.json"); !strings.Contains(result, "is gone") {
		t.Errorf("result.json does not say why the run ended: %.500s", result)
	}
	checkable(t, dir)
	clitest.Run(t, "clean", dir).Want(t, clitest.ExitValid, "removed 7 containers, 1 networks")
	clitest.NothingLeft(t, cli, dir)
}

// If something else changes a container, the run ends at once and names the change.
// It does not blame a node.
func TestContainersDisturbed(t *testing.T) {
	cli := clitest.Engine(t)
	for name, c := range map[string]struct {
		do   func(ctx context.Context, id string) error
		want string
	}{
		"killed":  {func(ctx context.Context, id string) error { return cli.ContainerKill(ctx, id, "KILL") }, "n2 was ended from outside, with exit code 137"},
		"stopped": {func(ctx context.Context, id string) error { return cli.ContainerStop(ctx, id, container.StopOptions{}) }, "n2 was ended from outside, with exit code 0"},
		"paused":  {cli.ContainerPause, "n2 was paused"},
	} {
		t.Run(name, func(t *testing.T) {
			p, dir := clusterRun(t, t.TempDir(), nil, "--nemesis", "none", "--time-limit", "1h")
			filter := clitest.FilterOfRun(dir)
			filter.Add("label", "torture.role=node")
			filter.Add("name", "n2")
			found, err := cli.ContainerList(t.Context(), container.ListOptions{Filters: filter})
			if err != nil || len(found) != 1 {
				t.Fatalf("containers of n2: %v, %v", found, err)
			}
			if err := c.do(t.Context(), found[0].ID); err != nil {
				t.Fatal(err)
			}
			p.Wait(t).Want(t, clitest.ExitUnknown, "UNKNOWN", "the run was disturbed: "+c.want)
			clitest.NothingLeft(t, cli, dir)
			checkable(t, dir)
			clitest.Run(t, "check", dir).Want(t, clitest.ExitUnknown, "UNKNOWN", "the run was disturbed: "+c.want)
		})
	}
}

// If torture is killed, the run's directory still opens, and clean removes the
// cluster.
func TestContainersKilled(t *testing.T) {
	cli := clitest.Engine(t)
	p, dir := clusterRun(t, t.TempDir(), nil, "--nemesis", "partition,kill,pause", "--interval", "1s", "--time-limit", "1h")
	if err := syscall.Kill(clitest.Child(t, p.Process.Pid), syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	p.Wait(t).Want(t, clitest.ExitFailed, "torture failed: it crashed", "torture clean "+dir)
	checkable(t, dir)
	clitest.Run(t, "clean", dir).Want(t, clitest.ExitValid, "removed 7 containers, 1 networks")
	clitest.NothingLeft(t, cli, dir)
	clitest.Run(t, "clean", dir).Want(t, clitest.ExitValid, "removed 0 containers, 0 networks, 0 volumes")
}

// After Ctrl-C, torture cures the faults, removes the cluster and judges the history
// so far.
func TestContainersInterrupted(t *testing.T) {
	cli := clitest.Engine(t)
	p, dir := clusterRun(t, t.TempDir(), nil, "--nemesis", "partition,pause", "--interval", "1s", "--time-limit", "1h")
	if err := p.Process.Signal(syscall.SIGINT); err != nil {
		t.Fatal(err)
	}
	d := p.Wait(t)
	d.Want(t, d.Code, "interrupted: ", "run     "+dir)
	if d.Code >= clitest.ExitUsage {
		t.Errorf("exit %d\n%s", d.Code, d)
	}
	clitest.NothingLeft(t, cli, dir)
	if opened, err := store.Open(dir); err != nil || !opened.Complete {
		t.Errorf("opened: %+v, %v", opened, err)
	}
	checkable(t, dir)
}

// After a second Ctrl-C, torture exits at once and says what is left.
func TestContainersInterruptedTwice(t *testing.T) {
	cli := clitest.Engine(t)
	slow := (&faultyEngine{wrong: "hang", only: http.MethodDelete, forGood: true}).start(t) // so that there is time to ask again
	p, dir := clusterRun(t, t.TempDir(), []string{"DOCKER_HOST=unix://" + slow.path}, "--nemesis", "none", "--time-limit", "1h")
	clitest.Eventually(t, "it leaves at once", func() bool {
		_ = p.Process.Signal(syscall.SIGTERM)
		return clitest.Zombie(t, p.Process.Pid)
	})
	p.Wait(t).Want(t, clitest.ExitFailed, "interrupted: ", "interrupted twice: torture exits at once; "+p.Path+" clean "+dir)
	checkable(t, dir)
	clitest.Run(t, "clean", dir).Want(t, clitest.ExitValid, "removed")
	clitest.NothingLeft(t, cli, dir)
}

// A schedule from the simulator also fails in containers. Its fault cuts off the
// leader, whichever node that is there. The simulated service times do not apply.
func TestReplayInContainers(t *testing.T) {
	cli := clitest.Engine(t)
	program, err := clitest.Static()
	if err != nil {
		t.Fatal(err)
	}
	store := t.TempDir()
	schedule := filepath.Join(store, "schedule.jsonl")
	lines := `{"schedule":1,"run":{"target":"raft","bug":"ack-before-commit","seed":5,"nodes":5,"service-time":1000,"schedule":true,"end":2500000000,"reigns":[{"from":1000000000,"leaders":["n4"]}]}}
{"time":"1.1s","process":"nemesis/partition","f":"inject","value":{"id":"cut","kind":"partition","targets":["n4"],"params":{"drop":{"n1":["n4"],"n2":["n4"],"n3":["n4"],"n4":["n1","n2","n3","n5"],"n5":["n4"]}}}}
{"time":"1.6s","process":0,"f":"write","value":610,"key":"k1","node":"n4"}
{"time":"1.7s","process":1,"f":"read","key":"k1","node":"n1"}
`
	if err := os.WriteFile(schedule, []byte(lines), 0o666); err != nil {
		t.Fatal(err)
	}
	got := clitest.Run(t, "replay", schedule, "--world", "docker", "--binary", program, "--store", store)
	if got.Code != clitest.ExitInvalid || !strings.Contains(got.Stdout, "stale-read: k1: ") {
		t.Errorf("want an invalid run: exit %d\n%s", got.Code, got)
	}
	dirs, _ := filepath.Glob(filepath.Join(store, "*-raft-docker-5"))
	if len(dirs) != 1 {
		t.Fatalf("the store has %v: want one run", dirs)
	}
	clitest.NothingLeft(t, cli, dirs[0])
}

// In the simulator a restarted node answers at once. In containers the replay waits
// until it does.
func TestReplayInContainersWaitsForCures(t *testing.T) {
	cli := clitest.Engine(t)
	program, err := clitest.Static()
	if err != nil {
		t.Fatal(err)
	}
	store := t.TempDir()
	schedule := filepath.Join(store, "schedule.jsonl")
	lines := `{"schedule":1,"run":{"target":"primary","seed":6,"nodes":3,"schedule":true,"end":700000000,"done":[{"f":"cure","fault":"k","at":600000000}]}}
{"time":"300ms","process":"nemesis/kill","f":"inject","value":{"id":"k","kind":"kill","targets":["n2"]}}
{"time":"600ms","process":"nemesis/kill","f":"cure","value":{"id":"k","kind":"kill"}}
{"time":"601ms","process":0,"f":"read","key":"k1","node":"n2"}
`
	if err := os.WriteFile(schedule, []byte(lines), 0o666); err != nil {
		t.Fatal(err)
	}
	got := clitest.Run(t, "replay", schedule, "--world", "docker", "--binary", program, "--store", store)
	dirs, _ := filepath.Glob(filepath.Join(store, "*-primary-docker-6"))
	if len(dirs) != 1 {
		t.Fatalf("the store has %v: want one run\n%s", dirs, got)
	}
	clitest.NothingLeft(t, cli, dirs[0])
	history := clitest.Read(t, dirs[0], "history.jsonl")
	if !strings.Contains(history, `"type":"ok","f":"read"`) {
		t.Errorf("the read is not answered: exit %d\n%s\n%s", got.Code, got, history)
	}
}

// A proxy is a second address of the engine that can disappear.
type proxy struct {
	path     string
	listener net.Listener
	mu       sync.Mutex
	conns    []net.Conn
	gone     bool
}

func newProxy(t *testing.T, host string) *proxy {
	t.Helper()
	scheme, address, _ := strings.Cut(host, "://")
	dir, err := os.MkdirTemp("", "torture") // a socket's path must be short
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	p := &proxy{path: filepath.Join(dir, "docker.sock")}
	if p.listener, err = net.Listen("unix", p.path); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.close)
	go func() {
		for {
			near, err := p.listener.Accept()
			if err != nil {
				return
			}
			p.join(near, scheme, address)
		}
	}()
	return p
}

// join copies data between the connection near and the engine, in both directions.
func (p *proxy) join(near net.Conn, scheme, address string) {
	far, err := net.DialTimeout(scheme, address, 10*time.Second)
	if err != nil {
		near.Close()
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.conns = append(p.conns, near, far)
	if p.gone {
		near.Close()
		far.Close()
		return
	}
	carry := func(to, from net.Conn) {
		_, _ = io.Copy(to, from)
		if half, ok := to.(interface{ CloseWrite() error }); ok {
			_ = half.CloseWrite()
		}
	}
	go carry(far, near)
	go carry(near, far)
}

func (p *proxy) close() {
	p.listener.Close()
	p.mu.Lock()
	defer p.mu.Unlock()
	p.gone = true
	for _, c := range p.conns {
		c.Close()
	}
}
