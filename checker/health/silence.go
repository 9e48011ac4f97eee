package health

import (
	"slices"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/jsontext"
)

// silence finds single requests that a node never answers, for example because it dropped
// them. While all is well, even a few are too many: no correct node leaves any.
type silence struct {
	by    map[station]*silent
	order []station // the keys of by, in the order of their first requests
	slow  bool      // some answers took long, so that others may come after their clients gave up
}

// A station is a node, as far as it serves the requests of one service.
type station struct{ service, node int }

// silent counts the requests to a station, and lists the completions of those without an answer.
type silent struct {
	all  int
	ends []int
}

const (
	silentMin = 2            // least number of requests without an answer in an anomaly
	prompt    = patience / 2 // an answer that takes longer shows that the cluster is slow
)

// add adds a request that the station must serve, and that no change disturbed.
func (s *silence) add(at station, h histories.History, c histories.Span) {
	r := s.by[at]
	if r == nil {
		r = &silent{}
		s.by[at], s.order = r, append(s.order, at)
	}
	r.all++
	if c.Outcome == histories.Info {
		r.ends = append(r.ends, c.End)
	} else if h.Time(c.End) > h.Time(c.Begin).Add(prompt) {
		s.slow = true
	}
}

// judge reports each node that left single requests without an answer. It leaves out the
// nodes that are reported already, and those that leave most requests so: what refuses many
// is judged apart.
func (s *silence) judge(a *availability, reported map[int]bool) {
	if s.slow || a.o.Lossy {
		return
	}
	for _, at := range s.order {
		r := s.by[at]
		if len(r.ends) < silentMin || float64(len(r.ends)) >= refusedShare*float64(r.all) || reported[at.node] {
			continue
		}
		reported[at.node] = true
		first, last := slices.Min(r.ends), slices.Max(r.ends)
		a.Addf("unavailable", []int{first, last}, "op %d to op %d: %s never answered %d of %d requests, though the cluster was well and answered all others soon. It must serve %s",
			first, last, a.nodes[at.node], len(r.ends), r.all, a.o.Services[at.service].Doc)
	}
}

// gaveUp reports whether the node that was asked in c has meanwhile recorded that it gave a call up
// after a timeout. The checker retry judges whether it had the right to.
func gaveUp(h histories.History, c histories.Span) bool {
	for i := c.Begin; i < c.End; i++ {
		if h.F(i) == "give-up" && h.Process(i).String() == h.Node(c.Begin) && string(jsontext.Field(h.Value(i), "error")) == `"timeout"` {
			return true
		}
	}
	return false
}

// connections has, by node, the stretches of the history in which the node may still use a
// connection that a peer's restart has ended. The stretches are in ascending order.
type connections [][]stretch

// A stretch lasts from a peer's restart to the node's first success that began after it. The
// bounds are indexes of ops.
type stretch struct{ from, to int }

// connectionsOf finds the stretches for the restarts of those nodes that are needed.
func connectionsOf(h histories.History, nodes []string, needed func(node string) bool) connections {
	var restarts []int
	for i := range h.Len() {
		if h.F(i) == histories.RestartRecord && slices.Contains(nodes, h.Process(i).String()) && needed(h.Process(i).String()) {
			restarts = append(restarts, i)
		}
	}
	c := make(connections, len(nodes))
	for n, name := range nodes {
		for _, i := range restarts {
			if h.Process(i).String() != name {
				c[n] = append(c[n], stretch{i, h.Len()})
			}
		}
	}
	for s := range h.Spans() {
		if n := slices.Index(nodes, h.Node(s.Begin)); n >= 0 && s.Outcome == histories.OK {
			if last := c.latest(n, s.Begin); last != nil {
				last.to = min(last.to, s.End)
			}
		}
	}
	return c
}

// latest returns the node's last stretch that begins before op, or nil.
func (c connections) latest(node, op int) *stretch {
	k, _ := slices.BinarySearchFunc(c[node], op, func(s stretch, op int) int { return s.from - op })
	if k == 0 {
		return nil
	}
	return &c[node][k-1]
}

// mayBeStale reports whether the node had served no request since a peer's restart when op began.
func (c connections) mayBeStale(node, op int) bool {
	last := c.latest(node, op)
	return last != nil && op < last.to
}
