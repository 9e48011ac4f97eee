package story

import (
	"fmt"
	"slices"

	"github.com/torture-harness/torture/nemesis"
)

// occasion returns a clause about the event on which f fell, such as "as n2 became leader", or "".
func occasion(f nemesis.Fault) string {
	switch t := f.Params.Trigger; {
	case t == nil || t.Node == "":
		return ""
	case t.On == nemesis.OnLeader:
		return fmt.Sprintf("as %s became leader", clip(t.Node, 30))
	default:
		return fmt.Sprintf("as %s logged a line that matches %q", clip(t.Node, 30), clip(t.Pattern, 60))
	}
}

// occasionOf returns the occasion of the fault that caused the outage o.
func (s *scene) occasionOf(o outage) string {
	for _, f := range slices.Backward(s.line.Faults.OfKind(o.Kind).On(o.node)) {
		if f.Inject < o.crash {
			return occasion(specOf(f))
		}
	}
	return ""
}
