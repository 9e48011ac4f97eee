package progress

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/timeline"
)

// step is the time between two ticks of a random history. Margins are multiples of it.
const step = 500 * time.Millisecond

// faults are those of the random histories, and whether each keeps n1 and n2 from working together.
var faults = []struct {
	kind, rest string
	parts      bool
}{
	{"pause", `"targets":["n1"]`, true},
	{"kill", `"targets":["n3"]`, false},
	{"partition", `"params":{"drop":{"n2":["n1"]}}`, true},
	{"partition", `"params":{"drop":{"n3":["n1","n2"]}}`, false},
	{"clock", `"targets":["n2"],"params":{"shape":"drift","drift":-0.5}`, true},
	{"clock", `"targets":["n2"],"params":{"shape":"jump","offset":"1m"}`, false},
	{"loss", `"targets":["n1"],"params":{"probability":0.01}`, true},
	{"bandwidth", `"targets":["n1"],"params":{"rate":1000000}`, true},
	{"client", `"targets":["n1"]`, false},
}

// randomHistory returns a history, the index of an op at each of its ticks, and whether n1 and n2
// are apart from each tick to the next.
func randomHistory(t *testing.T, r *rand.Rand) (h histories.History, ticks []int, apart []bool) {
	var ops []histories.Op
	active := make([]bool, len(faults))
	for tick := range 40 {
		now := histories.Time(0).Add(time.Duration(tick) * step)
		if k := r.IntN(len(faults)); active[k] || r.IntN(4) == 0 {
			op := histories.Op{Time: now, Process: histories.Named("nemesis/" + faults[k].kind), Type: histories.Invoke, F: histories.Inject}
			op.Value = checkertest.Raw(`{"id":"f%d","kind":%q,%s}`, k, faults[k].kind, faults[k].rest)
			if active[k] = !active[k]; !active[k] {
				op.F = histories.Cure
			}
			done := op
			done.Type, done.Value = histories.OK, checkertest.Raw(`{"id":"f%d","verified":true}`, k)
			ops = append(ops, op, done)
		}
		parted := false
		for k, f := range faults {
			parted = parted || active[k] && f.parts
		}
		ticks, apart = append(ticks, len(ops)), append(apart, parted)
		ops = append(ops, histories.Op{Time: now, Process: histories.Named("n1"), Type: histories.Info, F: "tick"})
	}
	return checkertest.History(t, ops), ticks, apart
}

// A step counts if the nodes are not apart in it, in the two before it, and in the one after it.
func TestTogetherAgreesWithDefinition(t *testing.T) {
	counted := 0
	checkertest.Random(t, 1000, func(t *testing.T, r *rand.Rand) {
		h, ticks, apart := randomHistory(t, r)
		from, to := r.IntN(20), 20+r.IntN(20)
		var want, got time.Duration
		for k := max(from, 2); k+1 < to; k++ {
			if !slices.Contains(apart[k-2:k+2], true) {
				want += step
				counted++
			}
		}
		if line := Of(checker.Find(checker.Declaration{}), "progress", h, []string{"n1", "n2", "n3"}, time.Second); line != nil {
			got = line.Together(ticks[from], ticks[to], 0, 1)
		}
		if got != want {
			t.Fatalf("from tick %d to %d: got %v, want %v%s", from, to, got, want, checkertest.Show(h))
		}
	})
	if counted == 0 {
		t.Error("the nodes were never together")
	}
}

// Containers have wider margins, and the time in which the harness stood still does not count.
func TestTogetherInContainers(t *testing.T) {
	var lines string
	for _, op := range []struct {
		second int
		rest   string
	}{{0, `"process":"n1","f":"tick"`}, {8, fmt.Sprintf(`"process":%q,"f":%q,"value":{"for":2000000000}`, histories.World, histories.StallRecord)}, {10, `"process":"n1","f":"tick"`}} {
		lines += fmt.Sprintf(`{"type":"info","lamport":%d,%s}`+"\n", time.Hour+time.Duration(op.second)*time.Second, op.rest)
	}
	line := Of(checker.Find(checker.Declaration{}), "progress", checkertest.ReadJSON(t, lines), []string{"n1"}, time.Second)
	if got, want := line.Together(0, 2, 0), (10-3-1-2)*time.Second; got != want {
		t.Errorf("got %v, want %v", got, want)
	}
}

// n2 is paused twice. n1 may have heard from it in between, unless the second pause was in force before the first was healed.
func TestGapBetweenFaultsEndsAGroup(t *testing.T) {
	op := func(id, f string, typ histories.Type) histories.Op {
		return histories.Op{Process: histories.Named("nemesis/" + id), Type: typ, F: f,
			Value: checkertest.Raw(`{"id":%q,"kind":"pause","targets":["n2"],"verified":true}`, id)}
	}
	first := []histories.Op{op("1", histories.Inject, histories.Invoke), op("1", histories.Inject, histories.OK)}
	cure, cured := op("1", histories.Cure, histories.Invoke), op("1", histories.Cure, histories.OK)
	next, nextDone := op("2", histories.Inject, histories.Invoke), op("2", histories.Inject, histories.OK)
	for _, c := range []struct {
		order []histories.Op // from op 2 on
		want  string         // the first and last op, and the nodes, of each group
	}{
		{[]histories.Op{next, nextDone, cure, cured}, "[{0 5 [0]}]"},
		{[]histories.Op{cure, next, nextDone}, "[{0 3 [0]} {3 4 []} {4 4 [0]}]"},
		{[]histories.Op{next, cure, cured, nextDone}, "[{0 3 [0]} {3 4 []} {4 5 [0]}]"},
	} {
		h := checkertest.History(t, append(first[:2:2], c.order...))
		line := Timeline{h: h, contact: timeline.Of(h).Contact([]string{"n1", "n2"})}
		if got := fmt.Sprint(line.Groups(0)); got != c.want {
			t.Errorf("groups of n1: got %s, want %s", got, c.want)
		}
	}
}
