package docker

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/torture-harness/torture/docker/internal/cluster"
	"github.com/torture-harness/torture/docker/internal/engine"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/histories/corruption"
	"github.com/torture-harness/torture/internal/histories/diskfault"
	"github.com/torture-harness/torture/internal/histories/logmark"
	"github.com/torture-harness/torture/internal/testaid/stranger/strangertest"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/system"
	clients "github.com/torture-harness/torture/system/program"
	"github.com/torture-harness/torture/targets"
)

func TestMentions(t *testing.T) {
	for text, want := range map[string]bool{
		"n1": true, "n2,n1\n": true, "rabbit@n1": true, "http://n1:2380": true, "server.1=n1.local": true, `["10.0.0.1:80"]`: true,
		"": false, "n10": false, "zn1": false, "n1-old": false, "n1_a": false, "10.0.0.12": false, "110.0.0.1": false, "10a0b0c1": false,
	} {
		if got := mentions(text, []string{"n1", "10.0.0.1"}); got != want {
			t.Errorf("%q: got %v", text, got)
		}
	}
}

// TestForeignMembership runs the commands of internal/testaid/stranger/vault.
func TestForeignMembership(t *testing.T) {
	needsEngine(t)
	t.Parallel()
	executable, image := strangertest.BuildVault(t)
	vault := func(words ...string) system.Command {
		return system.Command{Exec: append([]string{"/vault"}, words...)}
	}
	cluster := func(t *testing.T, change func(*system.Node)) *driver {
		t.Parallel()
		cfg := config(t, 3)
		var s system.System
		for _, name := range cfg.Nodes {
			n := system.Node{
				Name: name, Role: "store", Aliases: []string{"store"}, Image: system.Image{Ref: image}, Env: []string{"STATE=new"},
				Alive:   system.Probe{Send: `{"f":"ping"}`, Want: "pong"},
				Members: &system.Members{List: vault("members"), Remove: vault("leave", "$TORTURE_TARGET"), Add: vault("join", "$TORTURE_TARGET")},
			}
			change(&n)
			s.Nodes = append(s.Nodes, n)
		}
		s, err := Resolve(t.Context(), s, func(string) {})
		if err != nil {
			t.Fatal(err)
		}
		cfg.Members, cfg.Timeout = "", 2*time.Second
		cfg.Foreign = &Foreign{System: s, Workload: "set", First: histories.Op{F: "read"}, Writeback: system.WritebackNone}
		cfg.Foreign.Connect = clients.Connect(system.Program{Command: executable + " client"}, targets.Set(0).Requests, func(node string) (io.WriteCloser, error) {
			return store.Dir(cfg.Dir).NodeFile(node, store.ClientLogName)
		})
		return start(t, cfg)
	}

	t.Run("with-data", func(t *testing.T) {
		d := cluster(t, func(n *system.Node) {
			undo := vault("undrain")
			n.Leader = &system.Probe{Exec: vault("leader").Exec}
			n.Admin = []system.Admin{
				{Name: "drain", Run: vault("drain"), Undo: &undo}, {Name: "refused", Run: vault("nonsense")},
				{Name: "shell", Run: system.Command{Exec: []string{"/bin/sh", "-c", "true"}}}, {Name: "typo", Run: system.Command{Exec: []string{"/vualt"}}},
			}
		})
		d.next(0, "leader", func(op histories.Op) bool { return op.F == histories.SeenRoleRecord })
		foreignRemovals(d)
		foreignMaintenance(d)
		pausesBetweenCommands(d)
	})
	t.Run("empty", func(t *testing.T) {
		d := cluster(t, func(n *system.Node) {
			n.Members.Rejoin = &system.Rejoin{Env: []string{"STATE=existing"}}
			n.FatalLogs = []string{"listening"} // the line of each start
			n.Files = []system.File{{Path: "/data/given", Content: "given"}}
			if n.Name == "n2" {
				n.Members.Remove = vault("members") // succeeds, and removes no node
			}
		})
		foreignRejoin(d)
	})
}

func removal(id, victim string) nemesis.Fault {
	return nemesis.Fault{ID: id, Kind: nemesis.Membership, Targets: []string{victim}}
}

// administered injects or cures f, and repeats its command at the node at until it succeeds, as the
// administrator of a run does. It returns the text of the evidence, which must be verified only if want is true.
func (d *driver) administered(f nemesis.Fault, inject bool, at string, want bool) string {
	d.t.Helper()
	op, command := nemesis.CureOp(f), map[nemesis.Kind]string{nemesis.Membership: system.AddMember, nemesis.Maintenance: f.Params.Undo}[f.Kind]
	if inject {
		op, command = nemesis.InjectOp(f), map[nemesis.Kind]string{nemesis.Membership: system.RemoveMember, nemesis.Maintenance: f.Params.F}[f.Kind]
	}
	from := len(d.history)
	completes := func(o histories.Op) bool { return o.Process == op.Process }
	d.w.Invoke(op)
	for command != "" && !slices.ContainsFunc(d.history[from:], completes) {
		d.w.Invoke(histories.Op{
			Process: nemesis.Administrator, Type: histories.Invoke, F: command, Node: at, Value: histories.Encode(f.Targets[0]),
			Ext: map[string]json.RawMessage{"fault": histories.Encode(f.ID)},
		})
		if d.record(len(d.history), nemesis.Administrator.String(), command).Type == histories.OK {
			break
		}
		time.Sleep(200 * time.Millisecond)
	}
	done := d.next(from, "completion of "+op.F, completes)
	if verified := done.Type == histories.OK; verified != want {
		d.t.Errorf("%s %s: verified is %v: %s %s", op.F, f.ID, verified, done.Value, done.Error)
	}
	return string(done.Value)
}

// hurried calls do with a short patience for commands that are expected to fail, and under the sabotage s.
func (d *driver) hurried(s Sabotage, do func()) {
	set := func(s Sabotage, patience time.Duration) {
		d.w.mu.Lock()
		defer d.w.mu.Unlock()
		d.w.faults.Sabotage, d.w.admin.patience = s, patience
	}
	usual := d.w.admin.patience
	set(s, 500*time.Millisecond)
	defer set("", usual)
	do()
}

func (d *driver) expectText(got, want string) {
	d.t.Helper()
	if !strings.Contains(got, want) {
		d.t.Errorf("got %s, want %q", got, want)
	}
}

func foreignRemovals(d *driver) {
	for _, s := range []Sabotage{Idle, Elsewhere} {
		f := removal(string(s), "n2")
		d.hurried(s, func() { d.administered(f, true, "n1", false) })
		if s == Elsewhere {
			f.Targets = []string{"n3"} // the node that was struck instead
		}
		d.administered(f, false, "n1", true)
	}

	f, second := removal("first", "n3"), removal("second", "n2")
	d.expectText(d.administered(f, true, "n1", true), "n1, n2 lack it")
	d.hurried("", func() { d.expectText(d.administered(second, true, "n1", false), "one change runs at a time") })
	d.administered(second, false, "n1", true)
	d.hurried(Uncured, func() { d.administered(f, false, "n1", false) })
	if d.w.membership.refuseFinal(d.w.cluster.ByName["n3"], histories.Op{Final: true}) == "" {
		d.t.Error("a node that has not returned gets final operations")
	}
	d.administered(f, false, "n1", true)
	if m := d.w.cluster.ByName["n3"]; m.Life() != 1 || d.w.membership.refuseFinal(m, histories.Op{Final: true}) != "" {
		d.t.Errorf("n3 has the life %d, or gets no final operations", m.Life())
	}

	pause := nemesis.Fault{ID: "pause", Kind: nemesis.Pause, Targets: []string{"n2"}}
	drain := nemesis.Fault{ID: "drain", Kind: nemesis.Maintenance, Targets: pause.Targets, Params: nemesis.Params{F: "drain"}}
	d.inject(pause)
	d.hurried("", func() {
		d.expectText(d.administered(f, true, "n1", false), "no quorum")
		d.expectText(d.administered(drain, true, "n2", false), "n2 is paused")
	})
	d.administered(f, false, "n1", true)
	d.administered(drain, false, "n2", true)
	d.cure(pause)
}

func foreignMaintenance(d *driver) {
	fault := func(name, undo string) nemesis.Fault {
		return nemesis.Fault{ID: name, Kind: nemesis.Maintenance, Targets: []string{"n1"}, Params: nemesis.Params{F: name, Undo: undo, Value: histories.Encode("n1")}}
	}
	for name, want := range map[string]string{"refused": "unknown request nonsense", "shell": "has no shell", "typo": "Check its path", "other": "has no admin command"} {
		f := fault(name, "")
		d.hurried("", func() { d.expectText(d.administered(f, true, "n1", false), want) })
		d.administered(f, false, "n1", true)
	}
	f := fault("drain", "undo-drain")
	d.hurried(Idle, func() { d.administered(f, true, "n1", false) })
	d.administered(f, false, "n1", true)
	d.administered(f, true, "n1", true)
	d.hurried(Uncured, func() { d.administered(f, false, "n1", false) })
	d.administered(f, false, "n1", true)
}

// A node is erased if its removal was confirmed, and only then.
func foreignRejoin(d *driver) {
	ctx := d.t.Context()
	describe := func(node string) string {
		id := d.w.cluster.ByName[node].NodeID
		_, old := d.w.cluster.Engine.ContainerStatPath(ctx, id, "/data/old")
		_, given := d.w.cluster.Engine.ContainerStatPath(ctx, id, "/data/given")
		c, err := engine.InspectContainer(ctx, d.w.cluster.Engine, id)
		if err != nil {
			d.t.Fatal(err)
		}
		env := slices.DeleteFunc(c.Config.Env, func(v string) bool { return !strings.HasPrefix(v, "STATE=") })
		return fmt.Sprintf("%s %v, old file: %v, given file: %v", c.State.Status, env, old == nil, given == nil)
	}
	for _, node := range []string{"n2", "n3"} {
		if err := d.w.cluster.Storage.CopyFiles(ctx, d.w.cluster.ByName[node].NodeID, []system.File{{Path: "/data/old"}}); err != nil {
			d.t.Fatal(err)
		}
	}
	f := removal("confirmed", "n3")
	d.administered(f, true, "n1", true)
	if err := d.w.cluster.Engine.ContainerKill(ctx, d.w.cluster.ByName["n3"].NodeID, "SIGTERM"); err != nil { // as if it had noticed its removal
		d.t.Fatal(err)
	}
	d.expectText(string(d.record(0, "n3", histories.CrashRecord).Value), histories.CrashRemoved)
	n3 := d.w.cluster.ByName["n3"]
	d.w.corrupt.withHarm(n3, func(h *harm, _ *cluster.State) { h.present = 1 }) // as after a corruption
	d.administered(f, false, "n1", true)
	if d.record(0, "n3", corruption.ErasureRecord); d.w.corrupt.harmed(n3).present != 0 {
		d.t.Error("an erased node counts as damaged")
	}
	d.expectText(describe("n3"), "running [STATE=existing], old file: false, given file: true")
	log, _ := os.ReadFile(store.Dir(d.w.cluster.Config.Dir).NodePath("n3", store.NodeLogName))
	if strings.Count(string(log), "listening") != 2 || strings.Count(string(log), logmark.OutOfGroup) != 1 {
		d.t.Errorf("want an excuse for the second start alone:\n%s", log)
	}

	f = removal("unconfirmed", "n2")
	d.hurried("", func() { d.administered(f, true, "n1", false) })
	d.administered(f, false, "n1", true)
	d.expectText(describe("n2"), "running [STATE=new], old file: true, given file: true")

	// The removal takes effect after its cure.
	late := system.Command{Exec: []string{"/vault", "leave", "n2"}}
	for giveUp := time.Now().Add(40 * time.Second); d.w.cluster.Failure() == nil && time.Now().Before(giveUp); time.Sleep(time.Second) {
		_, _ = d.w.cluster.Foreigner("n1").Perform(ctx, "late", late, "n2", "late") // it is repeated
	}
	d.expectText(fmt.Sprint(d.w.cluster.Failure()), "it left the group after the healing of unconfirmed")
}

func TestOtherFaultsExplainAnExitAfterADoubtedRemoval(t *testing.T) {
	for name, c := range map[string]struct {
		strike func(*World)
		want   string
	}{
		"none":    {func(*World) {}, histories.CrashRemoved},
		"disk":    {func(w *World) { w.disk.troubles["n1"].spoiled = 1 }, diskfault.Exit},
		"corrupt": {func(w *World) { w.corrupt.harms["n1"].present = 1 }, "exit 1"},
	} {
		s := system.System{Nodes: []system.Node{{Name: "n1"}}}
		w := fakeWorldOf(t, Config{Nodes: []string{"n1"}, Foreign: &Foreign{System: s}}, nil, nil)
		m := w.cluster.ByName["n1"]
		w.membership.seats["n1"].doubted.Store(true)
		c.strike(w)
		got := supervisor{w}.ExplainExit(t.Context(), m, cluster.Exit{Life: 1, Code: 1, Kind: "exit 1"})
		if parked := w.membership.parked(m); got != c.want || parked != (got == histories.CrashRemoved) {
			t.Errorf("%s: the crash is %q, parked: %t; want %q", name, got, parked, c.want)
		}
	}
}

// pausesBetweenCommands pauses a node in which commands start all the time. If one pause froze a
// starting command, the engine would not answer the request to unpause the node.
func pausesBetweenCommands(d *driver) {
	ctx, stop := context.WithCancel(d.t.Context())
	m := d.w.cluster.Foreigner("n1")
	var commands sync.WaitGroup
	defer commands.Wait()
	defer stop()
	commands.Go(func() {
		for d.w.cluster.Rest(ctx, time.Millisecond) == nil {
			_ = m.AskLeader(ctx)
		}
	})
	for range 10 {
		time.Sleep(30 * time.Millisecond)
		if err := m.WithContainer(ctx, func() error { return errors.Join(m.Pause(ctx), m.Unpause(ctx)) }); err != nil {
			d.t.Fatal(err)
		}
	}
}
