package programs

import (
	"context"
	"fmt"
	"os/exec"
	"sync"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/sim/tracer"
	"github.com/torture-harness/torture/internal/system/child"
)

const (
	// tick is the longest time by which the simulator is late for an event of its own.
	tick = time.Millisecond
	// arrearsMax is the most that simulated time advances at once. A busy machine thus delays the clients' timeouts too.
	arrearsMax = 20 * time.Millisecond
	// loopTime is the processor time after which a program is in a loop, if it neither reads nor writes meanwhile.
	loopTime = 4 * time.Second
)

// A pace holds the simulator back to the wall clock.
type pace struct {
	reached histories.Time // simulated time may advance to here
	looked  time.Time      // when reached was set
	output  chan struct{}  // has an element if some process has news
}

func newPace() *pace { return &pace{looked: time.Now(), output: make(chan struct{}, 1)} }

// notify tells the simulator that a process has news. Any goroutine may call it.
func (p *pace) notify() {
	select {
	case p.output <- struct{}{}:
	default:
	}
}

// waitPaced is Wait in real time.
func (w *World) waitPaced(ctx context.Context, until histories.Time) (op histories.Op, ok bool, err error) {
	for {
		w.advancePace()
		op, ok, err = w.World.Wait(ctx, min(until, w.pace.reached))
		if ok || err != nil || w.err != nil || w.Now() >= until {
			return op, ok, err
		}
		select {
		case <-w.pace.output:
		case <-time.After(tick):
		case <-ctx.Done():
			return op, false, ctx.Err()
		}
	}
}

// advancePace lets simulated time follow the wall clock, and wakes the nodes whose processes have news.
func (w *World) advancePace() {
	now := time.Now()
	for _, name := range w.Nodes() {
		if p := w.nodes[name]; p != nil && !p.over && !p.paused && p.process.free.hasNews(now) {
			p.host.Wake(wakeTimer)
		}
	}
	w.pace.reached, w.pace.looked = w.pace.reached.Add(min(now.Sub(w.pace.looked), arrearsMax)), now
}

// A freeProcess runs in real time.
type freeProcess struct {
	*child.Process
	input chan []byte
	lines chan []byte   // closed when stdout has ended
	ended chan struct{} // closed after lines

	// These fields serve looping, which looks at the process once a second.
	looked     time.Time
	wrote      bool          // it has written a line since then
	neglects   bool          // it had unread input then
	progressed time.Duration // its processor time when it fell silent
	silent     bool          // it had written nothing between the last two looks
}

// inputMax is the number of writes that may wait for a program that does not read. Further ones are lost, as in a full socket.
const inputMax = 1 << 16

func startFree(c command, dir string, log *child.Log, notify func()) (*process, error) {
	cmd := exec.Command(c.args[0], c.args[1:]...)
	cmd.Env, cmd.Dir = c.env, dir
	started, err := child.StartCommand(cmd, log)
	if err != nil {
		return nil, err
	}
	p := &freeProcess{Process: started, input: make(chan []byte, inputMax), lines: make(chan []byte, 256), ended: make(chan struct{}), looked: time.Now()}
	stop := make(chan struct{})
	go func() {
		for {
			select {
			case b := <-p.input:
				_, _ = p.Stdin.Write(b) // the end of stdout reports a program that has gone
			case <-stop:
				return
			}
		}
	}()
	go func() {
		for line := range p.Lines {
			select {
			case p.lines <- line:
				notify()
			case <-stop:
			}
		}
		close(p.lines)
		close(p.ended)
		notify()
	}()
	return &process{free: p, end: sync.OnceValue(func() error {
		close(stop)
		p.Stop()
		p.Stdin.Close()
		p.Unread.Close()
		return log.Close()
	})}, nil
}

// hasNews reports whether exchange has something to do.
func (p *freeProcess) hasNews(now time.Time) bool {
	select {
	case <-p.ended:
		return true
	default:
		return len(p.lines) > 0 || now.Sub(p.looked) >= time.Second
	}
}

// exchange passes input to the program, and returns its new lines. Its errors are those of package tracer, or errOverlong.
func (p *freeProcess) exchange(input []byte) (output []byte, err error) {
	if len(input) > 0 && len(p.input) < inputMax {
		p.input <- input
	}
	for range cap(p.lines) {
		select {
		case line, more := <-p.lines:
			if !more {
				return output, p.exit()
			}
			output, p.wrote = append(append(output, line...), '\n'), true
		default:
			return output, p.looping()
		}
	}
	return output, nil
}

// exit returns why stdout has ended.
func (p *freeProcess) exit() error {
	if p.Stop(); p.Overlong() {
		return errOverlong
	}
	if code := p.State().ExitCode(); code >= 0 {
		return &tracer.Exit{How: fmt.Sprintf("exited with status %d", code)}
	}
	return &tracer.Exit{How: fmt.Sprintf("has ended (%v)", p.State())}
}

// looping returns a *tracer.Loop if the program has computed for loopTime without output, and leaves its input unread.
// A program that polls for ever is no loop, since it reads.
func (p *freeProcess) looping() error {
	if time.Since(p.looked) < time.Second {
		return nil
	}
	if !p.wrote && !p.silent {
		p.progressed = processorTimeOf(p.Pid())
	}
	neglected := p.neglects
	p.looked, p.silent, p.neglects, p.wrote = time.Now(), !p.wrote, !p.wrote && hasUnread(p.Unread), false
	if neglected && p.neglects && processorTimeOf(p.Pid())-p.progressed >= loopTime {
		return &tracer.Loop{Why: fmt.Sprintf("computed for %v without reading its input or writing a message", loopTime)}
	}
	return nil
}
