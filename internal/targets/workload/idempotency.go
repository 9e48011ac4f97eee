package workload

import (
	"iter"
	"slices"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/internal/histories/idempotent"
	"github.com/torture-harness/torture/nemesis"
)

// accountAccess is the accessFunc of the workload idempotency.
func accountAccess(op histories.Op) access {
	switch account := []string{string(op.Key)}; op.F {
	case idempotent.Submit:
		return access{writes: account}
	case idempotent.Effects:
		return access{reads: account}
	}
	return access{}
}

// repeats returns the repeats of one kind.
// A repeat counts only if it succeeded, or was refused as key-in-use.
func (e *evidence) repeats(kind idempotent.RepeatKind) iter.Seq[idempotent.Repeat] {
	return func(yield func(idempotent.Repeat) bool) {
		for _, a := range e.requests().Accounts {
			for _, r := range a.Requests {
				for repeat := range r.Repeats(e.h) {
					if repeat.Kind == kind && !yield(repeat) {
						return
					}
				}
			}
		}
	}
}

// repeated returns the rule of a defect that any repeat of a kind can show.
func repeated(kind idempotent.RepeatKind, advice string) rule {
	return func(e *evidence) (bool, string) {
		for range e.repeats(kind) {
			return true, advice
		}
		return false, advice
	}
}

// localKeys makes no claim behind a balancer, since the history does not show its choice of a replica.
func (e *evidence) localKeys() (bool, string) {
	advice := ""
	if len(e.Nodes) > 1 {
		advice = "send clients directly to several replicas: a load balancer hides which one answers"
	}
	return repeated(idempotent.AtOtherNode, advice)(e)
}

// volatileKeys needs an outage of each node between a success and its repeat, since any node may keep the keys.
func (e *evidence) volatileKeys() (bool, string) {
	const advice = "--nemesis kill --aim all --budget all"
	faults := e.verifiedIf(faultkind.Restarts)
	for repeat := range e.repeats(idempotent.AfterSuccess) {
		stayedUp := func(node string) bool {
			return !slices.ContainsFunc(faults, func(f fault) bool {
				return repeat.Earlier.End < f.Inject && f.InForce < repeat.Later.Begin && slices.Contains(f.spec.Targets, node)
			})
		}
		if !slices.ContainsFunc(e.Nodes, stayedUp) {
			return true, advice
		}
	}
	return false, advice
}

// verifiedWith returns the faults that were observed in force, and whose kind has certain traits.
func (e *evidence) verifiedWith(fits func(nemesis.Kind, faultkind.Traits) bool) []fault {
	return slices.DeleteFunc(slices.Clone(e.faults), func(f fault) bool { return !f.Verified || !fits(f.spec.Kind, faultkind.Of(f.spec.Kind)) })
}

// keyApart needs an attempt that a fault has interrupted, and then a repeat. A node that is down or cut
// off can have interrupted only the attempts of the moment in which the fault began.
func (e *evidence) keyApart() (bool, string) {
	const advice = "--nemesis reset,kill"
	faults := e.verifiedWith(func(k nemesis.Kind, t faultkind.Traits) bool {
		endsAbruptly := t.Ends && !t.Graceful // a stop lets the node finish its requests
		return endsAbruptly || t.Cuts || t.Connections
	})
	for repeat := range e.repeats(idempotent.AfterUnknown) {
		interrupted := func(f fault) bool {
			until := f.InForce
			if faultkind.Of(f.spec.Kind).Connections {
				until = f.Over
			}
			return repeat.Earlier.Begin < until && repeat.Earlier.End > f.Inject
		}
		if slices.ContainsFunc(faults, interrupted) {
			return true, advice
		}
	}
	return false, advice
}

// dualWrite needs an effect during a fault that can keep it from being sent.
func (e *evidence) dualWrite() (bool, string) {
	return e.deliveredUnder("--nemesis kill,partition", func(_ nemesis.Kind, t faultkind.Traits) bool { return t.Ends || t.Cuts || t.Connections })
}

// blindRedelivery needs an effect during a fault that lets a request arrive, and its reply be lost or late.
func (e *evidence) blindRedelivery() (bool, string) {
	return e.deliveredUnder("--nemesis reply-loss", func(k nemesis.Kind, t faultkind.Traits) bool { return t.Connections || faultkind.Suspends(k) })
}

// deliveredUnder reports whether a request took effect during a fault that fits, and its account was read
// downstream. It also returns the advice for a run without such a request.
func (e *evidence) deliveredUnder(advice string, fits func(nemesis.Kind, faultkind.Traits) bool) (bool, string) {
	if !e.requests().AsksDownstream {
		return false, "a client that declares the variant downstream"
	}
	faults := e.verifiedWith(fits)
	for _, a := range e.requests().Accounts {
		if len(a.Deliveries) == 0 || len(a.Listings) == 0 {
			continue
		}
		for _, effect := range a.Listings[len(a.Listings)-1].Effects {
			r := a.Request(effect.Key)
			if r != nil && slices.ContainsFunc(faults, func(f fault) bool { return tookEffectDuring(r, f) }) {
				return true, advice
			}
		}
	}
	return false, advice
}

// tookEffectDuring reports whether all attempts that can have caused the effect of r overlap f.
func tookEffectDuring(r *idempotent.Request, f fault) (overlaps bool) {
	for _, attempt := range r.Attempts {
		if attempt.Outcome == histories.Fail {
			continue
		}
		overlaps = attempt.Begin < f.Over && attempt.End > f.Inject
		if !overlaps || attempt.Outcome == histories.OK {
			break
		}
	}
	return overlaps
}
