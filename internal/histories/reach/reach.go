// Package reach counts the situations that the runs of a real system have reached: declared events,
// changes of leader, and crash points.
package reach

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/histories/logevent"
)

// Counts has the situations that one run or several have reached.
type Counts struct {
	// Events has the occurrences of each declared event, including those with none.
	Events map[string]int `json:"events,omitempty"`
	// LeaderChanges is how often another node became the leader. It is nil if no leader was seen.
	LeaderChanges *int `json:"leader-changes,omitempty"`
	// CrashPoints has the number of crashes at each crash point, such as "before sync wal/*.wal".
	CrashPoints map[string]int `json:"crash-points,omitempty"`
}

// Of returns the counts of one history, whose system declares the named events.
func Of(h histories.History, events []string) (c Counts) {
	for _, name := range events {
		count(&c.Events, name, 0)
	}
	var leaders []string
	for i := range h.Len() {
		switch p, f := h.Process(i), h.F(i); {
		case p.Client():
		case p == histories.World && f == logevent.Record:
			if name, err := histories.Decode[string](h.At(i)); err == nil {
				count(&c.Events, name, 1)
			}
		case f == histories.SeenRoleRecord:
			if seen, _ := histories.Decode[histories.Role](h.At(i)); seen.Role != "" {
				leaders = append(leaders, p.String())
			}
		case f == histories.Inject && h.Type(i) == histories.OK:
			if point := pointStruck(h.At(i)); point != "" {
				count(&c.CrashPoints, point, 1)
			}
		}
	}
	if leaders != nil {
		c.LeaderChanges = new(len(slices.Compact(leaders)) - 1)
	}
	return c
}

// pointStruck returns the crash point in the completion of an injection, or "" if no victim reached one.
func pointStruck(op histories.Op) string {
	e, err := histories.Decode[struct {
		Verified bool
		Point    struct{ Side, Call, File, Node string }
	}](op)
	if err != nil || !e.Verified || e.Point.Node == "" {
		return ""
	}
	return e.Point.Side + " " + e.Point.Call + " " + e.Point.File
}

func count(counts *map[string]int, name string, n int) {
	if *counts == nil {
		*counts = map[string]int{}
	}
	(*counts)[name] += n
}

// Add adds the counts of other runs.
func (c *Counts) Add(other Counts) {
	for name, n := range other.Events {
		count(&c.Events, name, n)
	}
	for point, n := range other.CrashPoints {
		count(&c.CrashPoints, point, n)
	}
	if other.LeaderChanges == nil {
		return
	}
	if c.LeaderChanges == nil {
		c.LeaderChanges = new(0)
	}
	*c.LeaderChanges += *other.LeaderChanges
}

// Phrases returns a list of the situations that occurred, and one of those that never did. Each may be "".
func (c Counts) Phrases() (reached, never string) {
	var some, none []string
	list := func(name string, n int) {
		if n == 0 {
			none = append(none, name)
		} else {
			some = append(some, fmt.Sprintf("%s (%d)", name, n))
		}
	}
	for _, name := range slices.Sorted(maps.Keys(c.Events)) {
		list(name, c.Events[name])
	}
	if c.LeaderChanges != nil {
		list("change of leader", *c.LeaderChanges)
	}
	if len(c.CrashPoints) > 0 {
		some = append(some, plural.Count(len(c.CrashPoints), "crash point"))
	}
	return strings.Join(some, ", "), strings.Join(none, ", ")
}
