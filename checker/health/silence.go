package health

import (
	"slices"

	"github.com/torture-harness/torture/histories"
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
