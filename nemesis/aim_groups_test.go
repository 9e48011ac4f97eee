package nemesis

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/histories"
)

// shop is an application with two databases, one of which leads.
var shop = Cluster{
	Nodes: names(7), Roles: []string{"nginx", "app", "app", "worker", "pg-1", "pg-2", "bank"},
	Plays: []string{"leader"}, Primary: "leader", Aliases: map[string]string{"PG_1": "pg-1", "PG_2": "pg-2"},
}

// shopFaults returns the faults of a plan for the shop, in which n6 leads.
func shopFaults(t *testing.T, p Plan) (all []Fault) {
	t.Helper()
	p.Interval, p.TimeLimit = time.Second, time.Minute
	w := newWorld(t, 1, p)
	w.primaries = func(histories.Time) []string { return []string{"n6"} }
	for _, op := range w.run(p.Generator(), 2*time.Minute) {
		if op.F == histories.Inject && op.Type == histories.Invoke {
			all = append(all, must(Decode(op)))
		}
	}
	if len(all) == 0 {
		t.Fatalf("no fault for the aim %q", p.Aim)
	}
	return all
}

// actedOn returns the links on which f acts, such as "2>5 5>2".
func actedOn(f Fault) string {
	var all []string
	for _, from := range shop.Nodes {
		for _, to := range shop.Nodes {
			if f.ActsOn(from, to) {
				all = append(all, from[1:]+">"+to[1:])
			}
		}
	}
	return strings.Join(all, " ")
}

func TestAimAtServices(t *testing.T) {
	for aim, want := range map[string]string{
		"app,worker": "[n2 n3 n4]", "n1, bank": "[n1 n7]", "pg*": "[n5 n6]", "PG_1": "[n5]", "PG_?,app,n2": "[n2 n3 n5 n6]",
		"n*": "[n1]", "n[23]": "[n2 n3]", "leader,bank": "[n6 n7]", "!pg*,nginx": "[n2 n3 n4 n7]", "!PG_1": "[n1 n2 n3 n4 n6 n7]",
	} {
		for _, k := range []Kind{Kill, Partition, Delay} {
			struck := map[string]bool{}
			for _, f := range shopFaults(t, Plan{Kinds: []Kind{k}, Cluster: shop, Aim: must(ParseAim(aim, shop))}) {
				for _, n := range f.Targets {
					struck[n] = true
				}
			}
			if got := fmt.Sprint(slices.Sorted(maps.Keys(struck))); got != want {
				t.Errorf("%s aimed at %q struck %s, want %s", k, aim, got, want)
			}
		}
	}
}

func TestAimAtLinks(t *testing.T) {
	for aim, want := range map[string]string{
		"app|PG_1":          "2>5 3>5 5>2 5>3",
		"n2|n5":             "2>5 5>2",
		"n2|app":            "2>3 3>2",
		"leader|pg*":        "5>6 6>5",
		"worker|primaries":  "4>6 6>4",
		"worker|bank|nginx": "1>4 1>7 4>1 4>7 7>1 7>4",
		"bank|*":            "1>7 2>7 3>7 4>7 5>7 6>7 7>1 7>2 7>3 7>4 7>5 7>6",
	} {
		for _, k := range []Kind{Partition, Delay, Loss, Duplicate, Reorder, Bandwidth} {
			for _, f := range shopFaults(t, Plan{Kinds: []Kind{k}, Cluster: shop, Aim: must(ParseAim(aim, shop))}) {
				if got := actedOn(f); got != want {
					t.Fatalf("%s aimed at %q acts on %s, want %s", k, aim, got, want)
				}
			}
		}
	}
}

// Beside partitions, groups of nodes leave the other kinds as they are without an aim.
func TestGroupsOfNodesShapePartitions(t *testing.T) {
	delays := func(aim string, swarm bool, kinds ...Kind) string {
		all := shopFaults(t, Plan{Kinds: kinds, Cluster: shop, Aim: must(ParseAim(aim, shop)), Swarm: swarm})
		return string(histories.Encode(slices.DeleteFunc(all, func(f Fault) bool { return f.Kind != Delay })))
	}
	unaimed, aimed := delays("", false, Delay), delays("n1|n5", false, Delay)
	for _, c := range []struct{ name, got, want string }{
		{"beside partitions", delays("n1|n5", false, Delay, Partition), unaimed},
		{"in a swarm", delays("n1|n5", true, Delay), unaimed},
		{"with the kind", delays("delay=n1|n5", true, Delay, Partition), aimed},
		{"with a service", delays("nginx|n5", true, Delay, Partition), aimed},
	} {
		if c.got != c.want || aimed == unaimed {
			t.Errorf("%s: got %s, want %s", c.name, c.got, c.want)
		}
	}
	for _, c := range []struct{ aim, kinds, want string }{
		{"n1|n2", "delay kill loss", "delay=n1|n2;loss=n1|n2"},
		{"loss=one; n1|n2", "delay loss", "loss=one;delay=n1|n2"},
		{"n1|n2", "delay partition", "partition=n1|n2"},
		{"app|n2; kill=n1,n2", "delay kill", "app|n2; kill=n1,n2"},
	} {
		if got := ExplicitAim(c.aim, strings.Fields(c.kinds)); got != c.want {
			t.Errorf("%q among %s: got %q, want %q", c.aim, c.kinds, got, c.want)
		}
	}
}

func TestMistakesInNames(t *testing.T) {
	for aim, want := range map[string]string{
		"app|db":        `"db" is neither a node (n1, n2, n3, n4, n5, n6, n7) nor one of nginx, app, worker`,
		"etcd*":         `the pattern "etcd*" matches none of nginx, app`,
		"pg[":           `the pattern "pg[" matches none`,
		"app|app":       "app is named twice",
		"pg*|*-1":       "node n5 is in two groups, by pg* and by *-1",
		"n4|worker":     `the group "worker" is empty`,
		"app,one":       `"one" is an aim by itself`,
		"!app|bank":     "cannot precede the groups",
		"kill=app|bank": "which only faults of links can do. For kill, select nodes",
		"delay=halves":  "which only a partition can do",
	} {
		if _, err := ParseAim(aim, shop); !says(err, want) {
			t.Errorf("%q: got %v, want %q", aim, err, want)
		}
	}
}

func TestLinks(t *testing.T) {
	decode := func(fields string) (Fault, error) {
		return Decode(histories.Op{F: histories.Inject, Value: json.RawMessage(`{"id":"a",` + fields + `}`)})
	}
	for fields, want := range map[string]string{
		`"kind":"delay","params":{"delay":"1s","links":{"n1":[]}}`:                      `leads from "n1" to []`,
		`"kind":"delay","params":{"delay":"1s","links":{"n1":["n1"]}}`:                  "one or more other nodes",
		`"kind":"delay","params":{"delay":"1s","links":{}}`:                             "needs targets",
		`"kind":"delay","params":{"delay":"1s","links":{"n1":["n2"]},"from":"n1"}`:      "also params.from",
		`"kind":"delay","targets":["n1"],"params":{"delay":"1s","links":{"n1":["n2"]}}`: "also params.links",
		`"kind":"partition","params":{"drop":{"n1":["n2"]},"links":{"n1":["n2"]}}`:      "partition has no params.links",
	} {
		if _, err := decode(fields); !says(err, want) {
			t.Errorf("%s: got %v, want %q", fields, err, want)
		}
	}
	f := must(decode(`"kind":"delay","params":{"delay":"1s","links":{"n3":["n1"],"n1":["n3","n2","n3"]}}`))
	if got, want := fmt.Sprint(f.Links()), "[{n1 n2} {n1 n3} {n3 n1}]"; got != want {
		t.Errorf("links: got %s, want %s", got, want)
	}
	if err := f.On(names(2)); !says(err, `no node "n3"`) {
		t.Errorf("a link to nowhere: %v", err)
	}
	swapped := f.Renamed(func(n string) string { return map[string]string{"n1": "n2", "n2": "n1", "n3": "n3"}[n] })
	if got, want := actedOn(swapped), "2>1 2>3 3>2"; got != want || f.Same(swapped) {
		t.Errorf("renamed: acts on %s, want %s", got, want)
	}
}
