package nemesis

import (
	"slices"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/crashpoint"
	"github.com/torture-harness/torture/internal/histories/faultkind"
)

// A node reaches some crash points only during an administrative command. So if a plan has maintenance,
// every second crash with the trigger disk waits for a command, and its victim gets that command.

// noteCommand returns s after the fault f was verified. The world then knows the crash points of its command.
func (s *schedule) noteCommand(f Fault) *schedule {
	if !faultkind.Maintains(f.Kind) || slices.Contains(s.commands, f.Params.F) {
		return s
	}
	next := *s
	next.commands = append(slices.Clip(s.commands), f.Params.F)
	return &next
}

// planCommand returns s with a command for a victim of f, which is the next crash of the state i. It also
// returns the value for Trigger.During, which is "" if f gets no command.
func (s *schedule) planCommand(ctx gen.Context, i int, f Fault) (_ *schedule, during string) {
	j, n := slices.IndexFunc(s.rules.kinds, faultkind.Maintains), s.states[i].n
	if j < 0 || n%2 == 0 || s.overtime == inOvertime {
		return s, ""
	}
	if k := s.rules.kinds[j]; s.trigger(k) != nil || !s.rules.aim.sharesVictims(f.Kind, k) {
		return s, ""
	}
	c, victim := s.rules.cluster, f.Targets[:1]
	able := slices.DeleteFunc(slices.Clone(c.Admin), func(a Admin) bool {
		return a.At != atTarget || !slices.Contains(s.commands, a.F) || len(c.eligible(a, victim)) == 0
	})
	if len(able) == 0 || s.states[j].victim != "" {
		return s, ""
	}
	if s.states[j].Open {
		s = s.cutShort(j)
	}
	a, l := able[int(n/2)%len(able)], s.states[j]
	l.victim, l.command = victim[0], &Params{F: a.F, Undo: a.Undo, Value: histories.Encode(victim[0])}
	if !l.Open {
		l.due = ctx.Time
	}
	next := s.with(j, l)
	next.failed = &failedAttempt{}
	return next, crashpoint.Command(a.F)
}
