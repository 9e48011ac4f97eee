package generators

import (
	"fmt"
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/testaid/short"
	_ "github.com/torture-harness/torture/internal/testaid/testgc"
)

// TestRandomTrees runs random combinations of all generators. None may break a rule of
// the simulation. The answers must not change if the generator is asked additional
// questions.
func TestRandomTrees(t *testing.T) {
	for seed := range short.Rounds(uint64(250)) {
		r := rand.New(rand.NewPCG(seed, 0))
		text := "TimeLimit(20000*ns, " + randomTree(r, 4) + ")"
		var ops [2][]Op
		var end [2]string
		for i := range 2 {
			s := newSimulation()
			s.seed, s.clients, s.max, s.doubt = seed, 1+int(seed%5), 40, i == 1
			s.nodes = []string{"n1", "n2"}
			s.nemeses = []histories.Process{histories.Named("nemesis/kill"), histories.Named("nemesis/pause")}
			s.outcomes = []histories.Type{histories.OK, histories.OK, histories.Fail, histories.Info, histories.OK}
			func() {
				defer func() {
					if p := recover(); p != nil {
						t.Fatalf("seed %d, %s: %v", seed, text, p)
					}
				}()
				g, err := parse(text)
				if err != nil {
					t.Fatalf("%s: %v", text, err)
				}
				s.run(g)
			}()
			ops[i], end[i] = s.ops, s.end
		}
		if !reflect.DeepEqual(ops[0], ops[1]) || end[0] != end[1] {
			t.Fatalf("seed %d, %s: differs when asked other things", seed, text)
		}
	}
}

// randomTree returns a random generator as text.
func randomTree(r *rand.Rand, depth int) string {
	leaves := []string{
		`Once("a", 1)`, `Count("c", 1)`, `Func("roll", dice)`, `Sleep(7*ns)`, `Of(at100)`, `nil`,
		`Register(Uniform(3), 2)`, `CAS(Zipfian(3, 0.5), 3)`, `Sets(0.5)`, `Appends(Sequential(2), 4)`, `Broadcasts(0.1)`,
		`Replay(recorded)`, `Then(ask, use)`, `ConcurrentKeys(9, KeysNamed("k"), twoOf)`, `ConcurrentKeys(2, abc, twoOf)`,
	}
	if depth == 0 || r.IntN(8) == 0 {
		return leaves[r.IntN(len(leaves))]
	}
	unary := []string{
		`Limit(%d, %s)`, `Limit(%d, Repeat(%s))`, `TimeLimit(%d7*ns, %s)`, `Stagger(%d0*ns, %s)`, `Delay(%d0*ns, %s)`, `Rate(%d0000000, %s)`,
	}
	plain := []string{
		`Repeat(%s)`, `Cycle(%s)`, `Load(3, phases, %s)`, `Reads(0.3, %s)`, `Phases(%s)`, `Clients(%s)`, `Nemesis(%s)`, `EachThread(%s)`,
		`Until(ok, %s)`, `Until(failed, %s)`, `cautious(%s)`, `Map(doubled, %s)`, `Limit(20, Filter(even, Limit(30, %s)))`,
	}
	binary := []string{
		`Seq(%s, %s)`, `Phases(%s, %s)`, `Mix(%s, %s)`, `Any(%s, %s)`, `FlipFlop(%s, %s)`,
		`MixWeighted(Weighted{1, %s}, Weighted{3, %s})`, `Reserve(%s, Share{2, %s})`,
		`Any(Clients(%s), Nemesis(%s))`,
	}
	sub := func() string { return randomTree(r, depth-1) }
	switch k := r.IntN(len(unary) + len(plain) + len(binary)); {
	case k < len(unary):
		return fmt.Sprintf(unary[k], 1+r.IntN(9), sub())
	case k < len(unary)+len(plain):
		return fmt.Sprintf(plain[k-len(unary)], sub())
	default:
		return fmt.Sprintf(binary[k-len(unary)-len(plain)], sub(), sub())
	}
}

// TestMixNeverJams verifies that a mixture always runs an operation if one of its
// generators can, and a process is free. The other generators may be waiting or have
// ended.
func TestMixNeverJams(t *testing.T) {
	stuck := []Generator{
		Nemesis(Once("nobody", nil)), // there is no nemesis
		Of(Op{F: "late", Time: 1 << 40}),
		Delay(time.Hour, Count("slow", 1)),
		Limit(1, Count("short", 1)),
		Phases(Nemesis(Once("nobody", nil))),
		Mix(Nemesis(Once("nobody", nil)), Of(Op{F: "late", Time: 1 << 40})),
		Filter(func(Op) bool { return false }, Limit(10, Count("dropped", 1))),
	}
	for seed := range short.Rounds(uint64(200)) {
		r := rand.New(rand.NewPCG(seed, 1))
		gs := []Generator{Count("run", 1)}
		for range r.IntN(6) {
			gs = append(gs, stuck[r.IntN(len(stuck))])
		}
		r.Shuffle(len(gs), reflect.Swapper(gs))
		s := newSimulation()
		s.seed, s.clients, s.max = seed, 2, 60
		s.run(Mix(gs...))
		if want := histories.Time(280); s.end != "stopped" || s.at > want+20 {
			t.Errorf("seed %d: %s: 60 operations of 10ns on 2 clients: %s at %v", seed, Describe(Mix(gs...)), s.end, s.at)
		}
	}
}

// TestReserveCounts compares nested reservations with thread numbers that the test
// computes itself.
func TestReserveCounts(t *testing.T) {
	for seed := range short.Rounds(uint64(300)) {
		r := rand.New(rand.NewPCG(seed, 2))
		clients := 1 + r.IntN(12)
		want := map[string][]int{} // f → its threads
		g := randomReserve(r, 3, seq0(clients), want)
		s := newSimulation()
		s.seed, s.clients, s.max = seed, clients, 400
		s.outcomes = []histories.Type{histories.OK, histories.Info}
		s.run(TimeLimit(100, g))
		got := map[string][]int{}
		for _, op := range s.invocations() {
			got[op.F] = append(got[op.F], int(op.Process)%clients)
		}
		for f := range got {
			slices.Sort(got[f])
			got[f] = slices.Compact(got[f])
		}
		for f, ts := range want {
			if len(ts) == 0 {
				delete(want, f)
			}
		}
		if !reflect.DeepEqual(got, want) {
			t.Fatalf("seed %d, %d clients, %s:\n got %v\nwant %v", seed, clients, Describe(g), got, want)
		}
	}
}

// randomReserve returns a random Reserve over the given threads. The operations are
// named after their position in it.
func randomReserve(r *rand.Rand, depth int, threads []int, want map[string][]int) Generator {
	if depth == 0 || r.IntN(3) == 0 {
		f := fmt.Sprint("f", len(want))
		want[f] = threads
		return Count(f, 1)
	}
	var shares []Share
	for range r.IntN(3) {
		n := r.IntN(5)
		k := min(n, len(threads))
		shares = append(shares, Share{n, randomReserve(r, depth-1, threads[:k], want)})
		threads = threads[k:]
	}
	return Reserve(randomReserve(r, depth-1, threads, want), shares...)
}

func seq0(n int) (s []int) {
	for i := range n {
		s = append(s, i)
	}
	return s
}

// TestFair verifies that generators run in proportion to their weights, within five
// standard deviations.
func TestFair(t *testing.T) {
	n := short.Rounds(20000)
	f := func(name string) Generator { return Count(name, 0) }
	for _, c := range []struct {
		name string
		g    Generator
		want map[string]float64
	}{
		{"any", Any(f("a"), f("b"), f("c")), map[string]float64{"a": 1. / 3, "b": 1. / 3, "c": 1. / 3}},
		{"any, one late", Any(f("a"), Of(Op{F: "late", Time: 1 << 50}), f("c")), map[string]float64{"a": .5, "c": .5}},
		{"mix", Mix(f("a"), f("b"), f("c"), f("d")), map[string]float64{"a": .25, "b": .25, "c": .25, "d": .25}},
		{"weights", MixWeighted(Weighted{1, f("a")}, Weighted{2, f("b")}, Weighted{7, f("c")}), map[string]float64{"a": .1, "b": .2, "c": .7}},
		{"nested", Mix(f("a"), Mix(f("b"), f("c"))), map[string]float64{"a": .5, "b": .25, "c": .25}},
		{"shares", Delay(20, Reserve(f("c"), Share{7, f("a")}, Share{2, f("b")})), map[string]float64{"a": .7, "b": .2, "c": .1}},
		{"reads of a set", Sets(0.2), map[string]float64{"read": .2, "add": .8}},
		{"register", Register(Uniform(3), 0), map[string]float64{"read": .5, "write": .5}},
	} {
		s := newSimulation()
		s.clients, s.max = 10, n
		s.run(c.g)
		got := map[string]int{}
		for _, op := range s.invocations() {
			got[op.F]++
		}
		if len(got) != len(c.want) {
			t.Errorf("%s: %v", c.name, got)
		}
		for f, p := range c.want {
			if off := math.Abs(float64(got[f]) - p*float64(n)); off > 5*math.Sqrt(p*(1-p)*float64(n)) {
				t.Errorf("%s: %d operations %s of %d: want about %v", c.name, got[f], f, n, p*float64(n))
			}
		}
	}
}

// TestProcessesAreChosenFairly verifies that all free processes are equally likely to
// be chosen.
func TestProcessesAreChosenFairly(t *testing.T) {
	short.Skip(t, "the statistics of many operations")
	s := newSimulation()
	s.clients, s.max = 70, 21000
	s.run(Delay(20, Count("a", 1))) // all are free each time
	got := map[histories.Process]float64{}
	for _, op := range s.invocations() {
		got[op.Process]++
	}
	for p := range histories.Process(70) {
		if math.Abs(got[p]-300) > 5*math.Sqrt(300) {
			t.Errorf("process %s ran %v operations: want about 300", p, got[p])
		}
	}
}

// arrivalsOf returns the times at which the operations should have begun.
func arrivalsOf(t *testing.T, s *simulation) (times []histories.Time) {
	t.Helper()
	for _, op := range s.invocations() {
		arrival, late, err := histories.DecodeExt[histories.Time](op, Arrival)
		switch {
		case err != nil:
			t.Fatal(err)
		case late && arrival >= op.Time:
			t.Errorf("%s: not late at all", show(&op))
		case !late:
			arrival = op.Time
		}
		times = append(times, arrival)
	}
	return times
}

// TestRateIsOpen verifies that arrivals do not depend on the duration and the results
// of operations, nor on the number of clients.
func TestRateIsOpen(t *testing.T) {
	for _, g := range []Generator{
		Rate(1e6, Limit(500, Count("a", 1))),
		Rate(1e6, Limit(500, CAS(Zipfian(9, .9), 7))),
	} {
		var first []histories.Time
		for _, c := range []struct {
			clients  int
			latency  time.Duration
			outcomes []histories.Type
		}{
			{1000, 1, nil},
			{50, time.Microsecond, nil},
			{1, 5 * time.Microsecond, nil},
			{3, 20 * time.Microsecond, []histories.Type{histories.Info, histories.Fail}},
		} {
			s := newSimulation()
			s.clients, s.outcomes, s.max = c.clients, c.outcomes, 1000
			s.latency = func(op Op) time.Duration { return c.latency * time.Duration(1+op.Time%3) }
			s.run(Any(Clients(g), Nemesis(Stagger(300, Count("other", 1)))))
			got := arrivalsOf(t, s)
			if first == nil {
				first = got
			}
			if len(got) != 500 || !reflect.DeepEqual(got, first) {
				t.Errorf("%s, %+v: arrivals differ", Describe(g), c)
			}
		}
	}
}

// TestRateIsPoisson verifies that the gaps between arrivals are exponential. Their
// mean and their standard deviation are the expected gap, a share of 1/e is longer
// than that, and successive gaps are independent.
func TestRateIsPoisson(t *testing.T) {
	short.Skip(t, "the statistics of many operations")
	s := newSimulation()
	s.clients, s.max = 100, 20001
	s.latency = func(Op) time.Duration { return 1 }
	s.run(Rate(1e6, Count("a", 1)))
	times := arrivalsOf(t, s)
	var gaps []float64
	for i := range times[1:] {
		gaps = append(gaps, float64(times[i+1]-times[i])/1000)
	}
	n := float64(len(gaps))
	var sum, squares, long, lagged float64
	for i, gap := range gaps {
		sum += gap
		squares += (gap - 1) * (gap - 1)
		if gap > 1 {
			long++
		}
		if i > 0 {
			lagged += (gap - 1) * (gaps[i-1] - 1)
		}
	}
	for _, c := range []struct {
		name              string
		got, want, within float64
	}{
		{"mean", sum / n, 1, 5 / math.Sqrt(n)},
		{"variance", squares / n, 1, 5 * math.Sqrt(8/n)},
		{"share of long gaps", long / n, 1 / math.E, 5 * .48 / math.Sqrt(n)},
		{"autocovariance", lagged / n, 0, 5 / math.Sqrt(n)},
	} {
		if math.Abs(c.got-c.want) > c.within {
			t.Errorf("%s of the gaps: %v: want %v ± %v", c.name, c.got, c.want, c.within)
		}
	}
}

// TestStagger verifies that gaps are uniform in [0, 2·mean).
func TestStagger(t *testing.T) {
	s := newSimulation()
	s.clients, s.max = 10, 20000
	s.latency = func(Op) time.Duration { return 0 }
	s.run(Stagger(1000, Count("a", 1)))
	ops := s.invocations()
	var sum, sumSquares float64
	for i := range ops[1:] {
		gap := float64(ops[i+1].Time - ops[i].Time)
		if gap < 0 || gap >= 2000 {
			t.Fatalf("a gap of %v", gap)
		}
		sum, sumSquares = sum+gap, sumSquares+gap*gap
	}
	n := float64(len(ops) - 1)
	mean := sum / n
	deviation := math.Sqrt(sumSquares/n - mean*mean)
	if math.Abs(mean-1000) > 25 || math.Abs(deviation-2000/math.Sqrt(12)) > 15 {
		t.Errorf("mean %v, deviation %v: want 1000 and 577", mean, deviation)
	}
}

// TestTimeLimitHolds verifies that no operation begins at the deadline or later. The
// generator must end as soon as the operations in flight at the deadline are complete.
func TestTimeLimitHolds(t *testing.T) {
	for seed := range short.Rounds(uint64(200)) {
		r := rand.New(rand.NewPCG(seed, 4))
		text := randomTree(r, 3)
		s := newSimulation()
		s.seed, s.clients, s.max = seed, 3, 200
		s.nemeses = []histories.Process{histories.Named("nemesis/kill")}
		g, err := parse(text)
		if err != nil {
			t.Fatalf("%s: %v", text, err)
		}
		s.run(Seq(Limit(3, Count("before", 1)), TimeLimit(95, g), Once("after", nil)))
		begin := slices.IndexFunc(s.ops, func(op Op) bool { return op.F != "before" })
		if begin < 0 {
			t.Fatalf("seed %d, %s: nothing came after", seed, text)
		}
		// The limit is asked as the third operation has been taken, at 0.
		for _, op := range s.ops {
			if op.Type == histories.Invoke && op.F != "before" && op.F != "after" && op.Time >= 95 {
				t.Errorf("seed %d, %s: %s", seed, text, show(&op))
			}
		}
		after := slices.IndexFunc(s.ops, func(op Op) bool { return op.F == "after" })
		if s.end == "end" && (after < 0 || s.ops[after].Time > 110) {
			t.Errorf("seed %d, %s: what comes after the limit: op %d", seed, text, after)
		}
		if s.end == "stuck" {
			t.Errorf("seed %d, %s: stuck at %v", seed, text, s.at)
		}
	}
}

// TestPlacesAreApart verifies that the random numbers of one part of a tree do not
// depend on the other parts.
func TestPlacesAreApart(t *testing.T) {
	dice := Func("roll", func(ctx Context) any { return ctx.Rand().IntN(1000) })
	renamed := func(op Op) Op { op.F = "other " + op.F; return op }
	var first []string
	for _, other := range []Generator{nil, Count("x", 1), Mix(dice, Count("y", 1)), Stagger(17, Count("z", 1)), Repeat(Once("w", nil))} {
		s := newSimulation()
		s.clients, s.max, s.outcomes = 4, 300, []histories.Type{histories.OK, histories.Info}
		s.run(TimeLimit(200, Reserve(Map(renamed, other), Share{2, Limit(30, dice)})))
		var got []string
		for _, op := range s.invocations() {
			if op.F == "roll" {
				got = append(got, string(op.Value))
			}
		}
		if first == nil {
			first = got
		}
		if len(got) != 30 || !slices.Equal(got, first) {
			t.Errorf("beside %s: %v, want %v", Describe(other), got, first)
		}
	}
}

// TestReplayReproduces verifies that a replay with the same results of operations is
// the same run.
func TestReplayReproduces(t *testing.T) {
	for seed := range short.Rounds(uint64(20)) {
		record := func(g Generator) *simulation {
			s := newSimulation()
			s.seed, s.clients, s.max, s.nodes = seed, 5, 2000, []string{"n1", "n2", "n3"}
			s.nemeses = []histories.Process{histories.Named("nemesis/kill"), histories.Named("nemesis/pause")}
			s.latency = func(op Op) time.Duration {
				return time.Duration(10 + mix64(uint64(op.Time), uint64(op.Process))%2000)
			}
			s.outcomes = []histories.Type{histories.OK, histories.OK, histories.Info, histories.Fail, histories.OK, histories.OK, histories.OK}
			return s.run(g)
		}
		first := record(Phases(
			TimeLimit(50*time.Microsecond, Any(
				Clients(Rate(1e7, Mix(CAS(Zipfian(5, .9), 9), Appends(Uniform(4), 9)))),
				Nemesis(EachThread(Stagger(2*time.Microsecond, FlipFlop(Count("inject", 1), Count("cure", 1))))))),
			Clients(EachThread(Of(Op{F: "read", Final: true}))),
		))
		second := record(Replay(first.ops))
		a, b := first.invocations(), second.invocations()
		if len(a) < 50 || !reflect.DeepEqual(a, b) {
			t.Fatalf("seed %d: %d operations recorded, %d replayed", seed, len(a), len(b))
		}
		// Slower: late, but all of it, and in order on each thread.
		slow := newSimulation()
		slow.clients, slow.nodes, slow.max = 5, []string{"n1"}, 2000
		slow.nemeses = []histories.Process{histories.Named("nemesis/kill"), histories.Named("nemesis/pause")}
		slow.latency = func(Op) time.Duration { return 5 * time.Microsecond }
		slow.run(Replay(first.ops))
		if got, want := byThread(slow.invocations(), 5), byThread(a, 5); !reflect.DeepEqual(got, want) {
			t.Fatalf("seed %d: threads do something else when slow", seed)
		}
	}
}

func byThread(ops []Op, clients int) map[string][]string {
	did := map[string][]string{}
	for _, op := range ops {
		thread := op.Process.String()
		if op.Process.Client() {
			thread = fmt.Sprint(int(op.Process) % clients)
		}
		did[thread] = append(did[thread], fmt.Sprint(op.F, string(op.Value), string(op.Key), op.Node, op.Final))
	}
	return did
}
