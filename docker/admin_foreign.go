package docker

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/torture-harness/torture/docker/internal/cluster"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/system"
)

// refusalTimeouts is the number of client timeouts for which an injection or a cure lets nodes refuse
// its command. An attempt in progress gets its whole time limit.
const refusalTimeouts = 5

// attemptKey identifies the attempts of one command for one fault.
type attemptKey struct{ fault, command string }

type attemptCount struct {
	open      int   // attempts in progress
	effective bool  // a completed attempt may have had an effect
	accepted  bool  // an attempt has succeeded
	err       error // of the last attempt that failed; one that was sent prevails
}

// count returns the attempts of a command for a fault, after change has seen them. change may be nil.
func (ad *administrator) count(fault, command string, change func(*attemptCount)) attemptCount {
	ad.mu.Lock()
	defer ad.mu.Unlock()
	key := attemptKey{fault, command}
	if ad.attempts[key] == nil {
		ad.attempts[key] = new(attemptCount)
	}
	if change != nil {
		change(ad.attempts[key])
	}
	return *ad.attempts[key]
}

// forget discards the attempts for a fault, whose ID a schedule may use again.
func (ad *administrator) forget(fault string) {
	ad.mu.Lock()
	defer ad.mu.Unlock()
	for key, c := range ad.attempts {
		if key.fault == fault {
			*c = attemptCount{open: c.open}
		}
	}
}

func (c *attemptCount) complete(err error) {
	c.open--
	c.effective, c.accepted = c.effective || !cluster.Ineffective(err), c.accepted || err == nil
	if err != nil && (c.err == nil || !errors.As(err, new(cluster.Unsent))) {
		c.err = err
	}
}

// hopeless reports whether it is useless to wait any longer for the success of an attempt.
func (c attemptCount) hopeless(giveUp time.Time) bool {
	return errors.As(c.err, new(cluster.Unusable)) || c.open == 0 && time.Now().After(giveUp)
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

// administerForeign begins one attempt of the command that op names, at op.Node. The value of sent is
// the command's target. Without a value, that is the fault's victim.
func (ad *administrator) administerForeign(op, sent histories.Op) {
	fault := nemesis.Cause(op)
	ad.count(fault, op.F, func(c *attemptCount) { c.open++ })
	name, _ := histories.Decode[string](sent)
	ad.w.mu.Lock()
	if f, _ := ad.w.faults.Find(fault); len(sent.Value) == 0 && len(f.Targets) > 0 {
		name = f.Targets[0]
	}
	ad.w.mu.Unlock()
	ad.cluster.Working.Go(func() {
		var err error
		switch at, target := ad.cluster.Foreigner(op.Node), ad.cluster.Foreigner(name); {
		case target == nil:
			err = cluster.Unusable(fmt.Sprintf("the value %s names no node: set params.value to the fault's target", sent.Value))
		case op.F == system.RemoveMember:
			err = ad.w.membership.removeMember(ad.cluster.Ctx, fault, at, target)
		case op.F == system.AddMember:
			err = ad.w.membership.addMember(ad.cluster.Ctx, fault, at, target)
		default:
			err = ad.w.maintenance.maintain(ad.cluster.Ctx, fault, op.F, at, target)
		}
		done := op
		switch done.Lamport = 0; {
		case err == nil:
			done.Type = histories.OK
			ad.w.mu.Lock()
			ad.w.faults.Accept(op)
			ad.w.mu.Unlock()
		case cluster.Ineffective(err):
			done.Type, done.Error = histories.Fail, err.Error()
		default:
			done.Type, done.Error = histories.Info, err.Error()
		}
		ad.cluster.Out.Put(done, 0)
		ad.count(fault, op.F, func(c *attemptCount) { c.complete(err) })
	})
}

// request is like ForeignNode.Perform for a command that changes something. It refuses a node at which c must not run.
func (ad *administrator) request(ctx context.Context, m *cluster.ForeignNode, fault, name string, c system.Command, target *cluster.ForeignNode) error {
	leads := ad.cluster.Roster.Player(m.Name).Plays == ad.cluster.Config.Primary
	switch {
	case c.At == system.AtLeader && !leads:
		return cluster.Unsent(m.Name + " is not known to lead")
	case c.At == system.AtTarget && m != target:
		return cluster.Unsent("the command runs only at " + target.Name)
	}
	_, err := m.Perform(ctx, name, c, target.Name, fault)
	return err
}

// awaitCommands is awaitAccepted for a foreign system.
func (ad *administrator) awaitCommands(ctx context.Context, f nemesis.Fault, inject bool, test commandCheck) ([]nemesis.Check, error) {
	if len(f.Targets) != 1 {
		if !inject {
			return []nemesis.Check{{Node: f.Targets[0], Want: "over", Got: "it was refused", OK: true}}, nil
		}
		return nil, fmt.Errorf("fault %s has the targets %v: a real system takes one at a time", f.ID, f.Targets)
	}
	ad.w.mu.Lock()
	giveUp := time.Now().Add(ad.patience)
	ad.w.mu.Unlock()
	for {
		c, final := test(ctx, f, inject, giveUp)
		if c.OK || final || ad.cluster.Rest(ctx, acceptedEvery) != nil {
			if c.OK && !inject {
				ad.forget(f.ID)
			}
			if !c.OK && final { // the result of a busy machine leaves the reason out
				step := map[bool]string{true: "injection", false: "cure"}[inject]
				ad.cluster.Commands.SayOnce(fmt.Sprint(step, f.Kind, f.Params.F), fmt.Sprintf("the %s of %s at %s is not verified: %s", step, f.ID, c.Node, c.Got))
			}
			return []nemesis.Check{c}, nil
		}
	}
}
