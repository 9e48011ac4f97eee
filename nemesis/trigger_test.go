package nemesis

import (
	"fmt"
	"strings"
	"testing"
)

func TestParseTriggers(t *testing.T) {
	for _, c := range []struct{ flags, want, err string }{
		{"leader", "map[kill:leader partition:leader power:leader]", ""},
		{"disk", "map[kill:disk power:disk]", ""},
		{"leader disk", "map[kill:disk partition:leader power:disk]", ""},
		{"disk kill,partition=leader", "map[kill:leader partition:leader power:disk]", ""},
		{"log:term=[0-9]:x", "map[kill:log:term=[0-9]:x partition:log:term=[0-9]:x power:log:term=[0-9]:x]", ""},
		{"kill=log:a=b", "map[kill:log:a=b]", ""},
		{"election", "", `the event "election" is unknown`},
		{"kil=leader", "", `fault "kil" is unknown`},
		{"log:", "", "needs a pattern"},
		{"log:(", "", "missing closing )"},
		{"leader:n1", "", "a pattern belongs to the event log"},
		{"partition=disk", "", "only kill and power"},
		{"pause=leader", "", "the run has no fault pause"},
		{"leader log:x", "", `kill already falls at --trigger "leader"`},
		{"kill=disk kill=leader", "", `kill already falls at --trigger "kill=disk"`},
		{"kill,power=leader disk", "", "no fault of the run is left"},
	} {
		got, err := ParseTriggers(strings.Fields(c.flags), []Kind{Kill, Partition, Power})
		if !says(err, c.err) || err == nil && fmt.Sprint(got) != c.want {
			t.Errorf("%s: got %v, %v; want %s%s", c.flags, got, err, c.want, c.err)
		}
	}
}

func TestInvalidTriggersOfFaults(t *testing.T) {
	for want, on := range map[string]Trigger{
		"belong to the event disk":    {On: OnLeader, Call: "sync"},
		"belong to the events leader": {On: OnDisk, Node: "n1"},
		"must not be negative":        {On: OnLeader, Late: -1},
		`the event "" is unknown`:     {},
	} {
		f := kill("k", "n1")
		if f.Params.Trigger = &on; !says(f.Validate(), want) {
			t.Errorf("%+v: got %v, want %q", on, f.Validate(), want)
		}
	}
	f := kill("k", "n1")
	if f.Params.Trigger = (&Trigger{On: OnLeader, Node: "n9"}); !says(f.On(names(3)), `there is no node "n9"`) {
		t.Errorf("an unknown node: got %v", f.On(names(3)))
	}
}
