package cluster

import (
	"maps"
	"regexp"
	"slices"

	"github.com/torture-harness/torture/internal/base/ansi"
	"github.com/torture-harness/torture/internal/histories/logevent"
)

// eventsMax limits the records of one event at one node.
const eventsMax = 1000

// An eventWatch follows the log of one node for one declared event.
type eventWatch struct {
	name     string
	pattern  *regexp.Regexp
	recorded int
}

// newEventWatches returns a watch for each of system.Node.Events. The expressions have been validated.
func newEventWatches(events map[string]string) (all []*eventWatch) {
	for _, name := range slices.Sorted(maps.Keys(events)) {
		all = append(all, &eventWatch{name: name, pattern: regexp.MustCompile(events[name])})
	}
	return all
}

// see records the event if a line of m's log matches, unless the cluster is still starting.
func (w *eventWatch) see(m *Member, line []byte) {
	if m.cl.began.Load() != 0 && w.recorded < eventsMax && w.pattern.Match(ansi.Strip(line)) {
		w.recorded++
		m.cl.Out.Put(logevent.Op(m.Name, w.name), 0)
	}
}
