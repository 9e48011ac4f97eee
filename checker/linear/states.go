package linear

import (
	"reflect"
)

// illegal is the result of a step that the model does not allow.
const illegal = -1

// stateTable assigns a number to each state of the model that a search meets. A configuration
// then stores the number instead of the state, so it is small and has no pointers. The table
// also caches recent steps of the model.
type stateTable[S comparable, C any] struct {
	plan  *plan[S, C]
	meter *meter
	all   []knownState[S]
	bytes int // memory of all states

	numbers map[S]int32      // if the model has no Equal
	buckets map[uint64]int32 // otherwise: 1 + the last state with a hash
	recent  []transition     // by a hash of state and class
}

type knownState[S comparable] struct {
	state S
	size  int
	// history is a hash of the calls that led to the state, in any order. Only states with the
	// same history meet in a search, so no others are compared by Model.Equal.
	history uint64
	other   int32 // 1 + the previous state of the same bucket
}

// transition is a step of the model. from is 1 + the number of a state.
type transition struct{ from, class, to int32 }

// newStateTable returns a table in which the initial state has the number 0.
func newStateTable[S comparable, C any](p *plan[S, C], t *meter) *stateTable[S, C] {
	size := 16
	for size < min(16*len(p.calls), 1<<13) {
		size *= 2
	}
	s := &stateTable[S, C]{plan: p, meter: t, recent: make([]transition, size)}
	s.reset()
	s.number(p.m.Init, 0)
	return s
}

// reset forgets all states.
func (s *stateTable[S, C]) reset() {
	s.all, s.bytes = nil, 0
	s.numbers, s.buckets = map[S]int32{}, map[uint64]int32{}
	clear(s.recent)
}

// step returns the state after a call in the state from, or illegal.
func (s *stateTable[S, C]) step(from, call int32) int32 {
	s.meter.steps++
	c := &s.plan.calls[call]
	t := &s.recent[(uint32(from)*0x9e3779b1>>12+uint32(c.class))&uint32(len(s.recent)-1)]
	if t.from == from+1 && t.class == c.class {
		return t.to
	}
	before := s.all[from]
	s.meter.steps += 4 + before.size/bytesPerStep
	to := from
	switch next, legal := s.plan.m.Step(before.state, c.call); {
	case !legal:
		to = illegal
	case c.reads:
	case c.optional:
		to = s.number(next, before.history)
	default:
		to = s.number(next, before.history+mix(uint64(c.class)))
	}
	*t = transition{from + 1, c.class, to}
	return to
}

// number returns the number of a state, and adds the state if it is new.
func (s *stateTable[S, C]) number(state S, history uint64) int32 {
	m := &s.plan.m
	k := knownState[S]{state: state, size: m.size(state), history: history}
	cost, n := 8+k.size/bytesPerStep, int32(len(s.all))
	s.meter.steps += cost
	if m.Equal == nil {
		if known, ok := s.numbers[state]; ok {
			return known
		}
		s.numbers[state] = n
	} else {
		hash := history
		if m.Hash != nil {
			hash += mix(m.Hash(state))
		}
		k.other = s.buckets[hash]
		for i := k.other; i > 0; i = s.all[i-1].other {
			s.meter.steps += cost
			if m.Equal(s.all[i-1].state, state) {
				return i - 1
			}
		}
		s.buckets[hash] = n + 1
	}
	s.meter.steps += 64 + cost
	s.all, s.bytes = append(s.all, k), s.bytes+k.size+128
	return n
}

// mix returns a hash of x: the finalizer of SplitMix64.
func mix(x uint64) uint64 {
	x += 0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

// size returns the number of bytes of a state.
func (m *Model[S, C]) size(s S) int {
	if m.Size != nil {
		return m.Size(s)
	}
	switch s := any(s).(type) {
	case string:
		return len(s)
	case bool, int, int64:
		return 8
	}
	return int(reflect.TypeFor[S]().Size()) + referred(reflect.ValueOf(s), sizeDepth)
}

// sizeDepth is the number of references that an estimate of a state's size follows. States
// may share what lies deeper, and may have cycles.
const sizeDepth = 4

// referred estimates the bytes that v refers to. The elements of a map count without what they
// refer to, because its order is random.
func referred(v reflect.Value, depth int) (n int) {
	if depth == 0 {
		return 0
	}
	switch v.Kind() {
	case reflect.String:
		return v.Len()
	case reflect.Map:
		return v.Len() * 4 * int(8+v.Type().Key().Size()+v.Type().Elem().Size())
	case reflect.Pointer, reflect.Interface:
		if !v.IsNil() {
			return int(v.Elem().Type().Size()) + referred(v.Elem(), depth-1)
		}
	case reflect.Struct:
		for i := range v.NumField() {
			n += referred(v.Field(i), depth)
		}
	case reflect.Slice:
		if v.Len() > 0 {
			return v.Len() * (int(v.Type().Elem().Size()) + referred(v.Index(0), depth-1))
		}
	}
	return n
}
