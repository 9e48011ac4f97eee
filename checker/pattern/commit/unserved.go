package commit

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/base/nodename"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/histories/timeline"
)

const (
	refusedMin   = 5           // least number of refused transactions in an anomaly
	refusedShare = 0.5         // least share of refused transactions in an anomaly
	settling     = time.Second // time after a fault in which transactions may be refused
	patience     = time.Second // time after which an unanswered transaction counts as refused
)

// checkUnserved reports nodes that refuse transactions because of participants which these do
// not need. A transaction counts if its node was in contact with all participants that have its
// objects, but not with another node. Records of locks show where objects are. Once an
// administrator has moved them, the records map and own do.
func (c *check) checkUnserved() {
	owners := c.owners()
	nodes := slices.Clone(c.nodes.Names)
	for i := range c.h.Len() {
		if n := c.h.Process(i).String(); c.h.F(i) == "map" && !slices.Contains(nodes, n) {
			nodes = append(nodes, n)
		}
	}
	state, placements := c.line.Contact(nodes), placementsOf(c.h, nodes, owners)
	type refusals struct {
		all    int
		ends   []int // completions of the refused ones
		errors map[string]bool
	}
	by := make([]refusals, len(nodes))
	for call := range c.h.Spans() {
		asked := slices.Index(nodes, c.h.Node(call.Begin))
		if asked < 0 || c.h.F(call.Begin) != "txn" || c.h.Final(call.Begin) || call.End == histories.Never ||
			call.Outcome == histories.Info && c.h.Time(call.End) < c.h.Time(call.Begin).Add(patience) {
			continue
		}
		needed, known := participants(owners, c.h.Value(call.Begin))
		now := state.States[state.During(call.End)]
		if now.Moved {
			needed, known = placed(c.h, state, placements, call, asked)
		}
		if !known || !apart(now, asked) || !state.Steady(call, settling, asked, needed...) {
			continue
		}
		r := &by[asked]
		r.all++
		if e := c.h.Error(call.End); call.Outcome == histories.Info || call.Outcome == histories.Fail && !slices.Contains(c.Answers, e) {
			if r.errors == nil {
				r.errors = map[string]bool{}
			}
			r.ends, r.errors[e] = append(r.ends, call.End), true
		}
	}
	judged := 0
	for n, r := range by {
		if judged += r.all; len(r.ends) >= refusedMin && float64(len(r.ends)) >= refusedShare*float64(r.all) {
			first, last := slices.Min(r.ends), slices.Max(r.ends)
			errors := strings.Join(slices.Sorted(maps.Keys(r.errors)), ", ")
			c.With(fact.Nodes.Are(nodename.Mentioned(nodes, errors)...)).
				Addf("unavailable", []int{first, last}, "op %d to op %d: %s refused %d of %d transactions (%s), although it was in contact with all participants that they need",
					first, last, nodes[n], len(r.ends), r.all, errors)
		}
	}
	if judged > 0 {
		c.Looked("availability of transactions whose participants are all reachable, while another node is not")
	}
}

// owners returns the number of the participant that has each object, by the object's key. It is
// -1 if several have locked it.
func (c *check) owners() map[string]int {
	owners := map[string]int{}
	for _, t := range c.txns {
		for _, m := range t.members {
			for key := range m.keys { // the order makes no difference
				key = display.Name(key)
				if n, known := owners[key]; known && n != int(m.node) {
					owners[key] = -1
				} else {
					owners[key] = int(m.node)
				}
			}
		}
	}
	return owners
}

// participants returns the participants that have the objects of a transaction [[f, key, …], …].
// The result known is false if it is not clear which they are.
func participants(owners map[string]int, txn []byte) (needed []int, known bool) {
	known = true
	list := jsontext.Elements(txn, func(step []byte) {
		part, n := jsontext.Parts(step)
		owner, is := owners[display.Name(string(part[1]))]
		known = known && n >= 2 && is && owner >= 0
		needed = append(needed, owner)
	})
	return needed, list && known && len(needed) > 0
}

// apart reports whether node i is out of contact with any other.
func apart(s timeline.State, i int) bool {
	for j := range s.Out {
		if !s.Hear(i, j) {
			return true
		}
	}
	return false
}
