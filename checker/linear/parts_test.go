package linear

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/anishathalye/porcupine"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
)

func TestMeter(t *testing.T) {
	for _, test := range []struct {
		meter         *meter
		configs, room int
	}{
		{newMeter(t.Context(), 0, 10), 1<<20 + 640, 1<<28 + 10<<10},
		{newMeter(t.Context(), 1, 10), 1, 1 << 20},
		{newMeter(t.Context(), 1<<14, 10), 1 << 14, 1 << 22},
		{newMeter(t.Context(), never, 10), 1 << 48, 1 << 56},
		{sideMeter(t.Context(), 0, 4), 1<<16 + 64, (1<<16 + 64) << 8},
		{sideMeter(t.Context(), 1<<30, 0), 1 << 16, 1 << 24},
		{sideMeter(t.Context(), 5, 4), 5, 1 << 20},
	} {
		m := test.meter
		if m.steps = test.configs * stepsPerConfig; m.left() != 0 || !m.allows(test.room) || m.allows(test.room+1) {
			t.Errorf("%+v, want %d configurations and %d bytes", m, test.configs, test.room)
		}
		if m.steps++; m.allows(0) {
			t.Errorf("%+v allows a step beyond its limit", m)
		}
	}
	ctx, cancel := context.WithCancel(t.Context())
	m := newMeter(ctx, 1000, 0)
	m.steps = 30
	all := m.left()
	for steps, want := range map[int]int{7: 7, all + 1: all} {
		m.within(steps, func() {
			if m.left() != want {
				t.Errorf("%d steps are left within %d, want %d", m.left(), steps, want)
			}
		})
	}
	if !m.allows(0) || m.left() != all {
		t.Errorf("%d steps are left, want %d", m.left(), all)
	}
	cancel()
	if m.steps += 1 << 12; m.allows(0) {
		t.Error("the search may go on after the end of its context")
	}
}

// A set has the configurations that no other covers. A narrow set admits that it lost one.
func TestConfigSetAgreesWithDefinition(t *testing.T) {
	l := newLayout(33, 33, 3)
	checkertest.Sample(t, 2000, func(t *testing.T, r *rand.Rand) {
		s := &configSet{layout: l, meter: newMeter(t.Context(), 0, 0), width: r.IntN(3)}
		s.reset(1)
		var all []config
		for range 1 + r.IntN(40) {
			c := config{r.Uint32N(2), r.Uint32N(2), r.Uint32N(2), r.Uint32N(4), r.Uint32N(2), r.Uint32N(3), r.Uint32N(3), r.Uint32N(3), 0}
			c[8] = c[5] + c[6] + c[7]
			all = append(all, c)
			s.add(c)
		}
		var want, got []string
		for _, b := range all {
			if !slices.ContainsFunc(all, func(a config) bool {
				return !slices.Equal(a, b) && slices.Equal(a[:3], b[:3]) && a[3]|b[3] == a[3] && a[4] >= b[4] && a[5] <= b[5] && a[6] <= b[6] && a[7] <= b[7]
			}) {
				want = append(want, fmt.Sprint(b))
			}
		}
		for i := range s.len() {
			if c := s.at(i); c != nil {
				got = append(got, fmt.Sprint(c))
			}
		}
		slices.Sort(want)
		if slices.Sort(got); s.narrowed && s.width == 0 || !s.narrowed && !slices.Equal(got, slices.Compact(want)) {
			t.Errorf("width %d, narrowed %v: %v, want %v", s.width, s.narrowed, got, want)
		}
	})
	s := &configSet{layout: newLayout(0, 0, 3), meter: newMeter(t.Context(), 0, 0), width: 2}
	s.reset(1)
	for _, c := range []config{{0, 3, 0, 0, 3}, {0, 0, 1, 0, 1}, {0, 0, 0, 4, 4}, {0, 0, 0, 2, 2}} {
		s.add(c)
	}
	if s.len() != 3 || s.at(0) != nil || s.at(1) == nil || s.at(2)[3] != 2 || !s.narrowed {
		t.Errorf("a narrow set did not keep those with the fewest optional calls: %+v", s)
	}
}

// Each search is complete by itself where the others give up.
func TestSearchesTakeTurns(t *testing.T) {
	// A state has a bit for each call that took effect. A negative call reads how many did, or which.
	m := Model[int, int]{Reads: func(c int) bool { return c < 0 }, Step: func(s, c int) (int, bool) {
		if c < -100 {
			return s, s == -c-100
		} else if c < 0 {
			return s, strings.Count(fmt.Sprintf("%b", s), "1") == -c
		}
		return s | c, true
	}}
	for last, want := range map[int]bool{1: true, 2: true, 4: true, 8: true, 16: true, 3: false, 32: false} {
		var part []span[int]
		for i := range 5 {
			part = append(part, span[int]{call: 1 << i, begin: i, end: never})
		}
		part = append(part, span[int]{call: -1, begin: 5, end: 6}, span[int]{call: -100 - last, begin: 7, end: 8}, span[int]{call: -1, begin: 9, end: 10})
		if v := m.decide(part, newMeter(t.Context(), 0, 0)); !v.decided || v.valid() != want {
			t.Errorf("read of %b: %+v, want %v", last, v, want)
		}
	}
	// Any update helps the first read, but the second one needs all but one of them again.
	r := Register(RegisterOptions{Mismatch: "mismatch"})
	for spare := range 4 {
		calls := "0w0 0? 1w1 1? 2w2 2? 3w3 3? 4w9 4! 4c9,8 4x"
		for v := range 4 {
			if v != spare {
				calls += fmt.Sprint(" 4w9 4! 4r 4=", v)
			}
		}
		for more, want := range map[string]string{"": "valid", fmt.Sprint(" 4w9 4! 4r 4=", spare): "stale-read"} {
			if got := enginesAgree(t, r, checkertest.History(t, parseRegister(t, calls+more))); got != want+" by search" {
				t.Errorf("%s: %s, want %s", calls+more, got, want)
			}
		}
	}
}

// A search for stale reads that exceeds the budget leaves the violation nonlinearizable.
func TestStaleReadsUndecided(t *testing.T) {
	ops := slices.Concat(parseRegister(t, "0w8 0! 0w9 0! 0r 0=8"), manyWrites(6))
	for budget, want := range map[int]string{0: "stale-read", 1: "nonlinearizable"} {
		r := Linearizable(Register(RegisterOptions{}), Options{Budget: budget}).Check(t.Context(), checkertest.History(t, ops))
		if len(r.Anomalies) != 1 || r.Anomalies[0].Kind != want || !slices.Equal(r.Anomalies[0].Ops, []int{1, 3, 5}) {
			t.Errorf("budget %d: %v %+v, want %s", budget, r.Verdict, r.Anomalies, want)
		}
	}
}

func TestSizeOfStates(t *testing.T) {
	type ring struct{ next *ring }
	loop := &ring{}
	loop.next = loop
	m := Model[any, int]{}
	for i, test := range []struct {
		state any
		want  int
	}{
		{"abc", 3}, {7, 8}, {[]string{"abc", "def"}, 16 + 2*(16+3)}, {[]int{}, 16}, {map[int32]int32{1: 1, 2: 2}, 16 + 2*4*16},
		{struct{ a, b string }{"ab", "cde"}, 16 + 5}, {(*ring)(nil), 16}, {loop, 16 + 8*sizeDepth},
	} {
		if got := m.size(test.state); got != test.want {
			t.Errorf("state %d: %d bytes, want %d", i, got, test.want)
		}
	}
}

func TestShrink(t *testing.T) {
	for _, want := range [][]int{{}, {0}, {99}, {3, 4, 70}, {85, 98}, {0, 50, 99}} {
		got := shrink(indices(100), newMeter(t.Context(), 0, 0), func(rest []int) bool { return len(without(want, rest)) == 0 })
		if !slices.Equal(got, want) {
			t.Errorf("%v, want %v", got, want)
		}
	}
}

func TestWriterOfValue(t *testing.T) {
	m := Register(RegisterOptions{Mismatch: AnyError})
	x := m.indexWriters(onlyPart(t, m, checkertest.Compactly(t, "0 read 1; 0 write 1; 0 write 2; 0 cas [2,1]; 0 cas! [2,1]; 0 write 1")))
	for n, want := range []int{1, 1, 1, 1, 3, 3, 5} {
		if got := x.writer("1", n); got != want || x.writer("3", n) != -1 {
			t.Errorf("among %d calls: %d, want %d", n, got, want)
		}
	}
}

// Of many candidates for applied-twice the first are tried.
func TestRepeatedWritesAreLimited(t *testing.T) {
	m, calls := Register(RegisterOptions{}), "0 write 0"
	for v := 1; v <= twiceMost+1; v++ {
		calls += fmt.Sprintf("; %d write? %d; 0 read %d; 0 read 0; 0 read %d", v, v, v, v)
	}
	if all := repeatedWrites(onlyPart(t, m, checkertest.Compactly(t, calls)), "null"); len(all) != twiceMost || all[0] != (repeat{1, 2, 3, 4}) {
		t.Errorf("%+v", all)
	}
}

func TestPicture(t *testing.T) {
	m := Register(RegisterOptions{})
	part := onlyPart(t, m, checkertest.History(t, parseRegister(t, "0w1 0! 1w2 0r 0=7 0r 1! 0=2")))
	if got := picture(part, &witness{spans: []int{2, 0}}); len(got) != 3 || got[0].end != 1 || !got[1].open() || got[2].end != 4 {
		t.Errorf("%+v", got)
	}
	part = onlyPart(t, m, checkertest.History(t, parseRegister(t, strings.Repeat("0w1 0! ", drawingMax+1))))
	for last, want := range map[int]int{drawingMax - 1: drawingMax, drawingMax: 2} {
		if got := picture(part, &witness{spans: []int{last}, support: []int{3}}); len(got) != want {
			t.Errorf("%d calls for a violation at call %d, want %d", len(got), last, want)
		}
	}
	if got := fileName("az-AZ_09/`{@[:." + strings.Repeat("x", 60)); got != "az-AZ_09_______"+strings.Repeat("x", 49) {
		t.Errorf("file name %s", got)
	}
}

// An illegal partition outweighs one without a verdict, in any order.
func TestCheckOperationsOfPartitions(t *testing.T) {
	m := porcupine.Model{Init: func() any { return 0 }, Step: func(s, in, _ any) (bool, any) { return in != "wrong", s }}
	long := slices.Repeat([]porcupine.Operation{{Input: "right"}}, 500)
	right, wrong := long[:1], []porcupine.Operation{{Input: "wrong", Call: 5, Return: 2}}
	for i, test := range []struct {
		pieces [][]porcupine.Operation
		want   porcupine.CheckResult
	}{
		{[][]porcupine.Operation{right, nil}, porcupine.Ok},
		{[][]porcupine.Operation{long, right}, porcupine.Unknown},
		{[][]porcupine.Operation{long, wrong}, porcupine.Illegal},
		{[][]porcupine.Operation{wrong, long}, porcupine.Illegal},
	} {
		m.Partition = func([]porcupine.Operation) [][]porcupine.Operation { return test.pieces }
		if got := CheckOperations(t.Context(), m, nil, Options{Budget: 20}); got != test.want {
			t.Errorf("case %d: %v, want %v", i, got, test.want)
		}
	}
}

// A partition gets the calls as they were, and may return them in any order.
func TestPartitionsOfPorcupine(t *testing.T) {
	part := []span[PorcupineCall]{
		{call: PorcupineCall{"a", "A"}, begin: 0, end: 3, process: 7}, {call: PorcupineCall{"b", "B"}, begin: 1, end: 2, process: 8}, {begin: 4, end: 4},
	}
	var events []string
	for _, e := range eventsOf(part) {
		events = append(events, fmt.Sprintf("%v %v %d %d", e.Kind == porcupine.CallEvent, e.Value, e.Id, e.ClientId))
	}
	if want := "true a 0 7, true b 1 8, false B 1 8, false A 0 7, true <nil> 4 0, false <nil> 4 0"; strings.Join(events, ", ") != want {
		t.Errorf("%q, want %s", events, want)
	}
	pieces, err := partitionBy(porcupine.Model{Partition: func(ops []porcupine.Operation) [][]porcupine.Operation {
		if want := (porcupine.Operation{ClientId: 7, Input: "a", Output: "A", Return: 3}); ops[0] != want {
			t.Errorf("%+v, want %+v", ops[0], want)
		}
		return [][]porcupine.Operation{{ops[1]}, nil, {ops[2], ops[0], ops[2]}}
	}}, part)
	if err != nil || len(pieces) != 2 || !slices.Equal(pieces[0], pick(part, []int{0, 2})) || !slices.Equal(pieces[1], part[1:2]) {
		t.Errorf("%+v, %v", pieces, err)
	}
	if sameState([]int{1}, []int{2}) || !sameState([]int{1}, []int{1}) || sameState(1, 2) || !sameState(nil, nil) || sameState(new(int), new(int)) {
		t.Error("states are compared neither by == nor deeply")
	}
}

func TestVersionedEndsWithContext(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if r := Versioned().Check(ctx, checkertest.Compactly(t, "0 write [1,1]")); r.Verdict != checker.Unknown {
		t.Error(r.Verdict)
	}
}
