package story

import (
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/nemesis"
)

func effectOf(f nemesis.Fault) string {
	return newScene(newCluster(Run{}), checker.Anomaly{}).effect(f, 0)
}

func TestEachPlaceholderIsKnown(t *testing.T) {
	for _, row := range faultkind.All() {
		if clause := effectOf(nemesis.Fault{Kind: nemesis.Kind(row.Name), Targets: []string{"n1"}}); strings.ContainsAny(clause, "{}") {
			t.Errorf("the Effect of %s becomes %q: use the placeholders of scene.fill, or add one", row.Name, clause)
		}
	}
}

func TestEffects(t *testing.T) {
	one, two := []string{"n1"}, []string{"n1", "n2"}
	for want, f := range map[string]nemesis.Fault{
		"n1 was paused":                                                     {Kind: nemesis.Pause, Targets: one},
		"n1 and n2 were down (kill)":                                        {Kind: nemesis.Kill, Targets: two},
		"n1 was under a corrupt fault":                                      {Kind: nemesis.Corrupt, Targets: one},
		"messages to n1 were delayed by about 2s":                           {Kind: nemesis.Delay, Targets: one, Params: nemesis.Params{Delay: histories.Duration(2 * time.Second)}},
		"messages from n1 to n2 were limited to 9 bytes/s":                  {Kind: nemesis.Bandwidth, Params: nemesis.Params{From: "n1", To: "n2", Rate: 9}},
		"connections of n1 were reset at every message":                     {Kind: nemesis.Reset, Targets: one},
		"connections of n1 lost 5 % of the replies, and then stayed silent": {Kind: nemesis.ReplyLoss, Targets: one, Params: nemesis.Params{Probability: 0.05, Shape: nemesis.Silent}},
		"an administrator requested the operation “{victims}”":              {Kind: nemesis.Maintenance, Params: nemesis.Params{F: "{victims}"}},
	} {
		if got := effectOf(f); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
