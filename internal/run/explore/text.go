package explore

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"github.com/torture-harness/torture/checker"
)

// String returns the bounds as "3 nodes, 2 operations, 1 crash".
func (b Bounds) String() string {
	s := fmt.Sprintf("%s, %s, %s", count(b.Nodes, "node"), count(b.Ops, "operation"), count(b.Faults, "crash"))
	if b.Aim != "" {
		s += " of " + b.Aim
	}
	if b.Horizon > 0 {
		s += ", timers up to " + b.Horizon.String()
	}
	return s
}

// Line returns the progress as "12,345 states, up to 7 events".
func (p Progress) Line() string {
	return fmt.Sprintf("%s, up to %s", count(p.States, "state"), count(p.Depth, "event"))
}

// Lines returns the result as text for a terminal. The first line begins with the verdict.
func (r *Result) Lines() []string {
	verdict := strings.ToUpper(r.Verdict.String())
	if r.Verdict == checker.Invalid {
		first := fmt.Sprintf("%s: a shortest %s has %s", verdict, cmp.Or(r.Sought, "violation"), count(r.Events, "event"))
		if r.Trial.Manifest.Explored.Healed {
			first += ", and shows when the cluster heals"
		}
		lines := append([]string{first}, r.Transcript...)
		for i, a := range r.Anomalies {
			if i == 0 || a.Kind != r.Anomalies[i-1].Kind {
				lines = append(lines, a.Kind+": "+a.Why)
			}
		}
		return lines
	}
	first := fmt.Sprintf("%s: no violation so far, in %s: %s", verdict, r.Line(), r.Why)
	healed := fmt.Sprintf("%s, up to %s", count(r.Healed, "state"), count(r.HealedDepth, "event"))
	if r.Verdict == checker.Valid {
		first = fmt.Sprintf("%s: no violation in %s. No others exist with %s", verdict, r.Line(), r.Bounds)
		healed = count(r.Healed, "state") + "; the others differ from these only in messages"
	}
	if r.Verdict == checker.Vacuous {
		first = fmt.Sprintf("%s: no violation in %s, but %s", verdict, r.Line(), r.Why)
	}
	lines := []string{first, "  judged   " + count(r.Histories, "history"), "  healed   " + healed}
	for _, a := range r.Assumptions {
		lines = append(lines, "  assumed  "+a)
	}
	return lines
}

// count returns a number with its noun, such as "1 crash" or "1,024 states".
func count(n int, noun string) string {
	digits := strconv.Itoa(n)
	for i := len(digits) - 3; i > 0; i -= 3 {
		digits = digits[:i] + "," + digits[i:]
	}
	switch stem, y := strings.CutSuffix(noun, "y"); {
	case n == 1:
	case y:
		noun = stem + "ies"
	case strings.HasSuffix(noun, "sh"):
		noun += "es"
	default:
		noun += "s"
	}
	return digits + " " + noun
}
