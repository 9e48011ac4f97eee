package system

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/histories"
)

// everything returns a declaration that uses every field.
func everything() System {
	return System{Name: "store", Client: &Program{Command: "python3 client.py", Dir: "/src"}, Nodes: []Node{{
		Name: "n1", Role: "db", Hostname: "db", Aliases: []string{"primary"},
		Image:      Image{Ref: "db:1", ID: "sha256:1", Recipe: &Recipe{Suite: "bookworm", Packages: []string{"python3"}}},
		Entrypoint: []string{}, Command: []string{"serve"}, Env: []string{"A=b"}, WorkingDir: "/app", User: "app", Init: true,
		Files: []File{{Path: "/app/key", Mode: 0o600, Content: "\xff\x00"}}, Data: []string{"/data"}, Scratch: []string{"/run"}, Port: 80,
		Alive: Probe{Port: 81, Send: "PING\r\n", Want: "PONG"}, Ready: &Probe{Exec: []string{"true"}}, Leader: &Probe{Path: "/leader"},
		Restart: true, StopSignal: "SIGINT", Grace: histories.Duration(time.Second), Boot: histories.Duration(time.Minute),
	}, {
		Name: "n2", Role: "monitor", Internal: true, After: []Dependency{{Node: "n1", Ready: true}},
		Image: Image{Recipe: &Recipe{Module: "example.org/m", Version: "v1.0.0", Package: "example.org/m/cmd", Binary: "m"}},
	}}}
}

// Stored runs have this format, so the golden file must not change.
func TestFormat(t *testing.T) {
	written, err := json.MarshalIndent(everything(), "", "  ")
	if err != nil {
		t.Fatal(err)
	}
	golden, err := os.ReadFile("testdata/system.json")
	if err != nil || string(golden) != string(written)+"\n" {
		t.Errorf("%v; written:\n%s", err, written)
	}
	var read System
	if err := json.Unmarshal(golden, &read); err != nil || !reflect.DeepEqual(read, everything()) {
		t.Errorf("read %+v, %v", read, err)
	}
}

func TestValidate(t *testing.T) {
	if err := everything().Validate(); err != nil {
		t.Fatal(err)
	}
	for want, spoil := range map[string]func(*System, *Node){
		`named "../x"`:                        func(s *System, _ *Node) { s.Name = "../x" },
		"no node serves":                      func(_ *System, n *Node) { n.Internal = true },
		"want the name n1":                    func(_ *System, n *Node) { n.Name = "a" },
		`waits for "n3"`:                      func(_ *System, n *Node) { n.After = []Dependency{{Node: "n3"}} },
		"its own start":                       func(_ *System, n *Node) { n.After = []Dependency{{Node: "n2"}} },
		"n1 (db): it has no image":            func(_ *System, n *Node) { n.Image = Image{} },
		"negative":                            func(_ *System, n *Node) { n.Boot = -1 },
		`directory "data"`:                    func(_ *System, n *Node) { n.Data[0] = "data" },
		`file "/run/x"`:                       func(_ *System, n *Node) { n.Files[0].Path = "/run/x" },
		"only one of":                         func(_ *System, n *Node) { n.Alive.Path = "/" },
		"begin with a slash":                  func(_ *System, n *Node) { n.Leader.Path = "x" },
		"only the probes ready":               func(_ *System, n *Node) { n.Alive = *n.Ready },
		`pattern "a("`:                        func(_ *System, n *Node) { n.FatalLogs = []string{"a("} },
		`end of "n2", which is not a job`:     func(_ *System, n *Node) { n.After = []Dependency{{Node: "n2", Done: true}} },
		`inherits /b from "n2"`:               func(_ *System, n *Node) { n.Inherits = []Inheritance{{"n2", "/a", "/b"}} },
		`inherits "a" as "/b"`:                func(_ *System, n *Node) { n.Inherits = []Inheritance{{"n2", "a", "/b"}} },
		"job n1 (db): another container":      func(s *System, n *Node) { s.Jobs = []Node{*n} },
		"bystander ../x (): want a name":      func(s *System, _ *Node) { s.Bystanders = []Node{{Name: "../x"}} },
		"want a port or a command":            func(s *System, _ *Node) { s.Bystanders = []Node{{Name: "ui", Ready: &Probe{Path: "/"}}} },
		"of the clients (x): it has no image": func(s *System, _ *Node) { s.Client.In = &Node{Role: "x"} },
		"job keys (): it waits for its own start": func(s *System, n *Node) {
			s.Jobs, n.Inherits = []Node{{Name: "keys", After: []Dependency{{Node: "n2"}}}}, []Inheritance{{"keys", "/a", "/b"}}
		},
		"the group has 1 members":  func(_ *System, n *Node) { n.Members = &Members{} },
		"members.add: want either": func(_ *System, n *Node) { n.Members = &Members{Add: Command{Exec: []string{"add"}, Op: "add"}} },
		`admin command "undo-x"`:   func(_ *System, n *Node) { n.Admin = []Admin{{Name: "undo-x"}} },
		"two admin commands":       func(_ *System, n *Node) { n.Admin = []Admin{{Name: "x"}, {Name: "x"}} },
		`undo-x runs at "n2"`:      func(_ *System, n *Node) { n.Admin = []Admin{{Name: "x", Undo: &Command{Op: "x", At: "n2"}}} },
		"has no probe leader": func(_ *System, n *Node) {
			n.Leader, n.Admin = nil, []Admin{{Name: "x", Run: Command{Op: "x", At: AtLeader}}}
		},
		"want path or send": func(_ *System, n *Node) { n.Leader = &Probe{} },
	} {
		s := everything()
		spoil(&s, &s.Nodes[0])
		if err := s.Validate(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestComplete(t *testing.T) {
	op := histories.Op{F: "txn", Value: []byte(`[["r",1,null]]`)}
	for _, c := range []struct {
		result any
		err    error
		want   string
		broken bool
	}{
		{json.RawMessage(`[["r",1,[7]]]`), nil, `ok [["r",1,[7]]] `, false},
		{nil, fmt.Errorf("cas: %w", Mismatch), `fail [["r",1,null]] mismatch`, false},
		{nil, context.DeadlineExceeded, `info [["r",1,null]] timeout`, false},
		{nil, errors.New("reset"), `info [["r",1,null]] reset`, false},
		{nil, errors.Join(Mismatch, ErrBroken), "info", true},
		{json.RawMessage(`[["r",2,[7]]]`), nil, "info", true},
		{func() {}, nil, "info", true},
	} {
		done, err := Complete(op, c.result, c.err)
		if got := fmt.Sprintf("%s %s %s", done.Type, done.Value, done.Error); !strings.HasPrefix(got, c.want) || errors.Is(err, ErrBroken) != c.broken {
			t.Errorf("got %s, %v: want %s, broken: %v", got, err, c.want, c.broken)
		}
	}
}
