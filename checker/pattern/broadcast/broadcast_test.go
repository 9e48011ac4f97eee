package broadcast

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
	_ "github.com/torture-harness/torture/internal/testaid/testgc"
)

// logs defines the delivery orders a second time, by comparing all pairs of messages in the
// logs.
type logs struct {
	sender map[string]string // by message
	sent   map[string][]string
	before map[string]map[string]bool // by message: messages that its sender had delivered or broadcast before
	logs   map[string][]string
}

func (b logs) fifoViolated() bool {
	for _, log := range b.logs {
		for i, m := range log {
			for _, earlier := range b.sent[b.sender[m]] {
				if earlier == m {
					break
				}
				if !slices.Contains(log[:i], earlier) {
					return true
				}
			}
		}
	}
	return false
}

func (b logs) causalViolated() bool {
	causes := map[string]map[string]bool{}
	var close func(m string) map[string]bool
	close = func(m string) map[string]bool {
		if causes[m] == nil {
			causes[m] = map[string]bool{}
			for c := range b.before[m] {
				causes[m][c] = true
				for cc := range close(c) {
					causes[m][cc] = true
				}
			}
		}
		return causes[m]
	}
	for _, log := range b.logs {
		for i, m := range log {
			for c := range close(m) {
				if c != m && !slices.Contains(log[:i], c) {
					return true
				}
			}
		}
	}
	return false
}

func (b logs) totalViolated() bool {
	for _, x := range b.logs {
		for _, y := range b.logs {
			for i, m := range x {
				for _, n := range x[i+1:] {
					if j, k := slices.Index(y, m), slices.Index(y, n); j >= 0 && k >= 0 && k < j {
						return true
					}
				}
			}
		}
	}
	return false
}

func (b logs) prefixViolated() bool {
	for _, x := range b.logs {
		for _, y := range b.logs {
			for i := range min(len(x), len(y)) {
				if x[i] != y[i] {
					return true
				}
			}
		}
	}
	return false
}

// randomBroadcast returns a history with deliveries in an order that is nearly right.
func randomBroadcast(r *rand.Rand, order string) ([]histories.Op, logs) {
	b := logs{map[string]string{}, map[string][]string{}, map[string]map[string]bool{}, map[string][]string{}}
	nodes := []string{"n1", "n2", "n3"}[:2+r.IntN(2)]
	var ops []histories.Op
	record := func(node, f, id string) {
		ops = append(ops, histories.Op{Process: histories.Named(node), Type: histories.Info, F: f, Value: checkertest.Raw(`{"id":%q}`, id)})
	}
	var all []string
	for range 4 + r.IntN(14) {
		n := nodes[r.IntN(len(nodes))]
		if r.IntN(3) == 0 && len(all) < 6 {
			m := fmt.Sprintf("m%d", len(all)+1)
			b.before[m] = map[string]bool{}
			for _, d := range slices.Concat(b.logs[n], b.sent[n]) {
				b.before[m][d] = true
			}
			b.sender[m], b.sent[n], all = n, append(b.sent[n], m), append(all, m)
			record(n, "bcast", m)
			continue
		}
		var next []string // messages that n may deliver next
		wild := r.IntN(6) == 0
		for _, m := range all {
			ready := !slices.Contains(b.logs[n], m)
			if !wild {
				switch order {
				case "total":
					ready = ready && len(b.logs[n]) < len(all) && all[len(b.logs[n])] == m
				case "fifo":
					for _, e := range b.sent[b.sender[m]] {
						if e == m {
							break
						}
						ready = ready && slices.Contains(b.logs[n], e)
					}
				case "causal":
					for e := range b.before[m] {
						ready = ready && slices.Contains(b.logs[n], e)
					}
				}
			}
			if ready {
				next = append(next, m)
			}
		}
		if len(next) > 0 {
			m := next[r.IntN(len(next))]
			b.logs[n] = append(b.logs[n], m)
			record(n, "deliver", m)
		}
	}
	return ops, b
}

func TestAgreesWithDefinition(t *testing.T) {
	violated := map[string]int{}
	checkertest.Random(t, 3000, func(t *testing.T, r *rand.Rand) {
		order := []string{"total", "fifo", "causal"}[r.IntN(3)]
		ops, b := randomBroadcast(r, order)
		h := checkertest.History(t, ops)
		res := Check(Options{Order: order}).Check(t.Context(), h)
		for _, a := range slices.Concat(res.Anomalies, res.Permitted) {
			checkertest.CheckAnomaly(t, res, a, h)
		}
		got := slices.Concat(checkertest.Kinds(res), checkertest.KindsOf(res.Permitted))
		want := map[string]bool{}
		switch order {
		case "total":
			want["total-order"], want["order-gap"] = b.totalViolated(), b.prefixViolated()
		case "fifo":
			if want["fifo-order"] = b.fifoViolated(); !want["fifo-order"] { // otherwise the causes are not clear
				want["causal-order"] = b.causalViolated()
			}
		case "causal":
			want["causal-order"] = b.causalViolated()
			want["total-order"] = b.totalViolated() && !want["causal-order"]
		}
		for kind, is := range want {
			violated[fmt.Sprint(kind, is)]++
			if slices.Contains(got, kind) != is {
				t.Errorf("order %s: found %v, but %s is %v by definition%s", order, got, kind, is, checkertest.Show(h))
			}
		}
		checkReads(t, order, b)
	})
	if checkertest.Many() && len(violated) != 8 {
		t.Errorf("not every property was violated and kept: %v", violated)
	}
}

// checkReads compares the verdict on the same logs if clients read them.
func checkReads(t *testing.T, order string, b logs) {
	t.Helper()
	if order != "total" {
		return
	}
	var ops []histories.Op
	call := func(f, value, node string) {
		ops = append(ops, histories.Op{Process: 0, Type: histories.Invoke, F: f, Value: checkertest.Raw("%s", value), Node: node}, histories.Op{Process: 0, Type: histories.OK, F: f, Value: checkertest.Raw("%s", value), Node: node})
	}
	for _, m := range slices.Sorted(maps.Keys(b.sender)) {
		call("broadcast", m[1:], b.sender[m])
	}
	for _, n := range slices.Sorted(maps.Keys(b.logs)) {
		for cut := range len(b.logs[n]) + 1 { // each read extends the one before
			list := ""
			for i, m := range b.logs[n][:cut] {
				if i > 0 {
					list += ","
				}
				list += m[1:]
			}
			call("read", "["+list+"]", n)
		}
	}
	h := checkertest.History(t, ops)
	got := checkertest.Kinds(Check(Options{Order: order}).Check(t.Context(), h))
	if slices.Contains(got, "total-order") != b.totalViolated() || slices.Contains(got, "order-gap") != b.prefixViolated() {
		t.Errorf("found %v, want total-order %v and order-gap %v%s", got, b.totalViolated(), b.prefixViolated(), checkertest.Show(h))
	}
	if slices.Contains(got, "non-monotonic-read") || slices.Contains(got, "phantom") {
		t.Errorf("found %v%s", got, checkertest.Show(h))
	}
}

func TestAgreementAgreesWithDefinition(t *testing.T) {
	seen := map[string]int{}
	checkertest.Random(t, 2000, func(t *testing.T, r *rand.Rand) {
		ops, b := randomBroadcast(r, "")
		down := map[string]bool{}
		for _, n := range []string{"n1", "n2", "n3"} {
			present := slices.ContainsFunc(ops, func(op histories.Op) bool { return op.Process == histories.Named(n) })
			if present && r.IntN(3) == 0 {
				down[n] = true
				ops = append(ops, histories.Op{Process: histories.Named(n), Type: histories.Info, F: "crash"})
			} else if !present {
				down[n] = true // the checker does not know the node
			}
		}
		want := map[string]bool{}
		for m, sender := range b.sender {
			correct, crashed, missed := false, false, false
			for _, n := range []string{"n1", "n2", "n3"} {
				has := slices.Contains(b.logs[n], m)
				correct = correct || has && !down[n]
				crashed = crashed || has && down[n]
				missed = missed || !has && !down[n]
			}
			want["agreement"] = want["agreement"] || correct && missed
			want["uniform-agreement"] = want["uniform-agreement"] || crashed && missed && !correct
			want["validity"] = want["validity"] || !down[sender] && !slices.Contains(b.logs[sender], m) && (correct || !crashed)
		}
		h := checkertest.History(t, ops)
		got := checkertest.Kinds(Check(Options{}).Check(t.Context(), h))
		for _, kind := range []string{"agreement", "uniform-agreement", "validity"} {
			seen[fmt.Sprint(kind, want[kind])]++
			if slices.Contains(got, kind) != want[kind] {
				t.Errorf("found %v, but %s is %v by definition%s", got, kind, want[kind], checkertest.Show(h))
			}
		}
	})
	if checkertest.Many() && len(seen) != 6 {
		t.Errorf("%v", seen)
	}
}
