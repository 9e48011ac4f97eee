package docker

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/system"
)

// refusalTimeouts is the number of client timeouts for which an injection or a cure lets nodes refuse
// its command. An attempt in progress gets its whole time limit.
const refusalTimeouts = 5

// administration has the attempts of a foreign system's administrator.
type administration struct {
	patience time.Duration // see refusalTimeouts; guarded by World.mu

	mu       sync.Mutex
	attempts map[attemptKey]*attemptCount
}

// attemptKey identifies the attempts of one command for one fault.
type attemptKey struct{ fault, command string }

type attemptCount struct {
	open      int   // attempts in progress
	effective bool  // a completed attempt may have had an effect
	accepted  bool  // an attempt has succeeded
	err       error // of the last attempt that failed; one that was sent prevails
}

// count returns the attempts of a command for a fault, after change has seen them. change may be nil.
func (a *administration) count(fault, command string, change func(*attemptCount)) attemptCount {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.attempts == nil {
		a.attempts = map[attemptKey]*attemptCount{}
	}
	key := attemptKey{fault, command}
	if a.attempts[key] == nil {
		a.attempts[key] = new(attemptCount)
	}
	if change != nil {
		change(a.attempts[key])
	}
	return *a.attempts[key]
}

// forget discards the attempts for a fault, whose ID a schedule may use again.
func (a *administration) forget(fault string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for key, c := range a.attempts {
		if key.fault == fault {
			*c = attemptCount{open: c.open}
		}
	}
}

func (c *attemptCount) complete(err error) {
	c.open--
	c.effective, c.accepted = c.effective || !ineffective(err), c.accepted || err == nil
	if err != nil && (c.err == nil || !errors.As(err, new(unsent))) {
		c.err = err
	}
}

// hopeless reports whether it is useless to wait any longer for the success of an attempt.
func (c attemptCount) hopeless(giveUp time.Time) bool {
	return errors.As(c.err, new(unusable)) || c.open == 0 && time.Now().After(giveUp)
}

// failure describes why no attempt has succeeded.
func (c attemptCount) failure() string {
	if c.err == nil {
		return "no attempt has ended"
	}
	return c.err.Error()
}

// longestCommand returns the greatest time limit of the commands of n that change something.
func longestCommand(n system.Node) (longest time.Duration) {
	if m := n.Members; m != nil {
		longest = m.List.TimeLimit() + max(m.Remove.TimeLimit(), m.Add.TimeLimit())
	}
	for _, a := range n.Admin {
		if longest = max(longest, a.Run.TimeLimit()); a.Undo != nil {
			longest = max(longest, a.Undo.TimeLimit())
		}
	}
	return longest
}

// foreigner returns the named node of a foreign system, or nil.
func (w *World) foreigner(name string) *foreign {
	if m := w.byName[name]; m != nil {
		return m.guest.(*foreign)
	}
	return nil
}

// administerForeign begins one attempt of the command that op names, at op.Node. The value of sent is
// the command's target. Without a value, that is the fault's victim.
func (w *World) administerForeign(op, sent histories.Op) {
	fault := nemesis.Cause(op)
	w.admin.count(fault, op.F, func(c *attemptCount) { c.open++ })
	name, _ := histories.Decode[string](sent)
	w.mu.Lock()
	if f, _ := w.faults.Find(fault); len(sent.Value) == 0 && len(f.Targets) > 0 {
		name = f.Targets[0]
	}
	w.mu.Unlock()
	w.working.Go(func() {
		var err error
		switch at, target := w.foreigner(op.Node), w.foreigner(name); {
		case target == nil:
			err = unusable(fmt.Sprintf("the value %s names no node: set params.value to the fault's target", sent.Value))
		case op.F == system.RemoveMember:
			err = w.removeMember(w.ctx, fault, at, target)
		case op.F == system.AddMember:
			err = w.addMember(w.ctx, fault, at, target)
		default:
			err = w.maintain(w.ctx, fault, op.F, at, target)
		}
		done := op
		switch done.Lamport = 0; {
		case err == nil:
			done.Type = histories.OK
			w.mu.Lock()
			w.faults.Accept(op)
			w.mu.Unlock()
		case ineffective(err):
			done.Type, done.Error = histories.Fail, err.Error()
		default:
			done.Type, done.Error = histories.Info, err.Error()
		}
		w.out.put(done, 0)
		w.admin.count(fault, op.F, func(c *attemptCount) { c.complete(err) })
	})
}

// request is like perform for a command that changes something. It refuses a node at which c must not run.
func (m *foreign) request(ctx context.Context, fault, name string, c system.Command, target *foreign) error {
	leads := m.w.Roles()[slices.Index(m.w.cfg.Nodes, m.name)].Plays == m.w.cfg.Primary
	switch {
	case c.At == system.AtLeader && !leads:
		return unsent(m.name + " is not known to lead")
	case c.At == system.AtTarget && m != target:
		return unsent("the command runs only at " + target.name)
	}
	_, err := m.perform(ctx, name, c, target.name, fault)
	return err
}

// maintain makes one attempt of the target's admin command with that name, or of its undo.
func (w *World) maintain(ctx context.Context, fault, name string, at, target *foreign) error {
	var known []string
	for _, a := range target.node.Admin {
		switch known = append(known, a.Name); name {
		case a.Name:
			return at.request(ctx, fault, name, a.Run, target)
		case a.UndoName():
			if !w.mayHaveRun(fault, a.Name) {
				return unsent("there is nothing to undo")
			}
			return at.request(ctx, fault, name, *a.Undo, target)
		}
	}
	return unusable(fmt.Sprintf("%s has no admin command %q: want one of %v", target.name, name, known))
}

// mayHaveRun reports whether a command for a fault may have had an effect.
func (w *World) mayHaveRun(fault, command string) bool {
	c := w.admin.count(fault, command, nil)
	return c.effective || c.open > 0
}

// awaitCommands is awaitAccepted for a foreign system.
func (w *World) awaitCommands(ctx context.Context, f nemesis.Fault, inject bool) ([]nemesis.Check, error) {
	if len(f.Targets) != 1 {
		if !inject {
			return []nemesis.Check{{Node: f.Targets[0], Want: "over", Got: "it was refused", OK: true}}, nil
		}
		return nil, fmt.Errorf("fault %s has the targets %v: a real system takes one at a time", f.ID, f.Targets)
	}
	w.mu.Lock()
	giveUp := time.Now().Add(w.admin.patience)
	w.mu.Unlock()
	test := w.checkMaintenance
	switch {
	case f.Kind == nemesis.Membership && inject:
		test = w.checkRemoval
	case f.Kind == nemesis.Membership:
		test = w.checkReturn
	}
	for {
		c, final := test(ctx, f, inject, giveUp)
		if c.OK || final || w.rest(ctx, acceptedEvery) != nil {
			if c.OK && !inject {
				w.admin.forget(f.ID)
			}
			if !c.OK && final { // the result of a busy machine leaves the reason out
				step := map[bool]string{true: "injection", false: "cure"}[inject]
				w.sayOnce(fmt.Sprint(step, f.Kind, f.Params.F), fmt.Sprintf("the %s of %s at %s is not verified: %s", step, f.ID, c.Node, c.Got))
			}
			return []nemesis.Check{c}, nil
		}
	}
}

// checkMaintenance tests whether the command of f has succeeded, or that of its cure. final means that
// it is useless to test again.
func (w *World) checkMaintenance(_ context.Context, f nemesis.Fault, inject bool, giveUp time.Time) (c nemesis.Check, final bool) {
	command := f.Params.F
	if !inject {
		if command = f.Params.Undo; !w.mayHaveRun(f.ID, f.Params.F) {
			return nemesis.Check{Node: f.Targets[0], Want: "over", Got: "over: " + f.Params.F + " was never run", OK: true}, true
		}
	}
	tried := w.admin.count(f.ID, command, nil)
	w.mu.Lock()
	c = w.faults.Accepted(f, inject, nil, "", nil)[0]
	w.mu.Unlock()
	if !c.OK {
		c.Got = tried.failure()
	}
	return c, tried.hopeless(giveUp)
}
