package partition

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/timeline"
)

// moving returns the history of two owners, a router and a node that keeps the map. Two shards move between the owners,
// while nodes crash and links fail.
func moving(r *rand.Rand) (ops []histories.Op) {
	now, epoch, owner := histories.Time(0), 0, [2]int{0, 1}
	nodes := []string{"n2", "n3"}
	step := int([]time.Duration{60, 400}[r.IntN(2)] * time.Millisecond)
	record := func(node, f string, value any) {
		ops = append(ops, histories.Op{Time: now, Process: histories.Named(node), Type: histories.Info, F: f, Value: histories.Encode(value)})
	}
	own := func(f string, epoch, shard, node int) {
		record(nodes[node], f, map[string]any{"shard": fmt.Sprint("s", shard), "epoch": epoch})
	}
	var due [][2]int   // maps that the owners have not applied
	finish := func() { // the owners apply the next map
		if len(due) == 0 {
			return
		}
		next := due[0]
		for shard := range owner {
			if epoch > 0 {
				own("release", epoch, shard, owner[shard])
			}
			if owner[shard] != next[shard] {
				now += histories.Time(r.IntN(step))
			}
			own("own", epoch+1, shard, next[shard])
		}
		epoch, owner, due = epoch+1, next, due[1:]
	}
	assign := func(to [2]int) {
		due = append(due, to)
		record("n4", "map", map[string]any{
			"epoch": epoch + len(due), "assign": map[string]string{"s0": nodes[to[0]], "s1": nodes[to[1]]}, "ranges": map[string]any{"s0": []int{0, 10}, "s1": []any{10, nil}},
		})
	}
	assign(owner)
	finish()
	partition, down, client := false, [2]bool{}, histories.Process(0)
	for range 30 + r.IntN(50) {
		now += histories.Time(r.IntN(step))
		switch luck := r.IntN(20); luck {
		case 0, 1:
			if assign([2]int{r.IntN(2), r.IntN(2)}); r.IntN(2) == 0 {
				finish()
			}
		case 2:
			n := r.IntN(2)
			if down[n] = !down[n]; down[n] {
				record(nodes[n], histories.CrashRecord, map[string]any{})
			} else {
				record(nodes[n], histories.RestartRecord, map[string]any{})
			}
		case 3:
			f, value := histories.Cure, map[string]any{"id": "1", "kind": "partition", "verified": true}
			if partition = !partition; partition {
				f = histories.Inject
				value["params"] = map[string]any{"drop": map[string][]string{[]string{"n1", "n4"}[r.IntN(2)]: {nodes[r.IntN(2)]}}}
			}
			for _, typ := range []histories.Type{histories.Invoke, histories.OK} {
				ops = append(ops, histories.Op{Time: now, Process: histories.Named("nemesis/partition"), Type: typ, F: f, Value: histories.Encode(value)})
			}
		case 4, 5:
			finish()
		default:
			client++
			at := 5 * r.IntN(4)
			op := histories.Op{Time: now, Process: client, Type: histories.Invoke, F: "read", Node: "n1", Key: histories.Encode(at)}
			ops = append(ops, op)
			now += histories.Time(r.IntN(step))
			if op.Time, op.Type = now, histories.Fail; r.IntN(3) > 0 {
				shard := at / 10
				op.Type = histories.OK
				op.Ext = map[string]json.RawMessage{
					"at": histories.Encode(at), "by": histories.Encode(nodes[owner[shard]]), "epoch": histories.Encode(epoch), "shard": histories.Encode(fmt.Sprint("s", shard)),
				}
			} else {
				op.Error = "busy"
			}
			ops = append(ops, op)
		}
	}
	return ops
}

// ownerAt returns the node that serves a position just after op i, if all newer maps give it
// the position, too. Otherwise it returns "".
func ownerAt(h histories.History, i, position int) string {
	type state struct {
		Epoch  int
		Shard  string
		Assign map[string]string
	}
	shard, owner := fmt.Sprint("s", position/10), ""
	var all []state
	var last state
	for k := range i + 1 {
		var v state
		if f := h.F(k); f != "own" && f != "release" && f != "map" || json.Unmarshal(h.Value(k), &v) != nil {
			continue
		}
		switch {
		case h.F(k) == "map":
			all = append(all, v)
		case v.Shard != shard:
		case h.F(k) == "own":
			owner, last = h.Process(k).String(), v
		default:
			owner = ""
		}
	}
	if slices.ContainsFunc(all, func(m state) bool { return m.Epoch > last.Epoch && m.Assign[shard] != owner }) {
		return ""
	}
	return owner
}

// disturbed reports whether the node is down at op i, or apart from the router or the keeper of
// the map.
func disturbed(h histories.History, i int, node string) bool {
	down := false
	for k := range i + 1 {
		if f := h.F(k); f == histories.CrashRecord || f == histories.RestartRecord {
			if h.Process(k).String() == node {
				down = f == histories.CrashRecord
			}
		}
	}
	return down || slices.ContainsFunc(h.Intervals(), func(v histories.Interval) bool {
		var drop struct {
			Params struct{ Drop map[string][]string }
		}
		if json.Unmarshal(v.Value, &drop) != nil {
			return true
		}
		return v.Inject <= i && (v.Over < 0 || v.Over > i) && slices.Contains(slices.Concat(drop.Params.Drop["n1"], drop.Params.Drop["n4"]), node)
	})
}

// The requests that owners must serve agree with the definition: for a while before the request
// and during it, one node has the key, and nothing crashes or disturbs the link.
func TestStayingKeysAgreeWithDefinition(t *testing.T) {
	refused, moved := 0, 0
	checkertest.Sample(t, 1000, func(t *testing.T, r *rand.Rand) {
		h := checkertest.History(t, moving(r))
		p := check{Findings: checker.Find(declare()), h: h, line: timeline.Of(h)}
		if err := p.readOwnership(t.Context()); err != nil {
			t.Fatal(err)
		}
		var got, want []string
		for _, s := range p.staying() {
			got = append(got, fmt.Sprint(s.End, s.owner))
		}
		asked := map[int]bool{}
		for i := range h.Len() {
			if h.Type(i) == histories.OK && h.F(i) == "read" {
				asked[valueOf(h.Key(i))] = true
			}
		}
		for c := range h.Spans() {
			if h.F(c.Begin) != "read" || !asked[valueOf(h.Key(c.Begin))] {
				continue
			}
			position := valueOf(h.Key(c.Begin))
			node := ownerAt(h, c.End, position)
			ok := node != "" && h.Time(c.Begin) >= histories.Time(settling)
			since := h.Time(c.Begin).Add(-settling)
			seen := make([]histories.Time, h.Len()) // the time of clients and nemeses: nodes may have other clocks
			for i := range seen {
				if p := h.Process(i); p.Client() || p.Nemesis() {
					seen[i] = h.Time(i)
				} else if i > 0 {
					seen[i] = seen[i-1]
				}
			}
			for i := 0; i <= c.End && ok; i++ { // what holds after op i counts until the next op
				f, next := h.F(i), i+1
				if f == histories.CrashRecord || f == histories.RestartRecord {
					ok = seen[i] <= since
				}
				if next > c.Begin || seen[next] > since {
					ok = ok && !disturbed(h, i, node)
				}
				if next > c.Begin || h.Time(next) > since && h.Time(next) > h.Time(i) {
					ok = ok && ownerAt(h, i, position) == node
				}
			}
			if by := h.Ext(c.End, "by"); c.Outcome == histories.OK { // served, whether it had to be or not
				ok, node = true, display.Name(string(by))
			} else if ok {
				refused++
			}
			if ok {
				want = append(want, fmt.Sprint(c.End, node))
				if p.latest().by > c.End {
					moved++
				}
			}
		}
		if !slices.Equal(got, want) {
			t.Fatalf("got  %v\nwant %v%s", got, want, checkertest.Show(h))
		}
	})
	if refused < checkertest.Due(500) || moved < checkertest.Due(100) {
		t.Errorf("%d requests were refused, %d were counted before the last move: want more", refused, moved)
	}
}

func valueOf(raw json.RawMessage) (n int) {
	if json.Unmarshal(raw, &n) != nil {
		panic(string(raw))
	}
	return n
}
