package docker

import (
	"cmp"
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/docker/internal/filename"
	"github.com/torture-harness/torture/docker/internal/volatile"
	"github.com/torture-harness/torture/internal/histories/crashpoint"
	"github.com/torture-harness/torture/nemesis"
)

const (
	// A fault waits for its crash point for waitGaps times the usual time between two calls at that
	// point, but from pointWaitMin to pointWaitMax. The minimum covers an election.
	waitGaps                   = 4
	pointWaitMin, pointWaitMax = 3 * time.Second, 10 * time.Second
	// surveyMin is the time for which the calls of victims are counted before the first choice.
	// surveyMax is the time for which they are counted before points get a further turn.
	surveyMin, surveyMax = 2 * time.Second, 4 * time.Second
)

// pointTurns chooses the crash points of a run. It is not safe for concurrent use.
type pointTurns struct {
	seed   uint64
	seen   map[volatile.Site]bool
	turns  map[pointTurn]int    // how often each was chosen
	rounds map[nemesis.Kind]int // rounds of turns that have ended
	waited time.Duration        // by all faults together
	missed bool                 // the latest fault has waited for its point in vain

	activities   map[string]activity        // by the value of Trigger.During
	begun, ended int                        // commands so far, at any node
	idle         map[string]volatile.Census // by node, a census since which no command has run
}

// A pointTurn is a crash point for one kind of fault. A kill there says nothing about a power loss.
type pointTurn struct {
	kind nemesis.Kind
	volatile.Point
}

func newPointTurns(seed uint64) *pointTurns {
	return &pointTurns{seed: seed, seen: map[volatile.Site]bool{}, turns: map[pointTurn]int{}, rounds: map[nemesis.Kind]int{}, activities: map[string]activity{}, idle: map[string]volatile.Census{}}
}

// note adds the sites of a census to those that were seen.
func (t *pointTurns) note(c volatile.Census) {
	for _, s := range c.Sites {
		t.seen[s.Site] = true
	}
	for _, s := range c.Restarts {
		t.activity(crashpoint.Start).calls[s.Site] = s.Calls
	}
	for _, s := range c.First {
		t.activity(crashpoint.FirstStart).calls[s.Site] = s.Calls
	}
}

// points returns the number of crash points that were seen.
func (t *pointTurns) points() int { return 2 * len(t.seen) }

// survey returns how long f should let its victims serve before next chooses its point. Nodes that
// crash in quick succession would never show their rare points. So the census must cover a fifth of the
// run, and each round of turns ends with a longer wait.
func (t *pointTurns) survey(f nemesis.Fault, victims []volatile.Census, elapsed time.Duration) time.Duration {
	if namesPoint(*f.Params.Trigger) || f.Params.Trigger.During != "" {
		return 0
	}
	if round := t.round(f, victims); round > t.rounds[f.Kind] {
		t.rounds[f.Kind] = round
		return surveyMax
	}
	var covered time.Duration
	for _, c := range victims {
		covered = max(covered, c.For)
	}
	return min(max(0, max(surveyMin, elapsed/5)-covered), surveyMin)
}

// round returns the number of turns that all points of f have had.
func (t *pointTurns) round(f nemesis.Fault, victims []volatile.Census) int {
	var turns []int
	for _, p := range allowed(*f.Params.Trigger, gapsOf(t.sitesFor("", victims))) {
		turns = append(turns, t.turns[pointTurn{f.Kind, p}])
	}
	if turns == nil {
		return 0
	}
	return slices.Min(turns)
}

// namesPoint reports whether a trigger names one point, so that no turns are taken.
func namesPoint(t nemesis.Trigger) bool { return t.Call != "" && t.File != "" && t.Side != "" }

// next returns the crash point of f, and the longest wait for it. victims has the census of each
// victim, and elapsed is the time since the run began.
//
// Of the points that the trigger allows, it takes the one that has had the fewest turns. A rare
// point is put off while the faults would spend more than half of the run waiting. After a miss, only
// the busiest points are taken: a burst of calls, as at a new connection, can make many others look frequent.
func (t *pointTurns) next(f nemesis.Fault, victims []volatile.Census, elapsed time.Duration) (volatile.Point, time.Duration) {
	trigger, gaps := *f.Params.Trigger, gapsOf(t.sitesFor(f.Params.Trigger.During, victims))
	limit := func(gap time.Duration) time.Duration {
		return cmp.Or(time.Duration(trigger.Within), min(max(waitGaps*gap, pointWaitMin), pointWaitMax).Round(100*time.Millisecond))
	}
	named := volatile.Point{Site: volatile.Site{Call: trigger.Call, File: trigger.File}, After: trigger.Side == "after"}
	candidates := allowed(trigger, gaps)
	if namesPoint(trigger) || len(candidates) == 0 {
		if trigger.Call == "" && trigger.File == "" {
			return named, limit(0) // the victims may never write
		}
		return named, limit(pointWaitMax)
	}
	if t.missed && trigger.During == "" {
		busiest := slices.MinFunc(candidates, func(a, b volatile.Point) int { return cmp.Compare(gaps[a.Site], gaps[b.Site]) })
		candidates = slices.DeleteFunc(candidates, func(p volatile.Point) bool { return gaps[p.Site] > 2*gaps[busiest.Site] })
	}
	// 0: the run can afford to wait for p; otherwise the usual wait, so that the least rare point goes first
	expense := func(p volatile.Point) time.Duration {
		if gap := min(gaps[p.Site], pointWaitMax); gap > pointWaitMin/waitGaps && t.waited+gap > pointWaitMin+elapsed/2 {
			return gap
		}
		return 0
	}
	p := slices.MinFunc(candidates, func(a, b volatile.Point) int {
		return cmp.Or(
			cmp.Compare(expense(a), expense(b)),
			cmp.Compare(t.turns[pointTurn{f.Kind, a}], t.turns[pointTurn{f.Kind, b}]),
			cmp.Compare(rank(f.Kind, a, gaps), rank(f.Kind, b, gaps)),
			cmp.Compare(t.lot(a), t.lot(b)))
	})
	t.turns[pointTurn{f.Kind, p}]++
	return p, limit(gaps[p.Site])
}

// giveBack returns the turn of p, if next has given it one. Another fault has cut the wait short.
func (t *pointTurns) giveBack(k nemesis.Kind, p volatile.Point) {
	turn := pointTurn{k, p}
	t.turns[turn] = max(0, t.turns[turn]-1)
}

// gapsOf returns the mean time between two calls at each site, at the victim that gets there most often.
// Replicas make their calls at about the same times, so their rates do not add up.
func gapsOf(victims []volatile.Census) map[volatile.Site]time.Duration {
	gaps := map[volatile.Site]time.Duration{}
	for _, c := range victims {
		for _, s := range c.Sites {
			if gap, ok := gaps[s.Site]; !ok || c.For/time.Duration(s.Calls) < gap {
				gaps[s.Site] = c.For / time.Duration(s.Calls)
			}
		}
	}
	return gaps
}

// allowed returns the crash points at the sites of gaps that agree with the trigger.
func allowed(trigger nemesis.Trigger, gaps map[volatile.Site]time.Duration) (all []volatile.Point) {
	for s := range gaps { // next orders them
		if trigger.Call != "" && trigger.Call != s.Call || !filename.Matches(trigger.File, s.File) {
			continue
		}
		for _, p := range []volatile.Point{{Site: s}, {Site: s, After: true}} {
			if trigger.Side == "" || trigger.Side == sideOf(p) {
				all = append(all, p)
			}
		}
	}
	return all
}

func sideOf(p volatile.Point) string {
	if p.After {
		return "after"
	}
	return "before"
}

// temporary matches the kinds of files that a recovery usually ignores.
var temporary = regexp.MustCompile(`(?i)(^|[^a-z])(tmp|temp)([^a-z]|$)`)

// rank orders the points that have had equally many turns, the lowest first. A short run has fewer
// crashes than points, and many points leave the same files as their neighbours.
// A power loss prefers the points before a file's sync and after a rename, then those before a directory's sync
// and after an unlink. A kill prefers those before a write or a rename and after an unlink, and takes syncs last.
// Writes and syncs of temporary files never rank first.
func rank(k nemesis.Kind, p volatile.Point, gaps map[volatile.Site]time.Duration) int {
	const first, second, third, last = 0, 1, 2, 3
	write, sync := p.Call == volatile.Write, p.Call == volatile.Sync
	inUse := !temporary.MatchString(p.File) && !strings.HasSuffix(p.File, "/")
	if k == nemesis.Power {
		switch {
		case sync && !p.After && inUse, p.Call == volatile.Rename && p.After: // recovery may need unsynced data
			return first
		case sync && !p.After, p.Call == volatile.Unlink && p.After:
			return second
		}
		return third
	}
	// The busiest file is usually a log, which a recovery expects to end anywhere.
	busiest := true
	for s, gap := range gaps {
		busiest = busiest && (s.Call != volatile.Write || gap >= gaps[p.Site])
	}
	switch {
	case sync: // changes nothing that the next process could see
		return last
	case write && !p.After && inUse && !busiest: // the file may just have been created or truncated
		return first
	case p.Call == volatile.Unlink && p.After, p.Call == volatile.Rename && !p.After: // old files may be gone, and new ones not yet in use
		return first
	case p.Call == volatile.Rename, write && inUse:
		return second
	}
	return third
}

// lot orders the points at random, and differently for each seed.
func (t *pointTurns) lot(p volatile.Point) uint64 {
	h := fnv.New64a()
	fmt.Fprint(h, p)
	return rand.NewPCG(t.seed, h.Sum64()).Uint64()
}
