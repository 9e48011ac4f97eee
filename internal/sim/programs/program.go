package programs

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/torture-harness/torture/internal/histories/misconduct"
	"github.com/torture-harness/torture/internal/sim/guest"
	"github.com/torture-harness/torture/internal/sim/tracer"
	"github.com/torture-harness/torture/internal/system/child"
	"github.com/torture-harness/torture/internal/targets/maelstrom"
	"github.com/torture-harness/torture/node"
)

// The timers of a node.
const (
	wakeTimer = "wake" // its process has something to do
	initTimer = "init" // its first process should be ready
)

// initLimit is the time in which the first process of a node must answer init, as in Maelstrom.
const initLimit = 10 * time.Second

var errOverlong = fmt.Errorf("wrote more than %d MiB to stdout without a line break", child.LineMax>>20)

// A program is one life of a node. It implements guest.Node.
type program struct {
	*World
	name    string
	host    guest.Host
	process *process // nil: it could not start

	input  []byte // lines that the process has yet to get
	output []byte // its unfinished line

	awaited string         // the type of the request of the set-up that it must answer; "": it is ready
	held    []node.Request // requests of clients that wait until it is ready
	unread  []encoded      // messages of peers that wait until it is ready, or has sent one itself
	talks   bool           // it has sent a message to a peer, and so may need their replies to get ready
	idle    []*client      // its clients without a request
	strays  int            // its messages that no client has waited for
	paused  bool
	over    bool // the process has ended
}

func (p *program) Attach(host guest.Host) { p.host = host }

func (p *program) Latency(r *rand.Rand) time.Duration { return p.latency(r) }

func (p *program) Start(env *node.Env) {
	var err error
	if p.process, err = p.start(p.name, env.Rand("process").Uint64()); err != nil {
		p.stopBy(err)
		return
	}
	if env.Life == 1 { // a later life may have to wait for the end of a fault
		env.After(initLimit, initTimer)
	}
	init := maelstrom.Body{"type": "init", "node_id": p.name, "node_ids": p.Nodes()}
	p.setUp(append([]maelstrom.Body{init}, maelstrom.Setup(p.cfg.Workload, p.cfg.Options, p.Nodes())...))
	p.run(env)
}

func (p *program) Request(env *node.Env, r node.Request) {
	if p.awaited != "" {
		p.held = append(p.held, r)
		return
	}
	p.ask(r)
	p.run(env)
}

func (p *program) Receive(env *node.Env, _ node.ID, m any) {
	if p.unread = append(p.unread, m.(encoded)); p.awaited == "" || p.talks {
		p.release()
		p.run(env)
	}
}

func (p *program) Timer(env *node.Env, name string) {
	if p.run(env); name == initTimer && p.awaited != "" {
		p.fail(misconduct.Protocol, "did not answer %s within %v. It must flush stdout after each line", p.awaited, initLimit)
	}
}

func (p *program) Pause(paused bool) {
	if p.paused = paused; p.over {
		return
	}
	if err := p.process.pause(paused); err != nil {
		p.stopBy(err)
	}
}

func (p *program) Crash() { p.end() }

// release passes the waiting messages of peers to the process.
func (p *program) release() {
	for _, line := range p.unread {
		p.write(line)
	}
	p.unread = p.unread[:0]
}

// write adds a line to the input of the process.
func (p *program) write(line encoded) { p.input = append(append(p.input, line...), '\n') }

// run lets the process work until it waits, and routes its messages.
func (p *program) run(env *node.Env) {
	for first := true; !p.over && (first || p.input != nil); first = false {
		input := p.input
		p.input = nil
		output, again, err := p.process.advance(env.Now, env.Wall, input)
		p.read(env, output)
		switch {
		case err != nil:
			p.stopBy(err)
		case again > 0:
			env.After(again-env.Now, wakeTimer)
		default:
			env.Cancel(wakeTimer)
		}
	}
}

// read routes each line that the output completes.
func (p *program) read(env *node.Env, output []byte) {
	for !p.over {
		line, rest, complete := bytes.Cut(output, []byte("\n"))
		if len(p.output) > 0 || !complete {
			p.output = append(p.output, line...)
			line = p.output
		}
		if len(line) > child.LineMax {
			p.stopBy(errOverlong)
		} else if complete {
			p.output, output = nil, rest
			p.route(env, line)
			continue
		}
		return
	}
}

// end kills the process.
func (p *program) end() {
	if p.over = true; p.process == nil {
		return
	}
	if err := p.process.end(); err != nil && p.err == nil {
		p.err = err
	}
}

// fail ends the run, since the program is broken. The formatted text is a clause about the node.
func (p *program) fail(kind, format string, args ...any) {
	if !p.over {
		p.end()
		p.host.Stop(misconduct.Record, misconduct.Failure{Kind: kind, What: fmt.Sprintf(format, args...)})
	}
}

// stopBy ends the run because of an error of the process. Only some errors are the program's fault.
func (p *program) stopBy(err error) {
	if exit, ok := errors.AsType[*tracer.Exit](err); ok {
		when := ""
		if p.awaited != "" {
			when = " before it answered " + p.awaited
		}
		p.fail(misconduct.Exit, "%s%s", exit.How, when)
	} else if loop, ok := errors.AsType[*tracer.Loop](err); ok {
		p.fail(misconduct.Loop, "is in a loop: it %s", loop.Why)
	} else if err == errOverlong {
		p.fail(misconduct.Protocol, "%v", err)
	} else if !p.over {
		if unsupported, ok := errors.AsType[*tracer.Unsupported](err); ok {
			err = &NeedsRealTime{Why: unsupported.Why}
		}
		if p.err == nil {
			p.err = err
		}
		p.fail("", "") // it only stops the simulator: Wait returns the error in place of the record
	}
}
