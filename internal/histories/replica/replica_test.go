package replica

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"strings"
	"testing"
	"time"
)

func TestParse(t *testing.T) {
	for _, c := range []struct{ answer, match, want string }{
		{`{"position":18446744073709551615,"digest":18446744073709551614,"term":3}` + "\n", "", "[{ 18446744073709551615 18446744073709551614}]"},
		{`[{"stream":"a","position":"010"},{"stream":2,"position":0,"digest":null}]`, "", "[{a 10 } {2 0 }]"},
		{`[]`, "", "[] <nil>"},
		{"a=0x1f/x b=2/y", `(?<stream>\w)=(?<position>\w+)/(?<digest>\w)`, "[{a 31 x} {b 2 y}]"},
		{"loading", `(?<position>\d+)`, "does not match"},
		{"", "", "is not JSON"},
		{`{"position":1,"digest":{}}`, "", "is not JSON"},
		{`{"index":1}`, "", "want an integer"},
		{`{"position":-1}`, "", "want an integer"},
		{"1 \xff", `(?<position>\d) (?<digest>.)`, "invalid digest"},
		{strings.Repeat("1 ", statesMax+1), `(?<position>\d)`, "more than 1000 positions"},
	} {
		pattern, err := Compile(c.match)
		if err != nil {
			t.Fatal(err)
		}
		if got := fmt.Sprint(Parse(c.answer, pattern)); !strings.Contains(got, c.want) {
			t.Errorf("%.80q: got %s, want %s", c.answer, got, c.want)
		}
	}
}

func TestDivergencesAreThoseOfAllPairsOfSamples(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	pick := func(from ...string) string { return from[r.IntN(len(from))] }
	name := func(a, b Reading) string { return a.Stream + min(a.Node, b.Node) + max(a.Node, b.Node) }
	group := map[string]string{"n4": "other"}
	for range 1000 {
		a, got, want := NewAccount(nil, time.Second), map[string]bool{}, map[string]bool{}
		var all []Reading
		for i := range r.IntN(16) {
			x := Reading{State{pick("", "s"), r.Uint64N(3), pick("", "a", "a", "b")}, pick("n1", "n2", "n3", "n4"), i}
			a.Add(Sample{Group: group[x.Node], States: []State{x.State}}.Op(x.Node, nil), false)
			for _, y := range all {
				samePlace := group[x.Node] == group[y.Node] && x.Stream == y.Stream && x.Position == y.Position
				if digests := x.Digest + y.Digest; samePlace && (digests == "ab" || digests == "ba") {
					want[name(x, y)] = true
				}
			}
			all = append(all, x)
		}
		for _, d := range a.Divergences {
			got[name(d.First, d.Second)] = true
		}
		if !maps.Equal(got, want) || len(a.Divergences) != len(want) {
			t.Fatalf("%v: got %v, want %v", all, a.Divergences, want)
		}
	}
}

// The position of an idle system may rise just before a silent node gives its first answer.
func TestLateGoalBlamesNobody(t *testing.T) {
	a := NewAccount(nil, 10)
	a.Add(Sample{Final: true, States: []State{{Position: 1}}}.Op("n1", nil), false)
	a.Add(Sample{Began: 10, Final: true, States: []State{{Position: 1}}}.Op("n1", nil), false)
	a.Add(Sample{Began: 10, Final: true, States: []State{{Position: 2}}}.Op("n2", nil), false)
	if lags := a.Lags(); len(lags) != 1 || lags[0].Stuck {
		t.Errorf("got %+v, want one lag that is not stuck", lags)
	}
}

func TestFallenPositionMustRiseAgain(t *testing.T) {
	for _, last := range []uint64{0, 50} {
		a := NewAccount(nil, 10)
		a.Add(Sample{Final: true, States: []State{{Position: 99}}}.Op("n1", nil), false)
		a.Add(Sample{Final: true, States: []State{{Position: 99}}}.Op("n2", nil), false)
		a.Add(Sample{Began: 1, Final: true, States: []State{{Position: 0}}}.Op("n2", nil), false)
		a.Add(Sample{Began: 10, Final: true, States: []State{{Position: last}}}.Op("n2", nil), false)
		if lags := a.Lags(); len(lags) != 1 || lags[0].Stuck != (last == 0) {
			t.Errorf("last position %d: got %+v", last, lags)
		}
	}
}

// A former primary may stop answering while it discards the end of its log.
func TestSilentNodeSetsNoGoalIfItMayRewind(t *testing.T) {
	for _, rewinds := range []bool{false, true} {
		a := NewAccount(nil, 10)
		a.Add(Sample{Final: true, Rewinds: rewinds, States: []State{{Position: 5}}}.Op("n1", nil), false)
		a.Add(Sample{Final: true, Rewinds: rewinds, States: []State{{Position: 9}}}.Op("n2", nil), false)
		a.Add(Sample{Began: 10, Final: true, Rewinds: rewinds, States: []State{{Position: 5}}}.Op("n1", nil), false)
		a.Add(Sample{Began: 10, Final: true, Rewinds: rewinds}.Op("n2", errors.New("loading")), false)
		lags := a.Lags()
		if stuck := len(lags) > 0 && lags[0].Stuck; stuck == rewinds {
			t.Errorf("rewinds is %v: got %+v", rewinds, lags)
		}
	}
}

func TestLateGoalHidesNoEarlierOne(t *testing.T) {
	a := NewAccount([]string{"n1", "n2", "n3"}, 10)
	a.Add(Sample{Final: true, States: []State{{Position: 9}}}.Op("n2", nil), false)
	a.Add(Sample{Final: true, States: []State{{Position: 1}}}.Op("n3", nil), false)
	a.Add(Sample{Began: 10, Final: true, States: []State{{Position: 9}}}.Op("n1", nil), false)
	a.Add(Sample{Began: 10, Final: true, States: []State{{Position: 1}}}.Op("n3", nil), false)
	if lags := a.Lags(); len(lags) != 1 || !lags[0].Stuck {
		t.Errorf("got %+v, want that n3 is stuck", lags)
	}
}
