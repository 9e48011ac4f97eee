package generators

import (
	"math"
	"math/rand/v2"
	"slices"

	"github.com/torture-harness/torture/histories"
)

// A Context has the information that a generator needs to choose an operation, such as
// the time and the free processes. It is a value: a method that changes something returns
// a changed copy.
type Context struct {
	// Time is the time since the start of the run.
	Time histories.Time
	// Nodes are the names of the cluster's nodes in a fixed order.
	Nodes []string

	seed     uint64
	position uint64 // hash of the position in the tree of generators, see At
	faults   int    // number of events of nemesis processes so far

	pool      *threadPool         // all threads of the run
	players   []histories.Player  // roles of Nodes, in the same order; shared, never modified
	processes []histories.Process // the process that each thread runs; shared, never modified
	free      threads             // threads without an operation in flight; shared, never modified
	view      *view               // threads that the generator may use

	checkPure bool // functions are called twice to find impure ones, see AskTwice
}

// A Route returns the node that a client's operation goes to. If the Route is nil or
// returns "", process p uses node p modulo the number of nodes. A random Route uses
// ctx.Rand(): its numbers differ between operations, but stay the same if a generator
// is asked again.
type Route func(ctx Context, op Op) string

// routePosition is the argument of Context.At for a Route, the function that chooses the
// node of an operation. A random Route thus has random numbers of its own.
const routePosition = 0x726f757465

// NewContext returns the context at the start of a run. Each client and each nemesis
// process has a thread, and all threads are free.
func NewContext(seed uint64, nodes []string, clients int, nemeses []histories.Process, route Route) Context {
	pool := newThreadPool(clients, nemeses, route)
	return Context{
		Nodes:     nodes,
		seed:      mix64(seed, 0x9e3779b97f4a7c15),
		pool:      pool,
		processes: pool.first,
		free:      pool.all.threads,
		view:      pool.all,
	}
}

// Roles returns the last known role of each node, such as leader, in the order of Nodes.
// It returns nil before any are known. The caller must not modify the slice.
func (c Context) Roles() []histories.Player { return c.players }

// WithRoles returns c with new roles of the nodes, such as leader. The loop that performs
// a run calls it, so that generators can see the roles. The slice must not be modified
// afterwards.
func (c Context) WithRoles(players []histories.Player) Context {
	c.players = players
	return c
}

// Playing returns the nodes last known to play a role, such as leader.
func (c Context) Playing(role string) (nodes []string) {
	for _, p := range c.players {
		if p.Plays == role && role != "" {
			nodes = append(nodes, p.Node)
		}
	}
	return nodes
}

// At returns the context for part i of a generator, such as the i-th generator that it
// combines, or its i-th repetition. Each part has random numbers of its own, which do not
// depend on how many numbers the others draw.
func (c Context) At(i uint64) Context {
	c.position = mix64(c.position, i)
	return c
}

// Rand returns a source of random numbers. It depends only on the run's seed and on the
// calls of At that made this context. So every call on the same context returns the same
// sequence. A generator that draws for each operation therefore counts its operations and
// calls c.At(count).Rand().
func (c Context) Rand() *rand.Rand {
	var both struct { // one allocation instead of two: this code is hot
		source rand.PCG
		rand   rand.Rand
	}
	both.source.Seed(c.seed, c.position)
	both.rand = *rand.New(&both.source)
	return &both.rand
}

// below returns a random number from 0 to n-1. Like Rand, it always returns the same one
// for the same context, but it is faster. The modulus favours some numbers, but for n far
// below 2⁶⁴ nobody can notice.
func (c Context) below(n int) int { return int(mix64(c.seed, c.position) % uint64(n)) }

// exponential returns an exponentially distributed random number with the mean 1. Like
// Rand, it always returns the same one for the same context.
func (c Context) exponential() float64 {
	u := float64(mix64(c.seed, c.position)>>11+1) / (1 << 53) // in (0, 1]
	return -math.Log(u)
}

// mix64 returns a hash of a and b. It is the finaliser of SplitMix64 (Steele, Lea and
// Flood, OOPSLA 2014).
func mix64(a, b uint64) uint64 {
	x := a ^ (b+0x9e3779b97f4a7c15)*0xbf58476d1ce4e5b9
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

// SomeFree returns a random process without an operation in flight. It returns false
// if there is none.
func (c Context) SomeFree() (histories.Process, bool) {
	i, ok := c.someFree()
	if !ok {
		return 0, false
	}
	return c.processes[i], true
}

// someFree is like SomeFree, but returns the index of the thread that runs the process.
func (c Context) someFree() (int, bool) {
	if c.view == nil {
		return 0, false
	}
	n := c.free.countAnd(c.view.threads)
	if n == 0 {
		return 0, false
	}
	return c.free.selectAnd(c.view.threads, c.below(n)), true
}

// AllFree reports whether no thread of this context has an operation in flight.
func (c Context) AllFree() bool { return c.Busy() == 0 }

// Busy returns how many threads of this context have an operation in flight.
func (c Context) Busy() int {
	if c.view == nil {
		return 0
	}
	return c.view.size - c.free.countAnd(c.view.threads)
}

// Fill completes op as an operation that begins now. It adds a free process, the
// process's node and the time. A missing type becomes invoke. If op names a nemesis
// process, that process must be free. Fill returns nil if there is no free process.
func (c Context) Fill(op Op) *Op {
	if !op.Process.Client() {
		return c.FillFor(op, op.Process)
	}
	i, ok := c.someFree()
	if !ok {
		return nil
	}
	return c.fill(op, i)
}

// FillFor is like Fill, but for process p. It returns nil if p is busy, or not in this
// context.
func (c Context) FillFor(op Op, p histories.Process) *Op {
	i, ok := c.thread(p)
	if !ok || c.processes[i] != p || !c.free.has(i) {
		return nil
	}
	return c.fill(op, i)
}

func (c Context) fill(op Op, thread int) *Op {
	p := c.processes[thread]
	op.Process, op.Time = p, c.Time
	if op.Type == 0 {
		op.Type = histories.Invoke
	}
	if p.Client() && op.Node == "" && op.Type == histories.Invoke && len(c.Nodes) > 0 {
		if c.pool.route != nil {
			op.Node = c.pool.route(c.At(routePosition), op)
		}
		if op.Node == "" {
			op.Node = c.Nodes[int(p)%len(c.Nodes)]
		}
	}
	return &op
}

// thread returns the thread on which p runs, or ran before it crashed. ok is false if the
// generator may not use that thread.
func (c Context) thread(p histories.Process) (i int, ok bool) {
	if c.view == nil {
		return 0, false
	}
	i, ok = c.pool.thread(p)
	return i, ok && c.view.threads.has(i)
}

// within returns c for a generator that may use only the threads of v.
func (c Context) within(v *view) Context {
	c.view = v
	return c
}

// After returns the context after op. The loop that performs a run calls it. An
// invocation makes the thread of its process busy, and a completion makes it free.
func (c Context) After(op Op) Context {
	c.Time = max(c.Time, op.Time)
	if op.Process.Nemesis() {
		c.faults++
	}
	if i, ok := c.thread(op.Process); ok && c.processes[i] == op.Process {
		c.free = c.free.with(i, op.Type != histories.Invoke)
	}
	return c
}

// Renew returns c with a new process on the thread of client p. The loop that performs a
// run calls it after an operation with unknown outcome. As in Jepsen, the process of such
// an operation is never used again.
func (c Context) Renew(p histories.Process) Context {
	if i, ok := c.thread(p); ok && c.processes[i] == p && p.Client() {
		c.processes = slices.Clone(c.processes)
		c.processes[i] += histories.Process(c.pool.clients)
	}
	return c
}
