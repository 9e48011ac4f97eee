package explore

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/internal/fingerprint"
	"github.com/torture-harness/torture/nemesis"
)

// A search visits the states of a cluster breadth first. One goroutine does so, which makes
// the order the same in each run. Others only judge histories.
type search struct {
	*world
	Options
	timed  [NodesMax]bool // the node has a clock
	mortal [NodesMax]bool // it may crash
	common bool           // all nodes have the same clock
	power  bool           // a crash can be a power loss

	hasher       fingerprint.Hasher
	machines     []*machine // by id, as are outcomeByID, messages and inboxes
	machineByKey map[digest]*machine
	live         [NodesMax]live
	outcomeByID  []*outcome
	openings     map[*outcome][]step
	menus        map[[2]int][]gen.Op // by node and number of its earlier calls

	messages   []*message
	messageIDs map[string]uint32
	inboxes    []*inbox
	inboxByKey map[string]*inbox
	unions     map[uint64]uint32 // by the ids of two inboxes
	sites      map[uint64]*site  // by the ids of a machine and an inbox

	visited  visited
	level    uint32              // index of the first state of the level that is being filled
	traces   map[uint64]struct{} // hashes of the histories that were submitted to the judges
	unhealed [][]uint32          // for each level, the states that differ in more than their messages
	judges   *judges

	progress Progress
	gaps     []string // reasons why the search is not exhaustive
	drawn    bool     // a node has made a random draw
	err      error

	reports  int       // calls of report
	reported time.Time // when it last called Options.Progress

	// These only save allocations.
	next    state
	scratch []byte
	moves   []*outcome
}

// A reduction leaves out states without losing a history.
type reduction uint8

const (
	commuting    reduction = 1 << iota // see trace
	echoing                            // see search.echo
	subsuming                          // see search.visit
	fewerCrashes                       // see search.crashMatters
)

func newSearch(w *world, o Options, timed [NodesMax]bool) *search {
	m := w.Manifest
	s := &search{
		world: w, Options: o, timed: timed, common: w.Target.Exploration.Clocked(m.Flags),
		power:        survives(w.Target, m.Workload, m.Flags, nemesis.Power),
		hasher:       fingerprint.Hasher{Opaque: w.Target.Exploration.Opaque, Strict: true},
		machineByKey: map[digest]*machine{}, outcomeByID: []*outcome{{}}, openings: map[*outcome][]step{}, menus: map[[2]int][]gen.Op{},
		messageIDs: map[string]uint32{}, inboxByKey: map[string]*inbox{}, unions: map[uint64]uint32{}, sites: map[uint64]*site{},
		traces: map[uint64]struct{}{},
	}
	for n := range w.ids {
		s.timed[n], s.mortal[n] = s.timed[n] || s.common, o.aims(w.Cast[n])
		if s.timed[n] {
			s.gap("time passed only from one timer to the next")
		}
	}
	return s
}

// stop ends the search with an error. The first one counts.
func (s *search) stop(err error) {
	if s.err == nil {
		s.err = err
	}
}

// gap notes a reason why the search does not cover all executions within its bounds.
func (s *search) gap(format string, args ...any) {
	if len(args) > 0 {
		format = fmt.Sprintf(format, args...)
	}
	if !slices.Contains(s.gaps, format) {
		s.gaps = append(s.gaps, format)
	}
}

// healingLag is the number of levels by which healing follows the search. Healing a state
// takes hundreds of steps, and a violation that needs none of them is easier to read.
const healingLag = 3

// run searches until a violation, the last state, Options.Depth or the end of ctx. It reports
// whether it has visited and healed all states.
func (s *search) run(ctx context.Context) (complete bool) {
	going := func() bool { return s.err == nil && !s.judges.ended() && ctx.Err() == nil }
	s.unhealed = [][]uint32{nil}
	first, later := s.open()
	s.enter(first)
	from := uint32(0) // first state of the last full level
	for depth := 1; ; depth++ {
		end := s.visited.len
		if from == end && later == nil || s.Depth > 0 && depth > s.Depth {
			return s.healUpTo(len(s.unhealed)-1, going) && from == end
		}
		s.level, s.unhealed = end, append(s.unhealed, nil)
		s.enter(later)
		for crashes := range s.Faults + 1 { // of equally short violations, one with the fewest crashes comes first
			for i := from; i < end; i++ {
				if !going() {
					return false
				}
				if int(s.visited.at(i).crashes) == crashes {
					s.expand(i)
					s.report()
				}
			}
		}
		from, later = end, nil
		if s.visited.len > end {
			s.progress.Depth = depth
		}
		if !s.healUpTo(depth-healingLag, going) {
			return false
		}
	}
}

// expand visits all states that follow the one with index i.
func (s *search) expand(i uint32) {
	var path []*outcome
	s.successors(s.visited.at(i), func(t *state, e event) {
		if t.parent, t.by = i, 0; e.outcome != nil {
			t.by = e.outcome.id
		}
		if s.arrive(t) && (s.observe != nil || e.outcome.mayViolate()) {
			if path == nil {
				path = s.pathTo(i)
			}
			s.submit(job{state: *t, path: path, last: e.outcome})
		}
	})
}

// arrive visits t, and reports whether its history is new.
func (s *search) arrive(t *state) (news bool) {
	added, first := s.visit(t)
	s.progress.States += bit(added)
	if !first {
		return false
	}
	if level := &s.unhealed[len(s.unhealed)-1]; !s.neverHeal {
		*level = append(*level, s.visited.len-1)
	}
	had := len(s.traces)
	s.traces[t.hash] = struct{}{}
	s.progress.Histories = len(s.traces)
	return len(s.traces) > had
}

func (s *search) submit(j job) {
	if s.err != nil {
		return
	}
	for n := range s.ids {
		j.machines[n] = s.machines[j.state.machines[n]]
	}
	j.progress = s.progress
	s.judges.submit(j)
}

// healUpTo submits the endings of all states up to a level that have none yet. It returns
// false if the search ends before.
func (s *search) healUpTo(level int, going func() bool) bool {
	for l := range max(0, level+1) {
		slices.SortStableFunc(s.unhealed[l], func(a, b uint32) int { return cmp.Compare(s.visited.at(a).crashes, s.visited.at(b).crashes) })
		for _, i := range s.unhealed[l] {
			if !going() {
				return false
			}
			s.progress.Healed++
			s.submit(job{state: *s.visited.at(i), path: s.pathTo(i), heal: true})
			s.report()
		}
		if s.unhealed[l] != nil {
			s.unhealed[l], s.progress.HealedDepth = nil, l
		}
	}
	return going()
}

// pathTo returns the outcomes that lead to the state with index i, the first one first.
func (s *search) pathTo(i uint32) []*outcome {
	path := make([]*outcome, 0, len(s.unhealed))
	for i != opened {
		t := s.visited.at(i)
		path, i = append(path, s.outcomeByID[t.by]), t.parent
	}
	slices.Reverse(path)
	return path
}

// An event leads from one state to the next: time passes for some nodes, or a node takes a
// step, or both in this order.
type event struct {
	outcome *outcome
	waits   nodeSet
	until   time.Duration
}

// successors yields each state that follows from by one event. The state is valid during the
// call only.
func (s *search) successors(from *state, yield func(*state, event)) {
	all := func(outcomes []*outcome) {
		for _, o := range outcomes {
			s.apply(from, 0, event{outcome: o}, yield)
		}
	}
	for n := range s.ids {
		m := s.machines[from.machines[n]]
		if !m.up {
			if !m.panicked {
				all(s.outcomes(m, input{kind: start}))
			}
			continue
		}
		if int(from.calls) < s.Ops {
			for i := range s.menu(m) {
				all(s.outcomes(m, input{request, uint32(i)}))
			}
		}
		all(s.site(from, n).moves)
		if s.timed[n] && !s.common {
			s.passTime(from, 1<<n, yield)
		}
		if int(from.crashes) < s.Faults && s.mortal[n] {
			all(s.outcomes(m, input{kind: crash}))
		}
	}
	if s.common {
		s.passTime(from, s.all(), yield)
	}
}

func (s *search) all() nodeSet { return 1<<len(s.ids) - 1 }

// apply yields the state after the outcome of e, unless it has too many crashes. changed has
// the nodes of from whose echoes are still missing.
func (s *search) apply(from *state, changed nodeSet, e event, yield func(*state, event)) {
	o := e.outcome
	if o.step.crash != nil && int(from.crashes) == s.Faults {
		return
	}
	s.next = *from
	s.echo(&s.next, changed|s.take(&s.next, o))
	yield(&s.next, e)
}

// take changes t by an outcome, and returns the nodes whose machine or inbox is new.
func (s *search) take(t *state, o *outcome) nodeSet {
	t.machines[o.step.node] = o.to.id
	t.calls += uint8(bit(o.step.kind == request))
	t.crashes += uint8(bit(o.step.crash != nil))
	t.extend(o.marks)
	return s.send(t, o.sends) | 1<<o.step.node
}

// menu returns the operations that clients can request of m. A value shows the node and the
// number of the call, as 21 for the first call at n2. So it does not depend on calls elsewhere.
func (s *search) menu(m *machine) []gen.Op {
	key := [2]int{m.node, m.calls}
	ops, known := s.menus[key]
	if !known {
		ops = s.Trial.Workload.Menu(s.Params(), s.Trial.Nodes[m.node], 10*(m.node+1)+m.calls+1)
		s.menus[key] = ops
	}
	return ops
}

// report passes the progress to the caller's function now and then.
func (s *search) report() {
	if s.reports++; s.reports%64 == 0 && s.Progress != nil && time.Since(s.reported) > 250*time.Millisecond {
		s.reported = time.Now()
		s.Progress(s.progress)
	}
}
