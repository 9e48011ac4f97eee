package cluster

import (
	"fmt"
	"slices"
	"testing"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/system"
)

func TestEventsOfTriggers(t *testing.T) {
	cl, err := New(Config{
		Dir: t.TempDir(), Nodes: []string{"n1", "n2"}, Primary: "leader", Triggers: []nemesis.Trigger{{On: nemesis.OnLog, Pattern: `^saved \d+$`}},
		Foreign: &Foreign{System: system.System{Nodes: []system.Node{{Name: "n1"}, {Name: "n2"}}}},
	}, faultless{})
	if err != nil {
		t.Fatal(err)
	}
	write := func(node int, chunks ...string) {
		log, err := cl.Members[node].Guest.openLog()
		if err != nil {
			t.Fatal(err)
		}
		defer log.Close()
		for _, chunk := range chunks {
			if _, err := log.Write([]byte(chunk)); err != nil {
				t.Fatal(err)
			}
		}
	}
	write(0, "saved 1\n") // while the cluster starts
	cl.began.Store(1)
	write(1, "not saved 2\n\x1b[1msav", "ed 3\x1b[0m\r\nsaved 4")
	var got []string
	for op, ok := cl.Out.Take(); ok; op, ok = cl.Out.Take() {
		got = append(got, fmt.Sprintf("%s %s %s", op.F, op.Node, op.Value))
	}
	if want := []string{`trigger n2 {"on":"log:^saved \\d+$","line":"saved 3"}`}; !slices.Equal(got, want) {
		t.Errorf("records %q, want %q", got, want)
	}

	for i, c := range []struct {
		node, role string
		isNew      bool
	}{{"n1", "leader", false}, {"n1", "leader", false}, {"n2", "candidate", false}, {"n2", "leader", true}, {"n1", "", false}, {"n1", "leader", true}} {
		if isNew := cl.Roster.setRole(c.node, histories.Role{Role: c.role}); isNew != c.isNew {
			t.Errorf("step %d: %s as %q is a new leader: %v", i, c.node, c.role, isNew)
		}
	}
}
