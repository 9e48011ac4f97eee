package nemesis

import (
	"cmp"
	"maps"
	"slices"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
)

// scriptWait is the time for which a script awaits an event, unless the trigger has its own limit.
const scriptWait = 10 * time.Second

// cuedScript plays a script in which some faults fall on a new leader or on a line of a log. The
// script's clock stops where such an event is due, and goes on when it occurs. So all later faults
// and cures keep their distance from the event and from each other, and stay within their budget.
type cuedScript struct {
	script  *script
	behind  time.Duration  // time by which the script's clock is behind that of the run
	awaited []entry        // injections whose event has not occurred, in the order of eventTime
	cues    map[string]cue // events of the other triggered injections, by the fault's id; copied before a change
}

// withCues returns the generator that plays s. parts are all entries of s.
func withCues(s *script, parts []entry) gen.Generator {
	awaited := slices.DeleteFunc(slices.Clone(parts), func(e entry) bool {
		return e.op.F != histories.Inject || !e.fault.Params.Trigger.recorded()
	})
	if len(awaited) == 0 {
		return s
	}
	slices.SortStableFunc(awaited, func(a, b entry) int { return cmp.Compare(a.eventTime(), b.eventTime()) })
	return &cuedScript{script: s, awaited: awaited, cues: map[string]cue{}}
}

// eventTime returns the time of the script at which the event of the triggered injection e is due.
func (e entry) eventTime() histories.Time {
	return e.op.Time.Add(-time.Duration(e.fault.Params.Trigger.Late))
}

func (c *cuedScript) Op(ctx gen.Context) (*gen.Op, gen.Generator, histories.Time) {
	now, until := ctx.Time, c.script.until
	if until > 0 && now >= until {
		return c.script.Op(ctx)
	}
	ctx.Time = now.Add(-c.behind)
	if until > 0 {
		ctx.Time = min(ctx.Time, until-1)
	}
	wake := until
	if len(c.awaited) > 0 {
		e := c.awaited[0]
		end := e.eventTime().Add(c.behind + cmp.Or(time.Duration(e.fault.Params.Trigger.Within), scriptWait))
		if now >= end {
			ctx.Time = now
			return c.resumed(cue{at: end}).Op(ctx)
		}
		ctx.Time, wake = min(ctx.Time, e.eventTime()-1), gen.Sooner(wake, end)
	}
	op, rest, at := c.script.Op(ctx)
	if rest == nil {
		return nil, nil, 0
	}
	next := *c
	next.script = rest.(*script)
	if op != nil {
		return c.aimed(*op, now), &next, 0
	}
	if at > 0 && at.Add(c.behind) > now {
		wake = gen.Sooner(wake, at.Add(c.behind))
	}
	return nil, &next, wake
}

// resumed returns c after the first awaited event. A cue without a node means that the wait has ended
// without one. Several faults may have fallen on the same event.
func (c *cuedScript) resumed(event cue) *cuedScript {
	first, next := c.awaited[0], *c
	next.behind, next.cues = (event.at - first.eventTime()).Duration(), maps.Clone(c.cues)
	next.awaited = slices.DeleteFunc(slices.Clone(c.awaited), func(e entry) bool {
		same := e.eventTime() == first.eventTime() && e.fault.Params.Trigger.String() == first.fault.Params.Trigger.String()
		if same {
			next.cues[e.fault.ID] = event
		}
		return same
	})
	return &next
}

// aimed returns op as it happens at the time now of the run. A triggered fault names its event, and
// strikes that node in place of the recorded one. A fault whose event did not occur loses its trigger.
func (c *cuedScript) aimed(op gen.Op, now histories.Time) *gen.Op {
	op.Time = now
	f, _ := Decode(op) // Script has checked it
	if op.F != histories.Inject || !f.Params.Trigger.recorded() {
		return &op
	}
	event, t := c.cues[f.ID], *f.Params.Trigger
	if f.Params.Trigger = nil; event.node != "" {
		recorded := cmp.Or(t.Node, event.node)
		f = f.Renamed(func(n string) string {
			return cmp.Or(map[string]string{recorded: event.node, event.node: recorded}[n], n)
		})
		t.Node, t.Late = event.node, histories.Duration(now-event.at)
		f.Params.Trigger = &t
	}
	op.Value = histories.Encode(f)
	return &op
}

func (c *cuedScript) Update(ctx gen.Context, ev gen.Op) gen.Generator {
	if c.awaits(ev) {
		return c.resumed(cue{ev.Node, ev.Time})
	}
	next := *c
	next.script = c.script.Update(ctx, ev).(*script)
	return &next
}

// awaits reports whether ev is the event of the first awaited injection. An event may come early, but
// not before the earlier faults, which were its cause.
func (c *cuedScript) awaits(ev gen.Op) bool {
	if len(c.awaited) == 0 {
		return false
	}
	due, t := c.awaited[0].eventTime(), c.awaited[0].fault.Params.Trigger
	if eventOf(ev) != t.String() || ev.Time < due.Add(c.behind-time.Duration(t.Waited)) {
		return false
	}
	return !slices.ContainsFunc(c.script.queues, func(q queue) bool {
		return slices.ContainsFunc(q.parts, func(e entry) bool { return e.op.F == histories.Inject && e.op.Time < due })
	})
}
