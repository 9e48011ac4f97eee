package docker

import (
	"bytes"
	"context"
	"io"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/histories/corruption"
	"github.com/torture-harness/torture/internal/histories/logmark"
	"github.com/torture-harness/torture/internal/testaid/stranger/strangertest"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/system"
	clients "github.com/torture-harness/torture/system/program"
	"github.com/torture-harness/torture/targets"
)

// TestCorrupt damages the logs of internal/testaid/stranger.
func TestCorrupt(t *testing.T) {
	needsEngine(t)
	executable, image := strangertest.Build(t)
	// cluster returns the configuration of a node for each command line.
	cluster := func(t *testing.T, commands ...string) Config {
		t.Parallel()
		cfg := config(t, len(commands))
		var s system.System
		for i, name := range cfg.Nodes {
			s.Nodes = append(s.Nodes, system.Node{
				Name: name, Role: "store", Image: system.Image{Ref: image}, Command: strings.Fields(commands[i]),
				Alive: system.Probe{Send: `{"do":"ping"}`, Want: "pong"},
			})
		}
		s, err := Resolve(t.Context(), s, func(string) {})
		if err != nil {
			t.Fatal(err)
		}
		requests := append([]system.Request{{F: "exit"}}, targets.Set(0).Requests...)
		cfg.Foreign = &Foreign{System: s, First: histories.Op{F: "read"}, Corrupt: true}
		cfg.Foreign.Connect = clients.Connect(system.Program{Command: executable + " client"}, requests, func(node string) (io.WriteCloser, error) {
			return store.Dir(cfg.Dir).NodeFile(node, store.ClientLogName)
		})
		return cfg
	}

	t.Run("sabotage", func(t *testing.T) {
		d := start(t, cluster(t, "", ""))
		d.do("n1", "add", 1)
		d.sabotaged(flipOf("n1", 0, 0))
	})
	t.Run("liar", func(t *testing.T) {
		cfg := cluster(t, "")
		cfg.Sabotage = Liar
		d := start(t, cfg)
		d.do("n1", "add", 1)
		for _, shape := range []string{corruption.Flip, corruption.Truncate} {
			f := nemesis.Fault{ID: shape, Kind: nemesis.Corrupt, Targets: []string{"n1"}, Params: nemesis.Params{Shape: shape}}
			if e, _ := d.nemesis(nemesis.InjectOp(f)); e.Verified || len(e.Checks) != 2 || !e.Checks[0].OK {
				t.Errorf("%s: want a node that is down with an intact file: %+v", shape, e)
			}
			d.cure(f)
		}
	})
	// The kernel has the log's page in its cache, and the undo log has its unsynced write.
	t.Run("volatile", func(t *testing.T) {
		cfg := cluster(t, "-defect no-sync")
		cfg.Foreign.Writeback = system.WritebackNone
		d := start(t, cfg)
		d.do("n1", "add", 1)
		f := flipOf("n1", int64(len(`{"do":"merge","elements":[`)), 1)
		if e := d.inject(f); e.Model == "" || !strings.Contains(e.Checks[1].Got, "were 315d7d0a, and are 335d7d0a") {
			t.Errorf("evidence %+v", e)
		}
		power := nemesis.Fault{ID: "power", Kind: nemesis.Power, Targets: f.Targets}
		d.inject(power)
		d.cure(power)
		d.cure(f)
		d.reads("n1", "[3]")
		d.do("n1", "add", 4)
		f = flipOf("n1", *f.Params.Byte, 1)
		f.ID = "again"
		d.inject(f)
		d.cure(f)
		d.reads("n1", "[1,4]")
	})
	t.Run("restored", func(t *testing.T) {
		cfg := cluster(t, "-damaged exit")
		cfg.Foreign.System.Nodes[0].Restart = true
		cfg.Foreign.System.Nodes[0].FatalLogs = []string{"."}
		d := start(t, cfg)
		d.do("n1", "add", 1)
		d.refuses("n1", "exit 1", true)
		d.reads("n1", "[1]")
		log, _ := os.ReadFile(store.Dir(cfg.Dir).NodePath("n1", store.NodeLogName))
		lines := bytes.Split(bytes.TrimSpace(log), []byte("\n"))
		if !bytes.Contains(log, []byte(logmark.DamagedFile)) || logmark.Excused(lines[0]) || logmark.Excused(lines[len(lines)-1]) {
			t.Errorf("want excuses for the starts with the damaged file alone:\n%s", log)
		}
	})
	// An interrupt ends a run by Heal, without the cure that would restore the files.
	t.Run("healed", func(t *testing.T) {
		d := start(t, cluster(t, "-damaged hang"))
		d.do("n1", "add", 1)
		d.inject(flipOf("n1", 0, 0))
		ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
		defer cancel()
		if err := d.w.Heal(ctx); err != nil {
			t.Errorf("a damaged node need not answer: %v", err)
		}
	})
	t.Run("hangs", func(t *testing.T) {
		cfg := cluster(t, "-damaged hang")
		cfg.Foreign.System.Nodes[0].Boot = 4000 * ms
		d := start(t, cfg)
		d.do("n1", "add", 1)
		d.refuses("n1", "no answer", true)
		d.reads("n1", "[1]")
	})
	t.Run("stays down", func(t *testing.T) {
		d := start(t, cluster(t, "-damaged tell", ""))
		d.do("n1", "add", 1)
		d.refuses("n1", "exit 1", false)
		if op := d.do("n1", "read", nil); op.Error != corruption.StaysDown {
			t.Errorf("read: %s %s", op.Type, op.Error)
		}
		kill := nemesis.Fault{ID: "kill", Kind: nemesis.Kill, Targets: []string{"n1"}}
		if e, _ := d.nemesis(nemesis.InjectOp(kill)); e.Verified || len(e.Holders) != 1 {
			t.Errorf("want a kill that the corruption hides: %+v", e)
		}
		d.cure(kill)

		f := flipOf("n2", 0, 0)
		d.inject(f)
		d.cure(f)
		from := len(d.history)
		d.do("n2", "exit", 0)
		d.refusal(from, "n2", "exit 3", false)
	})
}

func flipOf(node string, offset int64, bit int) nemesis.Fault {
	return nemesis.Fault{ID: "flip-" + node, Kind: nemesis.Corrupt, Targets: []string{node}, Params: nemesis.Params{Shape: corruption.Flip, Byte: &offset, Bit: &bit}}
}

func (d *driver) reads(node, want string) {
	d.t.Helper()
	if op := d.do(node, "read", nil); string(op.Value) != want {
		d.t.Errorf("read %s %s, want %s", op.Value, op.Error, want)
	}
}

// refuses makes the first entry of the node's log invalid, and expects a verified cure with a refusal.
func (d *driver) refuses(node, how string, restored bool) {
	d.t.Helper()
	f, from := flipOf(node, 0, 0), len(d.history)
	d.inject(f)
	d.cure(f)
	d.refusal(from, node, how, restored)
}

func (d *driver) refusal(from int, node, how string, restored bool) {
	d.t.Helper()
	r, _ := histories.Decode[corruption.Refusal](d.record(from, node, corruption.RefusalRecord))
	if down := d.w.corrupt.staysDown(d.w.cluster.ByName[node]); !strings.HasPrefix(r.How, how) || r.Restored != restored || down == restored {
		d.t.Errorf("%+v, stays down: %v; want %s, restored: %v", r, down, how, restored)
	}
}
