package docker

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/torture-harness/torture/docker/internal/cluster"
	"github.com/torture-harness/torture/docker/internal/volatile"
	"github.com/torture-harness/torture/internal/histories/crashpoint"
	"github.com/torture-harness/torture/nemesis"
)

const (
	// commandTail is the time after a command in which calls still belong to it. Some commands
	// answer first, and work in the background.
	commandTail = 300 * time.Millisecond
	// armingMax is the longest time for which a command waits until a crash point is armed.
	armingMax = time.Second
)

// A rendezvous joins a crash and the command in which it is to fall. The crash arms its point only when the
// command is about to run, and stops waiting when the command is over.
type rendezvous struct {
	fault       nemesis.Fault
	due, armed  chan struct{}
	commandOver chan struct{}
	taken       bool // a command has closed due; guarded by crashPoints.mu
	once        sync.Once
}

// proceed lets the command run. rv may be nil.
func (rv *rendezvous) proceed() {
	if rv != nil {
		rv.once.Do(func() { close(rv.armed) })
	}
}

// over returns a channel that is closed after the command. rv may be nil.
func (rv *rendezvous) over() <-chan struct{} {
	if rv == nil {
		return nil
	}
	return rv.commandOver
}

// expectCommand sets up the rendezvous of f, if f is to fall within a command.
func (cp *crashPoints) expectCommand(f nemesis.Fault) {
	if !crashpoint.IsCommand(f.Params.Trigger.During) {
		return
	}
	cp.mu.Lock()
	defer cp.mu.Unlock()
	cp.rendezvous[f.ID] = &rendezvous{fault: f, due: make(chan struct{}), armed: make(chan struct{}), commandOver: make(chan struct{})}
}

// forgetCommand ends the rendezvous of f, if it has one.
func (cp *crashPoints) forgetCommand(f nemesis.Fault) {
	cp.mu.Lock()
	defer cp.mu.Unlock()
	cp.rendezvous[f.ID].proceed()
	delete(cp.rendezvous, f.ID)
}

// aroundCommand calls run, which performs the named command at m. Crashes that wait for the command arm
// their points first. Without such a crash, the calls of the command are learnt as its crash points.
func (cp *crashPoints) aroundCommand(ctx context.Context, m *cluster.Member, name string, run func() error) error {
	if !m.HasGate() {
		return run()
	}
	activity, life := crashpoint.Command(name), m.Life()
	before, _ := cp.censusOf(ctx, m) // without a census, nothing is learnt
	cp.mu.Lock()
	cp.turns.beginCommand()
	cp.mu.Unlock()
	crashes := cp.meet(m.Name, activity)
	for _, rv := range crashes {
		select {
		case <-rv.armed:
		case <-time.After(armingMax):
		}
	}
	err := run()
	cp.cluster.Working.Go(func() {
		_ = cp.cluster.Rest(ctx, commandTail)
		cp.mu.Lock()
		cp.turns.ended++
		cp.mu.Unlock()
		for _, rv := range crashes {
			close(rv.commandOver)
		}
		if err != nil || crashes != nil || before.Census == nil {
			return
		}
		after, _ := cp.censusOf(ctx, m)
		if after.Census != nil && m.Life() == life {
			cp.mu.Lock()
			defer cp.mu.Unlock()
			cp.turns.learn(activity, *before.Census, *after.Census)
		}
	})
	return err
}

// censusOf asks m for its census, and notes the sites that it has reached outside commands.
func (cp *crashPoints) censusOf(ctx context.Context, m *cluster.Member) (volatile.GateState, error) {
	cp.mu.Lock()
	ended := cp.turns.ended
	cp.mu.Unlock()
	state, err := m.AskGate(ctx, volatile.GateRequest{Census: true})
	if state.Census != nil {
		cp.mu.Lock()
		defer cp.mu.Unlock()
		cp.turns.unlearn(m.Name, *state.Census, ended)
	}
	return state, err
}

// meet tells the crashes that wait for an activity of the node that it is due, and returns them.
func (cp *crashPoints) meet(node, activity string) (crashes []*rendezvous) {
	cp.mu.Lock()
	defer cp.mu.Unlock()
	for _, rv := range cp.rendezvous {
		if !rv.taken && rv.fault.Params.Trigger.During == activity && slices.Contains(rv.fault.Targets, node) {
			rv.taken = true
			close(rv.due)
			crashes = append(crashes, rv)
		}
	}
	return crashes
}
