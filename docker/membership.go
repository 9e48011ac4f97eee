package docker

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/system"
)

// listEvery is the pause after a reading of the lists of members that has not confirmed a change.
const listEvery = 300 * time.Millisecond

// A seat is the standing of a foreign node in its group.
type seat struct {
	// vacatedBy is the ID of the fault that has asked for the node's removal, until its cure is verified.
	vacatedBy atomic.Pointer[string]
	// doubted means that a removal was given up, although it may still take effect.
	doubted atomic.Bool
	parked  atomic.Bool // the process has ended, and only the cure of that fault may start it
	listing atomic.Bool // readLists is asking the node
}

// removalExplains reports whether the end of the process with the number life is put down to a removal.
// A doubted removal ends the run, so a damaged file or a failing disk prevails over it.
func (m *member) removalExplains(life int) bool {
	if m.seat.vacatedBy.Load() != nil {
		return true
	}
	return m.seat.doubted.Load() && m.harmed().present == 0 && !m.diskExcuses(m.w.ctx, life)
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
	node     *foreign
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
func (w *World) stayers(name string) []string {
	return slices.DeleteFunc(w.system().Group(), func(n string) bool { return n == name })
}

// refuseRemoval returns an error unless the target may be removed now. A schedule file knows no budget,
// and a node may have failed by itself. The caller must hold w.group.mu.
func (w *World) refuseRemoval(fault string, target *foreign) error {
	w.mu.Lock()
	f, active := w.faults.Find(fault)
	faults := w.faults.Active
	w.mu.Unlock()
	stayers := w.stayers(target.name)
	halted := nemesis.Fault{Kind: nemesis.Kill, Targets: slices.DeleteFunc(slices.Clone(stayers), w.runs)}
	others := slices.DeleteFunc(slices.Clone(faults), func(o nemesis.Fault) bool { return o.Kind == nemesis.Membership })
	able := len(stayers) - nemesis.Unable(stayers, append(others, halted)...)
	switch c := w.group.change; {
	case target.node.Members == nil:
		return unusable(fmt.Sprintf("%s is no member: want one of %v", target.name, stayers))
	case !active || len(f.Targets) != 1:
		return unsent("the fault is not in force")
	case c != nil && c.fault != fault:
		return unsent(fmt.Sprintf("%s has not returned from %s, and one change runs at a time", c.node.name, c.fault))
	case able <= len(stayers)/2:
		return unsent(fmt.Sprintf("only %d of the %d other members are in service, which is no quorum", able, len(stayers)))
	}
	return nil
}

// removeMember makes one attempt to remove the target, at the node at.
func (w *World) removeMember(ctx context.Context, fault string, at, target *foreign) error {
	w.group.mu.Lock()
	defer w.group.mu.Unlock()
	if err := w.refuseRemoval(fault, target); err != nil {
		return err
	}
	// A list that lacks the target from the start would confirm any removal.
	switch listed, err := at.lists(ctx, target); {
	case errors.As(err, new(unusable)):
		return err
	case err != nil:
		return unsent(err.Error())
	case !listed:
		return unsent(fmt.Sprintf("the list at %s has none of the names %v", at.name, target.ownNames()))
	}
	first := w.group.change == nil
	if first {
		w.group.change = &change{fault: fault, node: target}
		target.seat.vacatedBy.Store(&fault)
	}
	err := at.request(ctx, fault, system.RemoveMember, target.node.Members.Remove, target)
	if first && ineffective(err) && !target.seat.parked.Load() {
		w.group.change = nil
		target.seat.vacatedBy.Store(nil)
	}
	return err
}

// checkRemoval tests whether the lists confirm the removal of the victim of f. final means that it is
// useless to test again.
func (w *World) checkRemoval(ctx context.Context, f nemesis.Fault, _ bool, giveUp time.Time) (check nemesis.Check, final bool) {
	victim := w.foreigner(f.Targets[0])
	check = nemesis.Check{Node: victim.name, Want: "no member"}
	w.group.mu.Lock()
	c := w.group.changeOf(f.ID)
	if c != nil {
		v := w.readLists(ctx, victim)
		check.Got, check.OK = v.text, v.absent && c.node == victim
		c.removed = c.removed || check.OK
	}
	w.group.mu.Unlock()
	tried := w.admin.count(f.ID, system.RemoveMember, nil)
	if check.OK {
		victim.seat.doubted.Store(false)
		return check, true
	}
	if !tried.accepted {
		check.Got = tried.failure()
	}
	return check, tried.hopeless(giveUp) || c != nil && w.rest(ctx, listEvery) != nil
}

// resolve finds out whether an unconfirmed removal has happened. It returns an error as long as that
// is unknown. The caller must hold w.group.mu.
func (w *World) resolve(ctx context.Context, c *change) error {
	if c.removed || c.kept {
		return nil
	}
	if w.lingers(ctx, c.fault) {
		return unsent("the command " + system.RemoveMember + " still runs")
	}
	switch v := w.readLists(ctx, c.node); {
	case v.absent:
		c.removed = true
		c.node.seat.doubted.Store(false)
	case v.present:
		c.kept, c.admitted = true, time.Now()
	default:
		return unsent("the outcome of the removal is unknown: " + v.text)
	}
	return nil
}

// addMember makes one attempt to add the target again, at the node at.
func (w *World) addMember(ctx context.Context, fault string, at, target *foreign) error {
	w.group.mu.Lock()
	defer w.group.mu.Unlock()
	c := w.group.changeOf(fault)
	if c == nil || c.node != target {
		return unsent(target.name + " was not removed")
	}
	if err := w.resolve(ctx, c); err != nil {
		return err
	}
	if c.kept || c.listed {
		return unsent(target.name + " is a member")
	}
	members := target.node.Members
	if members.Rejoin != nil && !c.renewed {
		if err := target.withContainer(ctx, func() error { return target.renew(ctx) }); err != nil {
			if ctx.Err() == nil {
				w.fail(err)
			}
			return unsent(err.Error())
		}
		c.renewed = true
	}
	if members.Add.At == system.AtTarget {
		if err := target.unpark(ctx); err != nil {
			return unsent(err.Error())
		}
	}
	err := at.request(ctx, fault, system.AddMember, members.Add, target)
	if err == nil && c.admitted.IsZero() {
		c.admitted = time.Now()
	}
	return err
}

// checkReturn brings the victim of f back as far as the lists allow, and tests whether it is a member
// that answers. final means that it is useless to test again.
func (w *World) checkReturn(ctx context.Context, f nemesis.Fault, _ bool, giveUp time.Time) (check nemesis.Check, final bool) {
	check = nemesis.Check{Node: f.Targets[0], Want: "member"}
	w.group.mu.Lock()
	c := w.group.changeOf(f.ID)
	if c == nil {
		w.group.mu.Unlock()
		check.Got, check.OK = "member: it was never removed", true
		return check, true
	}
	check.Got, check.OK = w.advanceReturn(ctx, c)
	tried := w.admin.count(f.ID, system.AddMember, nil)
	if final = tried.hopeless(giveUp); !c.admitted.IsZero() {
		final = time.Since(c.admitted) > recoveryLimit(c.node.node.BootTime()) && time.Now().After(giveUp)
	}
	if check.OK {
		w.endChange(c)
	}
	w.group.mu.Unlock()
	if faults, _, _ := w.snapshot(); final && !check.OK && len(faults) == len(w.cfg.Far) {
		w.setFailed(c.node.name, true) // no other fault is in the way
	}
	return check, check.OK || final || w.rest(ctx, listEvery) != nil
}

// advanceReturn starts the node of c once it is admitted. It returns the state of the return, and whether
// it is complete. The caller must hold w.group.mu.
func (w *World) advanceReturn(ctx context.Context, c *change) (state string, done bool) {
	m := c.node
	if err := w.resolve(ctx, c); err != nil {
		return err.Error(), false
	}
	state = "the lists have it"
	if tried := w.admin.count(c.fault, system.AddMember, nil); !c.kept && !c.listed {
		if !tried.effective && c.admitted.IsZero() {
			return tried.failure(), false
		}
		// An attempt that failed may have had its effect. A list may lack a node until it has started.
		v := w.readLists(ctx, m)
		if state, c.listed = v.text, v.present; c.listed && c.admitted.IsZero() {
			c.admitted = time.Now()
		}
		if c.admitted.IsZero() {
			return tried.failure(), false
		}
	}
	err := m.unpark(ctx)
	if err == nil {
		err = m.serves(ctx, c.renewed)
	}
	switch {
	case err != nil:
		return fmt.Sprintf("%s, but it does not serve: %v", state, err), false
	case w.lingers(ctx, c.fault):
		return "the command " + system.AddMember + " still runs", false
	}
	return state, c.kept || c.listed
}

// endChange makes the node of c an ordinary member. The caller must hold w.group.mu.
func (w *World) endChange(c *change) {
	m := c.node
	if c.kept && !m.seat.doubted.Swap(true) {
		w.working.Go(func() { w.watchDoubted(m, c.fault) })
	}
	w.group.change = nil
	m.seat.vacatedBy.Store(nil)
	m.recovered()
	if !c.kept && m.seat.parked.Swap(false) { // it has ended since its last answer
		w.working.Go(m.restart)
	}
}

// watchDoubted ends the run if a removal takes effect after its cure. No fault would add the node
// again, and the checkers would blame the system for its silence.
func (w *World) watchDoubted(m *foreign, fault string) {
	for w.rest(w.ctx, watchEvery) == nil && m.seat.doubted.Load() {
		w.group.mu.Lock()
		gone := w.group.change == nil && (m.seat.parked.Load() || w.readLists(w.ctx, m).absent)
		w.group.mu.Unlock()
		if gone {
			w.fail(m.errorf("it left the group after the cure of %s, whose removal the list had not confirmed. "+
				"Make the command remove wait for its effect, or raise --timeout", fault))
			return
		}
	}
}

// absence returns the ID of the membership fault because of which the named node has no process. It
// hides the effect of f there, unless f acts on links.
func (w *World) absence(f nemesis.Fault, node string) []string {
	if m := w.byName[node]; m != nil && !linked(f.Kind) && m.seat.parked.Load() {
		if fault := m.seat.vacatedBy.Load(); fault != nil {
			return []string{*fault}
		}
	}
	return nil
}

// refuseFinal returns the error of a final operation at a node whose return has failed, or "". The
// checkers would take the old data of such a node for that of a member.
func (m *member) refuseFinal(op histories.Op) string {
	if op.Final && m.seat.vacatedBy.Load() != nil {
		return histories.NotReceived + ": the node has not returned to its group"
	}
	return ""
}
