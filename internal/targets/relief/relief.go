// Package relief keeps hanging requests from hiding the end of an outage. After a failover, old connections may hang
// until their timeout while a new one would succeed. If all clients wait on such connections, nobody sees that.
//
// So a run relieves a thread of its hanging request: the thread goes on as a new process, with a new client. The
// workload's generator takes the request for one of unknown outcome. The history gets its true outcome.
//
// [FollowUp] keeps rare requests from hiding the outage of a small part.
package relief

import (
	"maps"
	"slices"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
)

const (
	// PerNode is the greatest number of relieved requests in flight at one node. Each needs a further client.
	PerNode = 3
	// slowFactor is the multiple of the mean latency before the first fault from which a request may be hanging.
	slowFactor = 10
	// waitMin is the least time for which a request must hang, since each relief may start a program.
	waitMin = 100 * time.Millisecond
	// looks is the number of times within that wait at which Relieve reads the requests.
	looks = 8
)

// A Watch follows the requests of a run's load. A nil Watch relieves none.
type Watch struct {
	wait     time.Duration
	faulted  bool
	took     time.Duration // by the successes before the first fault, together
	served   int           // number of these
	waiting  map[histories.Process]histories.Op
	relieved map[histories.Process]string // the node of each relieved request in flight
	began    map[lane]histories.Time      // the start of its latest request
	next     histories.Time
}

// A lane has the reads or the writes of a node.
type lane struct {
	node     string
	readOnly bool
}

func laneOf(op histories.Op) lane { return lane{op.Node, gen.ReadOnly(op)} }

// New returns a Watch that spreads the reliefs of a node over a period, so that the last one comes just before its end.
func New(period time.Duration) *Watch {
	return &Watch{
		wait:    max(waitMin, period*5/6/PerNode),
		waiting: map[histories.Process]histories.Op{}, relieved: map[histories.Process]string{}, began: map[lane]histories.Time{},
	}
}

// Note takes the next invocation or completion of the load or of a fault.
func (w *Watch) Note(ev histories.Op) {
	switch {
	case w == nil, ev.Final:
	case !ev.Process.Client():
		if !w.faulted && w.served > 0 {
			w.wait = max(w.wait, slowFactor*w.took/time.Duration(w.served))
		}
		w.faulted = true
	case ev.Type == histories.Invoke:
		w.waiting[ev.Process], w.began[laneOf(ev)] = ev, ev.Time
	default:
		if !w.faulted && ev.Type == histories.OK {
			w.took, w.served = w.took+(ev.Time-w.waiting[ev.Process].Time).Duration(), w.served+1
		}
		delete(w.waiting, ev.Process)
		delete(w.relieved, ev.Process)
	}
}

// Relieve returns the invocations of the requests that are relieved from now on. From the first fault on, that is one
// request in each lane in which none has begun for a while.
func (w *Watch) Relieve(now histories.Time) (due []histories.Op) {
	if next := w.Next(); next == 0 || now < next {
		return nil
	}
	w.next = now.Add(w.wait / looks)
	atNode := map[string]int{}
	for _, node := range w.relieved { // the order makes no difference
		atNode[node]++
	}
	for _, p := range slices.Sorted(maps.Keys(w.waiting)) {
		if op := w.waiting[p]; now >= w.began[laneOf(op)].Add(w.wait) && atNode[op.Node] < PerNode {
			due, w.relieved[p], w.began[laneOf(op)] = append(due, op), op.Node, now
			atNode[op.Node]++
			delete(w.waiting, p)
		}
	}
	return due
}

// Next returns the time from which Relieve may have a result, or 0 if it has none before the next event.
func (w *Watch) Next() histories.Time {
	if w == nil || !w.faulted || len(w.waiting) == 0 {
		return 0
	}
	return max(1, w.next)
}

// Relieved reports whether the request in flight of process p has been relieved.
func (w *Watch) Relieved(p histories.Process) bool { return w != nil && w.relieved[p] != "" }

// Pending reports whether some relieved request is in flight.
func (w *Watch) Pending() bool { return w != nil && len(w.relieved) > 0 }
