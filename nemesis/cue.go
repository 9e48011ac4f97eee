package nemesis

import (
	"cmp"
	"slices"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/faultkind"
)

// A kind with the trigger leader or log injects its faults when the world records that event. Such
// events seldom occur in a calm cluster, so the schedule provokes them:
//
//  1. A kind that has waited in vain injects a fault without the trigger: a provocation. For the
//     trigger leader it strikes the leader.
//  2. The event ends the provocation. If the budget has no room, a new leader also ends other faults.
//  3. The fault falls as soon as the budget allows, but at most cueLife after the event.
const (
	// cueLife is the time after an event in which a fault may still fall on it.
	cueLife = time.Second
	// leaderWait and logWait are the times for which a kind awaits its event before it provokes
	// one, as multiples of Plan.Interval. A line may come by itself, and a new leader hardly does.
	leaderWait, logWait = 1, 2
	// provocationMax is the duration of a provocation that no event ends, as a multiple of Plan.Interval.
	provocationMax = 2
)

// provoking reports whether faults of kind k depose a leader, and can be ended at any time.
func (k Kind) provoking() bool { return k.keepsState() || faultkind.Restarts(k) }

// A cue is an event on which a fault is to fall. The zero cue stands for none.
type cue struct {
	node string
	at   histories.Time
}

// A vigil is the wait of one kind of fault for its event.
type vigil struct {
	cue     cue
	since   histories.Time // time of the first provocation after the last triggered fault; 0: there was none
	ignored bool           // no event has followed the last provocation
}

// A cause is the reason why a fault was injected.
type cause uint8

const (
	byTime cause = iota
	byEvent
	provocation
)

// trigger returns the trigger of kind k, or nil if its faults fall at drawn times.
func (s *schedule) trigger(k Kind) *Trigger {
	if t, ok := s.rules.triggers[k]; ok {
		return new(t)
	}
	return nil
}

// recorded reports whether the events of t are records of the history. t may be nil.
func (t *Trigger) recorded() bool { return t != nil && !t.AtVictim() }

// eventOf returns the trigger, as Trigger.String spells it, of which op records an event, or "".
func eventOf(op histories.Op) string {
	if op.Process != histories.World || op.F != histories.TriggerRecord {
		return ""
	}
	e, _ := histories.Decode[histories.Trigger](op)
	return e.On
}

// waitingSince returns the time from which on the kind of l has awaited its event.
func (l kindState) waitingSince() histories.Time { return cmp.Or(l.vigil.since, l.due) }

// noteEvent returns s with a cue for each kind that awaits the event ev.
func (s *schedule) noteEvent(ctx gen.Context, ev gen.Op) *schedule {
	on := eventOf(ev)
	for i, k := range s.rules.kinds {
		if t := s.trigger(k); t.recorded() && t.String() == on && s.awaitsEvent(ctx, i) {
			l := s.states[i]
			l.vigil.cue, l.vigil.ignored = cue{ev.Node, ev.Time}, false
			s = s.with(i, l).makeRoom(ctx, i)
		}
	}
	return s
}

// awaitsEvent reports whether the next fault of kind i may fall on an event that occurs now. New
// leaders are too rare to wait for the turn of a kind.
func (s *schedule) awaitsEvent(ctx gen.Context, i int) bool {
	l := s.states[i]
	switch {
	case s.expired(ctx.Time), s.overtime == inOvertime:
		return false
	case s.rules.pace != nil && (ctx.Time < s.warmUpEnd() || s.owesService(ctx, i)):
		return false
	case l.Open:
		return l.cause == provocation
	}
	return l.due <= ctx.Time && (!s.turn.excludes(l.kind) || s.trigger(l.kind).On == OnLeader)
}

// makeRoom returns s with an early cure for each fault that keeps kind i from falling on its cue.
func (s *schedule) makeRoom(ctx gen.Context, i int) *schedule {
	if s.states[i].Open {
		s = s.cutShort(i).moveAside(ctx, i)
	}
	if _, out := s.onCue(ctx, i); out != blocked {
		return s
	}
	elected := s.trigger(s.states[i].kind).On == OnLeader
	for j, o := range s.states {
		deposing := elected && o.cause == byTime && !o.mild && o.kind.provoking()
		if o.Open && (deposing || o.cause == provocation) {
			s = s.cutShort(j)
		}
	}
	return s
}

// cutShort returns s in which the current fault of state i ends as soon as it has been observed.
func (s *schedule) cutShort(i int) *schedule {
	l := s.states[i]
	if l.cut = true; l.Active() {
		l.Release(l.observed)
	}
	return s.with(i, l)
}

// onCue draws the fault that kind i would inject at its cue. Without an aim of the user, it strikes
// the node of the event, even if that node is still recovering from another fault.
func (s *schedule) onCue(ctx gen.Context, i int) (Fault, outcome) {
	l := s.states[i]
	c := l.vigil.cue
	sc, terms := s.clusterFor(l.kind, s.cluster(ctx)), []term{{names: []string{c.node}}}
	if s.rules.aim.selects(l.kind) {
		terms = s.rules.terms[i]
	}
	keepsDown := func(o kindState) bool {
		recovers := o.Healing() && o.kind.provoking()
		return o.Open && o.kind.halting() && !recovers && slices.Contains(o.fault.Targets, c.node)
	}
	if !slices.ContainsFunc(s.states, keepsDown) {
		sc.recovering = c.node
	}
	f, out := choose(s.rand(ctx, i, l.n, drawFault), l.kind, terms, sc)
	t := s.trigger(l.kind)
	t.Node, t.Waited, t.Late = c.node, histories.Duration(max(0, c.at-l.waitingSince())), histories.Duration(ctx.Time-c.at)
	f.Params.Trigger = t
	return f, out
}

// injectOnCue returns the injection of the kind that has waited longest for an event which has just
// occurred, and the schedule after it. op is nil if there is none. waits reports whether a fault
// that puts nodes out of service waits for room in the budget.
func (s *schedule) injectOnCue(ctx gen.Context) (op *gen.Op, rest gen.Generator, waits bool) {
	var cued []int
	for i := range s.states {
		if s.states[i].vigil.cue.node != "" {
			cued = append(cued, i)
		}
	}
	slices.SortStableFunc(cued, func(i, j int) int { return cmp.Compare(s.states[i].waitingSince(), s.states[j].waitingSince()) })
	for _, i := range cued {
		l := s.states[i]
		f, out := s.onCue(ctx, i)
		if l.Open || out != chosen {
			waits = waits || l.kind.Disabling() && out != impossible
			continue
		}
		op, next := s.injection(ctx, i, f, byEvent, false)
		for j := range next.states { // one outage of the node is enough
			if o := &next.states[j]; l.kind.Disabling() && o.kind.Disabling() && o.vigil.cue == l.vigil.cue {
				o.vigil.cue = cue{}
			}
		}
		next.states[i].vigil = vigil{}
		return op, next, false
	}
	return nil, nil, waits
}

// forgetCues returns s without the cues that are older than cueLife. wake is the time at which the
// next one expires, or 0.
func (s *schedule) forgetCues(now histories.Time) (next *schedule, wake histories.Time) {
	for i := range s.states {
		switch c := s.states[i].vigil.cue; {
		case c.node == "":
		case now < c.at.Add(cueLife):
			wake = gen.Sooner(wake, c.at.Add(cueLife))
		default:
			l := s.states[i]
			l.vigil.cue = cue{}
			s = s.with(i, l)
		}
	}
	return s, wake
}

// fallbackTime returns the time from which on kind i injects a fault without its event. ok is false if
// the kind does nothing but wait. A kind that lacks operations does not wait.
func (s *schedule) fallbackTime(ctx gen.Context, i int) (at histories.Time, ok bool) {
	l := s.states[i]
	switch t := s.trigger(l.kind); {
	case !t.recorded(), s.overtime == inOvertime:
		return l.due, true
	case !l.kind.provoking():
		return 0, false
	case s.lacksOps(ctx, i):
		return l.due, true
	case t.On == OnLeader:
		return l.due.Add(leaderWait * s.rules.interval), true
	}
	return l.due.Add(logWait * s.rules.interval), true
}

// provokes reports whether the next fault of kind i that falls at a time is a provocation.
func (s *schedule) provokes(ctx gen.Context, i int) bool {
	return s.trigger(s.states[i].kind).recorded() && !s.lacksOps(ctx, i)
}

// provocationTerms returns the aims of a provocation of kind i.
func (s *schedule) provocationTerms(ctx gen.Context, i int) []term {
	if k := s.states[i].kind; s.trigger(k).On == OnLeader && !s.rules.aim.selects(k) {
		return []term{{word: "primaries"}}
	}
	return s.terms(ctx, i)
}

// provocationTime returns how long a provocation of kind k lasts unless an event ends it. A crashed
// node restarts at once, so that the budget has room at the event. If that has caused no event, the
// next one stays down.
func (s *schedule) provocationTime(k Kind, ignored bool) time.Duration {
	if !k.keepsState() && !ignored {
		return 0
	}
	return provocationMax * s.rules.interval
}
