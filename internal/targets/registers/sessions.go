package registers

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
)

// Sessions returns endless reads and writes of the registers "k0", "k1" and so on, among which keys
// chooses. Each write has a new value: 1, 2, 3, … These keys are never replaced, since a replica
// that catches up after a fault must still be asked for what it has missed. Some writes go to a
// fresh key beyond them: a read of its initial value is wrong under any order of concurrent writes.
//
// A violation of causality takes several operations of one session in quick succession, before the
// replicas have converged. So a process performs a short script, such as two writes, and the next
// operation usually continues that script.
func Sessions(keys gen.KeyDist) gen.Generator { return &sessions{keys: keys, last: new(effect)} }

type sessions struct {
	keys    gen.KeyDist
	n       uint64   // operations so far
	fresh   int      // fresh keys so far
	last    *effect  // the latest write
	scripts []script // unfinished ones, the one that advanced last first
}

// An effect is a write, in an immutable list of all writes.
type effect struct {
	key, value int
	cause      int // the key of its script's previous step; its own if there was none
	before     *effect
}

// A script has the operations that a process still has to perform.
type script struct {
	process histories.Process
	steps   []step
	used    int // the key of its previous step; at first, that of its first one
	cause   int // the cause of the write that its last read returned; until then, any key
}

type step struct {
	f   string
	key int // or ofCause
}

const (
	ofCause    = -1   // stands for script.cause
	scriptsMax = 8    // unfinished scripts that are kept; the oldest ones belong to processes that hang or have ended
	lagMax     = 1000 // number of recent writes whose causes are looked up
)

// draw returns a new script for process p.
func (g *sessions) draw(r *rand.Rand, p histories.Process) script {
	read := func(key int) step { return step{"read", key} }
	write := func(key int) step { return step{"write", key} }
	x, y := g.keys.Pick(int(g.n), r), g.keys.Pick(int(g.n), r)
	if y == x {
		y = (x + 1) % g.keys.N
	}
	of := func(steps ...step) script { return script{p, steps, steps[0].key, y} }
	last := g.last.key
	switch r.IntN(16) {
	case 0, 1, 2, 3:
		// A cause and its effect. The read orders the write of x after the old value, so that a
		// reader of the old value is wrong and not merely concurrent.
		return of(read(x), write(x), write(y))
	case 4, 5:
		// An effect whose cause is the write of another session.
		return of(read(last), write(x))
	case 6: // the next script, with a fresh key
		x = g.keys.N + g.fresh
		fallthrough
	case 7, 8, 9:
		// Two of these may each miss the other's write, which no total order allows. The last read
		// must find the session's own write.
		return of(write(x), read(last), read(x))
	}
	// The effect and then its cause, as in Jepsen's sequential test. The last read must not go back.
	return of(read(last), read(ofCause), read(last))
}

// choose returns the next operation's script. Three times in four, that is the most recent script
// whose process is free. Otherwise a random free process continues its script or begins one. ok is
// false if no process is free.
func (g *sessions) choose(ctx gen.Context) (s script, ok bool) {
	r := ctx.At(0).Rand()
	p, ok := ctx.SomeFree()
	if !ok {
		return s, false
	}
	interleaves := r.IntN(4) == 0
	for _, s := range g.scripts {
		if s.process == p || !interleaves && ctx.FillFor(gen.Op{}, s.process) != nil {
			return s, true
		}
	}
	return g.draw(r, p), true
}

func (g *sessions) Op(ctx gen.Context) (*gen.Op, gen.Generator, histories.Time) {
	ctx = ctx.At(g.n)
	s, ok := g.choose(ctx)
	if !ok {
		return nil, g, 0
	}
	next, now := *g, s.steps[0]
	next.n++
	if now.key == ofCause {
		now.key = s.cause
	}
	op := gen.Op{F: now.f, Key: fmt.Appendf(nil, `"k%d"`, now.key)}
	if now.f == "write" {
		next.last = &effect{now.key, g.last.value + 1, s.used, g.last}
		next.fresh = max(g.fresh, now.key-g.keys.N+1)
		op.Value = histories.Encode(next.last.value)
	}
	next.scripts = slices.DeleteFunc(slices.Clone(g.scripts), func(o script) bool { return o.process == s.process })
	s.steps, s.used = s.steps[1:], now.key
	if len(s.steps) > 0 {
		next.scripts = append([]script{s}, next.scripts[:min(len(next.scripts), scriptsMax-1)]...)
	}
	return ctx.FillFor(op, s.process), &next, 0
}

// Update gives a script the key of its step ofCause, once the read before that step has returned.
// The key is the cause of the returned write, which at a lagging replica is not the latest write.
// Update finds the write by its value, since an enclosing generator may rename the keys.
func (g *sessions) Update(_ gen.Context, ev gen.Op) gen.Generator {
	i := slices.IndexFunc(g.scripts, func(s script) bool { return s.process == ev.Process && s.steps[0].key == ofCause })
	if i < 0 || ev.Type != histories.OK {
		return g
	}
	value, _ := strconv.Atoi(string(ev.Value))
	if value < max(1, g.last.value-lagMax) || value > g.last.value {
		return g
	}
	e := g.last
	for e.value > value {
		e = e.before
	}
	next := *g
	next.scripts = slices.Clone(g.scripts)
	next.scripts[i].cause = e.cause
	return &next
}

func (g *sessions) String() string { return fmt.Sprintf("Sessions(%d)", g.keys.N) }
