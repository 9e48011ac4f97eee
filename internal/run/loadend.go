package run

import (
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/loadend"
)

// A loadSwitch lets the loop end the main phase early. Every main phase stops its clients and cures its faults at its
// time limit. So the switch only sets the clock of that phase ahead, and the phase needs no second way to end.
type loadSwitch struct {
	running bool           // the main phase has begun, and has not expired
	ahead   histories.Time // by which its clock is ahead; 0: the loop has not ended it
}

// ended reports whether the loop has ended the main phase. s may be nil.
func (s *loadSwitch) ended() bool { return s != nil && s.ahead > 0 }

// endLoad ends the main phase and records that, if the context of the loop asks for it.
func (l *loop) endLoad() error {
	if l.endDue == nil || l.load == nil || !l.load.running {
		return nil
	}
	anomaly := l.endDue(l.view.Time)
	if anomaly == "" {
		return nil
	}
	*l.load, l.calm = loadSwitch{ahead: l.Deadline}, 0 // no time limit of a main phase is as late
	return l.note(histories.Op{
		Index: l.events, Time: l.view.Time, Process: histories.World, Type: histories.Info, F: loadend.Record, Value: histories.Encode(anomaly),
	}, false)
}

// switched is a main phase that obeys a loadSwitch.
type switched struct {
	*loadSwitch
	tr    *Trial
	start histories.Time
	main  gen.Generator
}

func (s switched) Op(ctx gen.Context) (*gen.Op, gen.Generator, histories.Time) {
	ctx.Time += s.ahead
	op, main, wake := gen.Ask(s.main, ctx)
	s.main = main
	rounds, isSequence := main.(interface{ Finished(histories.Time) bool })
	s.running = main != nil && !s.tr.expired(s.start, &s, ctx.Time) && !(isSequence && rounds.Finished(ctx.Time))
	if op != nil && s.ahead > 0 {
		op = new(*op)
		op.Time -= s.ahead
	}
	if main == nil {
		return op, nil, 0
	}
	return op, &s, max(0, wake-s.ahead)
}

// Update passes no event of a client to a phase that has ended. The test of recovery goes on with the same
// workload, so that workload must never see the time that was set ahead.
func (s switched) Update(ctx gen.Context, ev gen.Op) gen.Generator {
	if s.ahead == 0 || !ev.Process.Client() {
		ctx.Time, ev.Time = ctx.Time+s.ahead, ev.Time+s.ahead
		s.main = gen.Tell(s.main, ctx, ev)
	}
	return &s
}

// expired reports whether only cures remain of a main phase that began at start. main is the rest of that phase.
func (tr *Trial) expired(start histories.Time, main gen.Generator, now histories.Time) bool {
	switch g := main.(type) {
	case *switched:
		return g.ended() || tr.expired(start, g.main, now)
	case interface{ Expired(histories.Time) bool }:
		return g.Expired(now)
	}
	return tr.Manifest.Sequence == "" && now >= start.Add(tr.Manifest.TimeLimit) // a sequence may outlast the time limit
}
