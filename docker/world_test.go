package docker

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/docker/docker/api/types/container"
	"go.uber.org/zap/zaptest"

	"github.com/torture-harness/torture/docker/internal/engine"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/nemesis/ledger"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/nemesis"
)

var _ run.World = (*World)(nil)

var withEngine = flag.Bool("docker", os.Getenv("TORTURE_DOCKER") == "1", "run the tests that need a docker engine")

// runPrefix begins the ids of these tests' runs.
var runPrefix = fmt.Sprintf("test-%d-", os.Getpid())

// needsEngine skips the test unless tests with a Docker engine were requested.
func needsEngine(t testing.TB) {
	t.Helper()
	if !*withEngine {
		t.Skip("needs a docker engine: go test ./docker -docker, or TORTURE_DOCKER=1")
	}
	if _, err := Available(t.Context()); err != nil {
		t.Fatal(err) // the tests were requested, so do not skip them
	}
}

// testnode builds internal/testnode once, and returns the path of the executable.
var testnode = sync.OnceValues(func() (string, error) {
	dir, err := os.MkdirTemp("", "torture-testnode-*")
	if err != nil {
		return "", err
	}
	built = dir
	path := filepath.Join(dir, "testnode")
	cmd := exec.Command("go", "build", "-ldflags=-s -w", "-o", path, "./internal/testnode")
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0", "GOOS=linux")
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("%w: %s", err, out)
	}
	return path, nil
})

// built is the directory with the result of testnode, or "".
var built string

func TestMain(m *testing.M) {
	flag.Parse()
	if dir := os.Getenv("TORTURE_TEST_ABANDON"); dir != "" {
		startAndWait(dir)
	}
	code := m.Run()
	if built != "" {
		os.RemoveAll(built)
	}
	os.Exit(code)
}

// config returns the configuration of a cluster of n nodes for a test.
func config(t testing.TB, n int) Config {
	t.Helper()
	needsEngine(t)
	binary, err := testnode()
	if err != nil {
		t.Fatal(err)
	}
	cfg := Config{
		RunID: runPrefix + strings.NewReplacer("/", "-", " ", "-").Replace(t.Name()), Dir: t.TempDir(),
		Target: "register", Binary: binary, Primary: "leader", Members: "members", Log: zaptest.NewLogger(t),
	}
	for i := range n {
		cfg.Nodes = append(cfg.Nodes, fmt.Sprintf("n%d", i+1))
	}
	return cfg
}

// start starts a cluster. At the end of the test, the cluster is removed, and leftovers
// make the test fail.
func start(t testing.TB, cfg Config) *driver {
	t.Helper()
	w, err := New(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := w.Close(); err != nil {
			t.Error(err)
		}
		leftovers(t, cfg.RunID)
	})
	return &driver{t: t, w: w}
}

// leftovers makes the test fail if the Docker engine still has objects of the run.
func leftovers(t testing.TB, runID string) {
	t.Helper()
	for _, what := range []string{"container ls -a", "network ls", "volume ls"} {
		args := append(strings.Fields(what), "-q", "--filter", "label="+engine.LabelRun+"="+runID)
		out, err := exec.Command("docker", args...).CombinedOutput()
		if errors.Is(err, exec.ErrNotFound) {
			return
		}
		if err != nil || len(out) > 0 {
			t.Errorf("docker %s: %s %v, want nothing", what, out, err)
		}
	}
}

// A driver uses a world as the run's loop does, and keeps the history.
type driver struct {
	t       testing.TB
	w       *World
	history []histories.Op
	process histories.Process
	asks    nemesis.Fault // the latest that requires administrative operations
}

// at makes d report errors to t, the test of a part.
func (d *driver) at(t testing.TB) *driver {
	d.t = t
	return d
}

// next returns the first op in the history, from index from on, for which match is true.
// It waits for new ones.
func (d *driver) next(from int, what string, match func(histories.Op) bool) histories.Op {
	d.t.Helper()
	deadline := d.w.Now().Add(40 * time.Second)
	for i := from; ; i++ {
		for i >= len(d.history) {
			op, ok, err := d.w.Wait(d.t.Context(), deadline)
			if err != nil {
				d.t.Fatalf("waiting for %s: %v", what, err)
			}
			if !ok {
				d.t.Fatalf("timeout: no %s", what)
			}
			d.history = append(d.history, op)
		}
		if match(d.history[i]) {
			return d.history[i]
		}
	}
}

// do performs one operation as a new client, and returns its completion.
func (d *driver) do(node, f string, value any) histories.Op {
	d.t.Helper()
	d.process++
	op := histories.Op{Process: d.process, Type: histories.Invoke, F: f, Value: histories.Encode(value), Node: node}
	d.w.Stamp(&op)
	from := len(d.history)
	d.w.Invoke(op)
	done := d.next(from, "completion of "+f, func(o histories.Op) bool { return o.Process == op.Process })
	if done.Lamport <= op.Lamport || done.F != f {
		d.t.Errorf("%s: completion %+v does not come after invocation %+v", f, done, op)
	}
	return done
}

// nemesis performs an injection or a cure, and returns its evidence and its completion.
func (d *driver) nemesis(op histories.Op) (nemesis.Evidence, histories.Op) {
	d.t.Helper()
	from := len(d.history)
	d.w.Stamp(&op)
	d.w.Invoke(op)
	d.requestAdmin(op)
	done := d.next(from, "completion of "+op.F, func(o histories.Op) bool { return o.Process == op.Process && o.F == op.F })
	var e nemesis.Evidence
	if done.Type != histories.Fail {
		var err error
		if e, err = histories.Decode[nemesis.Evidence](done); err != nil {
			d.t.Fatal(err)
		}
	}
	return e, done
}

// requestAdmin asks for what the fault of op wants, if that is for nodes to grant.
func (d *driver) requestAdmin(op histories.Op) {
	d.t.Helper()
	f, err := nemesis.Decode(op)
	if err != nil || !f.Kind.Petitions() {
		return
	}
	if op.F == histories.Inject {
		d.asks = f
	}
	for _, victim := range d.asks.Targets {
		do, undo, value := d.asks.Params.F, d.asks.Params.Undo, d.asks.Params.Value
		if f.Kind == nemesis.Membership {
			do, undo, value = "leave", "join", histories.Encode(victim)
		}
		ask := histories.Op{
			Process: nemesis.Administrator, Type: histories.Invoke, F: do, Node: ledger.Contact(d.w.Roles(), d.w.cluster.Config.Primary, victim, d.w.cluster.Runs), Value: value,
			Ext: map[string]json.RawMessage{"fault": histories.Encode(f.ID)},
		}
		if op.F == histories.Cure {
			ask.F = undo
		}
		d.w.Stamp(&ask)
		d.w.Invoke(ask)
	}
}

// inject performs an injection, and expects that it is verified.
func (d *driver) inject(f nemesis.Fault) nemesis.Evidence {
	d.t.Helper()
	e, done := d.nemesis(nemesis.InjectOp(f))
	if !e.Verified || done.Type != histories.OK {
		d.t.Errorf("inject %s: %s %s: %+v", f.ID, done.Type, done.Error, e)
	}
	return e
}

// cure performs a cure, and expects that it is verified.
func (d *driver) cure(f nemesis.Fault) nemesis.Evidence {
	d.t.Helper()
	e, done := d.nemesis(nemesis.CureOp(f))
	if !e.Verified || done.Type != histories.OK {
		d.t.Errorf("cure %s: %s %s: %+v", f.ID, done.Type, done.Error, e)
	}
	return e
}

// record waits for a record of process with the name f, from index from of the history
// on.
func (d *driver) record(from int, process, f string) histories.Op {
	d.t.Helper()
	return d.next(from, process+"'s "+f, func(o histories.Op) bool { return o.Process.String() == process && o.F == f })
}

// startAndWait starts a cluster and then waits until the process is killed.
func startAndWait(dir string) {
	w, err := New(context.Background(), Config{
		RunID: os.Getenv("TORTURE_TEST_RUN"), Dir: dir, Nodes: []string{"n1", "n2"},
		Target: "register", Binary: os.Getenv("TORTURE_TEST_BINARY"),
	})
	if err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	_ = w
	fmt.Println("up")
	select {}
}

// A container that a user made from torture's image has the image's labels, but cleaning
// does not remove it.
func TestOthersAreLeftAlone(t *testing.T) {
	d := start(t, config(t, 1))
	foreign, err := d.w.cluster.Engine.ContainerCreate(t.Context(), &container.Config{Image: d.w.cluster.Image, Cmd: []string{"help"}}, nil, nil, nil, "")
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := d.w.cluster.Engine.ContainerRemove(context.Background(), foreign.ID, container.RemoveOptions{}); err != nil {
			t.Error(err)
		}
	}()
	found, err := d.w.cluster.Engine.ContainerList(t.Context(), container.ListOptions{All: true, Filters: engine.RunFilter("")})
	if err != nil {
		t.Fatal(err)
	}
	ids := map[string]bool{}
	for _, c := range found {
		ids[c.ID] = true
	}
	m := d.w.cluster.Members[0]
	if ids[foreign.ID] || !ids[m.NodeID] || !ids[m.AgentID] {
		t.Errorf("clean would remove %v: want %s and %s, and not %s", ids, m.NodeID, m.AgentID, foreign.ID)
	}
}
