package explore

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/internal/base/fingerprint"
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
	traces   map[uint64]struct{} // hashes of the histories of all states; among 10⁷, a collision skips one with a chance of 3 in a million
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
	return len(s.traces) > had
}

// submit passes a job to the judges. After an error, states may be wrong, and it passes none.
func (s *search) submit(j job) {
	if s.err != nil {
		return
	}
	for n := range s.ids {
		j.machines[n] = s.machines[j.state.machines[n]]
	}
	s.progress.Healed += bit(j.heal)
	s.progress.Histories += bit(!j.heal)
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

// report passes the progress to the caller's function now and then.
func (s *search) report() {
	if s.reports++; s.reports%64 == 0 && s.Progress != nil && time.Since(s.reported) > 250*time.Millisecond {
		s.reported = time.Now()
		s.Progress(s.progress)
	}
}
