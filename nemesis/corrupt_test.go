package nemesis

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/histories"
)

// injectedIn returns the faults that ops inject from a time on.
func injectedIn(ops []histories.Op, from time.Duration) (all []Fault) {
	for _, op := range ops {
		if op.F == histories.Inject && op.Type == histories.Invoke && op.Time.Duration() >= from {
			all = append(all, must(Decode(op)))
		}
	}
	return all
}

// Under any aim and budget, the corruptions of a run stay within a minority of each group.
func TestCorruptionsKeepToOneMinority(t *testing.T) {
	for seed := range uint64(24) {
		p := Plan{Kinds: []Kind{Corrupt, Kill}, Interval: time.Second, Cluster: group(9), TimeLimit: time.Minute}
		p.Replicas = [][]string{p.Nodes[:3], p.Nodes[3:8]}
		p.Aim = must(ParseAim([]string{"", "all", "primaries", "majority"}[seed%4], p.Cluster))
		p.Budget = must(ParseBudget("all", p.Cluster))
		var victims, shapes []string
		for _, f := range injectedIn(newWorld(t, seed, p).run(p.Generator(), time.Hour), 0) {
			if f.Kind == Corrupt {
				victims, shapes = append(victims, f.Targets...), append(shapes, f.Params.Shape)
			}
		}
		if len(shapes) < 4 || len(without(corruptShapes, shapes[:4])) > 0 {
			t.Errorf("seed %d: the shapes %v do not take turns", seed, shapes)
		}
		for i := 4; i < len(shapes); i += 2 {
			if shapes[i] != "flip" {
				t.Errorf("seed %d: the shapes %v lack a flip at index %d", seed, shapes, i)
			}
		}
		if len(without(p.Replicas[0], victims)) < 2 || len(without(p.Replicas[1], victims)) < 3 || slices.Contains(victims, "n9") {
			t.Errorf("seed %d: victims %v", seed, victims)
		}
	}
}

func TestNodeThatStaysDownCountsAgainstTheBudget(t *testing.T) {
	const since = 20 * time.Second
	for seed := range uint64(10) {
		p := Plan{Kinds: []Kind{Corrupt, Kill, Pause}, Interval: time.Second, Cluster: group(5), TimeLimit: time.Minute}
		p.Aim = must(ParseAim("corrupt=n2", p.Cluster))
		w := newWorld(t, seed, p)
		w.failed = func(now histories.Time, node string) bool { return node == "n2" && now.Duration() >= since }
		w.check = func(now histories.Time, inForce []Fault, _ map[string]bool) {
			if others := without(halted(inForce), []string{"n2"}); now.Duration() > since+5*time.Second && len(others) > 1 {
				t.Fatalf("seed %d: %v are halted besides n2", seed, others)
			}
		}
		later := injectedIn(w.run(p.Generator(), time.Hour), since)
		if len(later) < 5 || slices.Contains(halted(later), "n2") {
			t.Errorf("seed %d: later faults %v", seed, later)
		}
	}
}

func TestDiskFaultsStrikeOnlyNodesWithData(t *testing.T) {
	for seed := range uint64(12) {
		p := Plan{Kinds: []Kind{Disk}, Interval: time.Second, Cluster: group(5), TimeLimit: 20 * time.Second}
		p.Replicas = [][]string{{"n2"}, {"n4"}}
		p.Aim = must(ParseAim([]string{"", "all", "one", "majority"}[seed%4], p.Cluster))
		p.Budget = must(ParseBudget("all", p.Cluster))
		var victims []string
		for _, f := range injectedIn(newWorld(t, seed, p).run(p.Generator(), time.Hour), 0) {
			victims = append(victims, f.Targets...)
		}
		if len(victims) == 0 || len(without(victims, []string{"n2", "n4"})) > 0 {
			t.Errorf("seed %d: the victims are %v", seed, victims)
		}
	}
}

func TestFaultsOfFilesMayAimAtALeaderBehindAProxy(t *testing.T) {
	for _, k := range []Kind{Disk, Corrupt} {
		p := Plan{Kinds: []Kind{k}, Interval: time.Second, Cluster: group(4)}
		p.Replicas, p.Aim = [][]string{p.Nodes[1:]}, must(ParseAim("primaries", p.Cluster))
		if err := p.Validate(); err != nil {
			t.Error(err)
		}
	}
}

func TestCorruptNeedsAMinority(t *testing.T) {
	p := Plan{Kinds: []Kind{Corrupt}, Interval: time.Second, Cluster: group(4)}
	p.Replicas = [][]string{p.Nodes[:2], p.Nodes[2:]}
	if err := p.Validate(); err == nil || !strings.Contains(err.Error(), "--budget all") {
		t.Errorf("two pairs: %v", err)
	}
	p.Budget = must(ParseBudget("all", p.Cluster))
	if err := p.Validate(); err != nil {
		t.Error(err)
	}
}

func TestCorruptParams(t *testing.T) {
	for params, want := range map[string]string{
		`"shape":"flip","file":"wal/*.log","byte":0,"bit":0`: "",
		`"shape":"misplace","source":0,"length":512`:         "",
		`"shape":"melt"`:                  "params.shape",
		`"shape":"flip","file":"["`:       "params.file",
		`"shape":"flip","byte":-1`:        "params.byte",
		`"shape":"flip","bit":8`:          "params.bit",
		`"shape":"truncate","bit":0`:      "only for the shape flip",
		`"shape":"older","source":0`:      "only for the shape misplace",
		`"shape":"misplace","source":-1`:  "params.source",
		`"shape":"flip","length":512`:     "only for the shapes older and misplace",
		`"shape":"older","length":-4096`:  "params.length",
		`"shape":"flip","offset":"100ns"`: "no params.offset",
	} {
		_, err := Decode(histories.Op{F: histories.Inject, Value: []byte(`{"id":"f","kind":"corrupt","targets":["n1"],"params":{` + params + `}}`)})
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", params, err, want)
		}
	}
}
