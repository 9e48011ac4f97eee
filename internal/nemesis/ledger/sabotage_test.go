package ledger

import (
	"fmt"
	"strings"
	"testing"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/nemesis"
)

func contains(list, word string) bool { return strings.Contains(" "+list+" ", " "+word+" ") }

// effects names the nodes that faults target, and the links on which they act.
func effects(faults []nemesis.Fault) string {
	var all []string
	for _, f := range faults {
		all = append(all, f.Targets...)
		for _, from := range nodes {
			for _, to := range nodes {
				if f.ActsOn(from, to) {
					all = append(all, from+">"+to)
				}
			}
		}
	}
	return strings.Join(all, " ")
}

func TestEnacted(t *testing.T) {
	kill, cured := fault("k", nemesis.Kill, "n3"), fault("c", nemesis.Kill, "n1")
	cut := fault("p", nemesis.Partition)
	cut.Params.Drop = map[string][]string{"n1": {"n2", "n3"}, "n2": {"n1"}}
	slow := fault("s", nemesis.Delay, "n1")
	slow.Params.Delay = 1
	loss := fault("l", nemesis.Loss)
	loss.Params = nemesis.Params{From: "n1", To: "n2", Probability: 0.5}
	for _, c := range []struct {
		s     Sabotage
		fault nemesis.Fault
		want  string
	}{
		{"", kill, "n3"},
		{"", cut, "n1>n2 n2>n1 n3>n1"},
		{"of another kind", kill, "n3"},
		{Idle, kill, ""},
		{Idle, cut, ""},
		{Elsewhere, kill, "n1"},
		{Elsewhere, loss, "n2>n3"},
		{OneWay, kill, "n3"},
		{OneWay, cut, "n1>n2 n1>n3"}, // one of two directions, and the wrong one
		{OneWay, loss, "n2>n1"},
		{OneWay, slow, "n1>n2 n1>n3"},
		{Endless, kill, "n1 n3"},
		{Endless, cured, "n1"}, // once, though it was cured before
	} {
		l := New(nodes, false, c.s)
		begin(t, l, nemesis.InjectOp(cured), nemesis.CureOp(cured), nemesis.InjectOp(c.fault))
		if got := effects(l.Enacted()); got != c.want {
			t.Errorf("%q, %s: %s, want %s", c.s, c.fault.ID, got, c.want)
		}
		struck := "n3"
		if other, ok := map[Sabotage]string{Idle: "", Elsewhere: "n1"}[c.s]; ok {
			struck = other
		}
		if got := strings.Join(l.Struck(kill), " "); got != struck {
			t.Errorf("%q: a kill of n3 strikes %q, want %q", c.s, got, struck)
		}
	}
}

func TestRequest(t *testing.T) {
	f := fault("m", nemesis.Membership, "n1")
	for _, c := range []struct {
		s        Sabotage
		inject   string // what is sent, if anything
		cure     string
		accepted string // the nodes that accepted the injection and the cure, though they were not asked
	}{
		{"", "n1", "n1", " "},
		{Idle, "", "", "n3 n3"},
		{Elsewhere, "n2", "n2", " "},
		{Endless, "n1", "", " n3"},
	} {
		l := New(nodes, true, c.s)
		sent := func(op string) string {
			asked, send := l.Request(ask("m", op, "n3", "n1"))
			if !send {
				return ""
			}
			value, err := histories.Decode[string](asked)
			if err != nil || asked.F != op || asked.Node != "n3" {
				t.Errorf("%q: %s became %+v, %v", c.s, op, asked, err)
			}
			return value
		}
		by := func(inject bool) string {
			return l.Accepted(f, inject, nil, "", func(string) bool { return true })[0].Peer
		}
		begin(t, l, nemesis.InjectOp(f))
		injected, first := sent("leave"), by(true)
		begin(t, l, nemesis.CureOp(f))
		cured, second := sent("join"), by(false)
		if got, want := fmt.Sprintf("%q %q %q", injected, cured, first+" "+second), fmt.Sprintf("%q %q %q", c.inject, c.cure, c.accepted); got != want {
			t.Errorf("%q: sent for injection and cure, and accepted by: %s, want %s", c.s, got, want)
		}
	}
}
