package relief

import (
	"slices"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/judge/kinds"
	"github.com/torture-harness/torture/system"
)

const (
	// followUps is the greatest number of searches for a follow-up within the limit of an outage.
	followUps = 20
	// A search has up to drawsMax draws, so pauseMin limits its cost. After missesMax searches in vain, the load has left the key.
	drawsMax, pauseMin, missesMax = 1024, 50 * time.Millisecond, 50
	// missesMin is the number of such searches after which another failure is followed instead. One among many keys is often missed once.
	missesMin = 3
)

// FollowUp returns load with more requests like one that has failed, until one is answered for its key. For comparison, they go to
// that key and to a served one in turn. A small shard otherwise gets too few requests to tell its outage from chance. A follow-up is
// another random draw of the load's next operation, so the load might have sent it anyway.
func FollowUp(load gen.Generator, limit time.Duration, w Workload) gen.Generator {
	return &follower{load: load, pause: max(pauseMin, limit/followUps), Workload: w}
}

// A Workload has what FollowUp must know of its load.
type Workload struct {
	// Declares reports whether an error is a right answer to the operation f.
	Declares func(f, err string) bool
	// ManyKeys and WritesOnce mean that few draws or none have the key of an earlier write, and that each write has one key and
	// would suit any other. A follow-up is then given its key. Under WritesOnce, it overwrites no acknowledged value.
	ManyKeys, WritesOnce bool
}

type follower struct {
	Workload
	load  gen.Generator
	pause time.Duration

	failed gen.Op
	keys   []string // the keysOf failed for which no such request was answered since
	served []string // the keys of the latest such request that has succeeded; they suit the comparison best
	misses int      // searches in a row in which no draw was a follow-up

	due       histories.Time
	elsewhere bool              // the next follow-up is one for the comparison
	rested    bool              // an ordinary request has begun since the latest follow-up
	waiting   bool              // a follow-up is in flight; further ones might leave all clients hanging
	sender    histories.Process // of that follow-up
}

func (f *follower) Op(ctx gen.Context) (*gen.Op, gen.Generator, histories.Time) {
	op, rest, at := gen.Ask(f.load, ctx)
	if op == nil && rest == nil {
		return nil, nil, 0
	}
	next := *f
	next.load = rest
	if op == nil || len(f.keys) == 0 || f.misses == missesMax {
		return op, &next, at
	}
	if !f.waiting && f.rested && ctx.Time >= f.due {
		next.due, next.misses = ctx.Time.Add(f.pause), f.misses+1
		for draw := range uint64(drawsMax) {
			other, rest, _ := gen.Ask(f.load, ctx.At(draw))
			if other != nil {
				other = new(f.rekeyed(*other))
			}
			if other != nil && f.suits(*other, draw < drawsMax/2) {
				next.load, next.misses, next.elsewhere = rest, 0, !f.elsewhere
				next.rested, next.waiting, next.sender = false, true, other.Process
				return other, &next, 0
			}
		}
	}
	next.rested = true
	return op, &next, at
}

func (f *follower) resembles(op gen.Op) bool {
	return op.F == f.failed.F && gen.ReadOnly(op) == gen.ReadOnly(f.failed)
}

// rekeyed returns op with the key of the next follow-up, if the workload allows that. A compare-and-set would only mismatch there.
func (f *follower) rekeyed(op gen.Op) gen.Op {
	switch {
	case !f.resembles(op) || gen.ReadOnly(op) || op.F == "cas":
	case !f.elsewhere && (f.ManyKeys || f.WritesOnce):
		op.Key, op.Value = kinds.WithKey(op.Key, op.Value, f.keys[0])
	case f.ManyKeys && len(f.served) > 0 && f.served[0] != f.keys[0]:
		op.Key, op.Value = kinds.WithKey(op.Key, op.Value, f.served[0])
	}
	return op
}

// suits reports whether op may be the next follow-up. Until the pair of the failed write is served, each follow-up writes a pair.
// If choosy is true, a follow-up for the comparison must name a served key.
func (f *follower) suits(op gen.Op, choosy bool) bool {
	if !f.resembles(op) {
		return false
	}
	if f.followsPair() {
		return pairOf(op) != nil && f.elsewhere != slices.Equal(pairOf(op), pairOf(f.failed))
	}
	if f.elsewhere && choosy && len(f.served) > 0 && !slices.Contains(keysOf(op, false), f.served[0]) {
		return false
	}
	return f.elsewhere == (len(f.without(op, false)) == len(f.keys))
}

func (f *follower) followsPair() bool {
	pair := pairOf(f.failed)
	return pair != nil && slices.Contains(f.keys, pair[0])
}

func pairOf(op gen.Op) []string { return kinds.Pair(op.F, op.Key, op.Value) }

// keysOf returns the keys that op names, or that it writes, and then the pair of its written keys.
func keysOf(op gen.Op, written bool) []string {
	return append(kinds.Keys(op.F, op.Key, op.Value, written), pairOf(op)...)
}

// without returns f.keys without the keysOf op.
func (f *follower) without(op gen.Op, written bool) []string {
	named := keysOf(op, written)
	return slices.DeleteFunc(slices.Clone(f.keys), func(key string) bool { return slices.Contains(named, key) })
}

func (f *follower) Update(ctx gen.Context, ev gen.Op) gen.Generator {
	next := *f
	next.load = gen.Tell(f.load, ctx, ev)
	if !ev.Process.Client() || ev.Type == histories.Invoke {
		return &next
	}
	next.waiting = f.waiting && ev.Process != f.sender
	if ev.Type == histories.OK && (f.resembles(ev) || len(f.keys) == 0 && !gen.ReadOnly(ev)) {
		next.served = keysOf(ev, !gen.ReadOnly(ev))
	}
	switch answered := ev.Type == histories.OK || f.Declares(ev.F, ev.Error); {
	case answered && len(f.keys) > 0 && f.resembles(ev):
		next.keys = f.without(ev, !gen.ReadOnly(ev))
	case answered, ev.Error == string(system.NotLeader):
	case len(f.keys) == 0, f.misses >= missesMin, pairOf(ev) != nil && pairOf(f.failed) == nil:
		next.failed, next.keys, next.misses, next.elsewhere = ev, keysOf(ev, false), 0, false
	}
	return &next
}
