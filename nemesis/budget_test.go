package nemesis

import (
	"slices"
	"testing"
	"time"

	"github.com/torture-harness/torture/histories"
)

// patroni has three databases, an application, and a quorum of three services.
var patroni = Cluster{
	Nodes: names(7), Roles: []string{"pg", "pg", "pg", "app", "etcd1", "etcd2", "etcd3"},
	Aliases: map[string]string{"App": "app"}, Quorums: [][]string{{"n5", "n6", "n7"}},
}

func TestBudgetOfLists(t *testing.T) {
	kill := func(ns ...string) Fault { return Fault{Kind: Kill, Targets: ns} }
	split := Fault{Kind: Partition, Params: Params{Drop: Groups([]string{"n5"}, []string{"n6", "n7"})}}
	for _, c := range []struct {
		budget string
		faults []Fault
		want   bool
	}{
		{"2; etcd*=1", []Fault{kill("n1", "n5")}, true},
		{"2; etcd*=1", []Fault{kill("n5"), kill("n6")}, false},
		{"2; etcd*=1", []Fault{kill("n1", "n2", "n5")}, false},
		{"etcd1, etcd2, n7=minority", []Fault{kill("n5", "n7")}, false},
		{"etcd1,etcd2=1", []Fault{kill("n5", "n7")}, true},
		{"App=none", []Fault{kill("n4")}, false},
		{"n2=none", []Fault{kill("n2")}, false},
		{"n2=none", []Fault{kill("n1", "n3")}, true},
		{"etcd*=1", []Fault{split, kill("n5")}, true},
		{"etcd*=1", []Fault{split, kill("n6")}, false}, // the databases still reach two members, which have no majority
	} {
		if got := must(ParseBudget(c.budget, patroni)).Allows(patroni, c.faults...); got != c.want {
			t.Errorf("budget %q, %s: allowed %v, want %v", c.budget, histories.Encode(c.faults), got, c.want)
		}
	}
	for budget, want := range map[string]string{
		"zk*=1":            `no node has the role "zk*": want one of pg, app, etcd1`,
		"pg,=1":            `no node has the role ""`,
		"etcd*=some":       `not "some"`,
		"pg=1; n1,n2,n3=2": "two limits for the same nodes",
	} {
		if _, err := ParseBudget(budget, patroni); !says(err, want) {
			t.Errorf("%q: got %v, want %q", budget, err, want)
		}
	}
}

// Under all overlapping faults, a quorum keeps its majority, which it loses without a limit of its own.
func TestQuorumKeepsItsMajority(t *testing.T) {
	worst := func(budget string) (out int) {
		p := Plan{Kinds: []Kind{Kill, Pause, Partition}, Interval: time.Second, Cluster: patroni, TimeLimit: 2 * time.Minute, Budget: must(ParseBudget(budget, patroni))}
		var active []Fault
		for _, op := range newWorld(t, 1, p).run(p.Generator(), time.Hour) {
			if op.Type != histories.Invoke {
				continue
			}
			f := must(Decode(op))
			if op.F == histories.Inject {
				active = append(active, f)
			} else {
				active = slices.DeleteFunc(active, func(g Fault) bool { return g.ID == f.ID })
			}
			out = max(out, Unable(patroni.Quorums[0], active...))
		}
		return out
	}
	if with, without := worst("minority; etcd*=minority"), worst("minority"); with != 1 || without < 2 {
		t.Errorf("etcd lost up to %d members with its limit, and %d without: want 1, and 2 or more", with, without)
	}
}
