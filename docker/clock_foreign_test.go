package docker

import (
	"encoding/json"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/docker/internal/engine"
	"github.com/torture-harness/torture/docker/internal/vdso"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/testaid/stranger/strangertest"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/system"
	clients "github.com/torture-harness/torture/system/program"
	"github.com/torture-harness/torture/targets"
)

func jumpAt(id string, offset time.Duration, nodes ...string) nemesis.Fault {
	return fault(id, nemesis.Clock, nemesis.Params{Shape: "jump", Offset: histories.Duration(offset)}, nodes...)
}

func TestForeignClock(t *testing.T) {
	needsEngine(t)
	t.Parallel()
	if info, err := Available(t.Context()); err != nil || info.Arch != "amd64" {
		t.Skipf("needs an engine for amd64: %+v, %v", info, err)
	}
	executable, image := strangertest.Build(t)
	cluster := func(t *testing.T, nodes int, sabotage Sabotage) Config {
		t.Parallel()
		cfg := config(t, nodes)
		var s system.System
		for _, name := range cfg.Nodes { // with Init, a node has two processes
			s.Nodes = append(s.Nodes, system.Node{Name: name, Role: "store", Image: system.Image{Ref: image}, Init: name == "n2", Alive: system.Probe{Send: `{"do":"ping"}`, Want: "pong"}})
		}
		s, err := Resolve(t.Context(), s, func(string) {})
		if err != nil {
			t.Fatal(err)
		}
		cfg.Sabotage, cfg.Foreign = sabotage, &Foreign{System: s, First: histories.Op{F: "read"}, Clocks: true}
		cfg.Foreign.Connect = clients.Connect(system.Program{Command: executable + " client"}, targets.Set(0).Requests, func(node string) (io.WriteCloser, error) {
			return store.Dir(cfg.Dir).NodeFile(node, store.ClientLogName)
		})
		return cfg
	}

	t.Run("jumps", func(t *testing.T) {
		d := start(t, cluster(t, 2, ""))
		ahead, back := jumpAt("ahead", 5*time.Hour, "n2"), jumpAt("back", -7*time.Hour, "n2")
		d.sabotaged(jumpAt("sabotaged", time.Hour, "n2"))

		e := d.inject(ahead)
		if len(e.Checks) != 2 || !strings.Contains(e.Checks[0].Got, "stranger (2 processes)") || e.Checks[1].Node != "n1" || e.Model == "" {
			t.Errorf("evidence %+v, want both processes of n2, n1 as the control, and a model", e)
		}
		d.tellsHours(0, 5)
		d.inject(back)
		d.tellsHours(0, -2)

		kill := on(nemesis.Kill, "kill", "n2")
		d.inject(kill)
		d.cure(ahead)
		d.cure(kill)
		d.tellsHours(0, -7)

		pause := on(nemesis.Pause, "pause", "n2")
		d.inject(pause)
		d.cure(back)
		d.cure(pause)
		d.tellsHours(0, 0)

		c, err := engine.InspectContainer(t.Context(), d.w.cluster.Engine, d.w.cluster.ByName["n2"].NodeID)
		if h := c.HostConfig; err != nil || len(h.CapAdd) > 0 || h.Privileged || h.PidMode != "" {
			t.Errorf("the node has gained privileges: %+v, %v", h, err)
		}
	})
	t.Run(string(Liar), func(t *testing.T) {
		d := start(t, cluster(t, 1, Liar))
		if e, _ := d.nemesis(nemesis.InjectOp(jumpAt("lie", time.Hour, "n1"))); e.Verified {
			t.Errorf("verified: %+v", e)
		}
	})
	t.Run(string(Powerless), func(t *testing.T) {
		cfg := cluster(t, 1, Powerless)
		cfg.Foreign.System.Egress = map[string][]string{"store": {"0.0.0.0/0"}} // else the firewall fails first
		w, err := New(t.Context(), cfg)
		if err == nil {
			w.Close()
		}
		if err == nil || !strings.Contains(err.Error(), "Leave clock out of --nemesis") {
			t.Errorf("error %v, want a refusal", err)
		}
		leftovers(t, cfg.RunID)
	})
}

// tellsHours asks each node's program for its time, and expects it to be off by these hours.
func (d *driver) tellsHours(want ...time.Duration) {
	d.t.Helper()
	for i, node := range d.w.cluster.Config.Nodes {
		conn, err := net.Dial("tcp", d.w.Address(node))
		if err != nil {
			d.t.Fatal(err)
		}
		defer conn.Close()
		var answer struct{ Elements [1]int64 }
		if _, err = io.WriteString(conn, `{"do":"time"}`); err == nil {
			err = json.NewDecoder(conn).Decode(&answer)
		}
		if got := time.Until(time.Unix(answer.Elements[0], 0)).Round(time.Hour); err != nil || got != want[i]*time.Hour {
			d.t.Errorf("%s is off by %v, want %d hours: %v", node, got, want[i], err)
		}
	}
}

func TestJudgeReadings(t *testing.T) {
	reading := func(program string, low, high time.Duration) vdso.Reading {
		return vdso.Reading{Program: program, Low: low * time.Millisecond, High: high * time.Millisecond}
	}
	shifted := []vdso.Reading{reading("sh", 1900, 2300), reading("postgres", 1999, 2001), reading("postgres", 1990, 2000)}
	if got, ok := judgeReadings(shifted, 2*time.Second); !ok || got != "offset 2s, read by sh and postgres (3 processes)" {
		t.Errorf("%q, %v", got, ok)
	}
	if got, ok := judgeReadings(append(shifted, reading("psql", -1, 1)), 2*time.Second); ok || got != "offset 0s, read by psql" {
		t.Errorf("with a process that has not jumped: %q, %v", got, ok)
	}
}
