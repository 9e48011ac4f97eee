package sequence

import (
	"slices"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/nemesis"
)

// A step is one instruction of a round. The runner repeats it while it returns waiting.
type step func(*runner) status

type status int

const (
	waiting status = iota
	done
	missed // the round cannot reach its situation, and is abandoned
)

// A runner is the generator of the main phase: it interprets steps while the clients work. Op and Update
// change a copy of it. So its slices and maps are replaced, and never modified.
type runner struct {
	*Config
	replicas []string             // see findReplicas
	next     func(*runner) []step // returns the next round, or nil if there is none now
	work     gen.Generator        // nil: the clients have stopped
	end      histories.Time       // time at which all faults are healed

	steps []step         // the rest of the current round
	since histories.Time // when the first of steps began
	base  int            // acknowledged writes at that time
	cast  [roleCount][]string

	round     int  // rounds begun
	completed int  // rounds that have reached their situation
	noted     int  // completed, as the last note in the history has it
	counted   bool // completed includes the current round
	doubted   bool // the current round lacks evidence, see doubt
	filling   bool // the current round is no part of the sequence, see fill

	faults   []fault // from their injection until their healing is confirmed
	injected int     // faults so far
	observed
	coverage
	replayed
	tries

	// These fields are valid during one call of Op.
	ctx  gen.Context
	op   *gen.Op
	wake histories.Time
}

// Generator returns the main phase of a run, in which the clients perform work. Check must have accepted c.
func (c Config) Generator(work gen.Generator) gen.Generator {
	return &runner{Config: &c, replicas: c.findReplicas(), coverage: c.newCoverage(), next: (*runner).nextRound, work: work, end: c.Start.Add(c.TimeLimit + c.Pace.Overtime)}
}

func (r runner) Op(ctx gen.Context) (*gen.Op, gen.Generator, histories.Time) {
	r.ctx, r.op, r.wake = ctx.At(1), nil, 0
	r.watchLeaders()
	r.advance()
	if r.reached(r.end.Add(-r.Pace.Quiet)) {
		r.work = nil
	}
	switch {
	case r.op != nil:
		return r.op, &r, 0
	case r.reached(r.end) && r.healed():
		return nil, nil, 0
	case r.hushed(), r.erasing():
		return nil, &r, r.wake
	}
	op, work, at := gen.Ask(r.work, ctx.At(0))
	r.work = work
	return op, &r, gen.Sooner(r.wake, at)
}

func (r runner) Update(ctx gen.Context, ev gen.Op) gen.Generator {
	r.work = gen.Tell(r.work, ctx.At(0), ev)
	switch {
	case ev.Process.Client():
		r.noteOperation(ev)
	case ev.Process == histories.World:
		r.noteLine(ev)
	case ev.Process == nemesis.Administrator:
		r.noteRequest(ev)
	case ev.Type != histories.Invoke:
		r.noteCompletion(ev)
	}
	return &r
}

// Finished reports whether the load is over at the time now, so that only cures remain.
func (r runner) Finished(now histories.Time) bool { return r.work == nil && now >= r.end }

// advance performs steps until one of them waits, or until r.op is set.
func (r *runner) advance() {
	for r.op == nil {
		over := r.reached(r.end)
		if over {
			r.release(anyFault)
		}
		if r.cure(); over || r.op != nil {
			return
		}
		if len(r.steps) == 0 {
			if r.proceed(r.next(r)); len(r.steps) == 0 {
				return
			}
		}
		if r.mustFill() {
			r.filling = true
			r.proceed(abandon)
		}
		switch r.steps[0](r) {
		case waiting:
			return
		case done:
			r.proceed(r.steps[1:])
		case missed:
			r.proceed(abandon)
		}
	}
}

func (r *runner) proceed(steps []step) { r.steps, r.since, r.base = steps, r.ctx.Time, r.writes }

// reached reports whether the time t has come. If not, the runner is asked again at t.
func (r *runner) reached(t histories.Time) bool {
	if r.ctx.Time < t {
		r.wake = gen.Sooner(r.wake, t)
	}
	return r.ctx.Time >= t
}

// lasted reports whether the current step has taken the time d.
func (r *runner) lasted(d time.Duration) bool { return r.reached(r.since.Add(d)) }

// finish stops the clients now, and the faults after the quiet time.
func (r *runner) finish() { r.end = min(r.end, r.ctx.Time.Add(r.Pace.Quiet)) }

// outageMax is the time without service after which a run that is past its time limit ends.
const outageMax = 30 * time.Second

// attemptedRoundsMax is the number of rounds up to which a run without a completed round goes on after its time limit.
const attemptedRoundsMax = 3

// nextRound draws a round, or ends the main phase. A round begins only after the cluster has served
// again. A further fault might revive a cluster that is stuck, and so hide the defect.
func (r *runner) nextRound() []step {
	late := r.reached(r.Start.Add(r.TimeLimit - r.Pace.Quiet))
	broken := len(r.faults) > 0 || slices.ContainsFunc(r.ctx.Roles(), func(p histories.Player) bool { return p.Failed && !p.Damaged })
	serves := r.serves() || r.Name == firstStart && r.round == 0
	gap, lacks := r.gap()
	triesAgain := r.noted == 0 && r.round < attemptedRoundsMax
	if late && (!lacks && !triesAgain || broken || !serves && r.reached(r.calmSince.Add(outageMax))) {
		r.finish()
	}
	if broken || !serves || r.reached(r.end) {
		return nil
	}
	b := &builder{runner: r, rand: r.ctx.At(uint64(r.round)).At(uint64(len(r.fills))).Rand()}
	r.cast = [roleCount][]string{everyone: r.Nodes}
	r.counted, r.doubted = false, false
	r.filling = lacks && (late || r.closing())
	if r.filling {
		r.fills = append(slices.Clip(r.fills), gap)
		b.fill(gap)
		b.healAll()
		return b.steps
	}
	r.round++
	s, _ := lookup(r.Name)
	s.round(b)
	b.do((*runner).complete)
	b.await(time.Second, (*runner).faultsCovered)
	b.healAll()
	if !s.hasty {
		b.awaitService(everyone)
	}
	return b.steps
}

// complete counts the current round, unless it lacks evidence.
// A command that the round has interrupted needs none.
func (r *runner) complete() {
	if !r.doubted && !r.counted {
		r.completed++
		r.counted = true
	}
}

// doubt keeps the current round from counting as completed. Its steps go on.
func (r *runner) doubt() {
	if r.counted {
		r.completed--
	}
	r.counted, r.doubted = false, true
}
