package realsystem

import (
	"slices"
	"strings"
	"testing"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets"
)

// replicated returns a target of three nodes, of which some are read-only, with its parameters.
func replicated(readOnly ...string) (targets.Target, targets.Params) {
	s := system.System{Name: "db", Client: &system.Program{Command: "client"}}
	p := targets.Params{Nodes: []string{"n1", "n2", "n3"}, Clients: 9}
	for _, name := range p.Nodes {
		s.Nodes = append(s.Nodes, system.Node{Name: name, Role: "db", Image: system.Image{Ref: "db"}, Port: 1, ReadOnly: slices.Contains(readOnly, name)})
		p.Cast = append(p.Cast, targets.Part{Role: "db"})
	}
	return targets.OfSystem(s), p
}

func TestReadOnlyNodesGetOnlyReads(t *testing.T) {
	target, p := replicated("n1", "n3")
	for _, name := range []string{"register", "cas", "set", "eventual-set", "append", "list-append", "rw-register", "bank", "long-fork"} {
		w := target.Workloads[slices.Index(target.WorkloadNames(), name)]
		s, err := Declare(target, w, p)
		if err != nil {
			t.Fatal(err)
		}
		routed, w := Route(target, w, s)
		g, ctx := w.Ops(p), gen.NewContext(1, p.Nodes, p.Clients, nil, routed.Route(p))
		reads, writes := map[string]int{}, map[string]int{}
		for range 900 {
			var op *gen.Op
			if op, g, _ = g.Op(ctx); gen.ReadOnly(*op) {
				reads[op.Node]++
			} else {
				writes[op.Node]++
			}
			op.Type = histories.Info
			ctx = ctx.Renew(op.Process)
		}
		if len(writes) != 1 || writes["n2"] < 50 || min(reads["n1"], reads["n2"], reads["n3"]) < 20 {
			t.Errorf("%s: reads %v, writes %v: want reads everywhere, and writes only at n2", name, reads, writes)
		}
	}
}

func TestReadOnlyNodesGetNoFinalChange(t *testing.T) {
	target, p := replicated("n1")
	w := target.Workloads[0]
	w.Final = targets.Asked(gen.Op{F: "status"}, gen.Op{F: "drain"}, gen.Op{F: "read"})
	_, w = Route(target, w, target.System(p))
	if readOnly, other := w.Final(p, "n1"), w.Final(p, "n2"); len(readOnly) != 2 || readOnly[1].F != "read" || len(other) != 3 {
		t.Errorf("final operations %v at the read-only node, and %v at another", readOnly, other)
	}
}

func TestImpossibleReadOnlyNodes(t *testing.T) {
	for want, c := range map[string]struct {
		workload string
		readOnly []string
	}{
		"all nodes that serve clients are read-only (n1, n2, n3)":      {"register", []string{"n1", "n2", "n3"}},
		"the workload queue has no reads for read-only nodes (n2, n3)": {"queue", []string{"n2", "n3"}},
	} {
		target, p := replicated(c.readOnly...)
		if _, err := Declare(target, targets.SystemWorkload(c.workload), p); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("error %v: want %q", err, want)
		}
	}
}
