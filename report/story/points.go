package story

import (
	"slices"

	"github.com/torture-harness/torture/nemesis"
)

// point returns a phrase about the crash point on the disk at which the nodes of group crashed, or "".
func (s *scene) point(group []outage) string {
	for _, iv := range s.h.Intervals() {
		during := func(o outage) bool { return o.Kind == iv.Kind && iv.Inject < o.crash && o.crash < iv.InForce }
		if !iv.Verified || !slices.ContainsFunc(group, during) {
			continue
		}
		p := decode[nemesis.Evidence](s.h.Value(iv.InForce)).Point
		if p == nil || p.Node == "" {
			continue
		}
		phrase := clip(p.String(), 120)
		if len(group) > 1 || group[0].node != p.Node {
			phrase += " on " + clip(p.Node, 30)
		}
		return phrase
	}
	return ""
}
