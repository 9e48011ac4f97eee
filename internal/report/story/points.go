package story

import (
	"slices"

	"github.com/torture-harness/torture/nemesis"
)

// point returns a phrase about the crash point at which the nodes of group crashed, or "".
func (s *scene) point(group []outage) string {
	for _, iv := range s.line.Faults {
		during := func(o outage) bool { return o.Kind == iv.Kind && iv.Inject < o.crash && o.crash < iv.InForce }
		if !iv.Verified || !slices.ContainsFunc(group, during) {
			continue
		}
		e := decode[nemesis.Evidence](s.h.Value(iv.InForce))
		if e.Sent != nil && e.Sent.Node != "" {
			return s.afterSend(*e.Sent, group, iv.Inject)
		}
		first := decode[nemesis.Fault](iv.Value).Erases()
		if first && group[0].restart < iv.InForce {
			return "then erased for a new first start"
		}
		p := e.Point
		if p == nil || p.Node == "" {
			continue
		}
		phrase := clip(p.String(), 120)
		if len(group) > 1 || group[0].node != p.Node {
			phrase += " on " + clip(p.Node, 30)
		}
		if first {
			phrase += " during the first start"
		}
		return phrase
	}
	return ""
}

// afterSend returns a phrase about the message after which the nodes of group crashed, with the roles at op i.
func (s *scene) afterSend(m nemesis.Sent, group []outage, i int) string {
	sender := "it"
	if len(group) > 1 || group[0].node != m.Node {
		sender = s.names([]string{m.Node}, i)
	}
	return "just after " + sender + " had sent to " + s.names([]string{m.To}, i)
}
