package docker

import (
	"bufio"
	"context"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/client"

	"github.com/torture-harness/torture/docker/internal/cluster"
	"github.com/torture-harness/torture/docker/internal/engine"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/nemesis"
)

// An agent that acknowledges faults but does nothing is detected by observing the
// victims.
func TestLiar(t *testing.T) {
	cfg := config(t, 3)
	cfg.Sabotage = Liar
	d := start(t, cfg)
	lie := func(f nemesis.Fault) {
		t.Helper()
		if e, done := d.nemesis(nemesis.InjectOp(f)); e.Verified || done.Type != histories.Info {
			t.Errorf("inject %s with an agent that lies: %s: %+v", f.ID, done.Type, e)
		}
	}
	for _, f := range oneOfEach {
		switch f.Kind {
		case nemesis.Loss, nemesis.Delay, nemesis.Duplicate, nemesis.Reorder, nemesis.Bandwidth, nemesis.Client:
			lie(f)
		case nemesis.Partition:
			lie(f)
			d.nemesis(nemesis.CureOp(f)) // otherwise the partition would hide the other faults
		}
	}
}

// An agent without the NET_ADMIN capability reports an error.
func TestPowerless(t *testing.T) {
	cfg := config(t, 3)
	cfg.Sabotage = Powerless
	d := start(t, cfg)
	for _, f := range oneOfEach {
		if f.Kind != nemesis.Partition && f.Kind != nemesis.Delay {
			continue
		}
		e, done := d.nemesis(nemesis.InjectOp(f))
		if e.Verified || done.Type != histories.Info || !strings.Contains(done.Error, "not permitted") {
			t.Errorf("inject %s without NET_ADMIN: %s %s: %+v", f.ID, done.Type, done.Error, e)
		}
	}
}

// Doctor reports which faults work here, and which would not without NET_ADMIN.
func TestDoctor(t *testing.T) {
	cfg := config(t, 1)
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	for _, cfg.Sabotage = range []Sabotage{"", Powerless} {
		d, err := Diagnose(t.Context(), cfg)
		if err != nil {
			t.Fatal(err)
		}
		var kinds []nemesis.Kind
		for _, c := range d.Faults {
			kinds = append(kinds, c.Kind)
			if c.Kind == nemesis.Power && strings.Contains(c.Reason, "/dev/fuse") != (cfg.Sabotage == Powerless) {
				t.Errorf("sabotage %q: %+v", cfg.Sabotage, c)
			}
			_, needy := needs[c.Kind]
			needy = needy || c.Kind == nemesis.Disk || faultkind.Of(c.Kind).Connections
			if want := cfg.Sabotage == "" || !needy; c.OK != want || !c.OK && c.Reason == "" {
				t.Errorf("sabotage %q: %+v, want %v", cfg.Sabotage, c, want)
			}
		}
		if len(kinds) != len(nemesis.Kinds)+len(nemesis.RealKinds) {
			t.Errorf("Doctor reports only kinds %v", kinds)
		}
		// Refusals tries only what has not worked for Diagnose. Its own trial would find no NET_ADMIN.
		refused, err := Refusals(t.Context(), Config{Binary: cfg.Binary, Sabotage: Powerless}, []nemesis.Kind{nemesis.Partition, nemesis.Power})
		if err != nil || (refused[nemesis.Partition] != "") != (cfg.Sabotage == Powerless) || refused[nemesis.Power] != "" {
			t.Errorf("sabotage %q: refusals %v, error %v", cfg.Sabotage, refused, err)
		}
	}
	// A trial that fails before it needs FUSE is no refusal.
	broken := Config{Binary: filepath.Join(t.TempDir(), "absent"), Foreign: new(Foreign)}
	if refused, err := Refusals(t.Context(), broken, []nemesis.Kind{nemesis.Power}); err == nil {
		t.Errorf("refusals %v without an executable, want an error", refused)
	}
}

// If a node does not start, the error names the node and its log.
func TestNodeDoesNotStart(t *testing.T) {
	cfg := config(t, 1)
	cfg.Target = "absent"
	w, err := New(t.Context(), cfg)
	if err == nil {
		w.Close()
		t.Fatal("New succeeded, but no node has started")
	}
	if !strings.Contains(err.Error(), "node n1") || !strings.Contains(err.Error(), filepath.Join("n1", "log")) {
		t.Errorf("error %v, want node and log", err)
	}
	if log := read(t, cfg, "n1", "log"); !strings.Contains(log, "target absent does not start") {
		t.Errorf("log of n1: %q, want its last output", log)
	}
	leftovers(t, cfg.RunID)
}

// If nodes never answer, all operations time out, and none counts as successful.
func TestNodesWithoutAnswers(t *testing.T) {
	cfg := config(t, 1)
	cfg.Options.Bug, cfg.Timeout = "mute", 100*time.Millisecond
	d := start(t, cfg)
	for _, f := range []string{"read", "write"} {
		if op := d.do("n1", f, 1); op.Type != histories.Info {
			t.Errorf("%s of a mute node: %+v", f, op)
		}
	}
	if e, done := d.nemesis(nemesis.InjectOp(on(nemesis.Membership, "m", "n1"))); e.Verified || done.Type != histories.Info {
		t.Errorf("membership of a mute group: %+v %+v", done, e)
	}
}

// A cure does not wait for a slow injection. Here a node ignores the request to stop, and
// has an hour for it.
func TestCureFirst(t *testing.T) {
	defer func(d time.Duration) { cluster.StopGrace = d }(cluster.StopGrace)
	cluster.StopGrace = time.Hour
	cfg := config(t, 1)
	cfg.Target = "stubborn"
	d := start(t, cfg)
	f := on(nemesis.Stop, "s", "n1")
	d.w.Invoke(nemesis.InjectOp(f))
	d.cure(f)
	if op := d.do("n1", "read", nil); op.Type != histories.OK {
		t.Errorf("read after the cure: %+v", op)
	}
}

// If an agent dies, its node's faults cannot be cured. The run ends with an error that
// says so.
func TestAgentDies(t *testing.T) {
	d := start(t, config(t, 1))
	if err := d.w.cluster.Engine.ContainerKill(t.Context(), d.w.cluster.ByName["n1"].AgentID, "KILL"); err != nil {
		t.Fatal(err)
	}
	_, _, err := d.w.Wait(t.Context(), d.w.Now().Add(time.Minute))
	if err == nil || !strings.Contains(err.Error(), "the agent of n1 was ended from outside, with exit code 137") {
		t.Errorf("error %v, want one about the end of n1's agent", err)
	}
}

// If the Docker engine stops during a run, the error names the engine.
func TestEngineGone(t *testing.T) {
	cfg := config(t, 1)
	cli, err := engine.Connect()
	if err != nil {
		t.Fatal(err)
	}
	defer cli.Close()
	p := newProxy(t, cli)
	before := os.Getenv("DOCKER_HOST")
	t.Setenv("DOCKER_HOST", "unix://"+p.path)
	w, err := New(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	p.close()
	_, _, err = w.Wait(t.Context(), w.Now().Add(time.Minute))
	if err == nil || !strings.Contains(err.Error(), "docker engine at unix://"+p.path+" is gone") {
		t.Errorf("error %v, want one that says that the engine is gone", err)
	}
	if err := w.Close(); err == nil {
		t.Error("Close succeeded without an engine")
	}
	// Once the engine is back, its objects can be removed.
	os.Setenv("DOCKER_HOST", before)
	if _, err := engine.Remove(t.Context(), cli, cfg.RunID); err != nil {
		t.Error(err)
	}
	leftovers(t, cfg.RunID)
}

// A proxy is a second address of the Docker engine, which a test can close.
type proxy struct {
	path     string
	listener net.Listener
	mu       sync.Mutex
	conns    []net.Conn
}

func newProxy(t *testing.T, cli *client.Client) *proxy {
	t.Helper()
	scheme, address, _ := strings.Cut(cli.DaemonHost(), "://")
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
			far, err := net.Dial(scheme, address)
			if err != nil {
				near.Close()
				continue
			}
			p.mu.Lock()
			p.conns = append(p.conns, near, far)
			p.mu.Unlock()
			go func() { io.Copy(far, near); far.(interface{ CloseWrite() error }).CloseWrite() }()
			go func() { io.Copy(near, far); near.(interface{ CloseWrite() error }).CloseWrite() }()
		}
	}()
	return p
}

func (p *proxy) close() {
	p.listener.Close()
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, c := range p.conns {
		c.Close()
	}
}

// Without a Docker engine, all functions return the same plain error.
func TestNoEngine(t *testing.T) {
	t.Setenv("DOCKER_HOST", "unix:///nonexistent/docker.sock")
	_, err := Available(t.Context())
	if err == nil || !strings.Contains(err.Error(), "no docker engine answers at unix:///nonexistent/docker.sock") {
		t.Errorf("Available: %v", err)
	}
	_, again := New(t.Context(), Config{RunID: "none", Dir: t.TempDir(), Nodes: []string{"n1"}})
	if again == nil || again.Error() != err.Error() {
		t.Errorf("New: %v, want %v", again, err)
	}
	if _, again = Clean(t.Context()); again == nil || again.Error() != err.Error() {
		t.Errorf("Clean: %v, want %v", again, err)
	}
}

// If the harness is killed, its cluster remains. Left distinguishes it from the cluster
// of a run in progress, and cleaning removes it and nothing else.
func TestHarnessKilled(t *testing.T) {
	cfg := config(t, 2)
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(self)
	cmd.Env = append(os.Environ(), "TORTURE_TEST_ABANDON="+cfg.Dir, "TORTURE_TEST_RUN="+cfg.RunID, "TORTURE_TEST_BINARY="+cfg.Binary)
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	line, err := bufio.NewReader(out).ReadString('\n')
	if err != nil || line != "up\n" {
		t.Errorf("output of the harness: %q, %v", line, err)
	}
	// The harness saves records as they arrive, which is shortly after the start.
	eventually(t, "records arrive", func() bool { return strings.Contains(read(t, cfg, "n1", "records.jsonl"), `"started"`) })
	left := func() (underWay bool, things int) {
		r, err := Left(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range slices.Concat(r.Containers, r.Networks, r.Volumes) {
			if strings.HasPrefix(name, containerName(cfg)) {
				things++
			}
		}
		return slices.Contains(r.UnderWay, cfg.RunID), things
	}
	if underWay, things := left(); !underWay || things > 0 {
		t.Errorf("run in progress: %v, leftovers: %d; want true, 0", underWay, things)
	}
	cmd.Process.Kill()
	cmd.Wait()
	eventually(t, "the run is over", func() bool {
		underWay, things := left()
		return !underWay && things == 8
	})

	cli, err := engine.Connect()
	if err != nil {
		t.Fatal(err)
	}
	defer cli.Close()
	image, err := cli.ContainerInspect(t.Context(), containerName(cfg, "n1"))
	if err != nil {
		t.Fatal(err)
	}
	stranger, err := cli.ContainerCreate(t.Context(), &container.Config{Image: image.Image, Labels: map[string]string{"torture-like": "1"}}, nil, nil, nil, "")
	if err != nil {
		t.Fatal(err)
	}
	defer cli.ContainerRemove(context.Background(), stranger.ID, container.RemoveOptions{Force: true})
	r, err := engine.Remove(t.Context(), cli, cfg.RunID)
	if err != nil || len(r.Containers) != 5 || len(r.Networks) != 1 || len(r.Volumes) != 2 {
		t.Errorf("removed %+v, %v; want 5 containers, a network, 2 volumes", r, err)
	}
	leftovers(t, cfg.RunID)
	if _, err := cli.ContainerInspect(t.Context(), stranger.ID); err != nil {
		t.Errorf("container of another user: %v", err)
	}
	if records := read(t, cfg, "n1", "records.jsonl"); !strings.Contains(records, `"started"`) {
		t.Errorf("records of n1 after the harness was killed: %q", records)
	}
}

func containerName(cfg Config, parts ...string) string {
	cl := &cluster.Cluster{Config: cfg}
	return cl.Name(parts...)
}
