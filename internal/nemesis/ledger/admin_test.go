package ledger

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/nemesis"
)

// ask returns the administrator's operation f at a node, because of a fault.
func ask(fault, f, node, value string) histories.Op {
	return histories.Op{
		Process: nemesis.Administrator, F: f, Node: node, Value: histories.Encode(value),
		Ext: map[string]json.RawMessage{"fault": histories.Encode(fault)},
	}
}

// told returns the checks in short form.
func told(checks []nemesis.Check) (s string) {
	for _, c := range checks {
		s += fmt.Sprintf("%s by %s: %s, got %s, %v; ", c.Node, c.Peer, c.Want, c.Got, c.OK)
	}
	return s
}

func TestAccepted(t *testing.T) {
	leave := fault("m", nemesis.Membership, "n1", "n2")
	split := fault("s", nemesis.Maintenance, "n1")
	split.Params = nemesis.Params{F: "split", Undo: "merge", Value: histories.Encode("n1")}
	transfer := fault("t", nemesis.Maintenance, "n1")
	transfer.Params = nemesis.Params{F: "transfer", Value: histories.Encode("n1")}
	l := New(nodes, true, "")
	all := func(string) bool { return true }
	begin(t, l, nemesis.InjectOp(leave), nemesis.InjectOp(split), nemesis.InjectOp(transfer))
	l.Accept(ask("m", "leave", "n3", "n1"))
	l.Accept(ask("s", "split", "n2", "n1"))
	l.Accept(ask("t", "transfer", "n2", "n3")) // another value
	for _, c := range []struct {
		f      nemesis.Fault
		inject bool
		want   string
	}{
		{leave, true, "n1 by n3: no member, got nobody has granted it, false; n2 by : no member, got nobody has granted it, false; "},
		{split, true, "n1 by n2: split granted, got split granted, true; "},
		{split, false, "n1 by : merge granted, got nobody has granted it, false; "},
		{transfer, true, "n1 by : transfer granted, got nobody has granted it, false; "},
		{transfer, false, "n1 by : over, got over: nothing takes it back, true; "},
	} {
		if got := told(l.Accepted(c.f, c.inject, nil, "", all)); got != c.want {
			t.Errorf("%s, injected: %v:\ngot  %s\nwant %s", c.f.ID, c.inject, got, c.want)
		}
	}
	// What was accepted for the injection counts for nothing in the cure.
	begin(t, l, nemesis.CureOp(leave))
	if got, want := told(l.Accepted(leave, false, nil, "", all)[:1]), "n1 by : member, got nobody has granted it, false; "; got != want {
		t.Errorf("at the cure:\ngot  %s\nwant %s", got, want)
	}
	l.Accept(ask("m", "join", "n3", "n1"))
	players := []histories.Player{{Node: "n1"}, {Node: "n2"}, {Node: "n3"}}
	if got := l.Accepted(leave, false, players, "", func(n string) bool { return n != "n3" })[0].Peer; got != "n2" {
		t.Errorf("asked about n1 is %q, want n2: n3 accepted the operation, and is down", got)
	}
}

func TestContact(t *testing.T) {
	players := []histories.Player{{Node: "n1", Plays: "leader"}, {Node: "n2"}, {Node: "n3"}, {Node: "n4", Plays: "leader"}}
	for _, c := range []struct {
		primary, victim, down, want string
	}{
		{"leader", "n2", "", "n1"},
		{"leader", "n1", "", "n4"},
		{"leader", "n2", "n1", "n4"},
		{"leader", "n1", "n4", "n2"},
		{"leader", "n1", "n2 n4", "n3"},
		{"leader", "n1", "n2 n3 n4", "n1"},
		{"", "n2", "", "n1"}, // without a primary, no role counts
	} {
		runs := func(n string) bool { return !contains(c.down, n) }
		if got := Contact(players, c.primary, c.victim, runs); got != c.want {
			t.Errorf("primary %q, victim %s, down %q: %s, want %s", c.primary, c.victim, c.down, got, c.want)
		}
	}
}
