package relief

import (
	"encoding/json"
	"maps"
	"slices"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/histories/variant"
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

// FollowUp returns load with more requests like one that has failed, until a similar one is answered for its key. For comparison, they go to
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

	class   kinds.Class // of failed, and of the later requests with its error; only an answer within it ends the follow-ups
	unlike  int         // answers outside it for these keys, since one of them has failed
	invoked []gen.Op    // the requests in flight, since a completion has another value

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
	if op == nil || len(f.keys) == 0 || f.misses == missesMax || f.unlike >= missesMax {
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
		if f.WritesOnce { // the success of a value of another size would use up the key
			op.Ext = maps.Clone(f.failed.Ext)
			maps.DeleteFunc(op.Ext, func(field string, _ json.RawMessage) bool { return field != variant.SizesField })
		}
	case f.ManyKeys && len(f.served) > 0 && f.served[0] != f.keys[0]:
		op.Key, op.Value = kinds.WithKey(op.Key, op.Value, f.served[0])
	}
	return op
}

// suits reports whether op may be the next follow-up. Until the pair of the failed write is served, each follow-up writes a pair.
// If choosy is true, a follow-up for the comparison must name a served key, and another must be of the class that fails.
func (f *follower) suits(op gen.Op, choosy bool) bool {
	switch {
	case !f.resembles(op), f.followsPair() && pairOf(op) == nil, f.elsewhere == f.isFollowed(op):
		return false
	case !choosy:
		return true
	case f.elsewhere:
		return f.followsPair() || len(f.served) == 0 || slices.Contains(keysOf(op, false), f.served[0])
	}
	return isPadded(f.failed) || f.class.Includes(classOf(op))
}

// isFollowed reports whether op goes where the failure was.
func (f *follower) isFollowed(op gen.Op) bool {
	if f.followsPair() {
		return slices.Equal(pairOf(op), pairOf(f.failed))
	}
	return len(f.without(op, false)) < len(f.keys)
}

func isPadded(op gen.Op) bool { return op.Ext[variant.SizesField] != nil }

func (f *follower) followsPair() bool {
	pair := pairOf(f.failed)
	return pair != nil && slices.Contains(f.keys, pair[0])
}

// pairOf returns the only pair of a write of two keys, or nil.
func pairOf(op gen.Op) []string {
	pairs := kinds.Pairs(op.F, op.Key, op.Value)
	if len(pairs) != 1 {
		return nil
	}
	return pairs
}

// keysOf returns the keys that op names, or that it writes, and then its further parts.
func keysOf(op gen.Op, written bool) []string { return kinds.Parts(op.F, op.Key, op.Value, written) }

func classOf(op gen.Op) kinds.Class {
	return kinds.ClassOf(op.F, op.Key, op.Value, op.Ext[variant.SizesField])
}

// without returns f.keys without the keysOf op.
func (f *follower) without(op gen.Op, written bool) []string {
	named := keysOf(op, written)
	return slices.DeleteFunc(slices.Clone(f.keys), func(key string) bool { return slices.Contains(named, key) })
}

func (f *follower) Update(ctx gen.Context, ev gen.Op) gen.Generator {
	next := *f
	next.load = gen.Tell(f.load, ctx, ev)
	if ev.Process.Client() && ev.Type == histories.Invoke {
		next.invoked = append(slices.Clip(f.invoked), ev)
		return &next
	}
	i := slices.IndexFunc(f.invoked, func(op gen.Op) bool { return op.Process == ev.Process })
	if i < 0 {
		return &next
	}
	op := f.invoked[i]
	op.Error = ev.Error
	next.invoked, next.waiting = slices.Delete(slices.Clone(f.invoked), i, i+1), f.waiting && ev.Process != f.sender
	if ev.Type == histories.OK && (f.resembles(op) || len(f.keys) == 0 && !gen.ReadOnly(op)) {
		next.served = keysOf(op, !gen.ReadOnly(op))
	}
	switch {
	case ev.Type == histories.OK, f.Declares(ev.F, ev.Error):
		next.noteAnswer(op)
	case ev.Error != string(system.NotLeader):
		next.noteFailure(op)
	}
	return &next
}

func (f *follower) noteAnswer(op gen.Op) {
	if len(f.keys) == 0 || !f.resembles(op) {
		return
	}
	if rest := f.without(op, !gen.ReadOnly(op)); f.WritesOnce || f.class.Includes(classOf(op)) {
		f.keys = rest
	} else if len(rest) < len(f.keys) {
		f.unlike++
		if isPadded(f.failed) { // no draw changes the size of a value, so only many follow-ups meet the class
			f.due, f.elsewhere = 0, false
		}
	}
}

func (f *follower) noteFailure(op gen.Op) {
	similar := f.resembles(op) && op.Error == f.failed.Error
	if len(f.keys) == 0 || f.unlike >= missesMax || f.unlike > 0 && !similar {
		f.class = nil
	}
	if f.class == nil || f.misses >= missesMin || pairOf(op) != nil && pairOf(f.failed) == nil {
		f.failed, f.keys, f.misses, f.unlike, f.elsewhere = op, keysOf(op, false), 0, 0, false
	} else if !similar {
		return
	}
	f.class = f.class.With(classOf(op))
	if len(f.without(op, false)) < len(f.keys) {
		f.unlike = 0
	}
}
