package lock

import (
	"encoding/json"
	"fmt"
	"maps"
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
}

// event is a record that names a leader, or a call with a term if leader is negative.
type event struct{ by, key, term, leader, begin, end int }

func TestElectionAgreesWithOracle(t *testing.T) {
	seen := map[string]int{}
	checkertest.Sample(t, 5000, func(t *testing.T, r *rand.Rand) {
		var events []event
		var ops []histories.Op
		term, keyed, open := 0, r.IntN(2) == 0, map[int]event{}
		for range 4 + r.IntN(20) {
			term += r.IntN(3) / 2
			e := event{by: r.IntN(3), key: r.IntN(2), term: term - r.IntN(8)/7, leader: -1, begin: len(ops), end: len(ops)}
			op := histories.Op{Process: histories.Process(e.by), Type: histories.Invoke, F: "write"}
			if call, busy := open[e.by]; r.IntN(2) == 0 {
				e.leader = (e.term + 3 + r.IntN(10)/9) % 3
				op = histories.Op{Process: histories.Named(fmt.Sprint("n", e.by)), Type: histories.Info, F: "leader", Value: checkertest.Raw(`{"term":%d,"node":"n%d"}`, e.term, e.leader)}
				events = append(events, e)
			} else if !busy {
				open[e.by] = e
			} else {
				delete(open, e.by)
				e, op.Type, op.Ext = call, histories.Fail, map[string]json.RawMessage{"term": checkertest.Raw("%d", call.term)}
				if e.end = len(ops); r.IntN(5) > 0 {
					op.Type, events = histories.OK, append(events, e)
				}
			}
			if keyed || e.leader < 0 {
				op.Key = checkertest.Raw("%d", e.key)
			}
			ops = append(ops, op)
		}
		h := checkertest.History(t, ops)
		got := Election().Check(t.Context(), h)
		n := counts(t, Election(), h, got)
		if want := electionAnomalies(events, keyed); !maps.Equal(n, want) {
			t.Errorf("%v, want %v\n%s", n, want, checkertest.ShowJSON(h))
		}
		for kind := range n {
			seen[kind]++
		}
		seen[got.Verdict.String()]++
	})
	requireAll(t, seen, declareElection())
}

// electionAnomalies compares all pairs of events, and counts the later events of bad pairs.
func electionAnomalies(events []event, keyed bool) map[string]int {
	counts := map[string]int{}
	shared := !keyed && slices.ContainsFunc(events, func(e event) bool { return e.leader >= 0 })
	for _, b := range events {
		first := func(bad func(a event) bool) int {
			return slices.IndexFunc(events, func(a event) bool {
				return (shared || a.key == b.key) && a.end < b.begin && (a.leader < 0) == (b.leader < 0) && bad(a)
			})
		}
		if b.leader < 0 && first(func(a event) bool { return a.term > b.term }) >= 0 {
			counts["deposed-leader-acked"]++
		}
		if b.leader >= 0 && first(func(a event) bool { return a.by == b.by && a.term > b.term }) >= 0 {
			counts["term-went-back"]++
		}
		if i := first(func(a event) bool { return a.term == b.term }); i >= 0 && events[i].leader != b.leader {
			counts["two-leaders-in-term"]++
		}
	}
	return counts
}

func BenchmarkElection(b *testing.B) {
	ops := make([]histories.Op, 1_000_000)
	for i := range ops {
		ops[i] = histories.Op{Process: histories.Named(fmt.Sprint("n", i%5)), Type: histories.Info, F: "leader", Value: checkertest.Raw(`{"term":%d,"node":"n%d"}`, i/5, i/5%3)}
	}
	checkertest.Bench(b, Election(), checkertest.History(b, ops), checker.Valid)
}
