package linear

import (
	"encoding/json"
	"fmt"
	"math"
	"strconv"

	"github.com/torture-harness/torture/checker/internal/spread"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// OwnerMutex returns the model of a lock, initially free: acquire and release. Only the
// process that holds the lock can release it. The state is 0 if the lock is free, and 1
// + the holder otherwise.
func OwnerMutex() Model[int, ObjectCall] { return ownedLock("owner-mutex", false, 0) }

func declareOwnerMutex() NamedModel {
	return NamedModel{
		Name:    "owner-mutex",
		Doc:     "acquire, and release by the holder only",
		Example: "--option init=3",
		checker: modelByName(OwnerMutex),
	}
}

// ReentrantMutex returns the model of a lock that its holder may acquire again. It is free
// once the holder has released it as often. The state is that of OwnerMutex, plus 2³² for
// each further acquire.
func ReentrantMutex() Model[int, ObjectCall] { return ownedLock("reentrant-mutex", true, 0) }

func declareReentrantMutex() NamedModel {
	return NamedModel{
		Name:    "reentrant-mutex",
		Doc:     "acquire, also by the holder, and as many times release by the holder",
		Example: "--option init=3",
		checker: modelByName(ReentrantMutex),
	}
}

// reentry is what a further acquire by the holder adds to the state of a lock.
const reentry = 1 << 32

// ownedLock returns the model of a lock with an owner, in the state init.
func ownedLock(name string, reentrant bool, init int) Model[int, ObjectCall] {
	decode := decodeObject(name, "acquire", "release")
	m := Model[int, ObjectCall]{
		Name:    name,
		Init:    init,
		stalled: spread.Locks(int64(1 - min(init, 1))),
		Decode: func(c histories.Call) (ObjectCall, error) {
			o, err := decode(c)
			o.process = c.Invoke.Process
			return o, err
		},
		Step: func(s int, c ObjectCall) (int, bool) {
			holds := s%reentry == int(c.process)+1
			switch {
			case c.f == "release" && s < reentry:
				return 0, holds
			case c.f == "release":
				return s - reentry, holds
			case s == 0:
				return int(c.process) + 1, true
			}
			return s + reentry, holds && reentrant
		},
		Describe: ObjectCall.String,
		DescribeState: func(s int) string {
			switch {
			case s == 0:
				return "free"
			case s < reentry:
				return fmt.Sprintf("held by process %d", s-1)
			}
			return fmt.Sprintf("held %d times by process %d", s/reentry+1, s%reentry-1)
		},
		guessInit: func(part []span[ObjectCall]) json.RawMessage {
			for _, s := range part {
				if s.call.f == "release" {
					return json.RawMessage(strconv.Itoa(int(s.call.process)))
				}
			}
			return nil
		},
		withInit: func(raw json.RawMessage) (Model[int, ObjectCall], error) {
			if jsontext.Null(raw) {
				return ownedLock(name, reentrant, 0), nil
			}
			n, ok := jsontext.Integer(raw)
			if !ok || n < 0 || n >= math.MaxInt32 {
				return ownedLock(name, reentrant, init), fmt.Errorf("init %s: want the number of the process that initially holds the mutex, or null", raw)
			}
			return ownedLock(name, reentrant, int(n)+1), nil
		},
	}
	m.fast = func(part []span[ObjectCall]) (decision, bool) { return decideHolds(m, part) }
	return m
}

// decideHolds decides a lock with an owner in O(n log n) time. Each hold is as short as it can
// be: an acquire takes effect as it ends, and a release as it begins. An acquire of unknown
// outcome never does.
//
// fits is false if a process goes on after a call of unknown outcome. That call may then take
// effect after later calls of its process.
func decideHolds(m Model[int, ObjectCall], part []span[ObjectCall]) (d decision, fits bool) {
	crashed := map[histories.Process]bool{}
	for i := range part {
		if crashed[part[i].process] {
			return d, false
		}
		if part[i].open() {
			crashed[part[i].process] = true
		}
	}
	state := m.Init
	acquired, opened := noCall, noCall     // the start of the current hold, and the end of the initial one
	held := map[histories.Process][2]int{} // start and end of the last hold of each process
	for _, k := range sortedBy(len(part), func(i int) (int, bool) {
		if part[i].call.f == "release" {
			return part[i].begin, true
		}
		return part[i].end, !part[i].open()
	}) {
		i, s := int(k), &part[k]
		next, ok := m.Step(state, s.call)
		switch {
		case ok:
			if state == 0 {
				acquired = i
			}
			if next == 0 {
				if held[s.process] = [2]int{acquired, i}; acquired == noCall {
					opened = i
				}
			}
			state, d.order = next, append(d.order, k)
		case s.open():
		case s.call.f == "acquire" && acquired == noCall:
			return violation(fmt.Sprintf("%s acquired the mutex although process %d held it from the start and had not released it", caller(*s), state%reentry-1), i), true
		case s.call.f == "acquire":
			return violation(fmt.Sprintf("%s acquired the mutex although it was held: %s had acquired it, and that process had not released it", caller(*s), caller(part[acquired])), i, acquired, opened), true
		default:
			why := caller(*s) + " released the mutex although that process did not hold it: "
			if last, ok := held[s.process]; ok {
				return violation(fmt.Sprintf("%sop %d had ended its last hold", why, part[last[1]].op()), i, last[0], last[1], opened), true
			}
			return violation(why+"it had never acquired it", i), true
		}
	}
	return d, true
}
