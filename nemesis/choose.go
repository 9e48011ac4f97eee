package nemesis

import (
	"math/rand/v2"
	"slices"
)

// clusterState is the state of the cluster for which a fault is chosen.
type clusterState struct {
	Cluster
	playing func(role string) []string // returns the nodes that play a role now
	inForce []Fault                    // including faults that are being injected or cured
	counted []Fault                    // those of inForce that count against the budget: all but brief restarts
	budget  Budget
	brief   bool     // the fault to choose is a brief restart
	damaged []string // nodes that corruptions have struck
	lasting []Fault  // those of inForce that never end: they stand for damaged nodes that stay down
	// recovering is a node that can be struck although the cure of its last fault is not complete, or "".
	recovering string
	preferred  []string // the victims that the aim "one" takes first, see preferredVictims
}

// allows reports whether the budget has room for f.
func (s clusterState) allows(f Fault) bool {
	if !s.keepsQuorum(f) {
		return false
	}
	all := append(slices.Clip(s.inForce), f)
	if s.brief {
		return s.budget.allowsBrief(s.Cluster, all...)
	}
	return s.budget.Allows(s.Cluster, append(slices.Clip(s.counted), f)...) &&
		(len(s.counted) == len(s.inForce) || s.budget.ofRoles().Allows(s.Cluster, all...))
}

// primaries returns the nodes last known to lead.
func (s clusterState) primaries() []string { return s.playing(s.Primary) }

// withRole returns the nodes that are declared to have a role, followed by those that
// only play it now.
func (s clusterState) withRole(role string) []string {
	have, play := s.declaredAs(role), s.playing(role)
	return append(have, without(play, have)...)
}

// A candidate is a possible fault whose victims are not chosen yet. They will be the
// first nodes of the field pool, as many as the budget allows. The fields least and most
// limit their number. A fault with a fixed shape or fixed links has no victims and an empty pool.
type candidate struct {
	pool        []string // possible victims in random order
	most, least int
	fault       func(victims []string) Fault // builds the fault; nil: impossible
}

// outcome is the result of choosing a fault.
type outcome int

const (
	chosen     outcome = iota // a fault is possible now
	blocked                   // a fault is possible once others are over
	impossible                // no fault is possible in this state of the cluster
)

// choose draws a fault of kind k, without an ID. terms are aims, such as "minority" and
// "primaries". choose uses the first one that the state s and the budget allow, with
// fewer victims if necessary. The budget limits how many nodes are out of service.
//
// If faults of kind k count against the budget, half of the draws are strict. A strict
// draw accepts only the first aim that is possible at all, with all its victims. If other
// faults are in the way, it waits until they are over. Without strict draws there would
// be no large faults where several kinds compete for the budget.
func choose(r *rand.Rand, k Kind, terms []term, s clusterState) (Fault, outcome) {
	strict := r.IntN(2) == 0 && k.Disabling()
	params := drawParams(r, k)
	if k == Clock && s.JumpsOnly {
		params = drawJump(r)
	}
	empty := s
	empty.inForce, empty.counted = s.lasting, s.lasting
	result := impossible
	for _, t := range terms {
		d := t.candidate(r, k, params, s)
		_, most, possible := d.fit(empty, d.least)
		if !possible {
			continue
		}
		least := d.least
		if strict {
			least = most
		}
		if f, _, ok := d.fit(s, least); ok {
			return f, chosen
		}
		result = blocked
		if strict {
			break
		}
	}
	return Fault{}, result
}

// fit turns the possible fault d into a fault with as many victims as the cluster's state
// s allows. The result n is the number of victims. If it would be below the argument
// least, ok is false.
func (d candidate) fit(s clusterState, least int) (f Fault, n int, ok bool) {
	if d.fault == nil {
		return f, 0, false
	}
	pool := d.pool
	if k := d.fault(nil).Kind; k.halting() || k == Clock || k == Maintenance {
		pool = without(pool, without(halted(s.inForce), []string{s.recovering})) // a fault of a halted node could not be observed
		if s.budget.hasRoles() && k.Disabling() {
			pool = s.exposed(pool, d.fault)
		}
	}
	for n := min(d.most, len(pool)); n >= least; n-- {
		f := d.fault(s.inOrder(pool[:n]))
		switch {
		case f.Kind == Partition && len(f.Params.Drop) == 0:
		case f.Kind.Disabling() && !s.allows(f):
		default:
			return f, n, true
		}
	}
	return f, 0, false
}

// exposed returns the nodes in pool that no limit for their role always protects from the
// fault.
func (s clusterState) exposed(pool []string, fault func(victims []string) Fault) []string {
	s.inForce, s.counted = nil, nil
	return slices.DeleteFunc(slices.Clone(pool), func(n string) bool { return !s.allows(fault([]string{n})) })
}

// candidate returns a possible fault of kind k at the nodes that the aim t selects. The
// result is empty if t selects no nodes at present.
func (t term) candidate(r *rand.Rand, k Kind, params Params, s clusterState) candidate {
	if len(t.groups) > 0 {
		return t.between(k, params, s)
	}
	n := len(s.Nodes)
	var d candidate
	switch t.word {
	case "one":
		d.pool, d.most, d.least = s.preferredFirst(shuffled(r, s.Nodes)), 1, 1
	case "minority":
		d.pool, d.most, d.least = shuffled(r, s.Nodes), 1+r.IntN(max(1, minority(n))), 1
	case "minority-third":
		d.pool, d.most, d.least = shuffled(r, s.Nodes), 1+r.IntN(max(1, (n-1)/3)), 1
	case "majority":
		d.pool, d.most, d.least = shuffled(r, s.Nodes), majority(n), majority(n)
	case "all":
		d.pool, d.most, d.least = s.Nodes, n, n
	case "primaries":
		all := s.primaries()
		d.pool, d.most, d.least = shuffled(r, all), len(all), 1
	case roleWord:
		all := s.withRole(t.role)
		d.pool, d.most, d.least = shuffled(r, all), 1+r.IntN(max(1, len(all))), 1
	case someWord:
		all := t.among.members(s)
		d.pool, d.most, d.least = shuffled(r, all), 1+r.IntN(max(1, len(all))), 1
	case othersWord:
		those := s.primaries()
		if t.role != "" {
			those = s.withRole(t.role)
		} else if t.among != nil {
			those = t.among.members(s)
		}
		if len(those) > 0 {
			d.pool, d.most, d.least = shuffled(r, without(s.Nodes, those)), n, 1
		}
	case bridgeWord:
		d.pool, d.most, d.least = shuffled(r, s.bridging()), 1, 1
	case mildest.word:
		d.pool, d.most, d.least = shuffled(r, without(s.Nodes, s.primaries())), 1, 1
	case "one-way":
		d.pool, d.most, d.least = shuffled(r, s.Nodes), 1+r.IntN(max(1, minority(n))), 1
	case outageWord, deafWord, muteWord:
		d.pool, d.most, d.least = s.vital(r), max(1, minority(n)), 1
		if t.word == deafWord && r.IntN(2) == 0 {
			d.most = 1
		}
	case "":
		d.pool, d.most, d.least = t.names, len(t.names), len(t.names)
	}
	if k == Partition {
		return t.cut(r, d, params, s.Nodes)
	}
	if k == Membership {
		d.pool = s.removable(d.pool)
	}
	if k == Disk && s.Replicas != nil { // the other nodes have no data, so the fault could never be verified there
		d.pool, d.least = without(d.pool, without(s.Nodes, slices.Concat(s.Replicas...))), 1
	}
	if len(d.pool) == 0 {
		return candidate{}
	}
	if k == Corrupt {
		return s.corruption(d.pool)
	}
	if k == Maintenance {
		return s.maintenance(r, d.pool)
	}
	if k == Clock {
		d.least = 1 // "all" means all nodes whose clocks can be observed
	}
	d.fault = func(victims []string) Fault { return Fault{Kind: k, Targets: victims, Params: params} }
	return d
}

// cut returns a possible partition. If the aim t names a shape, such as halves, the
// partition has that shape. Otherwise it separates the nodes that t selects, which are in
// d, from the others.
func (t term) cut(r *rand.Rand, d candidate, params Params, nodes []string) candidate {
	shape := func(name string, g Grudge) candidate {
		params.Shape, params.Drop = name, g
		f := Fault{Kind: Partition, Params: params}
		return candidate{fault: func([]string) Fault { return f }}
	}
	switch {
	case t.word == "halves":
		return shape(t.word, Groups(Bisect(nodes)))
	case t.word == "random-halves":
		return shape(t.word, Groups(Bisect(shuffled(r, nodes))))
	case t.word == "bridge":
		return shape(t.word, Bridge(shuffled(r, nodes)))
	case t.word == "majorities-ring":
		return shape(t.word, MajoritiesRing(r, shuffled(r, nodes)))
	case t.word == "all":
		return shape(t.word, Alone(nodes))
	case len(d.pool) == 0:
		return candidate{}
	}
	isolate := Isolate
	params.Shape = t.word
	switch {
	case t.word == "", t.word == someWord:
		params.Shape = "names"
	case t.word == roleWord:
		params.Shape = t.role
	case t.word == outageWord:
		params.Shape = "minority"
	case t.word == deafWord:
		params.Shape, isolate = "one-way", Deaf
	case t.word == muteWord:
		params.Shape, isolate = "one-way", Mute
	case t.word == "one-way" && r.IntN(2) == 0:
		isolate = Deaf
	case t.word == "one-way":
		isolate = Mute
	}
	d.fault = func(victims []string) Fault {
		f := Fault{Kind: Partition, Targets: victims, Params: params}
		f.Params.Drop = isolate(nodes, victims)
		return f
	}
	return d
}
