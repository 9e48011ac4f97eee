package nemesis

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/internal/nemesis/exposure"
	"github.com/torture-harness/torture/internal/nemesis/heal"
)

// retryAfter is the pause before a kind of fault that found no possible victims looks for them again.
const retryAfter = time.Second

// schedule is the generator of a Plan. It keeps a state for each kind of fault.
type schedule struct {
	rules    *rules
	begun    bool           // the first injections are planned
	end      histories.Time // time limit for injections, if the plan has one
	states   []kindState    // state of each of rules.kinds, followed by the spare states; copied before a change
	exposure *exposure.Count
	failed   *failedAttempt // the last attempt to inject, if it failed; a cache that later schedules share
	damaged  []string       // nodes that corruptions have struck; copied before a change
	commands []string       // administrative commands that have worked; copied before a change
	steppers []stepper      // of each of states, or nil if no kind has steps; copied before a change
	unsteady bool           // a victim of a step may be in a crash loop. All faults wait, so that none can be its cause

	// The other fields stay zero unless the plan has a Pace, or Prolong sets them.
	turn     turn
	recovery recovery
	progress progress
	overtime overtime
}

// failedAttempt records that no fault could be injected. Without this cache, every event
// of the run would cause a new attempt. An attempt can succeed only after a change of the
// kinds that are due, the roles that nodes play, the faults in force or the planned
// follow-ups.
type failedAttempt struct {
	due        []int // kinds that were due, as indices of schedule.states
	players    []histories.Player
	impossible []int // those of due that found no victims
}

// rules are the parts of a schedule that stay the same during a run, such as the time
// limit and the nodes.
type rules struct {
	interval   time.Duration
	start      histories.Time
	limit      time.Duration
	cluster    Cluster
	budget     Budget
	containers bool
	minOps     int
	separate   bool
	outages    bool
	pace       *Pace
	kinds      []Kind
	triggers   map[Kind]Trigger
	aim        Aim
	terms      [][]term // for each kind: the aims from which it draws its victims
	brief      [][]term // the same for its brief restarts

	mixesCrashes bool // see Plan.mixesCrashes
}

// serving returns Pace.Serving, or nil without a Pace.
func (r *rules) serving() []string {
	if r.pace == nil {
		return nil
	}
	return r.pace.Serving
}

// kindState is the state of one kind of fault in a schedule, such as its current fault
// and the time of the cure.
type kindState struct {
	heal.State // of the current fault; the kind is idle unless that is open

	kind    Kind
	process histories.Process
	due     histories.Time // time of the next injection if idle
	victim  string         // victim of the next injection, if that is a follow-up
	command *Params        // of that follow-up, if the kind is maintenance
	n       uint64         // number of faults that are over, without brief restarts
	briefs  uint64         // number of brief restarts so far
	briefAt uint64         // value of n+1 at the last brief restart; 0: there was none
	fault   Fault          // the current fault, unless idle
	outage  bool           // the current fault is verified, and takes away a whole service
	mild    bool           // the current fault is mild, see Plan.MinOps
	brief   bool           // the current fault is a brief restart

	seen      bool           // some fault of the kind was seen in force
	unseen    int            // faults before that which had no visible effect, although no other fault hid them
	observed  histories.Time // time from which on the current fault has lasted long enough to be observed
	firstCure histories.Time // time of the first attempt to cure the current fault
	slow      bool           // the cure of the current fault is slow, see setSlowAside
	spare     bool           // the state injects nothing, and only takes over slow cures of its kind

	vigil vigil         // only for a kind with the trigger leader or log
	cause cause         // of the current fault
	cut   bool          // the current fault ends as soon as it has been observed
	long  time.Duration // duration of the current fault, if it is a provocation
}

// Each random draw for a fault has a number, which is part of its seed.
const (
	drawFault    = iota // part of the seed for the parameters and victims of a fault
	drawDuration        // part of the seed for the duration of a fault
	drawIdle            // part of the seed for the pause before a fault
	// part of the seed; it decides in which order faults use the ways to select victims,
	// such as majority
	drawTerms
	drawFaults        // part of the seed for the order of short and long faults
	drawIdles         // part of the seed for the order of short and long pauses between faults
	drawFollowUp      // part of the seed for the follow-up, a fault that strikes a victim just as it recovers
	drawBrief         // part of the seed; it decides which faults are brief restarts
	drawVictims       // part of the seed for the victims of a brief restart
	drawBriefDuration // part of the seed for the duration of a brief restart
	drawHasty         // part of the seed; it decides which faults do not wait for the cluster to serve
	drawSeries        // part of the seed; it decides which crashes begin a series of crashes
	drawShape         // part of the seed; it decides with which shape the turns of a kind begin
	drawSeverity      // part of the seed for the parameters of a shape
	drawFirstService  // part of the seed; it decides which service the faults of a kind strike first
)

func (s *schedule) Op(ctx gen.Context) (*gen.Op, gen.Generator, histories.Time) {
	s, change := s.begin(ctx).advance(ctx)
	over := s.expired(ctx.Time)
	if over && s.allCured(ctx) {
		return nil, nil, 0
	}
	s, forgotten := s.forgetCues(ctx.Time)
	op, rest, wake := s.cure(ctx, over)
	wake = gen.Sooner(gen.Sooner(wake, change), forgotten)
	cueWaits := false
	if op == nil && !over && !s.unsteady && s.holders(ctx.Time) == nil {
		op, rest, cueWaits = s.injectOnCue(ctx)
	}
	if op == nil && !over {
		var at histories.Time
		op, rest, at = s.inject(ctx, cueWaits)
		wake = gen.Sooner(wake, at)
	}
	if op != nil {
		return op, rest, 0
	}
	if !over && s.rules.limit > 0 {
		wake = gen.Sooner(wake, s.end)
	}
	return nil, s, wake
}

// begin returns s with a time for the first injection of each kind, within one
// interval from the plan's start. Later calls return s itself.
func (s *schedule) begin(ctx gen.Context) *schedule {
	if s.begun {
		return s
	}
	next := *s
	next.begun, next.end = true, s.rules.start.Add(s.rules.limit)
	next.states, next.failed, next.exposure = slices.Clone(s.states), &failedAttempt{}, exposure.New(s.rules.minOps, s.rules.serving())
	for i := range next.states {
		r := s.rand(ctx, i, 0, drawIdle)
		next.states[i].due = s.rules.start.Add(time.Duration(r.Float64() * float64(s.rules.interval)))
	}
	if s.rules.pace != nil && s.rules.cycle() > 0 {
		next.turn = s.rules.turn(ctx, 0)
	}
	next.steppers = next.beginSteps(ctx)
	return &next
}

// with returns a copy of s in which the kind of fault with index i has the state l. It
// clears the cache of the last failed attempt if an injection might succeed now.
func (s *schedule) with(i int, l kindState) *schedule {
	next := *s
	next.states = slices.Clone(s.states)
	next.states[i] = l
	if !s.states[i].Open || !l.Open || slices.ContainsFunc(s.states, func(l kindState) bool { return l.victim != "" }) {
		next.failed = &failedAttempt{}
	}
	return &next
}

// expired reports whether the time limit has passed.
func (s *schedule) expired(now histories.Time) bool { return s.rules.limit > 0 && now >= s.end }

// allCured reports whether no fault is left to cure, apart from those given up.
func (s *schedule) allCured(ctx gen.Context) bool {
	return !slices.ContainsFunc(s.states, func(l kindState) bool { return l.Open && !l.givenUp(ctx) })
}

// givenUp reports whether the current fault gets no further cure after the time limit. Before that
// limit, a cure is never given up.
func (l kindState) givenUp(ctx gen.Context) bool { return l.Exhausted(ctx.Roles(), 1) }

// rand returns the random generator for one draw of the n-th fault of kind i, such as
// that of its duration. The numbers do not depend on the other kinds of the plan.
func (s *schedule) rand(ctx gen.Context, i int, n, draw uint64) *rand.Rand {
	return s.draws(ctx, i).rand(n, draw)
}

// draws returns the random numbers of kind i.
func (s *schedule) draws(ctx gen.Context, i int) draws {
	return draws{ctx.At(uint64(slices.Index(drawOrder, s.states[i].kind))), s.states[i].n}
}

// faultDuration draws how long the current fault of kind i stays in force.
func (s *schedule) faultDuration(ctx gen.Context, i int) time.Duration {
	l := s.states[i]
	shortest, scale := minDuration(l.fault, s.rules.containers), s.scaleOf(l.kind)/max(1, table[l.kind].brevity)
	starved := s.rules.pace != nil && l.mild && l.n == 0
	switch {
	case l.cut, l.kind.hasSteps(), s.turn.excludes(l.kind) && !starved:
		return shortest
	case l.cause == provocation:
		return max(shortest, l.long)
	case l.mild:
		return max(shortest, longestFault*s.rules.interval/2)
	case l.brief:
		return s.briefDuration(s.rand(ctx, i, l.n, drawBriefDuration), l.fault)
	case s.rules.outages && l.kind.Disabling():
		return outageDuration(s.rand(ctx, i, l.n, drawDuration), scale)
	}
	return stratifiedDuration(s.rand(ctx, i, l.n-l.n%strata, drawFaults), s.rand(ctx, i, l.n, drawDuration), l.n,
		shortest, scale, longestFault*scale)
}

// idleTime draws the duration of the pause before the n-th fault of kind i.
func (s *schedule) idleTime(ctx gen.Context, i int, n uint64) time.Duration {
	// Pauses within a group's turn are shorter, since the kind also pauses between its turns.
	interval := float64(cmp.Or(s.turn.scale/2, s.rules.interval))
	return stratifiedDuration(s.rand(ctx, i, n-n%strata, drawIdles), s.rand(ctx, i, n, drawIdle), n,
		time.Duration(shortestIdle*interval), 0, time.Duration(longestIdle*interval))
}

// cure returns the cure that has been due for the longest time, and the schedule after
// it. If no cure is due, op is nil, and wake is the time of the next one. The argument
// over means that the time limit has passed: then all faults are due.
func (s *schedule) cure(ctx gen.Context, over bool) (op *gen.Op, rest gen.Generator, wake histories.Time) {
	due, wake := heal.Due(ctx.Time, len(s.states), func(i int) heal.State {
		state := s.states[i].State
		if over {
			if s.states[i].givenUp(ctx) {
				return heal.State{}
			}
			state.Release(s.end)
		}
		return state
	})
	for _, i := range due {
		l := s.states[i]
		if op := ctx.FillFor(CureOp(l.fault), l.process); op != nil {
			if l.Attempt(); l.Attempts == 1 {
				l.firstCure = ctx.Time
			}
			next := s.with(i, l)
			next.exposure = s.exposure.Curing(l.fault.ID)
			if !over && l.Attempts == 1 {
				next = next.awaitService(l.kind, ctx.Time)
				next.planFollowUp(ctx, i)
			}
			return op, next, 0
		}
	}
	return nil, nil, wake
}

// inject returns the injection that has been due for the longest time, and the schedule
// after it. If none is possible, op is nil, and wake is the time of the next attempt.
//
// A fault may have to wait because too many nodes would be out of service. Later faults
// that put nodes out of service then wait as well. cueWaits reports that a fault waits
// in this way to fall on its event.
func (s *schedule) inject(ctx gen.Context, cueWaits bool) (op *gen.Op, rest gen.Generator, wake histories.Time) {
	var due []int
	for i, l := range s.states {
		if l.Open || cueWaits && l.kind.Disabling() {
			continue
		}
		switch at, ok := s.earliest(ctx, i); {
		case !ok:
		case at > ctx.Time:
			wake = gen.Sooner(wake, at)
		default:
			due = append(due, i)
		}
	}
	if len(due) == 0 {
		return nil, nil, wake
	}
	slices.SortStableFunc(due, func(i, j int) int { return cmp.Compare(s.dueTime(i), s.dueTime(j)) })
	due = s.starvedFirst(ctx, due)
	if len(s.failed.due) == 0 || !slices.Equal(s.failed.due, due) || !slices.Equal(s.failed.players, ctx.Roles()) {
		op, rest, noVictims := s.try(ctx, due)
		if op != nil {
			return op, rest, 0
		}
		*s.failed = failedAttempt{due, ctx.Roles(), noVictims}
	}
	if len(s.failed.impossible) > 0 {
		wake = gen.Sooner(wake, ctx.Time.Add(retryAfter))
	}
	return nil, nil, wake
}

// try returns the first possible injection, and the schedule after it. The argument due
// has the kinds of faults whose time has come, as indices in s.states. If no injection is
// possible, noVictims has those for which no victims were found.
func (s *schedule) try(ctx gen.Context, due []int) (op *gen.Op, rest gen.Generator, noVictims []int) {
	state := s.cluster(ctx)
	inject := func(i int, f Fault, brief bool) (*gen.Op, gen.Generator, []int) {
		why := byTime
		if s.provokes(ctx, i) {
			why = provocation
		}
		op, next := s.injection(ctx, i, f, why, brief)
		return op, next, nil
	}
	queue := false
	for _, i := range due {
		l := s.states[i]
		sc := s.clusterFor(l.kind, state)
		if s.separated(ctx, l.kind, sc) {
			queue = true
			continue
		}
		if steps := s.stepper(i); steps != nil {
			if f, ok := steps.next(sc, s.draws(ctx, i)); ok && !(queue && l.kind.Disabling()) {
				return inject(i, f, false)
			}
			queue = queue || l.kind.Disabling()
			continue
		}
		if l.victim != "" {
			if f, ok := s.dueFollowUp(l, sc); ok {
				return inject(i, f, false)
			}
		}
		if f, ok := s.briefRestart(ctx, i, sc); ok {
			return inject(i, f, true)
		}
		if queue && l.kind.Disabling() {
			continue
		}
		terms := s.terms
		if s.provokes(ctx, i) {
			terms = s.provocationTerms
		}
		sc.preferred = s.preferredVictims(ctx, i, sc)
		f, out := choose(s.rand(ctx, i, l.n, drawFault), l.kind, terms(ctx, i), sc)
		switch {
		case out == blocked && l.kind.Disabling():
			queue = l.kind.keepsState() || !s.anySlow() // a crash that waits for a slow cure lets others pass
		case out != chosen:
			noVictims = append(noVictims, i)
		default:
			return inject(i, f, false)
		}
	}
	return nil, nil, noVictims
}

// injection returns the injection of f as the next fault of kind i, and the schedule after it.
func (s *schedule) injection(ctx gen.Context, i int, f Fault, why cause, brief bool) (*gen.Op, *schedule) {
	l := s.states[i]
	f.ID = fmt.Sprintf("%s-%d", l.kind, l.n+l.briefs+1)
	l.brief, l.mild = brief, l.victim == "" && (s.lacksOps(ctx, i) || s.starves(ctx, i) && !brief)
	if l.cause, l.cut = why, false; why == provocation {
		l.long = s.provocationTime(l.kind, l.vigil.ignored)
		l.vigil = vigil{since: cmp.Or(l.vigil.since, ctx.Time), ignored: true}
	} else {
		f.Params.Then = s.series(ctx, i, l)
	}
	if vary := table[l.kind].vary; vary != nil {
		f.Params = vary(f.Params, s.draws(ctx, i))
	}
	if t := s.trigger(l.kind); t != nil && t.AtVictim() {
		if t.On == OnDisk {
			s, t.During = s.planCommand(ctx, i, f)
		}
		f.Params.Trigger = t
	}
	l.State, l.fault, l.victim = heal.Injecting(), f, ""
	next := s.with(i, l).planOverlap(ctx, l, false, ctx.Time)
	if faultkind.Damages(l.kind) {
		next.damaged = slices.Concat(s.damaged, without(f.Targets, s.damaged))
	}
	next.recovery.struck = s.recovery.struck || s.recovery.since > 0 && l.kind.Disabling()
	return ctx.FillFor(InjectOp(f), l.process), next
}

// separated reports whether a fault of kind k must wait because of Plan.Separate or
// Plan.Outages.
// Plan.Separate lets partitions overlap with changes of membership at any time.
func (s *schedule) separated(ctx gen.Context, k Kind, sc clusterState) bool {
	if s.rules.outages && k.Disabling() {
		return slices.ContainsFunc(sc.inForce, func(f Fault) bool { return f.Kind.Disabling() && !s.isSlow(f) })
	}
	return s.rules.separate && ctx.Time < s.rules.start.Add(s.rules.limit/3*2) && slices.ContainsFunc(sc.inForce, func(f Fault) bool {
		return faultkind.Cuts(k) && f.Kind.haltsProcess() && !s.isSlow(f) || k.haltsProcess() && faultkind.Cuts(f.Kind)
	})
}

// terms returns the aims of the kind of fault with index i, in the order in which its
// next fault tries them. An aim, such as majority, selects the victims. If there are
// three aims, each of three successive faults begins with another one. A run has few
// faults of a kind: if they were drawn independently, some runs would, for example, only
// kill the primary.
//
// If too few client operations have succeeded under the kind, the first aim is a single
// node that does not lead.
func (s *schedule) terms(ctx gen.Context, i int) []term {
	terms, n := s.rules.terms[i], s.states[i].n
	count := uint64(len(terms))
	order := s.rand(ctx, i, n-n%count, drawTerms).Perm(len(terms))
	out := make([]term, 0, count)
	leavesAim := s.overtime == inOvertime && s.rules.pace != nil && s.rules.pace.LeavesAim
	if count > 1 && s.lacksOps(ctx, i) || leavesAim {
		out = append(out, mildest)
	}
	for j := range count {
		out = append(out, terms[order[(n+j)%count]])
	}
	return out
}

// lacksOps reports whether half of the time limit has passed, but fewer client
// operations than Plan.MinOps have succeeded under faults of kind i. In overtime,
// every kind counts as such.
func (s *schedule) lacksOps(ctx gen.Context, i int) bool {
	if s.overtime == inOvertime {
		return true
	}
	half := s.rules.start.Add(s.rules.limit / 2)
	return s.rules.limit > 0 && ctx.Time >= half && !s.states[i].spare && !s.exposure.EnoughDuring(string(s.states[i].kind))
}

// withExposure returns s with the count c. The cache of the failed attempt stays valid, since it depends on idle kinds only.
func (s *schedule) withExposure(c *exposure.Count) *schedule {
	if c == s.exposure {
		return s
	}
	next := *s
	next.exposure = c
	return &next
}

// cluster returns the state of the cluster. Faults that are being injected or cured are in
// force.
func (s *schedule) cluster(ctx gen.Context) clusterState {
	c := clusterState{Cluster: s.rules.cluster, playing: ctx.Playing, budget: s.rules.budget}
	for _, l := range s.states {
		if l.Open {
			c.inForce = append(c.inForce, l.fault)
			if !l.brief {
				c.counted = append(c.counted, l.fault)
			}
		}
	}
	return c.withDamage(s.damaged, ctx.Roles())
}

func (s *schedule) Update(ctx gen.Context, ev gen.Op) gen.Generator {
	s = s.begin(ctx)
	if ev.Process.Client() {
		s = s.noteRequest(ev).tellSteppers(ev, Fault{})
		if ev.Type != histories.Invoke {
			s = s.noteKind(ev)
		}
		if ev.Type == histories.OK {
			return s.withExposure(s.exposure.Succeeded(ev.Node)).noteSuccess(ev)
		}
		return s
	}
	if ev.Process == histories.World {
		return s.noteEvent(ctx, ev)
	}
	if ev.Type < histories.OK || ev.Type > histories.Info || ev.F != histories.Inject && ev.F != histories.Cure {
		return s
	}
	i := slices.IndexFunc(s.states, func(l kindState) bool { return l.Busy && l.process == ev.Process })
	if i < 0 {
		return s
	}
	l := s.states[i]
	switch l.Complete(ev); {
	case ev.F == histories.Inject && l.Open:
		verified := histories.Verified(ev.Value)
		if verified {
			l.seen, s = true, s.withExposure(s.exposure.Verified(l.fault.ID, l.fault.extent())).noteCommand(l.fault)
		} else if !l.seen && !hiddenByOthers(ev) {
			l.unseen++
		}
		l.outage = verified && s.takesServiceAway(l.fault)
		l.Release(ev.Time.Add(s.faultDuration(ctx, i)))
		l.observed = ev.Time.Add(minDuration(l.fault, s.rules.containers))
		s = s.planOverlap(ctx, l, true, ev.Time)
	case ev.F == histories.Inject:
		l = s.over(ctx, i, ev.Time)
		l.unseen++
	case !l.Open:
		l, s = s.over(ctx, i, ev.Time), s.awaitService(l.kind, ev.Time).grantRespite(l, ev.Time)
	}
	return s.with(i, l).creditOutages().tellSteppers(ev, s.states[i].fault)
}

// over returns the state of kind i after its current fault has ended at the time now.
func (s *schedule) over(ctx gen.Context, i int, now histories.Time) kindState {
	l := s.states[i]
	l.State, l.fault, l.slow = heal.State{}, Fault{}, false
	if l.brief {
		l.brief, l.briefs, l.briefAt = false, l.briefs+1, l.n+1
		l.due = now.Add(time.Duration(shortestIdle * float64(s.rules.interval)))
	} else {
		l.n++
		l.due = now.Add(s.idleTime(ctx, i, l.n))
	}
	if l.cause == provocation || l.victim != "" { // its event may still come, or a crash awaits its command
		l.due = now
	}
	return l
}
