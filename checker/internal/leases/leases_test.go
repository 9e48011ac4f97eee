package leases

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// An event is a lease, a crash, or the beginning of an epoch that replaces a node.
type event struct {
	f     string
	node  int32
	epoch uint64
	time  histories.Time
	left  histories.Time
}

// overlaps is the definition. A lease lasts until its time is over, until the node records
// another one, or until it crashes. It must not be valid at any moment after its epoch or a
// later one has replaced the node. It returns whether op i shows the first such moment of
// a lease.
func overlaps(all []event, i int) bool {
	e := all[i]
	switch e.f {
	case "lease":
		for _, before := range all[:i] {
			if before.f == "replace" && before.node == e.node && before.epoch >= e.epoch && e.left > 0 {
				return true
			}
		}
	case "replace":
		for k := i - 1; k >= 0; k-- {
			if l := all[k]; l.node == e.node && l.f != "replace" {
				return l.f == "lease" && l.epoch <= e.epoch && l.time+l.left > e.time
			}
		}
	}
	return false
}

func TestAgreesWithDefinition(t *testing.T) {
	found := map[string]int{}
	checkertest.Random(t, 5000, func(t *testing.T, r *rand.Rand) {
		var all []event
		var ops []histories.Op
		now := histories.Time(1)
		for range 2 + r.IntN(15) {
			now += histories.Time(r.IntN(4))
			e := event{[]string{"lease", "lease", "replace", "crash"}[r.IntN(4)], int32(r.IntN(2)), uint64(1 + r.IntN(3)), now, histories.Time(r.IntN(6))}
			all = append(all, e)
			ops = append(ops, histories.Op{Time: now, Process: histories.Named(fmt.Sprint("n", e.node)), Type: histories.Info, F: e.f, Value: checkertest.Raw(`{"left":%q}`, time.Duration(e.left))})
		}
		h := checkertest.History(t, ops)
		l := New(h)
		for i, e := range all {
			got := false
			switch e.f {
			case "lease":
				replacer, err := l.Read(i, e.node, e.epoch, time.Duration(e.left).String())
				if err != nil {
					t.Fatal(err)
				}
				if got = replacer >= 0; got && (all[replacer].f != "replace" || all[replacer].node != e.node || all[replacer].epoch < e.epoch) {
					t.Errorf("op %d is said to overlap with op %d%s", i, replacer, checkertest.Show(h))
				}
			case "crash":
				l.Crash(e.node)
			case "replace":
				left, record := l.Replace(i, e.node, e.epoch)
				if got = left > 0; got && all[record].time+all[record].left != e.time+histories.Time(left) {
					t.Errorf("op %d: the lease of op %d is valid for another %v%s", i, record, left, checkertest.Show(h))
				}
			}
			if want := overlaps(all, i); got != want {
				t.Errorf("op %d shows an overlap: %v, want %v%s", i, got, want, checkertest.Show(h))
			}
			found[fmt.Sprint(e.f, got)]++
		}
	})
	if t.Log(found); checkertest.Many() && len(found) != 5 {
		t.Errorf("not every case occurred: %v", found)
	}
}

func TestMalformed(t *testing.T) {
	for _, value := range []string{`null`, `{}`, `{"left":7}`, `{"left":"7"}`, `{"left":"-1s"}`, `{"left":"soon"}`} {
		h := checkertest.History(t, []histories.Op{{Process: histories.Named("n1"), Type: histories.Info, F: "lease", Value: checkertest.Raw("%s", value)}})
		l := New(h)
		if _, err := l.Read(0, 0, 1, display.Name(string(jsontext.Field([]byte(value), "left")))); err == nil {
			t.Errorf("%s is accepted as a lease", value)
		}
	}
}

// Records of containers have no common clock, and a history without times has none at all.
func TestComparable(t *testing.T) {
	op := histories.Op{Process: histories.Named("n1"), Type: histories.Info, F: "lease"}
	timed, lamport := op, op
	timed.Time, lamport.Time, lamport.Lamport = 5, 5, 3
	for _, test := range []struct {
		op   histories.Op
		want bool
	}{{op, false}, {timed, true}, {lamport, false}} {
		if got := Comparable(checkertest.History(t, []histories.Op{test.op})); got != test.want {
			t.Errorf("%+v: the times are comparable: %v, want %v", test.op, got, test.want)
		}
	}
}
