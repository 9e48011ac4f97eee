package follow

import (
	"strings"
	"testing"

	"github.com/torture-harness/torture/nemesis"
)

func TestFollowing(t *testing.T) {
	nodes, list := strings.Fields("n1 n2 n3 n4"), strings.Fields
	kill := func(targets ...string) []nemesis.Fault {
		return []nemesis.Fault{{Kind: nemesis.Kill, Targets: targets}}
	}
	cut := []nemesis.Fault{{Kind: nemesis.Partition, Targets: list("n4"), Params: nemesis.Params{Drop: nemesis.Isolate(nodes, list("n4"))}}}
	link := []nemesis.Fault{{Kind: nemesis.Delay, Params: nemesis.Params{From: "n4", To: "n2"}}}
	for _, c := range []struct {
		name                      string
		before                    Names
		recorded, leading, pinned string
		faults                    []nemesis.Fault
		want                      string
	}{
		{"another leader", nil, "n1", "n2", "", nil, "n2 n1 n3 n4"},
		{"a second exchange", Names{"n1": "n2", "n2": "n1"}, "n3", "n1", "", nil, "n2 n3 n1 n4"},
		{"two leaders", nil, "n1 n2", "n2 n4", "", nil, "n4 n2 n3 n1"},
		{"no leader now", nil, "n1", "", "", nil, "n1 n2 n3 n4"},
		{"an unknown leader", nil, "n9", "n2", "", nil, "n1 n2 n3 n4"},
		{"a pinned stand-in", nil, "n1", "n2", "n1", nil, "n1 n2 n3 n4"},
		{"a pinned leader", nil, "n1", "n2", "n2", nil, "n1 n2 n3 n4"},
		{"a fault at one", nil, "n1", "n2", "", kill("n1"), "n1 n2 n3 n4"},
		{"a fault at both", nil, "n1", "n2", "", kill("n1", "n2"), "n2 n1 n3 n4"},
		{"a fault at a renamed node", Names{"n1": "n3", "n3": "n1"}, "n1", "n2", "", kill("n3"), "n3 n2 n1 n4"},
		{"a partition of a third node", nil, "n1", "n2", "", cut, "n2 n1 n3 n4"},
		{"a fault of a link", nil, "n1", "n2", "", link, "n1 n2 n3 n4"},
	} {
		names := func(n Names) string {
			return strings.Join(nemesis.Fault{Targets: nodes}.Renamed(n.Of).Targets, " ")
		}
		before := names(c.before)
		got := names(c.before.Following(nodes, list(c.recorded), list(c.leading), c.faults, list(c.pinned)...))
		if got != c.want || names(c.before) != before {
			t.Errorf("%s: got %s, want %s; the receiver is %s, and was %s", c.name, got, c.want, names(c.before), before)
		}
	}
}
