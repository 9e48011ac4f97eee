package docker

import (
	"archive/tar"
	"io"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/klauspost/compress/zstd"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/nemesis/ledger"
	"github.com/torture-harness/torture/internal/testaid/stranger/strangertest"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/system"
	clients "github.com/torture-harness/torture/system/program"
	"github.com/torture-harness/torture/targets"
)

// TestForeign runs clusters of internal/testaid/stranger.
func TestForeign(t *testing.T) {
	needsEngine(t)
	executable, image := strangertest.Build(t)
	// cluster returns the configuration of three nodes, each of which change has seen.
	cluster := func(t *testing.T, change func(*system.Node)) Config {
		t.Parallel()
		cfg := config(t, 3)
		var s system.System
		for _, name := range cfg.Nodes {
			n := system.Node{Name: name, Role: "store", Image: system.Image{Ref: image}, Alive: system.Probe{Send: `{"do":"ping"}`, Want: "pong"}}
			change(&n)
			s.Nodes = append(s.Nodes, n)
		}
		s, err := Resolve(t.Context(), s, func(string) {})
		if err != nil {
			t.Fatal(err)
		}
		requests := append([]system.Request{{F: "exit"}}, targets.Set(0).Requests...)
		cfg.Foreign = &Foreign{System: s, First: histories.Op{F: "read"}, Writeback: system.WritebackNone, Connections: true}
		cfg.Foreign.Connect = clients.Connect(system.Program{Command: executable + " client"}, requests, func(node string) (io.WriteCloser, error) {
			return store.Dir(cfg.Dir).NodeFile(node, store.ClientLogName)
		})
		return cfg
	}

	t.Run("faults", func(t *testing.T) {
		d := start(t, cluster(t, func(n *system.Node) { n.Boot, n.Data = 4000*ms, []string{"/data/"} }))
		for _, k := range targets.SystemFaults {
			if !slices.ContainsFunc(oneOfEach, func(f nemesis.Fault) bool { return f.Kind == k }) {
				t.Errorf("no fault of kind %s is tried", k)
			}
		}
		for _, f := range oneOfEach {
			if slices.Contains(targets.SystemFaults, f.Kind) {
				d.sabotaged(f)
			}
		}
	})
	t.Run("points", func(t *testing.T) { foreignPoints(start(t, cluster(t, func(*system.Node) {}))) })
	t.Run("connections", func(t *testing.T) {
		cfg := cluster(t, func(*system.Node) {})
		cfg.Foreign.Writeback = ""
		d := start(t, cfg)
		foreignConnections(t, d)
		foreignSend(t, d)
		for _, f := range append(slices.Clip(ofConnections), killAfterSend(50*time.Millisecond)) {
			d.sabotaged(f)
		}
	})
	t.Run("life", func(t *testing.T) {
		cfg := cluster(t, func(n *system.Node) {
			n.Command, n.Restart = []string{"-defect", "no-sync"}, n.Name == "n3"
			n.Leader = &system.Probe{Send: n.Alive.Send, Want: "n2"}
			n.Ready = &system.Probe{Exec: []string{"/stranger", "ready"}}
			n.Files = []system.File{{Path: "/data/etc/", Mode: 0o755}, {Path: "/data/etc/log", Content: "given"}}
			if n.Name == "n1" {
				n.After = []system.Dependency{{Node: "n2", Ready: true}}
			}
		})
		d := start(t, cfg)
		if op := d.record(0, "n2", histories.SeenRoleRecord); d.w.Roles()[1].Plays != "leader" || d.w.Roles()[0].Plays != "" {
			t.Errorf("%s, roles %v: want n2 as the only leader", op.Value, d.w.Roles())
		}
		foreignPower(t, d)
		foreignNetwork(t, d)
		foreignExits(t, d)
		if err := d.w.Close(); err != nil {
			t.Fatal(err)
		}
		if files := savedDisk(t, cfg.Dir, "n2"); files["data/etc/log"] != "given" || !strings.Contains(files["data/log"], "elements") {
			t.Errorf("the saved disk has %q", files)
		}
	})
	t.Run("upgrade", func(t *testing.T) {
		foreignUpgrade(t, start(t, cluster(t, func(n *system.Node) {
			n.Boot, n.Files = 4000*ms, []system.File{{Path: "/data/log", Mode: 0o666}, {Path: "/motto", Content: "mounted"}}
			n.Upgrade = &system.Upgrade{Image: n.Image, Command: []string{"-tell=/motto"}, Env: []string{"RELEASE=next"}}
		})))
	})
	t.Run("failing disk", func(t *testing.T) {
		foreignFailingDisk(t, start(t, cluster(t, func(n *system.Node) { n.FatalLogs = []string{"input/output error"} })))
	})
	t.Run("stalled disk", func(t *testing.T) {
		cfg := cluster(t, func(*system.Node) {})
		cfg.Foreign.Writeback = system.WritebackStrict
		foreignStalledDisk(t, start(t, cfg))
	})
	t.Run("trigger", func(t *testing.T) {
		cfg := cluster(t, func(n *system.Node) { n.Leader = &system.Probe{Send: n.Alive.Send, Want: "n2"} })
		cfg.Foreign.Writeback, cfg.Triggers = "", []nemesis.Trigger{{On: nemesis.OnLeader}}
		faultAtNewLeader(t, start(t, cfg))
	})
	for _, s := range []Sabotage{Liar, Powerless} {
		t.Run(string(s), func(t *testing.T) {
			cfg := cluster(t, func(n *system.Node) { n.Command = []string{"-defect", "no-sync"} })
			if cfg.Sabotage = s; s == Powerless {
				// Otherwise the cluster does not even start.
				cfg.Foreign.Writeback, cfg.Foreign.System.Egress = "", map[string][]string{"store": {"0.0.0.0/0"}}
			}
			d := start(t, cfg)
			if op := d.do("n2", "add", 1); op.Type != histories.OK { // else a power loss has nothing to discard
				t.Fatalf("add: %s %s", op.Type, op.Error)
			}
			d.unfrozen()
			for _, f := range append(slices.Concat(oneOfEach, ofConnections), diskFaultAt("n1", nemesis.Params{Shape: "full"})) {
				if needs[f.Kind] != "" || f.Kind == nemesis.Power || slices.Contains(nemesis.RealKinds, f.Kind) {
					if e, _ := d.nemesis(nemesis.InjectOp(f)); e.Verified {
						t.Errorf("%s is verified: %+v", f.ID, e)
					}
					d.nemesis(nemesis.CureOp(f))
				}
			}
			if s == Liar { // the agent sets no trap, so the crash must not claim a message
				if e, _ := d.strike(killAfterSend(300 * time.Millisecond)); e.Sent.Node != "" {
					t.Errorf("want a crash at the limit: %s", histories.Encode(e))
				}
			}
		})
	}
}

// sabotaged expects that f and its cure are verified if they are carried out, and only then.
func (d *driver) sabotaged(f nemesis.Fault) {
	unseen := func(s Sabotage, op histories.Op) {
		d.w.mu.Lock()
		d.w.faults.Sabotage = s
		d.w.mu.Unlock()
		if e, _ := d.nemesis(op); e.Verified {
			d.t.Errorf("%s: %s %s is verified: %+v", s, op.F, f.ID, e)
		}
		d.w.mu.Lock()
		d.w.faults.Sabotage = ""
		d.w.mu.Unlock()
	}
	for _, s := range []Sabotage{Idle, Elsewhere} {
		unseen(s, nemesis.InjectOp(f))
		d.cure(f)
		if err := d.w.Heal(d.t.Context()); err != nil { // the node that was struck instead
			d.t.Fatal(err)
		}
	}
	d.inject(f)
	d.w.mu.Lock()
	active := d.w.faults.Active
	d.w.faults = ledger.New(d.w.cluster.Config.Nodes, false, "") // so that no earlier fault comes back
	d.w.faults.Active = active
	d.w.mu.Unlock()
	unseen(Uncured, nemesis.CureOp(f))
	d.cure(f)
}

// An unsynced write survives a kill of all nodes, but not a power loss.
func foreignPower(t *testing.T, d *driver) {
	d.do("n1", "add", 1)
	f := nemesis.Fault{ID: "kill", Kind: nemesis.Kill, Targets: d.w.cluster.Config.Nodes}
	d.inject(f)
	d.cure(f)
	d.do("n1", "add", 2)
	f.ID, f.Kind = "power", nemesis.Power
	if e := d.inject(f); e.Lost == nil || *e.Lost == 0 {
		t.Errorf("no bytes were lost: %+v", e)
	}
	d.cure(f)
	if op := d.do("n1", "read", nil); string(op.Value) != "[1]" {
		t.Errorf("read %s %s, want [1]", op.Value, op.Error)
	}
}

func foreignNetwork(t *testing.T, d *driver) {
	// n2 only hears answers, on connections that it has opened. A rule by port would let them pass.
	deaf := nemesis.Fault{ID: "deaf", Kind: nemesis.Partition, Params: nemesis.Params{Drop: map[string][]string{"n2": {"n1", "n3"}}}}
	time.Sleep(300 * time.Millisecond) // for the last packets of earlier operations
	d.inject(deaf)
	if e := d.cure(deaf); e.Dropped == nil || *e.Dropped != 0 {
		t.Errorf("probes count as packets of the system: %s", histories.Encode(e))
	}
	d.inject(deaf)
	if op := d.do("n2", "add", 3); op.Type != histories.Info {
		t.Errorf("add at a deaf node: %s", op.Type)
	}
	if e := d.cure(deaf); e.Dropped == nil || *e.Dropped == 0 {
		t.Errorf("no dropped packet was counted: %s", histories.Encode(e))
	}
	// Peers use the clients' port too.
	f := nemesis.Fault{ID: "client", Kind: nemesis.Client, Targets: []string{"n1", "n3"}}
	d.inject(f)
	if op := d.do("n2", "add", 4); op.Type != histories.OK {
		t.Errorf("a fault of clients cuts peers: %s", op.Error)
	}
	d.cure(f)
}

func foreignExits(t *testing.T, d *driver) {
	from := len(d.history)
	for node, want := range map[string]string{"n1": "exit 3", "n3": histories.CrashSupervised} {
		d.do(node, "exit", 0)
		if op := d.record(from, node, histories.CrashRecord); !strings.Contains(string(op.Value), want) {
			t.Errorf("crash of %s: %s, want %s", node, op.Value, want)
		}
	}
	d.record(from, "n3", histories.RestartRecord)
}

// savedDisk returns the content of the saved files of a node, by path.
func savedDisk(t *testing.T, dir, node string) map[string]string {
	f, err := os.Open(store.Dir(dir).NodePath(node, store.DiskName))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	unpacked, err := zstd.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}
	defer unpacked.Close()
	files := map[string]string{}
	for r := tar.NewReader(unpacked); ; {
		h, err := r.Next()
		if err == io.EOF {
			return files
		} else if err != nil {
			t.Fatal(err)
		}
		content, _ := io.ReadAll(r)
		files[h.Name] = string(content)
	}
}
