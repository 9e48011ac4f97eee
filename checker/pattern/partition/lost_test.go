package partition

import (
	"encoding/json"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
)

// lostByDefinition reports whether a read returned a value that an earlier write had replaced,
// and the register had been handed over or its owner had crashed since an answer last showed
// the newer value. The value may also be the one with which the owner received the register.
func lostByDefinition(h histories.History) bool {
	calls := h.Calls()
	slices.SortFunc(calls, func(a, b histories.Call) int { return a.Complete.Index - b.Complete.Index })
	epoch := func(c histories.Call) int { n, _, _ := histories.DecodeExt[int](c.Complete, "epoch"); return n }
	stale := func(r histories.Call) bool {
		return r.Invoke.F == "read" && slices.ContainsFunc(calls, func(w histories.Call) bool {
			return w.Invoke.F == "write" && w.Complete.Index < r.Invoke.Index && !slices.ContainsFunc(calls, func(v histories.Call) bool {
				return v.Invoke.F == "write" && string(v.Invoke.Value) == string(r.Complete.Value) && v.Complete.Index >= w.Invoke.Index
			})
		})
	}
	for i, r := range calls {
		if !stale(r) {
			continue
		}
		newest := func(before int) (u histories.Call) { // the write that began last among those that had ended
			for _, c := range calls {
				if c.Invoke.F == "write" && c.Complete.Index < before && c.Invoke.Index >= u.Invoke.Index {
					u = c
				}
			}
			return u
		}
		proof := newest(r.Invoke.Index)
		if newest(r.Complete.Index).Invoke.Index != proof.Invoke.Index {
			continue // the read may have come before that
		}
		value := string(proof.Invoke.Value)
		for _, c := range calls[:i] {
			if c.Invoke.F == "read" && string(c.Complete.Value) == value && c.Invoke.Index >= proof.Invoke.Index && c.Complete.Index > proof.Complete.Index {
				proof = c
			}
		}
		crashed := false
		for k := proof.Complete.Index; k < r.Complete.Index; k++ {
			crashed = crashed || h.F(k) == histories.CrashRecord && h.Process(k).String() == r.Complete.Node
		}
		received := histories.Call{}
		for _, c := range calls {
			if c.Invoke.F == "write" && c.Complete.Index < r.Complete.Index && epoch(c) < epoch(r) && c.Invoke.Index >= received.Invoke.Index {
				received = c
			}
		}
		switch same := proof.Complete.Node == r.Complete.Node; {
		case epoch(proof) == epoch(r) && same && !crashed && received.Invoke.F != "" && string(received.Invoke.Value) == string(r.Complete.Value):
			return true
		case epoch(proof) < epoch(r) && (!same || !crashed), epoch(proof) == epoch(r) && same && crashed:
			return true
		}
	}
	return false
}

func TestLostWritesAgreeWithDefinition(t *testing.T) {
	seen := map[bool]int{}
	checkertest.Random(t, 15000, func(t *testing.T, r *rand.Rand) {
		owner, epoch, next, values := "n1", 1, 0, []string{"null"}
		ops := checkertest.Clients(r, 3+r.IntN(8), func() (string, json.RawMessage) {
			if r.IntN(2) == 0 {
				return "read", nil
			}
			next++
			return "write", checkertest.Raw("%d", next)
		}, func(f string, v json.RawMessage) (json.RawMessage, bool) {
			if f == "write" {
				values = append(values, string(v))
				return v, true
			}
			if len(values) > 1 && r.IntN(6) == 0 {
				values = values[:len(values)-1]
			}
			return json.RawMessage(values[len(values)-1]), true
		})
		var all []histories.Op
		for _, op := range ops {
			switch r.IntN(12) {
			case 0:
				owner, epoch = []string{"n1", "n2"}[r.IntN(2)], epoch+1
			case 1:
				all = append(all, histories.Op{Process: histories.Named(owner), Type: histories.Info, F: histories.CrashRecord, Value: checkertest.Raw("{}")})
			}
			if op.Key = checkertest.Raw("1"); op.Type == histories.OK {
				op.Node, op.Ext = owner, map[string]json.RawMessage{"shard": checkertest.Raw(`"s"`), "epoch": checkertest.Raw("%d", epoch)}
			} else if op.Type == histories.Info {
				return // the comparison is of answers
			}
			all = append(all, op)
		}
		h := checkertest.History(t, all)
		if slices.ContainsFunc(h.Calls(), func(c histories.Call) bool { return c.Complete.Type != histories.OK }) {
			return
		}
		res, want := Check(Options{}).Check(t.Context(), h), lostByDefinition(h)
		kinds := strings.Join(checkertest.Kinds(res), " ")
		if got := strings.Contains(kinds, "lost-at-handover") || strings.Contains(kinds, "durability-lost"); got != want {
			t.Errorf("found %s, but a write was lost: %v by definition%s", kinds, want, checkertest.ShowJSON(h))
		}
		seen[want]++
	})
	if t.Log(seen); checkertest.Many() && (seen[true] < 100 || seen[false] < 100) {
		t.Errorf("%v: too few to mean anything", seen)
	}
}
