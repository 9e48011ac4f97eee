package run

import (
	"maps"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/system"
)

// electionPause is the time between two rounds of final operations that wait for a leader.
const electionPause = time.Second

// untilServed repeats the final operations until each has succeeded at some node. A node may answer
// not-leader, but if all nodes do, the election is not over. The caller must limit the time.
// Of a generator program's operations, only its answer to hello is repeated in this way.
type untilServed struct {
	final  gen.Generator      // a whole round
	round  gen.Generator      // the rest of the current round; nil: it has ended
	served map[[2]string]bool // by the name and key of each operation that got an answer; never modified
}

func (u *untilServed) Op(ctx gen.Context) (*gen.Op, gen.Generator, histories.Time) {
	op, rest, at := gen.Ask(u.round, ctx)
	if op != nil || rest != nil || !ctx.AllFree() {
		return op, &untilServed{u.final, rest, u.served}, at
	}
	for _, served := range u.served {
		if !served {
			return (&untilServed{u.final, gen.Seq(gen.Sleep(electionPause), u.final), u.served}).Op(ctx)
		}
	}
	return nil, nil, 0
}

func (u *untilServed) Update(ctx gen.Context, ev gen.Op) gen.Generator {
	next := &untilServed{u.final, gen.Tell(u.round, ctx, ev), u.served}
	id := [2]string{ev.F, string(ev.Key)}
	answered := ev.Type == histories.OK || ev.Error == string(system.NotLeader)
	if answered && !u.served[id] {
		next.served = map[[2]string]bool{}
		maps.Copy(next.served, u.served)
		next.served[id] = ev.Type == histories.OK
	}
	return next
}
