package nemesis

import (
	"fmt"
	"strings"
	"testing"
)

func TestAimsOfConnections(t *testing.T) {
	for _, c := range []struct{ aim, between, fromClients string }{
		{"bank", "1>7 2>7 3>7 4>7 5>7 6>7 7>1 7>2 7>3 7>4 7>5 7>6", "n7"},
		{"worker|bank", "4>7 7>4", ""},
		{"clients|nginx", "", "n1"},
	} {
		for _, k := range []Kind{Reset, ReplyLoss, Blackhole} {
			for _, f := range shopFaults(t, Plan{Kinds: []Kind{k}, Cluster: shop, Aim: must(ParseAim(c.aim, shop))}) {
				var servers []string
				for _, n := range shop.Nodes {
					if f.ActsOn(Clients, n) {
						servers = append(servers, n)
					}
				}
				if actedOn(f) != c.between || strings.Join(servers, " ") != c.fromClients || f.On(shop.Nodes) != nil {
					t.Errorf("%s at %s acts on %q, and on the clients of %v: %v", k, c.aim, actedOn(f), servers, f.On(shop.Nodes))
				}
			}
		}
	}
}

func TestOnlyFaultsOfConnectionsKnowClients(t *testing.T) {
	if _, err := ParseAim("delay=clients|nginx", shop); !strings.Contains(fmt.Sprint(err), "only reset, reply-loss and blackhole") {
		t.Errorf("a delay of clients: %v", err)
	}
	f := Fault{ID: "f", Kind: Loss, Params: Params{From: Clients, To: "n1", Probability: 1}}
	if f.On(shop.Nodes) == nil {
		t.Error("a loss may begin at clients")
	}
	f.Kind = Reset
	if p := f.Renamed(func(string) string { return "n2" }).Params; p.From != Clients || p.To != "n2" {
		t.Errorf("the renamed link leads from %s to %s", p.From, p.To)
	}
}

func TestCrashesAwaitAMessage(t *testing.T) {
	kinds := []Kind{Kill, Pause}
	p := Plan{Kinds: kinds, Cluster: shop, Triggers: must(ParseTriggers([]string{"send:bank"}, kinds))}
	for _, f := range shopFaults(t, p) {
		if got, waits := f.Params.Trigger, f.Kind == Kill; waits != (got != nil) || waits && got.String() != "send:bank" {
			t.Errorf("%s has the trigger %v", f.ID, got)
		}
	}
	if _, err := ParseTriggers([]string{"pause=send"}, kinds); !strings.Contains(fmt.Sprint(err), "only kill and power can fall just after a message") {
		t.Errorf("a pause after a message: %v", err)
	}
}
