package nemesis

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/histories"
)

func TestParseKinds(t *testing.T) {
	possible := []Kind{Pause, Kill, Partition}
	for _, c := range []struct{ in, want, err string }{
		{"all", "kill, partition, pause", ""},
		{"none", "", ""},
		{"", "", ""},
		{" partition , kill,kill", "kill, partition", ""},
		{"partition,flood", "", `nemesis "partition,flood": there is no fault "flood": want all, none or some of pause, kill, partition`},
		{"clock", "", `fault "clock" is not available`},
		{"clok", "", `there is no fault "clok"`},
		{"kill,all", "", `"all" cannot be combined`},
		{"kill,", "", `the name of a fault is missing next to a comma`},
	} {
		got, err := ParseKinds(c.in, possible)
		if join(got) != c.want || !says(err, c.err) {
			t.Errorf("%q: got %v, %v; want %q, %q", c.in, got, err, c.want, c.err)
		}
	}
}

// says reports whether the text of err contains part. An empty part means that err
// must be nil.
func says(err error, part string) bool {
	if err == nil || part == "" {
		return err == nil && part == ""
	}
	return strings.Contains(err.Error(), part)
}

func TestParseBudget(t *testing.T) {
	for _, c := range []struct {
		in, text, err string
		of            [6]int // 0 to 5 nodes
	}{
		{"", "minority", "", [6]int{0, 0, 0, 1, 1, 2}},
		{"minority", "minority", "", [6]int{0, 0, 0, 1, 1, 2}},
		{"all", "all", "", [6]int{0, 1, 2, 3, 4, 5}},
		{"3", "3", "", [6]int{0, 1, 2, 3, 3, 3}},
		{"0", "0", "", [6]int{}},
		{"-1", "minority", `budget "-1": want`, [6]int{0, 0, 0, 1, 1, 2}},
		{"some", "minority", `budget "some": want`, [6]int{0, 0, 0, 1, 1, 2}},
		{"chair=none", "chair=none", "", [6]int{0, 0, 0, 1, 1, 2}},
		{" 3 ; chair = none", " 3 ; chair = none", "", [6]int{0, 1, 2, 3, 3, 3}},
		{"leader=none", "minority", `no node has the role "leader": want one of chair, member`, [6]int{0, 0, 0, 1, 1, 2}},
		{"1; 2", "minority", "two limits for the same nodes", [6]int{0, 0, 0, 1, 1, 2}},
	} {
		b, err := ParseBudget(c.in, committee)
		if !says(err, c.err) || b.String() != c.text {
			t.Errorf("%q: got %s, %v", c.in, b, err)
		}
		for n, want := range c.of {
			if got := b.Of(n); got != want {
				t.Errorf("%q of %d nodes: got %d, want %d", c.in, n, got, want)
			}
		}
	}
}

// committee has one node of the role chair, and four members.
var committee = Cluster{
	Nodes: names(5), Roles: []string{"chair", "member", "member", "member", "member"}, Plays: []string{"leader"}, Primary: "leader",
}

// A budget limits the nodes of a role separately.
func TestBudgetOfRoles(t *testing.T) {
	kill := func(ns ...string) Fault { return Fault{Kind: Kill, Targets: ns} }
	cut := func(ns ...string) Fault {
		return Fault{Kind: Partition, Params: Params{Drop: Isolate(committee.Nodes, ns)}}
	}
	for _, c := range []struct {
		budget string
		fault  Fault
		want   bool
	}{
		{"", kill("n1", "n2"), true},
		{"", kill("n1", "n2", "n3"), false},
		{"chair=none", kill("n1"), false},
		{"chair=none", kill("n2", "n3"), true},
		{"chair=none", cut("n1"), false},
		{"all; chair=none", cut("n2", "n3", "n4", "n5"), true}, // who is with the chair serves
		{"all; member=1", kill("n1", "n2"), true},
		{"all; member=1", kill("n2", "n3"), false},
		{"all; member=minority", kill("n1", "n2"), true},
	} {
		if got := must(ParseBudget(c.budget, committee)).Allows(committee, c.fault); got != c.want {
			t.Errorf("budget %q, %s of %v: allowed %v, want %v", c.budget, c.fault.Kind, c.fault.Targets, got, c.want)
		}
	}
}

// A node that a limit protects does not keep the others from being struck.
func TestBudgetSparesARole(t *testing.T) {
	p := Plan{Kinds: []Kind{Kill}, Interval: time.Second, Cluster: committee, TimeLimit: time.Minute, Budget: must(ParseBudget("chair=none", committee))}
	struck := map[string]int{}
	for _, op := range newWorld(t, 1, p).run(p.Generator(), time.Hour) {
		for _, n := range must(histories.Decode[Fault](op)).Targets {
			struck[n]++
		}
	}
	if struck["n1"] > 0 || len(struck) < 4 {
		t.Errorf("the budget %s lets kills strike %v: want n2 to n5", p.Budget, struck)
	}
}

// A fault aimed at a role strikes nodes that are declared to have it, or play it at
// that time.
func TestAimAtRoles(t *testing.T) {
	for _, c := range []struct {
		aim  string
		want []string // all that are ever struck, where n3 leads
	}{
		{"chair", []string{"n1"}},
		{"!chair", []string{"n2", "n3", "n4", "n5"}},
		{"member", []string{"n2", "n3", "n4", "n5"}},
		{"leader", []string{"n3"}},
		{"!leader", []string{"n1", "n2", "n4", "n5"}},
		{"primaries", []string{"n3"}},
		{"!primaries", []string{"n1", "n2", "n4", "n5"}},
		{"pause=n1; chair", []string{"n1"}},
	} {
		for _, kind := range []Kind{Kill, Partition} {
			p := Plan{Kinds: []Kind{kind}, Interval: time.Second, Cluster: committee, TimeLimit: time.Minute, Aim: must(ParseAim(c.aim, committee))}
			if strings.Contains(c.aim, "pause") {
				p.Kinds = append(p.Kinds, Pause)
			}
			w := newWorld(t, 1, p)
			w.primaries = func(histories.Time) []string { return []string{"n3"} }
			var struck []string
			for _, op := range w.run(p.Generator(), 2*time.Minute) {
				if f, err := Decode(op); err == nil && op.F == histories.Inject && op.Type == histories.Invoke {
					struck = append(struck, f.Targets...)
					if f.Kind == Partition && strings.HasSuffix(c.aim, "chair") && !strings.HasPrefix(c.aim, "!") && f.Params.Shape != "chair" {
						t.Errorf("a partition aimed at %q has the shape %q", c.aim, f.Params.Shape)
					}
				}
			}
			slices.Sort(struck)
			if struck = slices.Compact(struck); !slices.Equal(struck, c.want) {
				t.Errorf("%s aimed at %q struck %v, want %v", kind, c.aim, struck, c.want)
			}
		}
	}
}

func TestParseAim(t *testing.T) {
	for _, c := range []struct{ in, err string }{
		{"", ""}, {"one", ""}, {"minority-third", ""}, {"!primaries", ""}, {"n1,n3", ""}, {" n1 , n3 ", ""},
		{"halves", ""}, {"n1,n2|n3,n4,n5", ""}, {"partition=n1|n2; primaries", ""}, {"kill=one;pause=all", ""},
		{"chair", ""}, {"!member; partition=leader", ""},
		{"some", `"some" is neither a node (n1, n2, n3, n4, n5) nor one of chair, member, leader, one, minority`},
		{"n1,n6", `"n6" is neither a node`},
		{"n1,n1", "node n1 is named twice"},
		{"n1|n2,n1", "node n1 is named twice"},
		{"n1|", `"" is neither`},
		{"flood=one", `fault "flood" is unknown`},
		{"kill=halves", `"halves" separates groups of nodes, which only a partition can do. For kill, select nodes`},
		{"one;all", "selects victims for all faults twice"},
		{"one;", `"" is neither`},
	} {
		got, err := ParseAim(c.in, committee)
		if !says(err, c.err) {
			t.Errorf("%q: error %v, want %q", c.in, err, c.err)
		}
		if err == nil && got.String() != c.in {
			t.Errorf("%q: String is %q", c.in, got)
		}
	}
}

func TestValidatePlan(t *testing.T) {
	nodes := names(5)
	good := Plan{Kinds: []Kind{Kill, Partition}, Interval: time.Second, Cluster: Cluster{Nodes: nodes}}
	for _, c := range []struct {
		name string
		plan func(*Plan)
		err  string
	}{
		{"good", func(*Plan) {}, ""},
		{"unknown kind", func(p *Plan) { p.Kinds = append(p.Kinds, "flood") }, `fault "flood" is unknown`},
		{"no interval", func(p *Plan) { p.Interval = 0 }, "interval 0s"},
		{"negative limit", func(p *Plan) { p.TimeLimit = -1 }, "time limit -1ns"},
		{"has no nodes", func(p *Plan) { p.Nodes = nil }, "has no nodes"},
		{"nothing at all", func(p *Plan) { *p = Plan{} }, ""},
		{"shape without partitions", func(p *Plan) { p.Kinds, p.Aim = []Kind{Kill}, must(ParseAim("halves", Cluster{Nodes: nodes})) }, "the part for all faults applies to none of the faults of this run (kill)"},
		{"shape with others", func(p *Plan) { p.Aim = must(ParseAim("halves", Cluster{Nodes: nodes})) }, ""},
		{"other kind", func(p *Plan) { p.Aim = must(ParseAim("clock=one", Cluster{Nodes: nodes})) }, "the part for clock applies to none of the faults"},
		{"over budget", func(p *Plan) { p.Aim = must(ParseAim("majority", Cluster{Nodes: nodes})) },
			`nemesis kill aimed at "majority" takes more of the 5 nodes out of service than the budget (minority: 2) allows: raise --budget`},
		{"within budget", func(p *Plan) {
			p.Aim, p.Budget = must(ParseAim("majority", Cluster{Nodes: nodes})), must(ParseBudget("all", Cluster{}))
		}, ""},
		{"named, over budget", func(p *Plan) { p.Aim = must(ParseAim("n1,n2,n3", Cluster{Nodes: nodes})) }, `nemesis kill aimed at "n1,n2,n3" takes`},
		{"halves of four", func(p *Plan) { p.Nodes, p.Aim = names(4), must(ParseAim("halves", group(4))) }, "nemesis partition aimed at"},
		{"alone", func(p *Plan) { p.Kinds, p.Nodes = []Kind{Partition}, names(1) }, `nemesis partition has no effect in a cluster of 1 nodes`},
		{"two nodes", func(p *Plan) { p.Nodes = names(2) }, "(minority: 0)"},
		{"everybody from nobody", func(p *Plan) {
			p.Kinds, p.Aim = []Kind{Partition}, must(ParseAim("n1,n2,n3,n4,n5", Cluster{Nodes: nodes}))
		}, "has no effect"},
	} {
		p := good
		p.Kinds = slices.Clone(good.Kinds)
		c.plan(&p)
		if err := p.Validate(); !says(err, c.err) {
			t.Errorf("%s: got %v, want %q", c.name, err, c.err)
		}
	}
}

func FuzzParseAim(f *testing.F) {
	f.Add("partition=n1|n2; primaries")
	f.Add("n1,n3")
	f.Add("=;|,")
	f.Fuzz(func(t *testing.T, s string) {
		nodes := names(3)
		got, err := ParseAim(s, Cluster{Nodes: nodes})
		if err != nil {
			return
		}
		again, err := ParseAim(got.String(), Cluster{Nodes: nodes})
		if err != nil || len(again.terms) != len(got.terms) {
			t.Errorf("%q reads as %v, and that as %v (%v)", s, got, again, err)
		}
		(Plan{Kinds: Kinds, Interval: time.Second, Aim: got, Cluster: Cluster{Nodes: nodes}}).Validate() // no panic
	})
}
