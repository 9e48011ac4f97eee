package kit_test

import (
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/internal/targets/kit"
	"github.com/torture-harness/torture/node"
)

func nodes(n int) (all []node.ID) {
	for i := range n {
		all = append(all, node.ID(fmt.Sprint("n", i+1)))
	}
	return all
}

// Hashes are stored and determine the owners of keys, so they must never change.
func TestHashStays(t *testing.T) {
	for text, want := range map[string]uint64{"": 0xefd01f60ba992926, "n1/0": 0x1d9fe1f469ff8548, "1500000": 0x456aabe13e25072b} {
		if got := kit.Hash(text); got != want {
			t.Errorf("hash of %q: got %#x, want %#x", text, got, want)
		}
	}
}

// tiles fails unless the shards cover all numbers without gaps and overlaps.
func tiles(t *testing.T, s kit.Shards) {
	t.Helper()
	next := uint64(0)
	for _, one := range s.List {
		if one.Place.First != next || one.Place.Last < one.Place.First {
			t.Fatalf("%s is at %v: want it to begin at %d", one.Name, one.Place, next)
		}
		next = one.Place.Last + 1
	}
	if s.Slots == 0 && next != 0 || s.Slots > 0 && next != s.Slots {
		t.Fatalf("from %d on there is nobody", next)
	}
}

// moved counts how many of 10,000 random numbers change their owner, by old and new owner.
func moved(a, b kit.Shards) map[[2]node.ID]int {
	r, all := rand.New(rand.NewPCG(1, 1)), map[[2]node.ID]int{}
	for range 10_000 {
		n := r.Uint64()
		if from, to := a.Of(n).Owner, b.Of(n).Owner; from != to {
			all[[2]node.ID{from, to}]++
		}
	}
	return all
}

// With a ring or a fixed number of slots, a new owner takes its share from the others, and
// returns it when it leaves. Nothing moves between the others. If the number of slots
// changes, nearly all numbers move.
func TestMovement(t *testing.T) {
	for _, test := range []struct {
		name        string
		divide      func([]node.ID) kit.Shards
		follow      bool // use Follow instead of dividing all numbers again
		least, most float64
	}{
		{"ring", func(n []node.ID) kit.Shards { return kit.Ring(n, 256) }, false, 0.7, 1.4},
		{"64 slots", func(n []node.ID) kit.Shards { return kit.Modulo(n, 64) }, true, 0.7, 1.1},
	} {
		for n := 1; n < 8; n++ {
			few, more := nodes(n), nodes(n+1)
			one := more[n]
			a, b := test.divide(few), test.divide(more)
			if test.follow {
				b = a.Follow(more, one)
			}
			tiles(t, a)
			tiles(t, b)
			sum := 0
			for pair, count := range moved(a, b) {
				if pair[1] != one {
					t.Errorf("%s: when %s came, %s gave something to %s", test.name, one, pair[0], pair[1])
				}
				sum += count
			}
			if share := float64(sum) / 10_000 * float64(n+1); share < test.least || share > test.most {
				t.Errorf("%s: of %d nodes the last got %.2f of its part", test.name, n+1, share)
			}
			if test.follow {
				for pair := range moved(b, b.Follow(few, one)) {
					if pair[0] != one {
						t.Errorf("%s: when %s left, %s gave something to %s", test.name, one, pair[0], pair[1])
					}
				}
			}
		}
	}
	sum := 0
	for _, count := range moved(kit.Modulo(nodes(4), 4), kit.Modulo(nodes(5), 5)) {
		sum += count
	}
	if sum < 7800 || sum > 8200 {
		t.Errorf("from 4 slots to 5 %d of 10000 moved, want 4/5", sum)
	}
}

// Gives returns true for every number that changes its owner.
func TestGives(t *testing.T) {
	r := rand.New(rand.NewPCG(2, 2))
	for _, pair := range [][2]kit.Shards{
		{kit.Ring(nodes(3), 5), kit.Ring(nodes(4), 5)},
		{kit.Modulo(nodes(4), 4), kit.Modulo(nodes(3), 3)},
		{kit.Ranges(nodes(3), 1<<62, 1<<63), kit.Ranges(nodes(3), 1<<62, 1<<63).Move(1<<62, "n1")},
	} {
		given := map[string]bool{}
		for range 10_000 {
			n := r.Uint64()
			given[string(pair[0].Of(n).Owner)+" "+pair[1].Of(n).Name] = true
		}
		for _, from := range nodes(4) {
			for _, to := range pair[1].List {
				if got := pair[0].Gives(from, pair[1], to); !got && given[string(from)+" "+to.Name] {
					t.Errorf("%s has some of what is in %s, and gives nothing", from, to.Name)
				}
			}
		}
		if pair[0].Gives("n9", pair[1], pair[1].List[0]) {
			t.Error("n9 has nothing, and gives some")
		}
	}
}

// Ranges can be split and merged repeatedly. The old Shards do not change.
func TestSplitAndMerge(t *testing.T) {
	s := kit.Ranges(nodes(2), 10, 20)
	before := fmt.Sprint(s)
	split := s.Split(15, "new")
	tiles(t, split)
	if got, want := fmt.Sprint(split.List), "[{s1 {0 9} n1} {s2 {10 14} n2} {new {15 19} n2} {s3 {20 18446744073709551615} n1}]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	if again := split.Split(15, "newer"); !reflect.DeepEqual(again, split) {
		t.Errorf("split again it is %v", again)
	}
	moved := split.Move(15, "n1")
	tiles(t, moved.Merge(15))
	if got := moved.Merge(15); !reflect.DeepEqual(got, s) || !reflect.DeepEqual(got.Merge(15), s) || !reflect.DeepEqual(s.Merge(0), s) {
		t.Errorf("merged it is %v, want %v", got, s)
	}
	if got := fmt.Sprint(s); got != before || split.Of(15).Owner != "n2" {
		t.Errorf("what was %s became %s", before, got)
	}
}

func TestSpans(t *testing.T) {
	for text, want := range map[string]kit.Span{
		`[0,null]`: kit.Everything, `[5,7]`: {First: 5, Last: 6}, `[0,"9223372036854775808"]`: {First: 0, Last: math.MaxInt64},
	} {
		var got kit.Span
		if err := json.Unmarshal([]byte(text), &got); err != nil || got != want {
			t.Errorf("%s: got %v, %v, want %v", text, got, err, want)
		}
		if b, err := json.Marshal(want); err != nil || string(b) != text {
			t.Errorf("%v: got %s, %v, want %s", want, b, err, text)
		}
	}
	for _, text := range []string{`7`, `[]`, `[null,7]`, `[7,7]`, `[7,0]`, `[0,0]`, `[-1,7]`, `["a",7]`, `[1.5,7]`} {
		if err := json.Unmarshal([]byte(text), new(kit.Span)); err == nil || !strings.Contains(err.Error(), "want [from, to]") {
			t.Errorf("%s: got %v", text, err)
		}
	}
	r := rand.New(rand.NewPCG(3, 3))
	for range 2000 {
		var has [20]bool
		var spans []kit.Span
		for range r.IntN(6) {
			first := r.IntN(18)
			last := first + r.IntN(20-first)
			spans = append(spans, kit.Span{First: uint64(first), Last: uint64(last)})
			for n := first; n <= last; n++ {
				has[n] = true
			}
		}
		joined := kit.Join(spans)
		for n := range has {
			if got := slices.ContainsFunc(joined, func(s kit.Span) bool { return s.Has(uint64(n)) }); got != has[n] {
				t.Fatalf("%v joined are %v: has %d: %t", spans, joined, n, got)
			}
		}
		for i := 1; i < len(joined); i++ {
			if joined[i].First < joined[i-1].Last+2 {
				t.Fatalf("%v joined are %v", spans, joined)
			}
		}
	}
	if got := kit.Join([]kit.Span{kit.Everything, {First: 3, Last: 4}}); len(got) != 1 {
		t.Errorf("got %v", got)
	}
}

// Found keeps the first result for a place, and drops all results if the slots change.
func TestFound(t *testing.T) {
	number := func(key string) (n uint64) { _ = json.Unmarshal([]byte(key), &n); return n }
	find := func(slots uint64, place kit.Span, keys ...string) kit.Found {
		f := kit.Found{Slots: slots, Places: []kit.Span{place}}
		for _, key := range keys {
			f.Keys = append(f.Keys, json.RawMessage(key))
		}
		return f
	}
	var f kit.Found
	f.Add(find(0, kit.Span{First: 0, Last: 9}, "1", "5"), number)
	f.Add(find(0, kit.Span{First: 5, Last: 19}, "5", "6", "12"), number) // 5 and 6 have moved in the meantime
	if got := fmt.Sprintf("%s", f.Keys); got != "[1 5 12]" || !f.Covers(kit.Span{First: 0, Last: 19}) || f.Covers(kit.Span{First: 0, Last: 20}) {
		t.Errorf("got %s in %v", got, f.Places)
	}
	f.Add(find(2, kit.Span{First: 1, Last: 1}, "1", "5"), number)
	if f.Covers(kit.Everything) {
		t.Error("half of the slots are everything")
	}
	f.Add(find(2, kit.Span{First: 0, Last: 0}, "12"), number)
	if got := fmt.Sprintf("%s", f.Keys); got != "[1 5 12]" || !f.Covers(kit.Everything) {
		t.Errorf("got %s in %v", got, f.Places)
	}
}

// A write takes effect once, even if copies arrive repeatedly or late. The register keeps
// this property when it is sent to another node.
func TestOnce(t *testing.T) {
	var o kit.Once
	for i, step := range []struct {
		by       node.ID
		number   uint64
		f, value string
		after    string
		err      string
		ok       bool
	}{
		{"n1", 3, "write", "1", "1", "", true},
		{"n2", 1, "cas", "[1,2]", "2", "", true},
		{"n1", 3, "write", "1", "2", "", true}, // retry
		{"n1", 5, "cas", "[1,3]", "2", "mismatch", true},
		{"n2", 2, "write", "1", "1", "", true},
		{"n1", 5, "cas", "[1,3]", "1", "mismatch", true}, // retry, which would succeed now
		{"n1", 4, "write", "7", "1", "mismatch", false},  // older than the writer's latest
		{"n1", 6, "write", "null", "null", "", true},
	} {
		before := fmt.Sprint(o)
		after, w, ok := o.Do(step.by, step.number, kit.Op{F: step.f, Key: `"k"`, Value: step.value})
		if string(after.Value) != step.after || w.Error != step.err || ok != step.ok || fmt.Sprint(o) != before {
			t.Errorf("step %d: got %s, %+v, %t, want %+v", i, after.Value, w, ok, step)
		}
		o = kit.Once{}
		if err := node.Unmarshal(node.Marshal(after), &o); err != nil || !reflect.DeepEqual(o, after) {
			t.Errorf("step %d: %+v became %+v: %v", i, after, o, err)
		}
	}
}
