package lock

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
)

func TestElectionRules(t *testing.T) {
	for ops, want := range map[string]string{
		`n1 info leader {"term":1}; 0 ok write 1 "term":1`:                                        "vacuous",
		`0 ok write 1 "term":1; 0 ok write 2 "term":1`:                                            "valid",
		`n1 info leader {"term":0}; n2 info leader {"term":0,"node":null}`:                        "valid",
		`n1 info leader {"term":2}; n1 info leader {"term":1,"node":null}`:                        "invalid term-went-back[0 1]",
		`n1 info leader {"term":1}; nemesis info leader {"term":1}; 0 fail leader 7`:              "vacuous",
		`0 ok leader {"term":2,"node":"n1"}; 0 ok leader {"term":1,"node":"n2"}`:                  "valid",
		`n1 info leader {"term":1} "key":"a"; 0 ok leader {"term":1,"node":"n2"} "key":"a"`:       "invalid two-leaders-in-term[0 1]a",
		`0 ok write {"term":3}; 0 fail write {"term":1}; 1 ok read {"term":9} "term":2`:           "invalid deposed-leader-acked[0 2]",
		`n1 info leader {"term":3}; 0 ok write 1 "term":3 "key":1; 0 ok write 1 "term":2 "key":2`: "invalid deposed-leader-acked[1 2 0]",
		`n1 info leader {"term":"x"}`:                                                             `unknown: op 0 (leader by n1): the value is {"term":"x"}: want one such as {"term":3,"node":"n1"}`,
		`0 ok leader {"term":1}`:                                                                  `unknown: op 0 (leader by 0): the value is {"term":1}: want one such as {"term":3,"node":"n1"}`,
		`0 ok write 1 "term":1.5`:                                                                 `unknown: op 0 (write by 0): the term is 1.5: want a whole number`,
	} {
		if got := summary(Election().Check(t.Context(), checkertest.ReadJSON(t, lines(ops)))); got != want {
			t.Errorf("%s: %s, want %s", ops, got, want)
		}
	}
}

func TestElectionStats(t *testing.T) {
	r := Election().Check(t.Context(), checkertest.ReadJSON(t, lines(`n1 info leader {"term":5}; n2 info crash {}; n1 info role {"role":"leader"};
		n1 info role {"role":"follower"}; n1 info crash {}; n3 info leader {"term":2}; n2 info leader {"term":7}; n3 info crash {}; n2 info crash {}; 0 ok read 1; 0 ok read 1 "term":7`)))
	if got, want := fmt.Sprint(r.Stats), "map[acknowledged:1 leaderless:5ns terms:3 terms-without-leader:3]"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
	// Key 1 is vacant from op 2 to op 4, and key 2 from op 3 to the end.
	r = Election().Check(t.Context(), checkertest.ReadJSON(t, lines(`n1 info leader {"term":-5} "key":1; n2 info leader {"term":4} "key":2;
		n1 info crash {} "key":1; n2 info role {"role":"candidate"} "key":2; n3 info leader {"term":-2} "key":1; n3 info leader {"term":1} "key":2; n3 info restart {} "key":1; 0 ok read 1`)))
	if got, want := fmt.Sprint(r.Stats), "map[acknowledged:0 leaderless:6ns terms:4 terms-without-leader:4]"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
}

// event is an op that names a leader, or a call.
type event struct {
	call
	node   bool   // process is the number of a node
	leader string // empty if the op knows none
}

// arbitraryElection returns claims and successful calls with a term, which is their token, in
// the order of their last ops. The history also has ops that must not count.
func arbitraryElection(r *rand.Rand) (events []event, ops []histories.Op) {
	term, first, keys, open := -2, r.IntN(2), 1+r.IntN(2), map[int]event{}
	for range 2 + r.IntN(20) {
		term += r.IntN(3) / 2
		e := event{call: call{process: r.IntN(3), key: first + r.IntN(keys), token: term - r.IntN(6)/4*(1+r.IntN(2)), f: pick(r, "write", "write", "leader"), begin: len(ops)}}
		op := histories.Op{Process: histories.Process(e.process), Type: pick(r, histories.OK, histories.OK, histories.OK, histories.Fail, histories.Info)}
		before, busy := open[e.process]
		switch how := r.IntN(10); {
		case how < 4:
			e.node, e.f, op.Process, op.Type = true, "leader", histories.Named(fmt.Sprint("n", e.process)), histories.Info
		case how == 4:
			op.Process, op.Type, e.f = histories.Named("nemesis"), histories.Info, "leader"
		case busy:
			e = before
			delete(open, e.process)
		case how < 8:
			open[e.process], op.Type = e, histories.Invoke
		}
		e.end, e.leader, op.F = len(ops), fmt.Sprint("n", (e.token+6+r.IntN(5)/4)%3), e.f
		op.Value = checkertest.Raw(`{"term":%d,"node":%q}`, e.token, e.leader)
		counts := e.node || op.Type == histories.OK
		switch how := r.IntN(5); {
		case e.f == "leader" && how == 0:
			e.leader, op.Value = "", checkertest.Raw(`{"term":%d,"node":null}`, e.token)
		case e.node && how == 1:
			e.leader, op.Value = op.Process.String(), checkertest.Raw(`{"term":%d}`, e.token)
		case e.f == "write" && how == 0:
			counts, op.Value = false, checkertest.Raw(`{"term":null}`)
		case e.f == "write" && how == 1:
			op.Ext = map[string]json.RawMessage{"term": checkertest.Raw("null")}
		case e.f == "write" && how == 2:
			op.Value, op.Ext = checkertest.Raw(`{"term":99}`), map[string]json.RawMessage{"term": checkertest.Raw("%d", e.token)}
		}
		setKey(&op, e.key)
		if ops = append(ops, op); counts {
			e.outcome = histories.OK
			events = append(events, e)
		}
	}
	return events, ops
}

func TestElectionAgreesWithOracle(t *testing.T) {
	seen := map[string]int{}
	checkertest.Sample(t, 20000, func(t *testing.T, r *rand.Rand) {
		events, ops := arbitraryElection(r)
		h := compact(t, ops)
		got := Election().Check(t.Context(), h)
		want, verdict := electionAnomalies(events)
		compareAnomalies(t, h, got, want)
		if got.Verdict != verdict {
			t.Errorf("%v %s, want %v", got.Verdict, got.Why, verdict)
		}
		for kind := range counts(t, Election(), h, got) {
			seen[kind]++
		}
		if seen[got.Verdict.String()]++; t.Failed() {
			t.Log(checkertest.ShowJSON(h))
		}
	})
	requireAll(t, seen, declareElection())
}

// electionAnomalies compares each event with all earlier ones.
func electionAnomalies(events []event) (found []string, verdict checker.Verdict) {
	shared := slices.IndexFunc(events, func(e event) bool { return e.f == "leader" && e.key == 0 })
	total := map[string]int{}
	verdict = checker.Vacuous
	for n, b := range events {
		if total[b.f]++; total[b.f] > 1 {
			verdict = checker.Valid
		}
		add := func(kind string, a *call) {
			ops, key := []int{a.end, b.end}, keyNames[b.key]
			if shared >= 0 {
				if key = ""; a.key != b.key {
					ops = append(ops, events[shared].end)
				}
			}
			found = append(found, fmt.Sprint(kind, slices.Compact(slices.Sorted(slices.Values(ops))), key))
		}
		var bounds []*call // the events whose terms b must reach
		elected := false
		for _, a := range events[:n] {
			if shared < 0 && a.key != b.key || a.f != b.f {
				continue
			}
			if b.f == "write" && a.end < b.begin || a.node && b.node && a.process == b.process {
				bounds = append(bounds, &a.call)
			}
			if b.f == "leader" && a.token == b.token && a.leader != "" && b.leader != "" && !elected {
				if elected = true; a.leader != b.leader {
					add("two-leaders-in-term", &a.call)
				}
			}
		}
		if a := greatest(bounds, func(a *call) bool { return a.token > b.token }); a != nil {
			add(map[string]string{"write": "deposed-leader-acked", "leader": "term-went-back"}[b.f], a)
		}
	}
	if len(found) > 0 {
		verdict = checker.Invalid
	}
	return found, verdict
}

func BenchmarkElection(b *testing.B) {
	ops := make([]histories.Op, 1_000_000)
	for i := range ops {
		ops[i] = histories.Op{Process: histories.Named(fmt.Sprint("n", i%5)), Type: histories.Info, F: "leader", Value: checkertest.Raw(`{"term":%d,"node":"n%d"}`, i/5, i/5%3)}
	}
	checkertest.Bench(b, Election(), checkertest.History(b, ops), checker.Valid)
}
