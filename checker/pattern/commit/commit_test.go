package commit

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
)

// logged returns an op by which a node records something about tx. The argument more has
// further fields of the value, such as `"vote":"yes"`.
func logged(node, f, tx, more string) histories.Op {
	return histories.Op{Process: histories.Named(node), Type: histories.Info, F: f, Value: checkertest.Raw(`{"tx":%q%s}`, tx, more)}
}

// transactionOps returns what a correct system records of a transaction. Its client gets the
// last number of the name as process.
func transactionOps(r *rand.Rand, number int) (ops []histories.Op) {
	tx := fmt.Sprint("t", number)
	members := nodes[1 : 2+r.IntN(3)]
	list, _ := json.Marshal(members)
	ops = append(ops, logged("c", "begin", tx, `,"participants":`+string(list)))
	votes := map[string]string{}
	keys := map[string]string{}
	decision, writes := "commit", false
	for _, n := range members {
		vote := []string{"yes", "yes", "yes", "yes", "yes", "yes", "no", "read-only"}[r.IntN(8)]
		key := fmt.Sprintf("[%q]", []string{tx, tx, tx, "x"}[r.IntN(4)]) // x can have locks of others
		field := "keys"
		if vote == "read-only" {
			field = "shared"
		}
		if r.IntN(3) == 0 {
			ops = append(ops, logged(n, "wait", tx, fmt.Sprintf(`,"for":"t%d"`, (number+1+r.IntN(2))%3)))
		}
		ops = append(ops, logged(n, "locked", tx, fmt.Sprintf(`,%q:%s`, field, key)), logged(n, "vote", tx, fmt.Sprintf(`,"vote":%q`, vote)))
		if votes[n], keys[n] = vote, key; vote == "no" {
			decision = "abort"
		}
		writes = writes || vote == "yes"
	}
	answer := histories.Op{Process: histories.Process(number), Type: histories.OK, F: "txn", Ext: map[string]json.RawMessage{"tx": checkertest.Raw("%q", tx)}}
	if decision == "abort" {
		answer.Type = histories.Fail
	}
	if writes || decision == "abort" {
		ops = append(ops, logged("c", "decide", tx, fmt.Sprintf(`,"decision":%q`, decision)))
	}
	ops = append(ops, answer)
	for _, n := range members {
		if votes[n] != "yes" {
			continue
		}
		ops = append(ops, logged(n, "decide", tx, fmt.Sprintf(`,"decision":%q`, decision)))
		if decision == "commit" {
			ops = append(ops, logged(n, "apply", tx, `,"keys":`+keys[n]))
		}
	}
	return ops
}

// failure returns the ops of a fault or of a crash. It may not end.
func failure(r *rand.Rand, number int) (ops []histories.Op) {
	if r.IntN(2) == 0 {
		node := histories.Named(nodes[r.IntN(len(nodes))])
		ops = []histories.Op{{Process: node, Type: histories.Info, F: histories.CrashRecord}, {Process: node, Type: histories.Info, F: histories.RestartRecord}}
	} else {
		p := histories.Named(fmt.Sprint("nemesis/", number))
		for _, f := range []string{histories.Inject, histories.Cure} {
			for _, kind := range []histories.Type{histories.Invoke, histories.OK} {
				ops = append(ops, histories.Op{Process: p, Type: kind, F: f, Value: checkertest.Raw(`{"id":"f%d","kind":"loss","verified":true}`, number)})
			}
		}
	}
	if r.IntN(4) == 0 {
		ops = ops[:len(ops)/2]
	}
	return ops
}

// mistake changes, repeats, moves or removes an op of a client or a node.
func mistake(r *rand.Rand, ops []histories.Op) []histories.Op {
	i := r.IntN(len(ops))
	op := ops[i]
	if op.Process.Nemesis() || op.F == histories.CrashRecord || op.F == histories.RestartRecord {
		return ops
	}
	text := string(op.Value)
	switch r.IntN(5) {
	case 0:
		return slices.Delete(ops, i, i+1)
	case 1: // repeated, possibly with another content
		again := op
		if r.IntN(2) == 0 && !op.Process.Client() {
			again.Value = swapWords(text)
		} else if op.Process.Client() {
			again.Process += 10
		}
		return slices.Insert(ops, i+1+r.IntN(len(ops)-i), again)
	case 2:
		if !op.Process.Client() {
			ops[i].Value = swapWords(text)
		}
	case 3:
		ops = slices.Delete(ops, i, i+1)
		return slices.Insert(ops, r.IntN(len(ops)+1), op)
	case 4:
		if op.Process.Client() {
			ops[i].Type = histories.OK + histories.Fail - op.Type
		}
	}
	return ops
}

// swapWords returns a record with another vote or decision.
func swapWords(text string) json.RawMessage {
	for _, pair := range [][2]string{
		{`"yes"`, `"no"`}, {`"no"`, `"read-only"`}, {`"read-only"`, `"yes"`}, {`"commit"`, `"abort"`}, {`"abort"`, `"commit"`},
		{`"keys":["x"]`, `"keys":[]`}, {`["p1","p2"]`, `["p1"]`},
	} {
		if strings.Contains(text, pair[0]) {
			return json.RawMessage(strings.Replace(text, pair[0], pair[1], 1))
		}
	}
	return json.RawMessage(text)
}

// randomRun returns the records of a few concurrent transactions, with some mistakes.
func randomRun(r *rand.Rand, mistakes int) (ops []histories.Op) {
	var open [][]histories.Op
	for i := range 1 + r.IntN(3) {
		open = append(open, transactionOps(r, i))
	}
	if len(open) > 1 && r.IntN(20) == 0 { // each begins and waits for the next, which chance seldom brings about
		for i := range open {
			ops = append(ops, open[i][0], logged("p1", "wait", fmt.Sprint("t", i), fmt.Sprintf(`,"for":"t%d"`, (i+1)%len(open))))
			open[i] = open[i][1:]
		}
	}
	if r.IntN(2) == 0 {
		open = append(open, failure(r, 1))
	}
	for len(open) > 0 {
		k := r.IntN(len(open))
		n := 1 + r.IntN(len(open[k]))
		ops = append(ops, open[k][:n]...)
		if open[k] = open[k][n:]; len(open[k]) == 0 {
			open = slices.Delete(open, k, k+1)
		}
	}
	for range mistakes {
		ops = mistake(r, ops)
	}
	if r.IntN(4) == 0 {
		ops = append(ops, histories.Op{Process: 9, Type: histories.OK, F: "final", Node: "p1", Value: checkertest.Raw(`[%q]`, fmt.Sprint("t", r.IntN(4)))})
	}
	now := histories.Time(0)
	for i := range ops {
		now += histories.Time(r.IntN(2)) * second
		ops[i].Time = now
	}
	return ops
}

func TestAgreesWithDefinition(t *testing.T) {
	t.Parallel()
	seen := map[string]int{}
	checkertest.Sample(t, 20000, func(t *testing.T, r *rand.Rand) {
		ops := randomRun(r, r.IntN(3))
		o := Options{Patience: time.Duration(r.IntN(4)) * time.Second, Bound: time.Duration(r.IntN(4)) * time.Second, PreventsDeadlocks: r.IntN(2) == 0}
		b := histories.Builder{Compact: true}
		for _, op := range ops {
			if err := b.Add(op); err != nil {
				t.Fatal(err)
			}
		}
		h := b.History()
		res := Check(o).Check(t.Context(), h)
		for _, a := range append(res.Anomalies, res.Permitted...) {
			checkertest.CheckAnomaly(t, res, a, h)
		}
		seen[res.Verdict.String()]++
		got, want := append(checkertest.Kinds(res), checkertest.KindsOf(res.Permitted)...), define(ops, o).kinds()
		for _, kind := range declare().Kinds {
			if want[kind] {
				seen[kind]++
			}
			if slices.Contains(got, kind) != want[kind] {
				t.Errorf("%+v: found %v, but %s is %v by definition: %s %v%s", o, got, kind, want[kind], res.Why, res.Anomalies, checkertest.ShowJSON(h))
			}
		}
	})
	t.Log(seen)
	for _, kind := range declare().Kinds {
		if !slices.Contains([]string{"unavailable", "stalled", "misclassified"}, kind) && seen[kind] < checkertest.Due(200) { // golden histories show these
			t.Errorf("%s occurred %d times: want %d", kind, seen[kind], checkertest.Due(200))
		}
	}
	if seen[checker.Valid.String()] < checkertest.Due(8000) {
		t.Errorf("too few histories are valid: %v", seen)
	}
}
