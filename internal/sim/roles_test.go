package sim

import (
	"slices"
	"testing"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/nemesis"
)

// Who is declared to be something says so each time it boots, and plays it while
// it is up. What was handed out stays as it was.
func TestRoles(t *testing.T) {
	b := cluster(t, 1, 2, func(c *Config) { c.Roles = []string{"sequencer", "member"} })
	up := []histories.Player{{Node: "n1", Declared: "sequencer", Plays: "sequencer"}, {Node: "n2", Declared: "member", Plays: "member"}}
	before := b.Roles()
	if !slices.Equal(before, up) {
		t.Errorf("once they are up, roles are %v, want %v", before, up)
	}
	f := nemesis.Fault{ID: "k", Kind: nemesis.Kill, Targets: []string{"n1"}}
	b.finish(nemesis.InjectOp(f))
	if p := b.Roles()[0]; p.Plays != "" || p.Declared != "sequencer" {
		t.Errorf("n1 is down, and plays %+v", p)
	}
	if !slices.Equal(before, up) {
		t.Errorf("what was handed out has changed to %v", before)
	}
	b.finish(nemesis.CureOp(f))
	b.run(time.Second)
	if !slices.Equal(b.Roles(), up) {
		t.Errorf("after the cure, roles are %v, want %v", b.Roles(), up)
	}
	boots := 0
	for _, op := range b.log {
		if op.F == histories.RoleRecord && op.Process.String() == "n1" {
			boots++
		}
	}
	if boots != 2 {
		t.Errorf("n1 announced its role %d times, want once in each of 2 lives", boots)
	}
}
