package broadcast

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
)

// clients returns a history of two nodes that share one log. Reads may be stale or wrong.
func clients(r *rand.Rand) []histories.Op {
	n := 0
	var log []string
	ops := checkertest.Clients(r, 2+r.IntN(8), func() (string, json.RawMessage) {
		if r.IntN(2) == 0 {
			n++
			return "broadcast", checkertest.Raw("%d", n)
		}
		return "read", nil
	}, func(f string, v json.RawMessage) (json.RawMessage, bool) {
		if f == "broadcast" {
			failed := r.IntN(8) == 0
			if !failed || r.IntN(8) == 0 {
				log = append(log, string(v))
			}
			return v, !failed
		}
		seen := slices.Clone(log)
		switch k := r.IntN(16); {
		case k < 3 && len(seen) > 0:
			seen = seen[:r.IntN(len(seen))]
		case k == 3 && len(seen) > 0:
			seen = slices.Delete(seen, 0, 1)
		case k == 4:
			seen = append(seen, fmt.Sprint(1+r.IntN(n+1)))
		case k == 5:
			slices.Reverse(seen)
		}
		return checkertest.Raw("[%s]", strings.Join(seen, ",")), true
	})
	named, final := r.IntN(2) == 0, r.IntN(2*len(ops))
	checkertest.Finish(ops, final)
	for i := range ops {
		if named {
			ops[i].Node = []string{"n1", "n2"}[ops[i].Process%2]
		}
	}
	return ops
}

// seenBy is a read or a broadcast, parsed for the definitions.
type seenBy struct {
	histories.Call
	node string
	list []string
}

func (s seenBy) ok() bool              { return s.Complete.Type == histories.OK }
func (s seenBy) before(o seenBy) bool  { return s.ok() && s.Complete.Index < o.Invoke.Index }
func (s seenBy) differs(o seenBy) bool { return !isPrefix(s.list, o.list) && !isPrefix(o.list, s.list) }
func (s seenBy) sent() string          { return string(s.Invoke.Value) }
func isPrefix(a, b []string) bool      { return len(a) <= len(b) && slices.Equal(a, b[:len(a)]) }
func unordered(a, b []string) (found bool) {
	for i, m := range a {
		for _, n := range a[i+1:] {
			j, k := slices.Index(b, m), slices.Index(b, n)
			found = found || slices.Index(a, m) == i && slices.Index(a, n) > i && k >= 0 && k < j
		}
	}
	return found
}

func TestClientsOfBroadcastAgreeWithDefinition(t *testing.T) {
	seen := map[string]int{}
	checkertest.Random(t, 4000, func(t *testing.T, r *rand.Rand) {
		h := checkertest.History(t, clients(r))
		var reads, sent []seenBy
		for _, c := range h.Calls() {
			s := seenBy{Call: c, node: c.Invoke.Node}
			if s.node == "" {
				s.node = c.Invoke.Process.String()
			}
			if c.Invoke.F == "broadcast" {
				sent = append(sent, s)
			} else if s.ok() {
				list, err := histories.Decode[[]json.Number](c.Complete)
				if err != nil {
					t.Fatal(err)
				}
				for _, v := range list {
					s.list = append(s.list, string(v))
				}
				reads = append(reads, s)
			}
		}
		acks, connections, from := r.IntN(2) == 0, r.IntN(3) == 0, slices.IndexFunc(h.Calls(), func(c histories.Call) bool { return c.Invoke.Final })
		if from >= 0 {
			from = h.Calls()[from].Invoke.Index
		}
		want := map[string]bool{}
		longest := map[string][]string{}
		for _, x := range reads {
			if len(x.list) > len(longest[x.node]) {
				longest[x.node] = x.list
			}
			for i, m := range x.list {
				from := slices.IndexFunc(sent, func(s seenBy) bool { return s.sent() == m })
				if from < 0 || sent[from].Complete.Type == histories.Fail || sent[from].Invoke.Index > x.Complete.Index {
					want["phantom"] = true
				}
				want["duplicate"] = want["duplicate"] || slices.Contains(x.list[:i], m)
				for _, s := range sent {
					lost := connections && !slices.Contains(x.list, s.sent())
					if from >= 0 && s.node == sent[from].node && s.before(sent[from]) && !slices.Contains(x.list[:i], s.sent()) && !lost {
						want["fifo-order"] = true
					}
				}
				for _, y := range reads {
					if from < 0 || y.node != sent[from].node || !y.before(sent[from]) {
						continue
					}
					for _, cause := range y.list {
						want["caused"] = want["caused"] || cause != m && !slices.Contains(x.list[:i], cause)
					}
				}
			}
			for _, s := range sent {
				due := acks && s.node == x.node || !connections && from >= 0 && x.Invoke.Final && s.Complete.Index < from
				if due && s.before(x) && !slices.Contains(x.list, s.sent()) {
					want["lost"] = true
				}
			}
			for _, y := range reads {
				dropped := slices.ContainsFunc(x.list, func(m string) bool { return !slices.Contains(y.list, m) })
				want["shrank"] = want["shrank"] || x.node == y.node && x.before(y) && dropped
				if x.node == y.node && (x.differs(y) || x.before(y) && len(y.list) < len(x.list)) {
					want["non-monotonic-read"] = true
				}
			}
		}
		for _, x := range longest {
			for _, y := range longest {
				want["order-gap"] = want["order-gap"] || !isPrefix(x, y) && !isPrefix(y, x)
				want["total-order"] = want["total-order"] || unordered(x, y)
			}
		}
		for _, order := range orders {
			res := Check(Options{Order: order, Acks: acks, Connections: connections}).Check(t.Context(), h)
			for _, a := range slices.Concat(res.Anomalies, res.Permitted) {
				checkertest.CheckAnomaly(t, res, a, h)
			}
			got, permitted := checkertest.Kinds(res), checkertest.KindsOf(res.Permitted)
			if !want["non-monotonic-read"] { // otherwise a node has no single log
				for _, kind := range []string{"causal-order", "total-order"} {
					is := kind == "causal-order" && order == "fifo" && want["caused"] || kind == "total-order" && order == "causal" && want[kind] && !want["fifo-order"] && !want["caused"]
					seen[fmt.Sprint("permitted ", kind, is)]++
					if slices.Contains(permitted, kind) != is {
						t.Errorf("order %s: permitted %v, but %s is %v by definition%s", order, permitted, kind, is, checkertest.Show(h))
					}
				}
			}
			for _, kind := range []string{"phantom", "duplicate", "fifo-order", "causal-order", "lost", "non-monotonic-read", "order-gap", "total-order"} {
				is := want[kind]
				switch kind {
				case "non-monotonic-read":
					is = want["shrank"] || is && order != ""
				case "fifo-order":
					is = is && order == "fifo"
				case "causal-order":
					if want["non-monotonic-read"] {
						continue
					}
					is = (want["fifo-order"] || want["caused"]) && order == "causal"
				case "order-gap", "total-order":
					// If the reads of a node contradict each other, it has no single log.
					if want["non-monotonic-read"] {
						continue
					}
					is = is && order == "total"
				}
				seen[fmt.Sprint(kind, is)]++
				if slices.Contains(got, kind) != is {
					t.Errorf("order %s: found %v, but %s is %v by definition%s", order, got, kind, is, checkertest.Show(h))
				}
			}
		}
	})
	t.Log(seen)
	if checkertest.Many() && len(seen) != 20 {
		t.Errorf("%v", seen)
	}
}
