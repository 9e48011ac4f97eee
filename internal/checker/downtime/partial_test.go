package downtime

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/outage"
	"github.com/torture-harness/torture/internal/testaid/short"
)

var threeKinds = []string{"read", "write", "cas"}

func uniform(keys int) func(*rand.Rand) int { return func(r *rand.Rand) int { return r.IntN(keys) } }

func skewed(keys int) func(*rand.Rand) int {
	return func(r *rand.Rand) int { return r.IntN(1 + r.IntN(1+r.IntN(keys))) }
}

// longestStreak is the definition of a part's outage: the longest time from the start of one failed write to that of
// another, if no write of their part began between them and succeeded.
func longestStreak(h histories.History, partOf func(histories.Span) string) (longest time.Duration) {
	since := map[string]histories.Time{}
	for c := range h.Spans() {
		switch part, at := partOf(c), h.Time(c.Begin); {
		case h.F(c.Begin) == "read":
		case c.Outcome == histories.OK:
			delete(since, part)
		case since[part] == 0:
			since[part] = at
		default:
			longest = max(longest, (at - since[part]).Duration())
		}
	}
	return longest
}

func TestPartialOutagesAgreeWithTheDefinition(t *testing.T) {
	for seed := range short.Rounds(uint64(200)) {
		r := rand.New(rand.NewPCG(seed, 2))
		keys, shards := 4+r.IntN(13), 2+r.IntN(3)
		ofKind, ofShard := seed%4 <= 1, seed%4 >= 1
		isOut := func(f string, key int) bool {
			return f != "read" && (!ofKind || f == "cas") && (!ofShard || key%shards == 0)
		}
		end := 6*second + time.Duration(r.Int64N(int64(5*second)))
		out := failing("unavailable", func(c call) bool { return c.in(3*second, end) && isOut(c.f, c.key) })
		h := scene{[][]string{one, three}[seed%2], 100 + 100*r.Float64(), 14 * second, out, nil}.historyOf(t, seed, threeKinds, uniform(keys))
		want := longestStreak(h, func(c histories.Span) string {
			key, _ := strconv.Atoi(string(h.Key(c.Begin)))
			return fmt.Sprint(isOut(h.F(c.Begin), key))
		})
		var got []Outage
		for _, o := range Outages(h, options, nil) {
			if o.Part != "" {
				got = append(got, o)
			}
		}
		// A request that overlaps a success belongs to no streak.
		if len(got) != 1 || got[0].Requests != "writes" || got[0].Open || got[0].Duration > want+5*ms || got[0].Duration < want-300*ms {
			t.Errorf("seed %d: got %v, want one of %v", seed, got, want)
		}
		for limit, want := range map[time.Duration]checker.Verdict{want - 400*ms: checker.Invalid, end - 3*second: checker.Valid} {
			if r := judge(Limit(options, limit, outage.Needs{}), h); r.Verdict != want {
				t.Errorf("seed %d, limit %v: got %v, want %v", seed, limit, r.Verdict, want)
			}
		}
	}
}

// Successes are then so rare that some periods look like outages of all keys.
func TestOutageOfMostKeysIsFoundAtALowRate(t *testing.T) {
	most := failing("unavailable", func(c call) bool { return c.in(3*second, 6*second) && c.key%4 > 0 })
	for seed := range short.Rounds(uint64(100)) {
		h := scene{one, 30, 9 * second, most, nil}.historyOf(t, seed, []string{"read", "write"}, uniform(16))
		if r := judge(Limit(options, 2*second, outage.Needs{}), h); r.Verdict != checker.Invalid {
			t.Errorf("seed %d: got %v", seed, Outages(h, options, nil))
		}
	}
}

func TestChanceMakesNoPartialOutage(t *testing.T) {
	during := func(c call) bool { return c.in(3*second, 9*second) }
	for name, s := range map[string]store{
		"always flaky":      failing("busy", func(c call) bool { return c.IntN(3) == 0 }),
		"flaky for a while": failing("busy", func(c call) bool { return during(c) && c.IntN(2) == 0 }),
		"one kind is flaky": failing("conflict", func(c call) bool { return c.f == "cas" && c.IntN(3) > 0 }),
		"a node is down":    failing("refused", func(c call) bool { return during(c) && c.node == "n1" }),
		"followers":         failing("not-leader", func(c call) bool { return c.f != "read" && c.node != "n1" }),
		"two brief outages": failing("refused", func(c call) bool { return c.in(3*second, 3600*ms) || c.in(6*second, 6600*ms) }),
		"dead connections":  failing("reset", func(c call) bool { return c.in(3*second, 5*second) || during(c) && c.IntN(50) == 0 }),
		"a lock stays held": func(c call) (time.Duration, string) {
			return 0, map[bool]string{true: "busy", false: map[bool]string{true: "held"}[c.key == 0 && during(c)]}[c.IntN(10) == 0]
		},
	} {
		for seed := range short.Rounds(uint64(60)) {
			keys := []int{2, 16, 200, 100_000}[seed%4]
			pick := []func(int) func(*rand.Rand) int{uniform, skewed}[seed/4%2](keys)
			h := scene{three, float64(30 + 70*(seed%3)), 12 * second, s, nil}.historyOf(t, seed, threeKinds, pick)
			if r := judge(Limit(options, 1500*ms, outage.Needs{}), h); r.Verdict == checker.Unknown {
				t.Errorf("%s, seed %d: %v: %s", name, seed, r.Verdict, r.Why)
			}
			for _, o := range Outages(h, options, nil) {
				if o.Part != "" {
					t.Errorf("%s, seed %d: %v", name, seed, o)
				}
			}
		}
	}
}

func TestKeyThatTheLoadHasLeftHasNoOpenOutage(t *testing.T) {
	requests := 0
	pick := func(r *rand.Rand) int { // key 0 is replaced after about 7 s
		requests++
		return requests/700 + r.IntN(3)
	}
	h := scene{one, 100, 8 * second, failing("gone", func(c call) bool { return c.key == 0 && c.at > 5*second }), nil}.historyOf(t, 1, []string{"write"}, pick)
	if all := Outages(h, options, nil); len(all) != 1 || all[0].Open {
		t.Errorf("got %v", all)
	}
}

func TestErrorsOfAUsersWorkloadMakeNoPartialOutage(t *testing.T) {
	h := scene{one, 100, 8 * second, failing("sold out", func(c call) bool { return c.key == 0 && c.at > 3*second }), nil}.historyOf(t, 1, []string{"write"}, uniform(4))
	own := options
	own.Undeclared = true
	if all := Outages(h, own, nil); len(all) > 0 {
		t.Errorf("got %v", all)
	}
	if all := Outages(h, options, nil); len(all) != 1 || fmt.Sprint(all[0].Subject(), all[0].Open) != "writes (partial: key 0)true" {
		t.Errorf("in a workload that declares its errors: got %v", all)
	}
}

func TestShardIsMeasuredAcrossItsKeys(t *testing.T) {
	for name, c := range map[string]struct {
		isOut func(call) bool
		want  checker.Verdict
	}{
		"one shard":          {func(c call) bool { return c.key%4 == 1 && c.in(3*second, 6*second) }, checker.Invalid},
		"each shard in turn": {func(c call) bool { return c.key%4 == int(c.at/second)-3 }, checker.Valid},
	} {
		for seed := range short.Rounds(uint64(60)) {
			requests := 0
			pick := func(r *rand.Rand) int { // each key is in use for about 1.3 s
				requests++
				return requests/16 + r.IntN(8)
			}
			h := scene{one, 100, 10 * second, failing("unavailable", c.isOut), nil}.historyOf(t, seed, []string{"write"}, pick)
			if r := judge(Limit(options, 2*second, outage.Needs{}), h); r.Verdict != c.want {
				t.Errorf("%s, seed %d: got %v", name, seed, Outages(h, options, nil))
			}
		}
	}
}

func TestRequestsThatMissTheLeaderOfAKeyAreNoOutage(t *testing.T) {
	for leaderAsked, want := range map[bool]int{false: 0, true: 1} {
		h := everyTenMs(t, func(at time.Duration) scripted {
			c := scripted{node: three[at/(10*ms)%3], f: "poll", value: fmt.Sprintf(`[["poll",%d,0]]`, at/(10*ms)%3)}
			if c.node == "n1" && 2*second <= at && at < 4*second {
				c.node, c.err = map[bool]string{false: "n2", true: three[at/(30*ms)%3]}[leaderAsked], "not-leader"
			}
			return c
		})
		if all := Outages(h, options, nil); len(all) != want {
			t.Errorf("the leader was asked: %t: got %v", leaderAsked, all)
		}
	}
}

// The keys that are in use during a total outage get no success, since the load moves on to others.
func TestTotalOutagesMakeNoPartialOne(t *testing.T) {
	twice := func(c call) bool { return c.in(3*second, 5*second) || c.in(6*second, 10*second) }
	for name, s := range map[string]store{
		"all nodes serve": failing("starting", twice),
		"one node leads": failing("not-leader", func(c call) bool {
			return twice(c) || c.node != map[bool]string{true: "n1", false: "n2"}[c.at < 6*second]
		}),
	} {
		for seed := range short.Rounds(uint64(60)) {
			requests := 0
			pick := func(r *rand.Rand) int {
				requests++
				if r.IntN(50) == 0 { // a late request for an old key
					return r.IntN(requests/16 + 1)
				}
				return requests/16 + r.IntN(4)
			}
			h := scene{three, 100, 14 * second, s, nil}.historyOf(t, seed, []string{"read", "write"}, pick)
			if r := judge(Limit(options, 4500*ms, outage.Needs{}), h); r.Verdict != checker.Valid {
				t.Errorf("%s, seed %d: got %v", name, seed, Outages(h, options, nil))
			}
		}
	}
}

// The last of the waiting writes are hardly slower than usual.
func TestKeyWhoseWritesWaitIsOut(t *testing.T) {
	const usual, from, to = 50 * ms, 2 * second, 4500 * ms
	h := everyTenMs(t, func(at time.Duration) scripted {
		key := at / (10 * ms) % 5
		c := scripted{f: "txn", took: usual, value: fmt.Sprintf(`[["w",%d,1]]`, key)}
		if key == 1 && from <= at && at < to {
			c.took += to - at
		}
		return c
	})
	if all := Outages(h, options, nil); len(all) != 1 || all[0].Part != "key 1" || all[0].Duration < to-from-100*ms {
		t.Errorf("got %v", all)
	}
}

// The key 0 has no leader for half a second. Its requests then miss the new one for a while.
func TestRedirectionsDoNotProlongAnOutage(t *testing.T) {
	h := everyTenMs(t, func(at time.Duration) scripted {
		turn := at / (10 * ms)
		c := scripted{node: three[turn%3], f: "poll", value: fmt.Sprintf(`[["poll",%d,0]]`, turn%3)}
		switch {
		case turn%3 > 0, at < second:
		case at < 1500*ms:
			c.node, c.err = three[turn/3%3], "not-leader"
		case at < 4*second:
			c.node, c.err = "n3", "not-leader"
		default:
			c.node = "n2"
		}
		return c
	})
	for limit, want := range map[time.Duration]checker.Verdict{300 * ms: checker.Invalid, 600 * ms: checker.Valid} {
		if r := judge(Limit(options, limit, outage.Needs{}), h); r.Verdict != want {
			t.Errorf("limit %v: got %v", limit, Outages(h, options, &limit))
		}
	}
}

func TestClassesOfRequests(t *testing.T) {
	during := func(at time.Duration) bool { return 2*second <= at && at < 5*second }
	for want, script := range map[string]func(at time.Duration) scripted{
		"txn with poll and send": func(at time.Duration) scripted {
			if at/(10*ms)%3 > 0 {
				return scripted{f: "txn", value: `[["send",1,7]]`}
			}
			return scripted{f: "txn", value: `[["send",1,7],["poll",1,0]]`, err: map[bool]string{true: "fenced"}[during(at)]}
		},
		"values from 1024 bytes on": func(at time.Duration) scripted {
			key, size := at/(10*ms)%5, []int{100, 1000, 1500}[at/(10*ms)%3]
			c := scripted{f: "txn", value: fmt.Sprintf(`[["w",%d,7]]`, key), size: size}
			if size > 1024 && during(at) {
				c.err = "no space"
			}
			return c
		},
	} {
		if all := Outages(everyTenMs(t, script), options, nil); len(all) != 1 || all[0].Part != want || all[0].Duration < 2500*ms {
			t.Errorf("got %v, want an outage of %s", all, want)
		}
	}
}

// Each key gets one write, so only their common end shows that they wait for the same thing.
func TestNewKeysWhoseWritesWaitAreInDoubt(t *testing.T) {
	const from, to = 2 * second, 5 * second
	for name, c := range map[string]struct {
		waits func(at time.Duration) time.Duration
		want  checker.Verdict
	}{
		"until the heal": {func(at time.Duration) time.Duration { return to - at }, checker.Unknown},
		"briefly":        {func(at time.Duration) time.Duration { return min(to-at, second) }, checker.Valid},
	} {
		var ops []histories.Op
		var free [60]time.Duration
		for n, at := 1, 10*ms; at < 7*second; n, at = n+1, at+10*ms {
			client := slices.Index(free[:], slices.Min(free[:]))
			op := histories.Op{Time: histories.Time(at), Process: histories.Process(client), Type: histories.Invoke, F: "write", Node: "n1", Key: histories.Encode(n), Value: histories.Encode(n)}
			end := op
			free[client] = at + ms
			if n%16 == 0 && from <= at && at < to {
				free[client] += c.waits(at)
			}
			end.Time, end.Type = histories.Time(free[client]), histories.OK
			ops = append(ops, op, end)
		}
		if r := judge(Limit(options, 1500*ms, outage.Needs{}), byTime(t, ops)); r.Verdict != c.want {
			t.Errorf("%s: got %v (%s)", name, r.Verdict, r.Why)
		}
	}
}

func wantDoubtOfThreeSeconds(t *testing.T, h histories.History) {
	t.Helper()
	for limit, want := range map[time.Duration]checker.Verdict{2500 * ms: checker.Unknown, 3 * second: checker.Valid} {
		r := judge(checker.All("run", Limit(options, limit, outage.Needs{})), h)
		doubt, _ := DoubtIn(r)
		if r.Verdict != want || (doubt.Duration > limit) != (want == checker.Unknown) {
			t.Errorf("limit %v: got %v (%s), with the doubt %v", limit, r.Verdict, r.Why, doubt)
		}
	}
}

func TestLargeValuesOfOneKeyAreInDoubt(t *testing.T) {
	h := everyTenMs(t, func(at time.Duration) scripted {
		key, size := at/(10*ms)%5, []int{100, 1000, 1500}[at/(10*ms)%3]
		c := scripted{f: "txn", value: fmt.Sprintf(`[["w",%d,7]]`, key), size: size}
		if key == 1 && size > 1024 && 2*second <= at && at < 5*second {
			c.err = "no space"
		}
		return c
	})
	wantDoubtOfThreeSeconds(t, h)
}

// Each key is served together with another one of its shard, so only pairs of keys show the outage.
func TestWritesOfManyKeysAcrossShardsAreInDoubt(t *testing.T) {
	h := everyTenMs(t, func(at time.Duration) scripted {
		keys := [][]int{{0, 2}, {1, 3}, {0, 1}, {0, 2}, {1, 3}, {0, 1, 2}}[at/(10*ms)%6]
		var steps [][]any
		for _, key := range keys {
			steps = append(steps, []any{"w", key, 7})
		}
		c := scripted{f: "txn", value: string(histories.Encode(steps))}
		if keys[0]%2 != keys[1]%2 && 2*second <= at && at < 5*second {
			c.err = "no coordinator"
		}
		return c
	})
	wantDoubtOfThreeSeconds(t, h)
}

func BenchmarkLimit(b *testing.B) {
	for name, s := range map[string]store{
		"healthy": down(0, 0),
		"flaky":   failing("busy", func(c call) bool { return c.IntN(5) == 0 }),
		"down":    failing("refused", func(c call) bool { return c.at%(2*second) > 1100*ms }),
	} {
		h := scene{three, 1000, 100 * second, s, nil}.historyOf(b, 1, threeKinds, uniform(100_000))
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				judge(Limit(options, second, outage.Needs{}), h)
			}
		})
	}
}
