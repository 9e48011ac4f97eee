package linear

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
)

// specCall is a call on an object whose state is a list of numbers.
type specCall struct {
	f       string
	arg     int
	process int
	result  string // value of the completion
	silent  bool   // the completion repeats arg, and hides the result
	outcome histories.Type
	final   bool
}

// specEffect is a state that a call may lead to, with the value that it then returns.
type specEffect struct {
	state  []int
	result string
}

// objectSpec defines an object independently of its model. It drives the random histories and
// the oracle.
type objectSpec struct {
	name    string
	options string // of the checker, as members of a JSON object
	init    []int
	fs      []string                               // operations, each as often as it shall occur
	arg     func(r *rand.Rand, nth int) int        // nil if calls have no argument
	effects func(s []int, c specCall) []specEffect // none if the call must fail
	silent  int                                    // percentage of updates whose completion hides the result
	lost    int                                    // percentage of takes and releases of unknown outcome, beside those among all calls
	fast    int                                    // least percentage of histories that need no search
}

func distinctArg(_ *rand.Rand, nth int) int { return nth }

func argBelow(n int) func(*rand.Rand, int) int {
	return func(r *rand.Rand, _ int) int { return r.IntN(n) }
}

func jsonOf(v any) string {
	b, _ := json.Marshal(v)
	return string(b)
}

func plus(s []int, v int) []int  { return append(slices.Clone(s), v) }
func minus(s []int, i int) []int { return slices.Delete(slices.Clone(s), i, i+1) }

// bagEffects defines a container from which a take may remove element i if leaves says so.
func bagEffects(leaves func(s []int, i int) bool) func([]int, specCall) []specEffect {
	return func(s []int, c specCall) (all []specEffect) {
		if c.f == "enqueue" || c.f == "push" {
			return []specEffect{{plus(s, c.arg), jsonOf(c.arg)}}
		}
		if len(s) == 0 {
			return []specEffect{{s, "null"}}
		}
		for i, v := range s {
			if leaves(s, i) {
				all = append(all, specEffect{minus(s, i), jsonOf(v)})
			}
		}
		return all
	}
}

// lockEffects defines a lock whose state lists the processes that acquired it.
func lockEffects(permits int, owned, reentrant bool) func([]int, specCall) []specEffect {
	return func(s []int, c specCall) []specEffect {
		switch holds := slices.Contains(s, c.process); {
		case c.f == "acquire" && (len(s) < permits || reentrant && holds):
			return []specEffect{{plus(s, c.process), "null"}}
		case c.f == "release" && len(s) > 0 && (holds || !owned):
			return []specEffect{{s[1:], "null"}}
		}
		return nil
	}
}

func setEffects(s []int, c specCall) []specEffect {
	i := slices.Index(s, c.arg)
	switch {
	case c.f == "read":
		return []specEffect{{s, jsonOf(append([]int{}, slices.Sorted(slices.Values(s))...))}}
	case c.f == "add" && i < 0:
		return []specEffect{{plus(s, c.arg), fmt.Sprintf("[%d,true]", c.arg)}}
	case c.f == "remove" && i >= 0:
		return []specEffect{{minus(s, i), fmt.Sprintf("[%d,true]", c.arg)}}
	}
	return []specEffect{{s, fmt.Sprintf("[%d,%t]", c.arg, c.f == "contains" && i >= 0)}}
}

func numberEffects(s []int, c specCall) []specEffect {
	switch c.f {
	case "read":
		return []specEffect{{s, jsonOf(s[0])}}
	case "add":
		return []specEffect{{[]int{s[0] + c.arg}, jsonOf(c.arg)}}
	}
	return []specEffect{{[]int{s[0] + c.arg}, jsonOf([]int{c.arg, s[0]})}}
}

func logEffects(s []int, c specCall) []specEffect {
	if c.f == "read" {
		return []specEffect{{s, jsonOf(append([]int{}, s...))}}
	}
	return []specEffect{{plus(s, c.arg), jsonOf([]int{c.arg, len(s)})}}
}

// objectSpecs returns the specifications of all models but the registers, some in several variants.
func objectSpecs() []objectSpec {
	fifo := bagEffects(func(_ []int, i int) bool { return i == 0 })
	lifo := bagEffects(func(s []int, i int) bool { return i == len(s)-1 })
	unordered := bagEffects(func([]int, int) bool { return true })
	least := bagEffects(func(s []int, i int) bool { return s[i] == slices.Min(s) })
	queue, stack, lock := []string{"enqueue", "dequeue"}, []string{"push", "pop"}, []string{"acquire", "release"}
	set, grow, counter := []string{"add", "remove", "contains"}, []string{"add", "add", "read", "read", "contains"}, []string{"add", "read"}
	one := func(*rand.Rand, int) int { return 1 }
	signed := func(r *rand.Rand, _ int) int { return r.IntN(4) - 2 }
	return []objectSpec{
		{name: "queue", options: `"model":"queue"`, fs: queue, arg: distinctArg, effects: fifo, fast: 100},
		{name: "queue/init", options: `"model":"queue","init":[-2,-1]`, init: []int{-2, -1}, fs: queue, arg: distinctArg, effects: fifo, fast: 100},
		{name: "queue/lost", options: `"model":"queue"`, fs: queue, arg: distinctArg, effects: fifo, lost: 30, fast: 100},
		{name: "queue/init-repeats", options: `"model":"queue","init":[3,1]`, init: []int{3, 1}, fs: queue, arg: distinctArg, effects: fifo},
		{name: "queue/repeats", options: `"model":"queue"`, fs: queue, arg: argBelow(3), effects: fifo},
		{name: "unordered-queue", options: `"model":"unordered-queue"`, fs: queue, arg: distinctArg, effects: unordered, fast: 100},
		{name: "unordered-queue/repeats", options: `"model":"unordered-queue","init":[2,1]`, init: []int{2, 1}, fs: queue, arg: argBelow(3), effects: unordered},
		{name: "stack", options: `"model":"stack"`, fs: stack, arg: distinctArg, effects: lifo, fast: 99},
		{name: "stack/init", options: `"model":"stack","init":[-2,-1]`, init: []int{-2, -1}, fs: stack, arg: distinctArg, effects: lifo, fast: 99},
		{name: "stack/lost", options: `"model":"stack"`, fs: stack, arg: distinctArg, effects: lifo, lost: 30, fast: 98},
		{name: "stack/repeats", options: `"model":"stack"`, fs: stack, arg: argBelow(3), effects: lifo},
		{name: "priority-queue", options: `"model":"priority-queue","init":[10,9]`, init: []int{10, 9}, fs: queue, arg: argBelow(12), effects: least},
		{name: "priority-queue/signed", options: `"model":"priority-queue"`, fs: queue, arg: signed, effects: least},
		{name: "mutex", options: `"model":"mutex"`, fs: lock, effects: lockEffects(1, false, false), fast: 100},
		{name: "mutex/init", options: `"model":"mutex","init":true`, init: []int{0}, fs: lock, effects: lockEffects(1, false, false), fast: 100},
		{name: "semaphore", options: `"model":"semaphore","permits":2`, fs: lock, effects: lockEffects(2, false, false), fast: 100},
		{name: "semaphore/init", options: `"model":"semaphore","permits":3,"init":2`, init: []int{0, 0}, fs: lock, effects: lockEffects(3, false, false), fast: 100},
		{name: "semaphore/full", options: `"model":"semaphore","permits":2,"init":2`, init: []int{0, 0}, fs: lock, effects: lockEffects(2, false, false), lost: 20, fast: 100},
		{name: "owner-mutex", options: `"model":"owner-mutex"`, fs: lock, effects: lockEffects(1, true, false), fast: 70},
		{name: "owner-mutex/init", options: `"model":"owner-mutex","init":0`, init: []int{0}, fs: lock, effects: lockEffects(1, true, false), fast: 70},
		{name: "reentrant-mutex", options: `"model":"reentrant-mutex"`, fs: lock, effects: lockEffects(1, true, true), fast: 70},
		{name: "reentrant-mutex/init", options: `"model":"reentrant-mutex","init":0`, init: []int{0}, fs: lock, effects: lockEffects(1, true, true), fast: 70},
		{name: "counter", options: `"model":"counter","init":5`, init: []int{5}, fs: counter, arg: one, effects: numberEffects, fast: 100},
		{name: "counter/amounts", options: `"model":"counter"`, init: []int{0}, fs: counter, arg: signed, effects: numberEffects},
		{name: "set", options: `"model":"set"`, fs: set, arg: argBelow(1), effects: setEffects, fast: 100},
		{name: "set/init", options: `"model":"set","init":[1,1]`, init: []int{1}, fs: set, arg: argBelow(2), effects: setEffects, fast: 100},
		{name: "set/silent", options: `"model":"set"`, fs: set, arg: argBelow(1), effects: setEffects, silent: 60},
		{name: "set/grow", options: `"model":"set"`, fs: grow[:4], arg: distinctArg, effects: setEffects, silent: 100, fast: 100},
		{name: "set/grow-again", options: `"model":"set","init":[3]`, init: []int{3}, fs: grow, arg: argBelow(4), effects: setEffects, silent: 50, fast: 100},
		{name: "set/grow-results", options: `"model":"set","init":[10,2]`, init: []int{10, 2}, fs: append(grow, "contains"), arg: argBelow(3), effects: setEffects, fast: 100},
		{name: "set/reads", options: `"model":"set"`, fs: append(set, "read"), arg: argBelow(2), effects: setEffects, silent: 30},
		{name: "fetch-and-add", options: `"model":"fetch-and-add","init":5`, init: []int{5}, fs: []string{"fetch-and-add", "read"}, arg: signed, effects: numberEffects},
		{name: "fetch-and-add/grows", options: `"model":"fetch-and-add"`, init: []int{0}, fs: []string{"fetch-and-add", "read"}, arg: argBelow(3), effects: numberEffects},
		{name: "counter/grows", options: `"model":"counter"`, init: []int{0}, fs: counter, arg: argBelow(4), effects: numberEffects},
		{name: "priority-queue/distinct", options: `"model":"priority-queue"`, fs: queue, arg: distinctArg, effects: least},
		{name: "log", options: `"model":"log","init":[1]`, init: []int{1}, fs: []string{"append", "read"}, arg: argBelow(3), effects: logEffects},
	}
}

// hasArg reports whether the invocation of c has a value.
func (o objectSpec) hasArg(c specCall) bool {
	return o.arg != nil && c.f != "read" && c.f != "dequeue" && c.f != "pop"
}

// serial returns n calls that a correct object executes one after another.
func (o objectSpec) serial(r *rand.Rand, n int) (calls []specCall) {
	state, processes := o.init, []int{0, 1, 2, 3, 4, 5}[:1+r.IntN(6)]
	unknown, goOn := r.IntN(4)*12, r.IntN(4) == 0
	for tries := 0; len(calls) < n; tries++ {
		p := r.IntN(len(processes))
		c := specCall{f: o.fs[r.IntN(len(o.fs))], process: processes[p], outcome: histories.OK}
		if o.hasArg(c) {
			c.arg = o.arg(r, len(calls))
		}
		c.silent = c.f != "contains" && c.f != "read" && r.IntN(100) < o.silent
		all := o.effects(state, c)
		if len(all) == 0 && r.IntN(8) > 0 {
			continue
		}
		if r.IntN(100) < unknown || o.lost > 0 && !o.hasArg(c) && c.f != "acquire" && r.IntN(100) < o.lost {
			if c.outcome = histories.Info; !goOn {
				processes[p] = 10 + tries
			}
		} else if len(all) == 0 {
			c.outcome = histories.Fail
		}
		if len(all) > 0 && (c.outcome == histories.OK || r.IntN(4) > 0) {
			e := all[r.IntN(len(all))]
			state, c.result = e.state, e.result
		}
		calls = append(calls, c)
	}
	return calls
}

// spoil makes one mistake in the calls, which often leaves them linearizable.
func (o objectSpec) spoil(r *rand.Rand, calls []specCall) {
	a, b := &calls[r.IntN(len(calls))], &calls[r.IntN(len(calls))]
	switch r.IntN(5) {
	case 4: // a read loses an element, or a call repeats the answer of another
		var all []int
		if a.f == "read" && json.Unmarshal([]byte(a.result), &all) == nil && len(all) > 0 {
			a.result = jsonOf(minus(all, r.IntN(len(all))))
		} else if a.f == b.f && a.arg == b.arg && b.result != "" {
			a.result = b.result
		}
	case 0:
		*a, *b = *b, *a
	case 1:
		a.outcome = histories.Fail
	default: // a call answers as another state would
		state := o.init
		for range r.IntN(5) {
			c := calls[r.IntN(len(calls))]
			if all := o.effects(state, c); len(all) > 0 {
				state = all[0].state
			}
		}
		if a.outcome, a.result = histories.OK, "null"; len(o.effects(state, *a)) > 0 {
			a.result = o.effects(state, *a)[0].result
		}
	}
}

// history returns a history in which each call lasts for a random time around its turn. Some
// calls are in compact form.
func (o objectSpec) history(t *testing.T, r *rand.Rand, calls []specCall) (histories.History, []checkertest.Call[specCall]) {
	type event struct {
		time  float64
		call  int
		begin bool
	}
	var events []event
	spread, compact, finalFrom := r.Float64()*6, r.IntN(3) == 0, r.IntN(3*len(calls))
	for i, c := range calls {
		from, to := float64(i)-spread*r.Float64()*r.Float64(), float64(i)+spread*r.Float64()*r.Float64()
		for j, other := range calls {
			if mid := float64(i+j) / 2; other.process == c.process && j < i {
				from = max(from, mid+0.01)
			} else if other.process == c.process && j > i {
				to = min(to, mid-0.01)
			}
		}
		if compact && r.IntN(2) == 0 {
			events = append(events, event{float64(i), i, false})
		} else {
			events = append(events, event{from, i, true}, event{to, i, false})
		}
	}
	slices.SortStableFunc(events, func(a, b event) int { return cmp.Compare(a.time, b.time) })
	b := histories.Builder{Compact: true}
	timed := slices.Repeat([]checkertest.Call[specCall]{{Begin: -1, End: math.MaxInt}}, len(calls))
	for at, e := range events {
		c, span := calls[e.call], &timed[e.call]
		if span.Begin < 0 {
			c.final = at >= 2*finalFrom
			span.Call, span.Begin = c, at
		}
		op := histories.Op{Process: histories.Process(c.process), Type: histories.Invoke, F: c.f, Final: span.Call.final}
		if o.hasArg(c) {
			op.Value = checkertest.Raw("%d", c.arg)
		}
		if !e.begin {
			if op.Type = c.outcome; c.outcome == histories.OK {
				if span.End = at; !c.silent {
					op.Value = json.RawMessage(c.result)
				}
			}
		}
		if err := b.Add(op); err != nil {
			t.Fatal(err)
		}
	}
	return b.History(), slices.DeleteFunc(timed, func(c checkertest.Call[specCall]) bool { return c.Call.outcome == histories.Fail })
}

// kinds returns the kind of each anomaly that the calls have by definition, sorted. Each element
// of a set is an object, unless a call reads the whole set.
func (o objectSpec) kinds(calls []checkertest.Call[specCall]) (all []string) {
	whole := !strings.HasPrefix(o.name, "set") || slices.ContainsFunc(calls, func(c checkertest.Call[specCall]) bool {
		return c.Call.f == "read" && c.End != math.MaxInt
	})
	objects := map[int][]checkertest.Call[specCall]{}
	for _, c := range calls {
		if whole {
			objects[0] = append(objects[0], c)
		} else {
			objects[c.Call.arg] = append(objects[c.Call.arg], c)
		}
	}
	for _, calls := range objects {
		if kind := o.kind(calls); kind != "" {
			all = append(all, kind)
		}
	}
	slices.Sort(all)
	return all
}

// kind returns the kind of anomaly that the calls have by definition, or "".
func (o objectSpec) kind(calls []checkertest.Call[specCall]) string {
	step := func(states [][]int, c specCall) (next [][]int, ok bool) {
		for _, s := range states {
			for _, e := range o.effects(s, c) {
				if c.outcome == histories.Info || c.silent || e.result == c.result {
					next = append(next, e.state)
				}
			}
		}
		return next, len(next) > 0
	}
	reads := func(c checkertest.Call[specCall]) bool { return c.Call.f == "read" || c.Call.f == "contains" }
	calls = slices.DeleteFunc(slices.Clone(calls), func(c checkertest.Call[specCall]) bool { return reads(c) && c.End == math.MaxInt })
	if checkertest.Linearizable(step, calls, [][]int{o.init}) {
		return ""
	}
	moved := false
	for i, c := range calls {
		if reads(c) && !c.Call.final {
			calls[i].Begin, moved = -1, true
		}
	}
	if moved && checkertest.Linearizable(step, calls, [][]int{o.init}) {
		return "stale-read"
	}
	return "nonlinearizable"
}
