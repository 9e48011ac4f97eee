package main

import (
	"fmt"
	"slices"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/nemesis"
)

// recent bounds the time between a line of a log and the event that it explains.
const recent = 5 * time.Second

// serving matches the line that a server logs once it has opened its store.
const serving = `(^| )serving$`

// exitsAfter returns a predicate for an unplanned exit of a node that has just logged pattern. The exit must meet all conditions.
func exitsAfter(pattern string, conditions ...func(*run, histories.Op) bool) predicate {
	return func(r *run) string {
		for _, a := range r.anomalies("unplanned-crash") {
			exit := r.history.At(a.Ops[0])
			last := between(r.logged(exit.Process.String(), pattern), exit.Time.Add(-recent), exit.Time)
			unmet := slices.ContainsFunc(conditions, func(holds func(*run, histories.Op) bool) bool { return !holds(r, exit) })
			if len(last) > 0 && !unmet {
				return fmt.Sprintf("%s exited (op %d) after it logged %q", exit.Process, exit.Index, last[0].Text)
			}
		}
		return ""
	}
}

// logUntil returns the matching lines of the node that exited, up to that exit.
func logUntil(r *run, exit histories.Op, pattern string) []line {
	return filter(r.logged(exit.Process.String(), pattern), func(l line) bool { return l.Time <= exit.Time.Add(logDelay) })
}

// lastLines returns the matching lines between the node's last successful start and its exit.
func lastLines(r *run, exit histories.Op, pattern string) (lines []line) {
	starts := logUntil(r, exit, serving)
	for _, l := range logUntil(r, exit, pattern+"|"+serving) {
		lines = append(lines, l)
		if slices.Contains(starts, l) {
			lines = nil
		}
	}
	return lines
}

// struckSinceStart returns the condition that a fault of one of these kinds struck the node between its last successful start and its exit.
func struckSinceStart(kinds ...nemesis.Kind) func(*run, histories.Op) bool {
	return func(r *run, exit histories.Op) bool {
		starts := logUntil(r, exit, serving)
		return slices.ContainsFunc(r.struck(exit.Process.String(), kinds...), func(f fault) bool {
			survived := len(between(starts, f.inForce, never)) > 0
			return f.from < exit.Time && !survived
		})
	}
}
