package upgrade

import (
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/system"
)

func TestSeedsChooseTheOrderOfServices(t *testing.T) {
	next := new(system.Upgrade)
	s := system.System{
		Jobs: []system.Node{{Name: "migrate", Upgrade: next}},
		Nodes: []system.Node{
			{Name: "n1", Role: "proxy"}, {Name: "n2", Role: "app", Upgrade: next}, {Name: "n3", Role: "app", Upgrade: next},
			{Name: "n4", Role: "worker", Upgrade: next}, {Name: "n5", Role: "db", Upgrade: next},
		},
	}
	orders := map[string]bool{}
	for seed := range uint64(60) {
		order := Order(s, seed)
		text, opposite := strings.Join(order, " "), Services(s, Order(s, seed^1))
		slices.Reverse(opposite)
		if len(order) != 5 || order[0] != "migrate" || !strings.Contains(text, "n2 n3") || !slices.Equal(Services(s, order), opposite) {
			t.Fatalf("seed %d has %v, and its neighbour %v", seed, order, Order(s, seed^1))
		}
		orders[text] = true
	}
	if len(orders) != 6 {
		t.Errorf("want all orders of three services: %v", orders)
	}
}
