package linear

import (
	"encoding/json"
	"fmt"
	"slices"
	"sort"
	"strings"

	"github.com/torture-harness/torture/internal/base/plural"
)

// Stack returns the model of a stack, initially empty: push(v) and pop() → v, or null if
// the stack is empty.
func Stack() Model[string, ObjectCall] {
	m := container{name: "stack", noun: "stack", put: "push", take: "pop", given: "pushed", took: "popped", step: stepStack, replay: replayStack, decide: decideStack}.model(nil)
	m.guessInit = func(part []span[ObjectCall]) json.RawMessage { return list(reversed(neverPut(part, "push"))) }
	return m
}

func declareStack() NamedModel {
	return NamedModel{
		Name:    "stack",
		Doc:     "push v, pop → v, last in first out; null if it is empty",
		Example: "--option init=[1,2]",
		checker: modelByName(Stack),
	}
}

// stepStack is the Step of a stack. The top comes last in the state.
func stepStack(s string, c ObjectCall) (string, bool) {
	if c.f == "push" {
		return s + c.arg + "\n", true
	}
	if s == "" {
		return s, c.unknown || c.result == "null"
	}
	top := strings.LastIndexByte(s[:len(s)-1], '\n') + 1
	return s[:top], c.unknown || c.result == s[top:len(s)-1]
}

// decideStack decides a stack of distinct elements in O(n log n) time. It is exact unless
// there are both pops of unknown outcome and elements that no pop returned.
//
// Then it finds for each such element a deadline by which it must be gone. If too few pops
// began in time, that is a violation. Otherwise it gives the earliest pops to the earliest
// deadlines. If that yields no linearization, fits is false.
func decideStack(c *contents) (d decision, fits bool) {
	cores := c.cores()
	if _, d = c.vacancies(cores); d.found != nil {
		return d, true
	}
	if len(c.unknown) == 0 || len(c.missing) == 0 {
		return c.stackOrder(cores), true
	}
	busy := c.union(cores)
	cores = slices.DeleteFunc(cores, func(i int32) bool { return !c.stays[i].returned() })
	frames, rest := c.nest(cores)
	if rest != nil {
		return c.crossed(rest), true
	}
	due, under := c.deadlines(frames, busy)
	urgent := sortedBy(len(c.stays), func(i int) (int, bool) { return due[i], !c.stays[i].returned() })
	for k, i := range urgent {
		if due[i] != never && c.unknownBefore(due[i]) <= k {
			return c.buried(urgent[:k+1], frames, under), true
		}
	}
	c.assign(urgent)
	d = c.stackOrder(c.cores())
	return d, d.found == nil
}

// stackOrder decides the calls, given the take of each element. Elements are pushed and
// popped at the ends of their frames. An element without a core is popped as soon as it is
// pushed.
func (c *contents) stackOrder(cores []int32) decision {
	vacant, d := c.vacancies(cores)
	if d.found != nil {
		return d
	}
	frames, rest := c.nest(cores)
	if rest != nil {
		return c.crossed(rest)
	}
	t := make(timetable, 0, len(c.part))
	for _, f := range frames {
		t.add(c.stays[f.stay].put, f.from)
	}
	for _, f := range slices.Backward(frames) {
		if f.to != never {
			t.add(c.stays[f.stay].take, f.to)
		}
	}
	for i := range c.stays {
		if s := &c.stays[i]; !s.hasCore() {
			t.add(s.put, max(s.putBegin, s.takeBegin))
			t.add(s.take, max(s.putBegin, s.takeBegin))
		}
	}
	for k, i := range c.empties {
		t.add(i, vacant[k])
	}
	return t.decision()
}

// deadlines returns, by stay, when each missing element must be gone, or never. An element
// must be gone when a later pop finds the stack empty. If a frame contains its whole push, it
// must be gone when the frame's pop ends; under has the index of that frame.
func (c *contents) deadlines(frames []frame, busy occupied) (due, under []int) {
	due, under = make([]int, len(c.stays)), make([]int, len(c.stays))
	end := func(f int) int { return c.stays[frames[f].stay].takeEnd }
	type level struct{ to, first int } // first is the frame, of this and those below, whose pop ends first
	var open []level
	next := 0
	for i := range c.stays {
		s := &c.stays[i]
		if due[i] = never; s.returned() {
			continue
		}
		for ; next < len(frames) && frames[next].from < s.putBegin; next++ {
			for len(open) > 0 && open[len(open)-1].to < frames[next].from {
				open = open[:len(open)-1]
			}
			l := level{frames[next].to, next}
			if n := len(open); n > 0 && end(open[n-1].first) < end(next) {
				l.first = open[n-1].first
			}
			open = append(open, l)
		}
		if n := sort.Search(len(open), func(k int) bool { return open[k].to < s.putEnd }); n > 0 {
			under[i] = open[n-1].first
			due[i] = end(under[i])
		}
	}
	vacant, k := never, len(c.empties)-1
	for _, i := range slices.Backward(c.missing) {
		for ; k >= 0 && busy.around(c.part[c.empties[k]].begin).to > c.stays[i].putEnd; k-- {
			vacant = min(vacant, busy.around(c.part[c.empties[k]].end).from)
		}
		due[i] = min(due[i], vacant)
	}
	return due, under
}

// buried returns the violation that more elements had to be popped than pops of unknown
// outcome had begun. The last of the missing elements has the latest deadline.
func (c *contents) buried(missing []int32, frames []frame, under []int) decision {
	s := &c.stays[missing[len(missing)-1]]
	at := under[missing[len(missing)-1]]
	f := frames[at]
	below := &c.stays[f.stay]
	inside := make([]bool, len(c.stays))
	for _, g := range frames[at:] {
		inside[g.stay] = g.to <= f.to
	}
	cores := slices.DeleteFunc(c.cores(), func(i int32) bool { return !inside[i] })
	calls := []int{below.take, below.put, s.put}
	where := "it"
	if below.putEnd > s.putBegin || below.takeBegin < s.putEnd {
		where = "it, or of another element that was popped by then"
		for _, other := range c.cover(cores, period{s.putBegin, s.putEnd}) {
			calls = append(calls, other.put, other.take)
		}
	}
	why := fmt.Sprintf("%s popped %s, but %s on top of %s, and no pop returned %s", caller(c.part[below.take]), below.element, c.entered(s), where, s.element)
	if early := c.unknownBefore(below.takeEnd); early > 0 {
		why += fmt.Sprintf("; %s of unknown outcome began in time, but %d such elements had to be gone", plural.Count(early, "pop"), len(missing))
	}
	return violation(why, calls...)
}

// crossed returns the violation that no element can be at the bottom while the union of the
// given cores lasts. It looks for a short run of them with the same fault.
func (c *contents) crossed(cores []int32) decision {
	chain := c.cover(cores, c.union(cores)[0])
	bottomless := func(run []*stay) bool {
		return !slices.ContainsFunc(run, func(s *stay) bool {
			return s.putBegin <= run[0].putEnd && s.takeEnd >= run[len(run)-1].takeBegin
		})
	}
	for n := 2; n < len(chain) && n <= proofCallsMax; n++ {
		for i := range len(chain) - n + 1 {
			if bottomless(chain[i : i+n]) {
				chain = chain[i : i+n]
				break
			}
		}
	}
	first, last := chain[0], chain[len(chain)-1]
	calls := []int{first.take}
	var steps []string
	for _, s := range chain {
		leaves, _ := c.leaves(s, 0)
		calls, steps = append(calls, s.put, s.take), append(steps, c.entered(s)+", and "+leaves)
	}
	if len(chain) == 2 {
		leaves, _ := c.leaves(last, 0)
		return violation(fmt.Sprintf("%s popped %s from under %s: %s on top of it, and %s", caller(c.part[first.take]), first.element, last.element, c.entered(last), leaves), calls...)
	}
	d := violation(fmt.Sprintf("%s popped %s too early: the times of %d elements in the stack overlap, but none can be both pushed first and popped last", caller(c.part[first.take]), first.element, len(chain)), calls...)
	d.found.steps = steps
	return d
}
