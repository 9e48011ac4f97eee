package run

import (
	"slices"
	"time"

	"github.com/torture-harness/torture/checker"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/catchup"
	"github.com/torture-harness/torture/internal/histories/timeline"
)

// premises are the properties of a whole run on which checkers may rely. A part of the schedule
// that lacks one can fail with correct nodes too, so shrinking keeps them.
type premises struct {
	recovery time.Duration // the run's time for recovery
	planned  time.Duration // least pause before the final operations in a schedule
	observed time.Duration // the same in a history, where earlier operations can delay later ones
	clients  bool          // the run has operations of clients
	overdue  time.Duration // the pause before the first read that is overdue, or 0
	setUp    []request     // see setUpOf
	closing  []request     // final operations that may change the state, such as a flush or a drain
}

// A request identifies an operation of a client, apart from its time and process.
type request struct {
	node, f, key, value string
	final               bool
}

func requestOf(op histories.Op) request {
	return request{op.Node, op.F, string(op.Key), string(op.Value), op.Final}
}

func byClient(op histories.Op) bool { return op.Process.Client() }

func isFinal(op histories.Op) bool { return op.Final }

// premisesOf returns the premises of a whole schedule and its history.
func premisesOf(whole *Shrunk) premises {
	recovery := whole.Manifest.Recovery
	p := premises{recovery: recovery, clients: whole.Ops > 0, setUp: setUpOf(whole.Script)}
	p.planned, p.overdue = min(recovery, plannedPause(whole.Script)), pauseBefore(whole.Script, catchup.Late)
	// Cures and answers take a little more or less time in each try.
	p.observed = min(recovery, observedPause(whole.History)) * 9 / 10
	for _, op := range whole.Script {
		if op.Final && !gen.ReadOnly(op) && !slices.Contains(p.closing, requestOf(op)) {
			p.closing = append(p.closing, requestOf(op))
		}
	}
	return p
}

// setUpOf returns the operations with which a workload prepares its load, such as the opening of
// accounts. They come first, their names never recur, and they are at most a tenth of the load.
func setUpOf(script []histories.Op) (setUp []request) {
	var load []request
	last := map[string]int{} // by name, the position in load
	for _, op := range script {
		if byClient(op) && !op.Final {
			last[op.F] = len(load)
			load = append(load, requestOf(op))
		}
	}
	end := 0
	for i, r := range load[:len(load)/10] {
		if end = max(end, last[r.f]); end == i {
			setUp = load[:i+1]
		}
	}
	return setUp
}

// allow reports whether script has the operations and the pause that the premises demand.
func (p premises) allow(script []histories.Op) bool {
	if slices.ContainsFunc(script, isFinal) && (plannedPause(script) < p.planned || !hasAll(script, p.closing)) {
		return false
	}
	if slices.ContainsFunc(script, catchup.Late) && pauseBefore(script, catchup.Late) < p.overdue {
		return false
	}
	return hasAll(script, p.setUp)
}

// holdIn reports whether the nodes had their time for recovery before checkers judge the final state
// of h. If h has no clients, checkers take its end for the final state.
func (p premises) holdIn(h histories.History) bool {
	end := checker.EndingOf(h)
	if end.From < h.Len() {
		return observedPause(h) >= p.observed
	}
	if !end.Judged || !p.clients {
		return true
	}
	_, healed := timeline.Of(h).Healed()
	return healed && observedPause(h) >= p.recovery
}

func hasAll(script []histories.Op, wanted []request) bool {
	if len(wanted) == 0 {
		return true
	}
	has := map[request]bool{}
	for _, op := range script {
		has[requestOf(op)] = true
	}
	return !slices.ContainsFunc(wanted, func(r request) bool { return !has[r] })
}

// plannedPause returns the pause before the first final operation of script, or 0 if it has none.
func plannedPause(script []histories.Op) time.Duration { return pauseBefore(script, isFinal) }

// pauseBefore returns the time from the last operation of the load or of a fault to the first one that matches, or 0 if none does.
func pauseBefore(script []histories.Op, matches func(histories.Op) bool) time.Duration {
	before := histories.Time(0)
	for _, op := range script {
		if matches(op) {
			return (op.Time - before).Duration()
		}
		if !op.Final {
			before = op.Time
		}
	}
	return 0
}

// observedPause returns the time from the last event of the load or of a fault to the first final
// operation of h. Without one, it returns the time to the end of h.
func observedPause(h histories.History) time.Duration {
	if h.Len() == 0 {
		return 0
	}
	busy := histories.Time(0)
	for i := range h.Len() {
		if p := h.Process(i); p.Nemesis() || p.Client() && !h.Final(i) {
			busy = h.Time(i)
		}
	}
	return (h.Time(min(checker.EndingOf(h).From, h.Len()-1)) - busy).Duration()
}
