package run

import (
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/nemesis"
)

// A prolongable is the generator of a nemesis.Plan without a Pace.
type prolongable interface {
	Lacking() []nemesis.Kind
	Prolong(ctx gen.Context, kinds []nemesis.Kind, end histories.Time) gen.Generator
}

// overtime is the main phase of a simulated run that may exceed its time limit. Until its faults
// have ended, it acts as gen.Any(work, faults) does, so a seed with enough operations has the same
// history as without overtime. It then resumes with the kinds of faults that lack operations.
type overtime struct {
	work, faults gen.Generator
	order        gen.Generator // draws which of the two is asked first

	quiet   time.Duration
	workEnd histories.Time // time at which clients stop
	latest  histories.Time // upper limit of workEnd

	focus int // number of the kinds that the overtime injects; 0 before and after it
}

// withOvertime returns a main phase of work and faults that lasts up to Manifest.TimeLimitMax.
func (tr *Trial) withOvertime(start histories.Time, work, faults gen.Generator) gen.Generator {
	m := tr.Manifest
	return &overtime{
		work: gen.Clients(work), faults: faults, order: gen.Any(workFirst, faultsFirst),
		quiet: m.Quiet, workEnd: start.Add(m.TimeLimit - m.Quiet), latest: start.Add(m.TimeLimitMax - m.Quiet),
	}
}

// A marker is a generator that always returns the same op. The op that a gen.Any of two markers returns
// shows which of them it has asked first. overtime needs that order to keep the histories of seeds. It
// cannot put work and faults into a gen.Any, since it must replace faults when the overtime begins.
type marker struct{ op gen.Op }

var workFirst, faultsFirst = &marker{}, &marker{}

func (m *marker) Op(gen.Context) (*gen.Op, gen.Generator, histories.Time) { return &m.op, m, 0 }
func (m *marker) Update(gen.Context, gen.Op) gen.Generator                { return m }

func (o *overtime) Op(ctx gen.Context) (*gen.Op, gen.Generator, histories.Time) {
	if o.focus > 0 && o.focus != len(o.lacking(ctx.Time)) {
		o = o.refocus(ctx)
	}
	next, wake := *o, histories.Time(0)
	first, order, _ := o.order.Op(ctx)
	for _, faultsTurn := range []bool{first == &faultsFirst.op, first == &workFirst.op} {
		var op *gen.Op
		var at histories.Time
		switch {
		case faultsTurn:
			op, next.faults, at = o.faults.Op(ctx.At(1))
		case o.work != nil && ctx.Time < o.workEnd:
			op, next.work, at = o.work.Op(ctx.At(0))
			at = gen.Sooner(at, o.workEnd)
		}
		if op != nil {
			next.order = order
			return op, &next, 0
		}
		wake = gen.Sooner(wake, at)
	}
	switch {
	case next.faults != nil:
		return nil, &next, wake
	case o.lacking(ctx.Time) != nil:
		return o.refocus(ctx).Op(ctx)
	}
	return nil, nil, 0
}

// lacking returns the kinds that lack operations, or nil if no time or work is left for them.
func (o *overtime) lacking(now histories.Time) []nemesis.Kind {
	if now >= o.latest || o.work == nil {
		return nil
	}
	return o.faults.(prolongable).Lacking()
}

// refocus returns o with only the kinds that lack operations. If there are none, the quiet time begins.
func (o *overtime) refocus(ctx gen.Context) *overtime {
	next, kinds := *o, o.lacking(ctx.Time)
	next.focus, next.workEnd = len(kinds), o.latest
	if kinds == nil {
		next.workEnd = ctx.Time
	}
	next.faults = o.faults.(prolongable).Prolong(ctx.At(1), kinds, next.workEnd.Add(o.quiet))
	return &next
}

func (o *overtime) Update(ctx gen.Context, ev gen.Op) gen.Generator {
	work, faults := gen.Tell(o.work, ctx.At(0), ev), o.faults.Update(ctx.At(1), ev)
	if gen.Same(work, o.work) && gen.Same(faults, o.faults) {
		return o
	}
	next := *o
	next.work, next.faults = work, faults
	return &next
}
