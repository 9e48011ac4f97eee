package realsystem

import (
	"fmt"
	"slices"
	"strings"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/system"
)

// TapsConnections reports whether a run with these kinds of faults, this script and these triggers may act
// on single TCP connections.
func TapsConnections(kinds []string, script []histories.Op, triggers []nemesis.Trigger) bool {
	breaks := func(kind string) bool { return faultkind.Of(kind).Connections }
	injects := func(op histories.Op) bool {
		f, err := nemesis.Decode(op)
		return op.Process.Nemesis() && err == nil && breaks(string(f.Kind))
	}
	afterSend := func(t nemesis.Trigger) bool { return t.On == nemesis.OnSend }
	return slices.ContainsFunc(kinds, breaks) || slices.ContainsFunc(script, injects) || slices.ContainsFunc(triggers, afterSend)
}

// WhyNoReceiver returns the reason why no node of s can send to the service or node with that name, or "".
// The name "" stands for any other node.
func WhyNoReceiver(s system.System, name string) string {
	var services []string
	known := name == ""
	for _, n := range s.Nodes {
		services = append(services, n.Role)
		known = known || slices.Contains([]string{n.Name, n.Role, n.Service}, name)
	}
	switch {
	case !known:
		return fmt.Sprintf("%s is neither a node nor one of the services that get faults: %s", name, strings.Join(slices.Compact(services), ", "))
	case len(s.Nodes) < 2:
		return "the system has no second node to receive a message"
	}
	return ""
}
