package explore

import (
	crand "crypto/rand"
	"sync"
	"sync/atomic"
	"time"

	"github.com/torture-harness/torture/node"
)

// epoch is the time of day at which the clocks of nodes show 0.
const epoch = 1_700_000_000 * time.Second

// A process is a host with the running code of its node. It must not be copied.
type process struct {
	host
	code node.Node
	env  *node.Env
	dice dice
	// skew is added to each reading of the clock, once more in each step. A node that behaves
	// the same with it does not read its clock.
	skew, skewed time.Duration
}

// do performs a whole step.
func (p *process) do(s *step, out *output) (effects []node.Effect) {
	effects = p.handle(s, out)
	if s.crash != nil {
		effects = effects[:min(s.crash.After, len(effects))]
	}
	for i := range effects {
		p.perform(&effects[i], out)
	}
	if s.crash != nil && p.up {
		p.crash(s.crash, out)
	}
	return effects
}

// handle calls the node's handler for a step, and returns the effects without performing
// them. They are valid until the next step. If the handler panics, the node is down.
func (p *process) handle(s *step, out *output) []node.Effect {
	p.begin(s, out)
	p.dice = dice{luck: s.luck, fixed: p.world.Target.Exploration.FixedDraws}
	if s.kind == wait || s.kind == crash {
		return nil
	}
	w := p.world
	p.dice.stream.Seed(mix(s.luck.seed+uint64(p.node)<<32+uint64(p.life)<<40), p.entropy)
	if s.kind == start {
		p.env = node.NewEnv(node.Host{
			ID: w.ids[p.node], Life: p.life, Peers: w.ids, Roles: w.roles, Codec: w.Target.Messages, Disk: &p.disk, Rand: p.dice.rand,
		})
	}
	p.skewed += p.skew
	p.env.Begin(p.clock+p.skewed, epoch+p.clock+p.skewed)
	failure := p.protected(s)
	effects := p.env.End()
	if p.dice.entropy && s.luck.seed == 0 {
		p.entropy++
	}
	if failure != nil {
		p.panic(failure, out)
		return nil
	}
	return effects
}

// handling admits one handler at a time, because each replaces crypto/rand.Reader. Libraries
// such as etcd's Raft draw from this global variable.
var handling struct {
	sync.Mutex
	count   atomic.Uint64 // of handlers that have begun plus those that have ended
	process atomic.Pointer[process]
}

// protected calls the handler for s, and returns its panic.
func (p *process) protected(s *step) *node.Panic {
	handling.Lock()
	defer handling.Unlock()
	handling.process.Store(p)
	handling.count.Add(1)
	defer handling.count.Add(1)
	was := crand.Reader
	crand.Reader = &p.dice
	defer func() { crand.Reader = was }()
	return node.Protect(func() {
		switch s.kind {
		case start:
			p.code = p.world.Node(string(p.world.ids[p.node]))
			p.code.Start(p.env)
		case request:
			r, err := node.NewRequest(p.requests, s.op.F, s.op.Key, s.op.Value)
			if err != nil {
				panic(err)
			}
			p.code.Request(p.env, r)
		case receive:
			m, err := p.world.Target.Messages.Decode(s.message.body)
			if err != nil {
				panic(err)
			}
			p.code.Receive(p.env, p.world.ids[s.message.from], m)
		case timer:
			p.code.Timer(p.env, s.timer)
		}
	})
}

// A past has the steps of a process since its start, the latest first. Performing them
// again is the way to copy a node: it needs no reflection, and works for closures too.
type past struct {
	step   step
	before *past
	origin *host // the host before the start; only in the first step
}

// then returns the past after s, which happens to the host h.
func (p *past) then(h *host, s step) *past {
	if s.kind == start {
		return &past{step: s, origin: new(*h)}
	}
	return &past{step: s, before: p}
}

// redo performs the past in a new process.
func (p *past) redo(into *process) {
	if p.before == nil {
		into.host = *p.origin
	} else {
		p.before.redo(into)
	}
	into.do(&p.step, nil)
}
