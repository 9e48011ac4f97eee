package docker

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/torture-harness/torture/docker/internal/cluster"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/system"
)

// listEvery is the pause after a reading of the lists of members that has not confirmed a change.
const listEvery = 300 * time.Millisecond

// membershipFaults is the family that removes a node from its group, and adds it again.
type membershipFaults struct {
	inWorld
	seats perNode[seat]
	group group
}

func (mf *membershipFaults) capability(k nemesis.Kind, _ abilities) Capability {
	return Capability{Kind: k, OK: true, Reason: "if the target has operations to join and leave, or a compose file has x-torture.members"}
}

func (mf *membershipFaults) enact(ctx context.Context, f nemesis.Fault, inject bool, e *nemesis.Evidence) error {
	test := mf.checkReturn
	if inject {
		test = mf.checkRemoval
	}
	return mf.w.admin.await(ctx, f, inject, test, e)
}

func (mf *membershipFaults) observations(context.Context, nemesis.Fault, bool) []observation {
	return nil // enact collects the evidence
}

// A group has the one change of a foreign system's members that is in progress.
type group struct {
	// mu is held during each command of a change, and while lists are read for it. So no list is read
	// before the command has ended, and nothing is erased on the strength of an old list.
	mu     sync.Mutex
	change *change // nil: none
}

// A change is the removal of one node and its return.
type change struct {
	fault    string
	node     *cluster.ForeignNode
	removed  bool      // the lists have confirmed the removal
	kept     bool      // the lists still had the node at the cure
	renewed  bool      // the node has a new container
	admitted time.Time // when the node was added, or found to be kept; zero: not yet
	listed   bool      // the lists have the node again
}

// changeOf returns the change of a fault, or nil. The caller must hold g.mu.
func (g *group) changeOf(fault string) *change {
	if g.change != nil && g.change.fault == fault {
		return g.change
	}
	return nil
}

// stayers returns the members other than the named one.
func (mf *membershipFaults) stayers(name string) []string {
	return slices.DeleteFunc(mf.cluster.System().Group(), func(n string) bool { return n == name })
}

// waitUntil returns the end of the wait for a change of the named member. That is giveUp, or now if so many
// other members have ended for good that their lists can confirm nothing.
func (mf *membershipFaults) waitUntil(name string, giveUp time.Time) time.Time {
	stayers := mf.stayers(name)
	left := slices.DeleteFunc(slices.Clone(stayers), func(n string) bool { return mf.cluster.Foreigner(n).State() == cluster.Broken })
	if len(left) <= len(stayers)/2 {
		return time.Now()
	}
	return giveUp
}

// refuseRemoval returns an error unless the target may be removed now. A schedule file knows no budget,
// and a node may have failed by itself. The caller must hold mf.group.mu.
func (mf *membershipFaults) refuseRemoval(fault string, target *cluster.ForeignNode) error {
	mf.w.mu.Lock()
	f, active := mf.w.faults.Find(fault)
	faults := mf.w.faults.Active
	mf.w.mu.Unlock()
	stayers := mf.stayers(target.Name)
	halted := nemesis.Fault{Kind: nemesis.Kill, Targets: slices.DeleteFunc(slices.Clone(stayers), mf.cluster.Runs)}
	others := slices.DeleteFunc(slices.Clone(faults), func(o nemesis.Fault) bool { return o.Kind == nemesis.Membership })
	able := len(stayers) - nemesis.Unable(stayers, append(others, halted)...)
	switch c := mf.group.change; {
	case target.Node.Members == nil:
		return cluster.Unusable(fmt.Sprintf("%s is no member: want one of %v", target.Name, stayers))
	case !active || len(f.Targets) != 1:
		return cluster.Unsent("the fault is not in force")
	case c != nil && c.fault != fault:
		return cluster.Unsent(fmt.Sprintf("%s has not returned from %s, and one change runs at a time", c.node.Name, c.fault))
	case able <= len(stayers)/2:
		return cluster.Unsent(fmt.Sprintf("only %d of the %d other members are in service, which is no quorum", able, len(stayers)))
	}
	return nil
}

// removeMember makes one attempt to remove the target, at the node at.
func (mf *membershipFaults) removeMember(ctx context.Context, fault string, at, target *cluster.ForeignNode) error {
	mf.group.mu.Lock()
	defer mf.group.mu.Unlock()
	if err := mf.refuseRemoval(fault, target); err != nil {
		return err
	}
	// A list that lacks the target from the start would confirm any removal.
	switch listed, err := mf.lists(ctx, at, target); {
	case errors.As(err, new(cluster.Unusable)):
		return err
	case err != nil:
		return cluster.Unsent(err.Error())
	case !listed:
		return cluster.Unsent(fmt.Sprintf("the list at %s has none of the names %v", at.Name, mf.ownNames(target)))
	}
	first := mf.group.change == nil
	if first {
		mf.group.change = &change{fault: fault, node: target}
		mf.seats[target.Name].vacatedBy.Store(&fault)
	}
	err := mf.w.admin.request(ctx, at, fault, system.RemoveMember, target.Node.Members.Remove, target)
	if first && cluster.Ineffective(err) && !mf.seats[target.Name].parked.Load() {
		mf.group.change = nil
		mf.seats[target.Name].vacatedBy.Store(nil)
	}
	return err
}

// checkRemoval tests whether the lists confirm the removal of the victim of f. final means that it is
// useless to test again.
func (mf *membershipFaults) checkRemoval(ctx context.Context, f nemesis.Fault, _ bool, giveUp time.Time) (check nemesis.Check, final bool) {
	victim := mf.cluster.Foreigner(f.Targets[0])
	check = nemesis.Check{Node: victim.Name, Want: "no member"}
	mf.group.mu.Lock()
	c := mf.group.changeOf(f.ID)
	if c != nil {
		v := mf.readLists(ctx, victim)
		check.Got, check.OK = v.text, v.absent && c.node == victim
		c.removed = c.removed || check.OK
	}
	mf.group.mu.Unlock()
	tried := mf.w.admin.count(f.ID, system.RemoveMember, nil)
	if check.OK {
		mf.seats[victim.Name].doubted.Store(false)
		return check, true
	}
	if !tried.accepted {
		check.Got = tried.failure()
	}
	return check, tried.hopeless(mf.waitUntil(victim.Name, giveUp)) || c != nil && mf.cluster.Rest(ctx, listEvery) != nil
}

// resolve finds out whether an unconfirmed removal has happened. It returns an error as long as that
// is unknown. The caller must hold mf.group.mu.
// A node that was removed is then added as usual. One that is still listed keeps its data.
func (mf *membershipFaults) resolve(ctx context.Context, c *change) error {
	if c.removed || c.kept {
		return nil
	}
	if mf.cluster.Commands.Lingers(ctx, c.fault) {
		return cluster.Unsent("the command " + system.RemoveMember + " still runs")
	}
	switch v := mf.readLists(ctx, c.node); {
	case v.absent:
		c.removed = true
		mf.seats[c.node.Name].doubted.Store(false)
	case v.present:
		c.kept, c.admitted = true, time.Now()
	default:
		return cluster.Unsent("the outcome of the removal is unknown: " + v.text)
	}
	return nil
}

// addMember makes one attempt to add the target again, at the node at.
func (mf *membershipFaults) addMember(ctx context.Context, fault string, at, target *cluster.ForeignNode) error {
	mf.group.mu.Lock()
	defer mf.group.mu.Unlock()
	c := mf.group.changeOf(fault)
	if c == nil || c.node != target {
		return cluster.Unsent(target.Name + " was not removed")
	}
	if err := mf.resolve(ctx, c); err != nil {
		return err
	}
	if c.kept || c.listed {
		return cluster.Unsent(target.Name + " is a member")
	}
	members := target.Node.Members
	if members.Rejoin != nil && !c.renewed {
		if err := target.WithContainer(ctx, func() error { return mf.renew(ctx, target) }); err != nil {
			if ctx.Err() == nil {
				mf.cluster.Fail(err)
			}
			return cluster.Unsent(err.Error())
		}
		c.renewed = true
	}
	if members.Add.At == system.AtTarget {
		if err := mf.unpark(ctx, target); err != nil {
			return cluster.Unsent(err.Error())
		}
	}
	err := mf.w.admin.request(ctx, at, fault, system.AddMember, members.Add, target)
	if err == nil && c.admitted.IsZero() {
		c.admitted = time.Now()
	}
	return err
}

// checkReturn brings the victim of f back as far as the lists allow, and tests whether it is a member
// that answers. final means that it is useless to test again.
func (mf *membershipFaults) checkReturn(ctx context.Context, f nemesis.Fault, _ bool, giveUp time.Time) (check nemesis.Check, final bool) {
	check = nemesis.Check{Node: f.Targets[0], Want: "member"}
	mf.group.mu.Lock()
	c := mf.group.changeOf(f.ID)
	if c == nil {
		mf.group.mu.Unlock()
		check.Got, check.OK = "member: it was never removed", true
		return check, true
	}
	check.Got, check.OK = mf.advanceReturn(ctx, c)
	tried := mf.w.admin.count(f.ID, system.AddMember, nil)
	if final = tried.hopeless(mf.waitUntil(c.node.Name, giveUp)); !c.admitted.IsZero() {
		final = time.Since(c.admitted) > recoveryLimit(c.node.Node.BootTime()) && time.Now().After(giveUp)
	}
	if check.OK {
		mf.endChange(c)
	}
	mf.group.mu.Unlock()
	if faults, _, _ := mf.w.snapshot(); final && !check.OK && len(faults) == len(mf.cluster.Config.Far) {
		mf.cluster.Roster.SetFailed(c.node.Name, true) // no other fault is in the way
	}
	return check, check.OK || final || mf.cluster.Rest(ctx, listEvery) != nil
}

// advanceReturn starts the node of c once it is admitted. It returns the state of the return, and whether
// it is complete. The caller must hold mf.group.mu.
func (mf *membershipFaults) advanceReturn(ctx context.Context, c *change) (state string, done bool) {
	m := c.node
	if err := mf.resolve(ctx, c); err != nil {
		return err.Error(), false
	}
	state = "the lists have it"
	if tried := mf.w.admin.count(c.fault, system.AddMember, nil); !c.kept && !c.listed {
		if !tried.effective && c.admitted.IsZero() {
			return tried.failure(), false
		}
		// An attempt that failed may have had its effect. A list may lack a node until it has started.
		v := mf.readLists(ctx, m)
		if state, c.listed = v.text, v.present; c.listed && c.admitted.IsZero() {
			c.admitted = time.Now()
		}
		if c.admitted.IsZero() {
			return tried.failure(), false
		}
	}
	err := mf.unpark(ctx, m)
	if err == nil {
		err = mf.serves(ctx, m, c.renewed)
	}
	switch {
	case err != nil:
		return fmt.Sprintf("%s, but it does not serve: %v", state, err), false
	case mf.cluster.Commands.Lingers(ctx, c.fault):
		return "the command " + system.AddMember + " still runs", false
	}
	return state, c.kept || c.listed
}

// endChange makes the node of c an ordinary member. The caller must hold mf.group.mu.
func (mf *membershipFaults) endChange(c *change) {
	m := c.node
	if c.kept && !mf.seats[m.Name].doubted.Swap(true) {
		mf.cluster.Working.Go(func() { mf.watchDoubted(m, c.fault) })
	}
	mf.group.change = nil
	mf.seats[m.Name].vacatedBy.Store(nil)
	mf.w.recovery.recovered(m.Member)
	if !c.kept && mf.seats[m.Name].parked.Swap(false) { // it has ended since its last answer
		mf.cluster.Working.Go(func() { mf.w.restart(m.Member) })
	}
}

// watchDoubted ends the run if a removal takes effect after its cure. No fault would add the node
// again, and the checkers would blame the system for its silence.
func (mf *membershipFaults) watchDoubted(m *cluster.ForeignNode, fault string) {
	for mf.cluster.Rest(mf.cluster.Ctx, cluster.WatchEvery) == nil && mf.seats[m.Name].doubted.Load() {
		mf.group.mu.Lock()
		gone := mf.group.change == nil && (mf.seats[m.Name].parked.Load() || mf.readLists(mf.cluster.Ctx, m).absent)
		mf.group.mu.Unlock()
		if gone {
			mf.cluster.Fail(m.Errorf("it left the group after the healing of %s, whose removal the list had not confirmed. "+
				"Make the command remove wait for its effect, or raise --timeout", fault))
			return
		}
	}
}
