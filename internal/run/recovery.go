package run

import (
	"encoding/json"
	"slices"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/internal/histories/outage"
	"github.com/torture-harness/torture/internal/targets/canary"
	"github.com/torture-harness/torture/internal/targets/registers"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets"
)

const (
	// recoveryRounds is the number of reads in a row that must succeed at each node to end the recovery.
	recoveryRounds = 5
	// roundPause follows a round of successful recovery reads, and failurePause follows any other read.
	roundPause, failurePause = 200 * time.Millisecond, 500 * time.Millisecond
)

// strictModels are the values of Manifest.Model that allow no stale read. "" is the workload's own guarantee.
var strictModels = []string{"", registers.Linearizable, "strict-serializable", "strong-serializable"}

// promisesNoLag reports whether the target has promises for the run's workload and flags, and all of them have NoLag.
func (tr *Trial) promisesNoLag() (promised bool) {
	for _, p := range tr.Target.Promises {
		if p.Workload != tr.Workload.Name || !targets.Holds(p.When, tr.params.Options.Flags) {
			continue
		}
		if !p.NoLag {
			return false
		}
		promised = true
	}
	return promised
}

// allowsLag reports whether a correct system may need time after it has begun to serve: for its replicas to
// converge, for a lease to expire, or for a redelivery. A judge program may allow any of these.
func (tr *Trial) allowsLag() bool {
	strict := tr.promisesNoLag() && slices.Contains(strictModels, tr.Manifest.Model)
	return !strict || len(tr.Target.Permits) > 0 || realsystem.JudgeOf(tr.System) != nil
}

// recoveryReads returns a read for each serving node, or nil if the run must wait for the whole recovery time.
func (tr *Trial) recoveryReads() (reads []gen.Op) {
	if !tr.Manifest.EarlyRecovery || tr.System == nil || tr.allowsLag() {
		return nil
	}
	for _, node := range tr.System.Serving() {
		final := tr.Workload.Final(tr.params, node)
		if len(final) == 0 || !gen.ReadOnly(final[0].Op) {
			return nil
		}
		read := final[0].Op
		read.Node = node
		reads = append(reads, read)
	}
	return reads
}

// earlyRecovery is a recovery that ends as soon as all serving nodes answer reads, and agree on the result. It
// does not wait for a node that has crashed for good.
// The final operations follow. Their time limits still count from the end of the whole recovery time.
type earlyRecovery struct {
	system   realSystem
	canaries *canary.Phase
	load     *loadSwitch
	reads    []gen.Op // nil: the recovery reads nothing, and ends about a second after the last cure
	final    gen.Generator

	until   histories.Time // end of the whole recovery time; 0: it has not begun
	reading gen.Generator  // nil: the reads have ended
}

func (r *earlyRecovery) Op(ctx gen.Context) (*gen.Op, gen.Generator, histories.Time) {
	next, tr := *r, r.system.tr
	if next.until == 0 {
		next.until = ctx.Time.Add(tr.Manifest.Recovery)
		next.reading = gen.Sleep(recoveryRounds * roundPause)
		if r.reads != nil {
			// A single thread reads, since each further one may have to start a client program for each node.
			next.reading = gen.Reserve(nil, gen.Share{Threads: 1, Generator: next.read(0, nil, false)})
		}
	}
	if ctx.Time < next.until {
		if !r.canaries.Healed(ctx) && !failedUndamaged(ctx) {
			return nil, &next, min(ctx.Time.Add(roundPause), next.until) // no event tells a generator of the heal
		}
		op, rest, at := gen.Ask(next.reading, ctx)
		next.reading = rest
		if op != nil || rest != nil {
			return op, &next, gen.Sooner(at, next.until)
		}
	}
	if !ctx.AllFree() {
		return nil, &next, 0
	}
	from := max(ctx.Time, next.until)
	limit := (from - ctx.Time).Duration() + tr.finalPatience()
	var final gen.Generator = &untilServed{final: r.final, round: r.final}
	if r.load.ended() && failedUndamaged(ctx) && ctx.Time >= next.until {
		// The hunt has its find, and the other nodes have had the recovery time. A further wait for a leader would be
		// too short to prove no-recovery.
		final = r.final
		// Before the heal, the checker judges no node's recovery, so the final operations need no recovery time. A change
		// of membership is the exception, since it may stay in force.
		if r.canaries.Faulty() && !slices.ContainsFunc(tr.kinds, faultkind.Removes) {
			from = from.Add(-tr.Manifest.Recovery)
		}
	}
	return gen.Clients(gen.TimeLimit(limit, r.system.limited(from, final))).Op(ctx)
}

// failedUndamaged reports whether some node has failed, and none has a damaged file. The cure of a fault at the failed
// node is never verified, so the recovery must not wait for the heal.
func failedUndamaged(ctx gen.Context) bool {
	return slices.ContainsFunc(ctx.Roles(), func(p histories.Player) bool { return p.Failed }) &&
		!slices.ContainsFunc(ctx.Roles(), func(p histories.Player) bool { return p.Damaged })
}

func (r *earlyRecovery) Update(ctx gen.Context, ev gen.Op) gen.Generator {
	next := *r
	next.reading = gen.Tell(r.reading, ctx, ev)
	return &next
}

// read returns the reads that remain after n reads in a row have returned the result agreed.
func (r earlyRecovery) read(n int, agreed []string, reconnect bool) gen.Generator {
	nodes := len(r.reads)
	return gen.Then(canary.RecoveryRead(r.reads[n%nodes], r.until, reconnect), func(done gen.Op) gen.Generator {
		result := sortedElements(done.Value)
		switch {
		case done.Error == outage.EndedByItself && nodes == 1:
			return nil
		case done.Error == outage.EndedByItself:
			others := r
			others.reads = slices.Delete(slices.Clone(r.reads), n%nodes, n%nodes+1)
			return others.read(0, nil, false)
		case done.Type != histories.OK, n > 0 && !slices.Equal(result, agreed):
			mayBeDisconnected := done.Type == histories.Fail && done.Error != string(system.NotLeader)
			return &afterPause{done.Time.Add(failurePause), r.read(0, nil, mayBeDisconnected)}
		case n+1 == recoveryRounds*nodes:
			return nil
		case (n+1)%nodes == 0:
			return &afterPause{done.Time.Add(roundPause), r.read(n+1, result, false)}
		}
		return r.read(n+1, result, false)
	})
}

// sortedElements returns the elements of an array in order, since nodes may return a set in any order. Any
// other value is its own only element.
func sortedElements(value json.RawMessage) (all []string) {
	if len(value) == 0 || !jsontext.Elements(value, func(e []byte) { all = append(all, string(e)) }) {
		return []string{string(value)}
	}
	slices.Sort(all)
	return all
}
