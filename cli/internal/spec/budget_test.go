package spec

import (
	"fmt"
	"strings"
	"testing"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/run/containers"
	"github.com/torture-harness/torture/system"
)

// systemOf returns a system with a node for each word. A node after a dash is internal, and one whose
// name begins with etcd is in a quorum.
func systemOf(words string) system.System {
	s := system.System{Name: "shop", Client: &system.Program{Command: "client", Dir: "/"}}
	for i, word := range strings.Fields(words) {
		role, internal := strings.CutPrefix(word, "-")
		n := system.Node{Name: fmt.Sprint("n", i+1), Role: role, Internal: internal, Image: system.Image{Ref: "shop"}, Port: 80}
		if strings.HasPrefix(role, "etcd") {
			n.Quorum = "etcd"
		}
		s.Nodes = append(s.Nodes, n)
	}
	return s
}

func TestDefaultBudget(t *testing.T) {
	const patroni = "pg pg pg -etcd1 -etcd2 -etcd3"
	for _, c := range []struct{ nodes, aim, budget, want string }{
		{"api -db", "", "", "1"},
		{"api -db", "db", "", "1"},
		{"api -db", "api|db", "", "1"},
		{"api -db", "db", "minority", "error"},
		{"api api -db", "db", "", "minority"},
		{"api api -db", "api|db", "", "minority"},
		{"store store", "n1", "", "error"},
		{patroni, "", "", "minority; etcd1,etcd2,etcd3=minority"},
		{patroni, "etcd*", "", "minority; etcd1,etcd2,etcd3=minority"},
		{patroni, "n4,n5", "", "minority"},
		{patroni, "", "minority", "minority"},
		{patroni, "", "2; pg=1", "2; pg=1"},
		{"app app -etcd -etcd -etcd", "", "", "minority; n3,n4,n5=minority"},
		{"app -etcd -etcd -etcd", "", "", "minority; n2,n3,n4=minority"},
		{"etcd etcd etcd", "", "", "minority"},
		{"app app -etcd -etcd -etcd", "n3|n4|n5", "2; etcd=1", "2; etcd=1"},
	} {
		s := Spec{Command: Run, Nemesis: "kill,partition", Base: store.Manifest{Aim: c.aim, Budget: c.budget}}.Giving("nemesis")
		if c.budget != "" {
			s = s.Giving("budget")
		}
		s, target := s.For(realsystem.Declaration{System: systemOf(c.nodes)})
		place := containers.Options{}.Place()
		m, note, err := s.Manifest(target, place)
		if err != nil || note != "" {
			t.Fatalf("%+v: note %q, error %v", c, note, err)
		}
		tr, err := run.NewTrial(target, m, nil, place)
		got := tr.Manifest.Budget
		if err != nil && strings.Contains(err.Error(), "raise --budget") {
			got, err = "error", nil
		}
		if got != c.want || err != nil {
			t.Errorf("%+v: got %q, %v", c, got, err)
		}
	}
}
