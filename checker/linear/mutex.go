package linear

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/torture-harness/torture/checker/internal/spread"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// Mutex returns the model of a lock, initially free: acquire and release. Any process
// may release it, as in Knossos, Jepsen's checker. With OwnerMutex only the holder may.
func Mutex() Model[bool, ObjectCall] { return mutexFrom(false) }

// mutexFrom returns the model of a mutex that is initially held, or free.
func mutexFrom(held bool) Model[bool, ObjectCall] {
	var taken int64
	if held {
		taken = 1
	}
	return Model[bool, ObjectCall]{
		Name:     "mutex",
		Init:     held,
		stalled:  spread.Locks(1 - taken),
		Decode:   decodeObject("mutex", "acquire", "release"),
		Step:     func(held bool, c ObjectCall) (bool, bool) { return !held, held == (c.f == "release") },
		Describe: ObjectCall.String,
		DescribeState: func(held bool) string {
			if held {
				return "held"
			}
			return "free"
		},
		guessInit: func([]span[ObjectCall]) json.RawMessage { return json.RawMessage("true") },
		withInit: func(init json.RawMessage) (Model[bool, ObjectCall], error) {
			if s := jsontext.Text(init); s != "true" && s != "false" && s != "null" {
				return mutexFrom(held), fmt.Errorf("init %s: want true if the mutex is initially held, else false", init)
			}
			return mutexFrom(jsontext.Text(init) == "true"), nil
		},
		fast: func(part []span[ObjectCall]) (decision, bool) { return decidePermits(part, taken, 1, mutexWords), true },
	}
}

func declareMutex() NamedModel {
	return NamedModel{Name: "mutex", Doc: "acquire, and release by any process", Example: "--option init=true", checker: modelByName(Mutex)}
}

// Semaphore returns the model of a semaphore whose permits are initially free: acquire and
// release, of one permit each. Any process may release a permit that is taken. The state is
// the number of taken permits. Semaphore panics if permits is less than 1.
func Semaphore(permits int) Model[int64, ObjectCall] {
	if permits < 1 {
		panic("linear: a semaphore needs at least one permit")
	}
	return semaphoreFrom(0, int64(permits))
}

// semaphoreFrom returns the model of a semaphore of which some permits are initially taken.
func semaphoreFrom(taken, permits int64) Model[int64, ObjectCall] {
	words := permitWords{"a permit", "none was free", "none was taken"}
	return Model[int64, ObjectCall]{
		Name:    "semaphore",
		Init:    taken,
		stalled: spread.Locks(permits - taken),
		Decode:  decodeObject("semaphore", "acquire", "release"),
		Step: func(n int64, c ObjectCall) (int64, bool) {
			if c.f == "acquire" {
				return n + 1, n < permits
			}
			return n - 1, n > 0
		},
		Describe:      ObjectCall.String,
		DescribeState: func(n int64) string { return fmt.Sprintf("%d of %d taken", n, permits) },
		withInit: func(init json.RawMessage) (Model[int64, ObjectCall], error) {
			n, ok := jsontext.Integer(init)
			if !ok || n < 0 || n > permits {
				return semaphoreFrom(taken, permits), fmt.Errorf("init %s: want the number of permits that are initially taken, from 0 to %d", init, permits)
			}
			return semaphoreFrom(n, permits), nil
		},
		fast: func(part []span[ObjectCall]) (decision, bool) {
			return decidePermits(part, taken, permits, words), true
		},
	}
}

func declareSemaphore(permits int) NamedModel {
	return NamedModel{
		Name:    "semaphore",
		Doc:     "acquire, and release by any process; of as many permits as the option says, by default 1",
		Example: "--option permits=3",
		checker: modelByName(func() Model[int64, ObjectCall] { return Semaphore(permits) }),
	}
}

// permitWords are the words in which a violation speaks of a mutex or semaphore.
type permitWords struct{ object, full, free string }

var mutexWords = permitWords{"the mutex", "it was held", "it was free"}

// decidePermits decides a semaphore without owners, with any unknown outcomes.
//
// Intervals in which a process surely holds a permit would not do. Another process may
// release the permit, and a release may need an acquire of unknown outcome.
func decidePermits(part []span[ObjectCall], taken, permits int64, words permitWords) decision {
	g := gauge{init: taken, top: permits, moves: make([]gaugeCall, len(part))}
	for i := range part {
		if g.moves[i] = (gaugeCall{begin: part[i].begin, end: part[i].end, by: +1}); part[i].call.f == "release" {
			g.moves[i].by = -1
		}
	}
	s := g.run()
	if s.stuck == noCall {
		return decision{order: s.order}
	}
	f, needs, state := part[s.stuck].call.f, "release", words.full
	if f == "release" {
		needs, state = "acquire", words.free
	}
	why := fmt.Sprintf("%s %sd %s although %s: ", caller(part[s.stuck]), f, words.object, state)
	if len(s.shifts) == 0 {
		return violation(fmt.Sprintf("%sno %s had begun, except any that failed", why, needs), s.stuck)
	}
	recent := g.recent(s)
	last := recent[len(recent)-1].call
	if len(recent) > proofCallsMax { // as many calls like the stuck one suffice as lead to the limit
		recent = slices.DeleteFunc(slices.Clone(recent), func(c shift) bool { return part[c.call].call.f != f })
		recent = recent[len(recent)-int(max(s.level-taken, taken-s.level)):]
	}
	calls := append(append([]int{s.stuck}, shifted(recent)...), last)
	if permits == 1 {
		why += fmt.Sprintf("%s had %sd it", caller(part[last]), f)
	} else {
		why += fmt.Sprintf("%s had %sd the last of %d", caller(part[last]), f, permits)
	}
	if g.spent(s) {
		return violation(fmt.Sprintf("%s, and each %s that could come between them is needed for an earlier %s", why, needs, f), calls...)
	}
	return violation(fmt.Sprintf("%s, and no %s came between them", why, needs), calls...)
}
