package workload

import (
	"slices"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/system"
)

// A cut is a range of indices in which a partition left a running node without a majority.
type cut struct {
	node      string
	from, to  int
	partition fault
	provoked  symptoms // those that clients would have seen if the node had answered alone
	// bypassed means that a client of the node got an answer, in this cut or another, that needs the
	// other side. If that answer is right, the client has followed a redirection.
	bypassed bool
}

func (e *evidence) findCuts() (all []cut) {
	bypassed := map[string]bool{}
	for _, f := range e.verifiedIf(faultkind.Cuts) {
		for _, node := range e.Nodes {
			reached := slices.DeleteFunc(slices.Clone(e.Nodes), func(peer string) bool { return f.spec.ActsOn(node, peer) || f.spec.ActsOn(peer, node) })
			from, to := e.ableToAnswer(f, node)
			if len(reached) <= len(e.Nodes)/2 && from < to {
				c := e.readCut(f, node, from, to)
				bypassed[node] = bypassed[node] || c.bypassed
				all = append(all, c)
			}
		}
	}
	for i, c := range all {
		all[i].bypassed = bypassed[c.node]
	}
	return all
}

// ableToAnswer returns the first range of indices during a partition in which no other fault keeps
// node from answering.
func (e *evidence) ableToAnswer(partition fault, node string) (from, to int) {
	from, to = partition.InForce, partition.Cure
	for _, f := range e.faults {
		t := faultkind.Of(f.spec.Kind)
		hinders := t.Stops() || t.Clients || t.Connections
		switch {
		case !hinders, !slices.Contains(f.spec.Targets, node):
		case f.Inject > from:
			to = min(to, f.Inject)
		default:
			from = max(from, f.Over)
		}
	}
	return from, to
}

// readCut returns the cut of node by a partition, as the ops in a range of indices show it.
func (e *evidence) readCut(partition fault, node string, from, to int) cut {
	h, c := e.h, cut{node: node, from: from, to: to, partition: partition}
	writtenThere, askedHere := keySet{}, keySet{}
	var answered symptoms
	for i := range e.ops(from, to, histories.Invoke, histories.OK) {
		switch at := h.Node(i); {
		case at == node && h.Type(i) == histories.Invoke && e.tested(i):
			a := e.accessAt(i)
			var risked symptoms
			if writtenThere.hasAny(a.reads) {
				risked = staleReads
				c.provoked |= staleReads
			}
			if len(a.writes) > 0 {
				risked |= loneWrites
				askedHere.add(a.writes)
			}
			if end := h.Pair(i); end >= 0 && end < to && h.Type(end) == histories.OK {
				answered |= risked
			}
		case h.Type(i) == histories.OK && h.Pair(i) > partition.InForce:
			a := e.accessAt(i)
			if partition.spec.ActsOn(at, node) {
				writtenThere.add(a.writes)
			}
			if askedHere.hasAny(a.reads) && partition.spec.ActsOn(node, at) {
				c.provoked |= loneWrites
			}
		}
	}
	if e.traits.converges { // the other side need not have the writes before the heal
		others := slices.DeleteFunc(slices.Clone(e.Nodes), func(peer string) bool { return !partition.spec.ActsOn(node, peer) })
		if c.provoked &^= loneWrites; e.readBack(askedHere, partition.Over, partition.Over, histories.Never, others) {
			c.provoked |= loneWrites
		}
	}
	c.bypassed = answered&e.traits.forbidden() != 0 && !e.refuted
	return c
}

// credited reports whether the requests of the cut c were those of its node to serve.
func (e *evidence) credited(c cut) bool {
	resumed := c.from > c.partition.InForce // after another fault
	deposed := resumed && e.Leader != "" && !slices.Contains(e.reigns.LeadersAt(c.from), c.node)
	return !c.bypassed && !deposed && e.inCharge(c.node, c.partition.Inject)
}

// cutOff returns the rule of a defect by which a cut-off node shows one of some symptoms.
func cutOff(some symptoms) rule {
	return func(e *evidence) (bool, string) {
		if len(e.Nodes) < 2 {
			return false, ""
		}
		noticed, advice := some&e.traits.noticed(), "--nemesis partition "+e.aim()
		if noticed != 0 {
			advice = e.cutAdvice(advice)
		}
		return e.bySymptom(some, advice, func() bool {
			return slices.ContainsFunc(e.cuts(), func(c cut) bool { return c.provoked&noticed != 0 && e.credited(c) })
		})
	}
}

// atTwoNodes returns r for a defect that needs requests at two nodes. If all requests went to one node, such as a
// load balancer, a fault alone cannot expose the defect, so the advice begins with the clients.
func atTwoNodes(r rule) rule {
	return func(e *evidence) (bool, string) {
		exposed, advice := r(e)
		if !exposed && advice != "" && e.askedOneNode() {
			advice = "if the system has replicas, send clients directly to several of them; in addition: " + advice
		}
		return exposed, advice
	}
}

// askedOneNode reports whether exactly one node got requests.
func (e *evidence) askedOneNode() bool {
	asked := map[string]bool{}
	for i := range e.ops(0, e.h.Len(), histories.Invoke) {
		if asked[e.h.Node(i)] = true; len(asked) > 1 {
			break
		}
	}
	return len(asked) == 1
}

// cutOffAnswers is the rule for all wrong answers of a cut-off node. The rules for stale reads and lone writes need the
// other side to serve, which it never does if the master is fixed. Such a master can still give a dirty read.
func (e *evidence) cutOffAnswers() (bool, string) {
	exposed, advice := cutOff(staleReads | loneWrites)(e)
	return exposed || e.traits.forbidden()&staleReads != 0 && slices.ContainsFunc(e.cuts(), e.riskedDirtyRead), advice
}

// riskedDirtyRead reports whether the node of c got a write and then a read of one key during c. No other node may
// ever have taken a write, and a later read must show whether that write has lasted.
func (e *evidence) riskedDirtyRead(c cut) bool {
	h, written, read := e.h, keySet{}, keySet{}
	for i := range e.ops(c.from, c.to, histories.Invoke) {
		if a := e.accessAt(i); h.Node(i) == c.node && e.tested(i) {
			read.add(slices.DeleteFunc(a.reads, func(key string) bool { return !written[key] }))
			written.add(a.writes)
		}
	}
	writesElsewhere := func(i int) bool { return h.Node(i) != c.node && len(e.accessAt(i).writes) > 0 }
	readsAgain := func(i int) bool { return h.Pair(i) >= c.to && read.hasAny(e.accessAt(i).reads) }
	return !e.anyOp(0, h.Len(), histories.OK, writesElsewhere) && e.anyOp(c.to, h.Len(), histories.OK, readsAgain)
}

// cutAdvice returns the reason why the cuts of the run fell short, or flags if none met the right node.
func (e *evidence) cutAdvice(flags string) string {
	for _, c := range e.cuts() {
		switch leaders := e.reigns.LeadersAt(c.partition.Inject); {
		case e.Leader != "" && !slices.Contains(leaders, c.node):
		case c.bypassed:
			return "clients of " + c.node + " succeeded while it was cut off, so another node may have served them"
		case len(leaders) > 1:
			return c.node + " was one of several leaders, and need not own the keys"
		case e.Leader != "":
			return "too few requests succeeded on the other side of the partition: a longer --interval"
		}
	}
	return flags
}

// noReconnect needs a node that was asked, after its cut, for something that it cannot do alone.
func (e *evidence) noReconnect() (bool, string) {
	if len(e.Nodes) < 2 {
		return false, ""
	}
	h, advice := e.h, "--nemesis partition "+e.aim()
	mustCatchUp := e.traits.converges || e.traits.forbidden()&staleReads != 0
	if !mustCatchUp && e.traits.shows&staleReads != 0 {
		advice += " --workload eventual-set"
	}
	for _, c := range e.cuts() {
		stalled := e.stalledIn(c)
		needsPeers := func(i int) bool {
			end := h.Pair(i)
			if h.Node(i) != c.node || end < 0 {
				return false
			}
			judged := h.Type(end) == histories.OK || h.Final(i) && h.Error(end) != string(system.NotLeader)
			return judged && (mustCatchUp || stalled[h.F(i)])
		}
		if !c.bypassed && e.anyOp(c.partition.Over, h.Len(), histories.Invoke, needsPeers) {
			return true, ""
		}
	}
	if i := slices.IndexFunc(e.cuts(), func(c cut) bool { return c.bypassed }); i >= 0 {
		advice = "another node may have served the clients of " + e.cuts()[i].node
	}
	return false, advice
}

// stalledIn returns the names of the operations that were tried at the node of c, and never succeeded during c.
func (e *evidence) stalledIn(c cut) map[string]bool {
	stalled := map[string]bool{}
	for i := range e.ops(c.from, c.to, histories.OK, histories.Fail, histories.Info) {
		if e.h.Node(i) == c.node && e.h.Pair(i) > c.from && e.tested(e.h.Pair(i)) {
			soFar, tried := stalled[e.h.F(i)]
			stalled[e.h.F(i)] = (soFar || !tried) && e.h.Type(i) != histories.OK
		}
	}
	return stalled
}

func (e *evidence) pausedAnswers() (bool, string) {
	if len(e.Nodes) < 2 {
		return false, ""
	}
	return e.bySymptom(staleReads|loneWrites, "--nemesis pause "+e.aim()+" --interval 10s", func() bool {
		return slices.ContainsFunc(e.verifiedIf(faultkind.Suspends), func(f fault) bool {
			return slices.ContainsFunc(f.spec.Targets, func(node string) bool { return e.inCharge(node, f.Inject) && e.askedOnWaking(f, node) })
		})
	})
}

// askedOnWaking reports whether node, within a second after its pause, had a request for a key that
// other nodes had written meanwhile.
func (e *evidence) askedOnWaking(pause fault, node string) bool {
	h, missed, noticed := e.h, keySet{}, e.traits.noticed()
	asked := false
	for i := range e.ops(pause.InForce, e.shifted(pause.Over, time.Second), histories.Invoke, histories.OK) {
		succeededMeanwhile := h.Type(i) == histories.OK && h.Pair(i) > pause.InForce && i < pause.Cure
		switch here := h.Node(i) == node; {
		case succeededMeanwhile && here && len(e.accessAt(i).writes) > 0:
			return false // its clients turn to other nodes
		case succeededMeanwhile:
			missed.add(e.accessAt(i).writes)
		case here && h.Type(i) == histories.Invoke && h.Pair(i) > pause.Cure && e.tested(i):
			a := e.accessAt(i)
			asked = asked || noticed&staleReads != 0 && missed.hasAny(a.reads) || noticed&loneWrites != 0 && missed.hasAny(a.writes)
		}
	}
	return asked
}

// wallClockLeases needs a lease that matters while a clock is wrong: that of a contended lock, or that
// under which a cut-off node may answer reads.
func (e *evidence) wallClockLeases() (bool, string) {
	clocks := e.verifiedIf(faultkind.Skews)
	if slices.Contains(e.traits.defects, doubleGrants) {
		return slices.ContainsFunc(clocks, func(f fault) bool {
			return e.anyOp(f.InForce, f.Cure, histories.Fail, func(i int) bool {
				return e.h.Error(i) == held && slices.Contains(f.spec.Targets, e.h.Node(i)) && e.inCharge(e.h.Node(i), i)
			})
		}), "--nemesis clock " + e.aim()
	}
	if len(e.Nodes) < 2 {
		return false, ""
	}
	return e.bySymptom(staleReads, "--nemesis clock,partition "+e.aim(), func() bool {
		return slices.ContainsFunc(e.cuts(), func(c cut) bool {
			return e.credited(c) && slices.ContainsFunc(clocks, func(f fault) bool {
				from, to := max(c.from, f.InForce), min(c.to, f.Cure)
				return slices.Contains(f.spec.Targets, c.node) && e.readCut(c.partition, c.node, from, to).provoked&staleReads != 0
			})
		})
	})
}
