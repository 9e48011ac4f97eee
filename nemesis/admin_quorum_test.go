package nemesis

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/torture-harness/torture/histories"
)

// One member of a group with a quorum leaves at a time, and only while the others keep their majority.
func TestRemovalsKeepAQuorum(t *testing.T) {
	members := []string{"n2", "n3", "n4", "n5"}
	town := Cluster{Nodes: names(6), Primary: "leader", Admin: []Admin{{F: "leave", Undo: "join", Leaves: true, Quorum: true, Nodes: members}}}
	p := Plan{Kinds: []Kind{Kill, Membership, Partition}, Interval: time.Second, Cluster: town, TimeLimit: 10 * time.Minute, Budget: unlimited}
	w := newWorld(t, 1, p)
	w.nemeses = append(w.nemeses, Administrator)
	w.primaries = func(histories.Time) []string { return []string{"n1"} }
	var inForce []Fault
	removals := 0
	for _, op := range w.run(Administered(p.Generator(), town), 11*time.Minute) {
		switch {
		case op.Process == Administrator:
			if !slices.Contains(members, op.Node) {
				t.Fatalf("%s goes to %s, which is no member", op.F, op.Node)
			}
		case op.F == histories.Cure && op.Type == histories.OK:
			id := must(histories.Decode[Evidence](op)).ID
			inForce = slices.DeleteFunc(inForce, func(f Fault) bool { return f.ID == id })
		case op.F == histories.Inject && op.Type == histories.Invoke:
			f := must(Decode(op))
			if stayers := without(members, f.Targets); f.Kind == Membership {
				if removals++; len(f.Targets) != 1 || len(stayers) != 3 || Unable(stayers, inForce...) > 1 {
					t.Fatalf("%+v is injected under %+v", f, inForce)
				}
			}
			inForce = append(inForce, f)
		}
	}
	if removals < 10 {
		t.Errorf("only %d removals", removals)
	}
	if p.Admin[0].Nodes = members[:2]; p.Validate() == nil {
		t.Error("a member may leave a group of two")
	}
}

func TestBriefRestartsSpareAReducedGroup(t *testing.T) {
	s := clusterState{Cluster: Cluster{Nodes: names(3), Admin: []Admin{{F: "leave", Leaves: true, Quorum: true}}}, brief: true}
	restart := Fault{Kind: Kill, Targets: []string{"n1"}}
	before := s.allows(restart)
	if s.inForce = []Fault{{Kind: Membership, Targets: []string{"n3"}}}; !before || s.allows(restart) {
		t.Errorf("a brief restart is allowed: %v before a removal, %v during it", before, s.allows(restart))
	}
}

func TestPlaceOfAdmin(t *testing.T) {
	town := Cluster{Nodes: names(3), Primary: "leader", Admin: []Admin{{F: "transfer", At: atLeader}, {F: "drain", At: atTarget, Undo: "resume", UndoAt: atTarget}}}
	p := Plan{Kinds: []Kind{Maintenance}, Interval: time.Second, Cluster: town, TimeLimit: time.Minute}
	w := newWorld(t, 1, p)
	w.nemeses = append(w.nemeses, Administrator)
	w.primaries = func(histories.Time) []string { return []string{"n2"} }
	w.outcome, w.latency = refuseAdministrator, slowNemesis
	asked := map[string]int{}
	for _, op := range w.run(Administered(p.Generator(), town), 2*time.Minute) {
		if op.Process != Administrator {
			continue
		}
		asked[op.F]++
		target := must(histories.Decode[string](op))
		if op.F == "transfer" && (op.Node != "n2" || target == "n2") || op.F != "transfer" && op.Node != target {
			t.Fatalf("%s %s goes to %s", op.F, target, op.Node)
		}
	}
	if len(asked) != 3 {
		t.Errorf("asked for %v, want all three operations", asked)
	}
}

func refuseAdministrator(_ *rand.Rand, op histories.Op) histories.Type {
	if op.Process == Administrator {
		return histories.Fail
	}
	return histories.OK
}

// slowNemesis leaves the administrator time for several attempts.
func slowNemesis(_ *rand.Rand, op histories.Op) time.Duration {
	if op.Process == Administrator {
		return time.Millisecond
	}
	return time.Second
}

func TestCorruptionsStayAMinorityOfAReducedGroup(t *testing.T) {
	s := clusterState{Cluster: Cluster{Nodes: names(5), Admin: []Admin{{F: "leave", Leaves: true, Quorum: true}}}, damaged: []string{"n1"}}
	allows := func(node string) bool { return s.allows(Fault{Kind: Corrupt, Targets: []string{node}}) }
	before := allows("n2")
	if s.inForce = []Fault{{Kind: Membership, Targets: []string{"n5"}}}; !before || allows("n2") || !allows("n1") {
		t.Errorf("a second victim is allowed: %v before a removal, %v during it; the first one: %v", before, allows("n2"), allows("n1"))
	}
}

// In a group of three, only the member with a corrupt file may leave. Each draw must find that member.
func TestRemovalFindsTheDamagedMember(t *testing.T) {
	s := clusterState{Cluster: Cluster{Nodes: names(3), Admin: []Admin{{F: "leave", Leaves: true, Quorum: true}}}, damaged: []string{"n2"}}
	for seed := range uint64(20) {
		f, out := choose(rand.New(rand.NewPCG(seed, 0)), Membership, []term{{word: "one"}}, s)
		if out != chosen || !slices.Equal(f.Targets, s.damaged) {
			t.Errorf("seed %d: the removal has the victims %v, want n2", seed, f.Targets)
		}
	}
}
