package lock

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
)

// lines returns JSON Lines for ops that are separated by semicolons: process, type, f, and
// optionally the value and other fields.
func lines(text string) string {
	var b strings.Builder
	for i, op := range strings.Split(text, ";") {
		w := strings.Fields(op)
		if len(w) == 3 {
			w = append(w, "null")
		}
		if w[0][0] > '9' {
			w[0] = `"` + w[0] + `"`
		}
		fmt.Fprintf(&b, `{"time":%d,"process":%s,"type":%q,"f":%q,"value":%s}`+"\n", i, w[0], w[1], w[2], strings.Join(w[3:], ","))
	}
	return b.String()
}

// summary returns the verdict with the kinds and ops of the anomalies, or with its reason.
func summary(r checker.Result) string {
	if r.Verdict == checker.Unknown {
		return "unknown: " + r.Why
	}
	s := r.Verdict.String()
	for _, a := range r.Anomalies {
		s += fmt.Sprint(" ", a.Kind, a.Ops, a.Key)
	}
	return s
}

func TestRules(t *testing.T) {
	fenced, lease, reentrant := Options{Fenced: true}, Options{Fenced: true, Lease: true}, Options{Fenced: true, Reentrant: true}
	for _, test := range []struct {
		opts      Options
		ops, want string
	}{
		{Options{}, "0 ok acquire; 0 ok release", "vacuous"},
		{Options{}, `0 ok acquire null "key":1; 1 ok acquire null "key":2; 2 fail acquire null "key":2`, "vacuous"},
		{Options{Permits: 2}, "0 ok acquire; 1 ok acquire", "vacuous"},
		{Options{}, "0 ok acquire; nemesis info release; 1 ok acquire", "invalid mutual-exclusion[0 2]"},
		{Options{}, "0 ok acquire; 0 invoke release; 1 ok acquire", "valid"},
		{Options{}, "0 ok acquire; 1 ok acquire; 2 ok acquire", "invalid mutual-exclusion[0 1] mutual-exclusion[1 2]"},
		{Options{}, "0 ok acquire; 0 ok write; 0 ok release; 1 ok acquire", "valid"},
		{Options{}, "0 info release; 0 ok acquire; 1 ok acquire", "valid"},
		{Options{}, "0 info release; 0 ok acquire; 0 ok acquire; 1 ok acquire", "invalid mutual-exclusion[2 3]"},
		{Options{}, "0 info release; 0 info release; 0 ok acquire; 0 ok acquire; 1 ok acquire", "valid"},
		{Options{}, "n1 ok acquire; 0 ok acquire; n1 ok release; 0 ok release; 1 ok acquire", "valid"},
		{lease, `0 ok acquire 1; 1 ok acquire 2; 1 ok write 2; 0 invoke write 1; 0 ok write "done"`, "invalid stale-token-accepted[2 4]"},
		{lease, `0 ok acquire 1; 1 ok acquire 2; 1 ok write 2; 0 invoke cas {"token":1}; 0 ok cas 5`, "invalid stale-token-accepted[2 4]"},
		{lease, `0 ok acquire 1; 1 ok acquire 2; 1 ok write 2; 0 invoke read 1; 0 ok read {"token":"x"}`, "valid"},
		{lease, `0 invoke write 2; 0 ok write; 1 ok write 1`, "invalid stale-token-accepted[1 2]"},
		{lease, `0 ok acquire 4294967296; 1 ok acquire 8589934592`, "valid"},
		{Options{}, "0 info acquire; 0 ok release; 0 ok release", "invalid release-not-held[2]"},
		{Options{}, "0 info acquire; 0 ok release; 0 ok acquire; 1 ok acquire", "invalid mutual-exclusion[2 3]"},
		{Options{Permits: -1}, "0 ok acquire", "unknown: permits is -1: want at least 1"},
		{fenced, "0 ok acquire 1; 0 ok release; 0 ok acquire 1", "invalid token-reused[0 1 2] token-not-monotonic[0 1 2]"},
		{fenced, `0 ok acquire -2; 0 ok release {"token":-9}; 1 ok acquire {"token":0}`, "valid"},
		{Options{Fenced: true, Reentrant: true}, "0 info acquire; 0 ok acquire 0; 0 ok acquire 0", "valid"},
		{lease, `0 ok acquire 1; 1 ok acquire 2; 1 ok read {"token":2}; 0 ok read 1; 0 invoke write {"token":1}; 0 ok write`, "invalid stale-token-accepted[2 5]"},
		{reentrant, "0 ok acquire 1; 0 ok acquire 1; 0 ok release; 0 ok release; 0 ok acquire 1", "invalid token-reused[1 2 3 4] token-not-monotonic[1 2 3 4]"},
		{reentrant, "0 ok acquire 1; 0 ok acquire 2; 0 ok acquire 1", "invalid token-reused[0 1 2] token-not-monotonic[1 2]"},
		{Options{Fenced: true, Reentrant: true, Lease: true}, "0 ok acquire 1; 1 ok acquire 2; 0 ok acquire 1", "invalid token-not-monotonic[1 2]"},
		{Options{Fenced: true, Reentrant: true, Permits: 2}, "0 ok acquire 1; 1 ok acquire 2; 0 ok acquire 1", "valid"},
		{lease, "0 ok acquire 1; 1 ok acquire 2; 1 invoke write; 0 invoke write; 1 ok write 2; 0 ok write 1; 1 ok write 2; 0 fail write 1", "valid"},
		{Options{ReleaseOnCrash: true}, `0 ok acquire; 0 info write 1 "key":2; 1 ok acquire`, "valid"},
		{Options{ReleaseOnCrash: true}, "0 ok acquire; 0 fail write; 0 ok write; 1 ok acquire", "invalid mutual-exclusion[0 3]"},
		{Options{ReleaseOnCrash: true, Reentrant: true}, "0 ok acquire; 0 ok acquire; 0 info release; 1 ok acquire", "valid"},
		{lease, `0 ok acquire "a"`, `unknown: op 0 (acquire): the value is "a": want a number as the fencing token, such as 7 or {"token":7}`},
		{lease, `0 ok write`, `unknown: op 0 (write): the value is null: want a number as the fencing token, such as 7 or {"token":7}`},
	} {
		if got := summary(New(test.opts).Check(t.Context(), checkertest.ReadJSON(t, lines(test.ops)))); got != test.want {
			t.Errorf("%+v, %s: %s, want %s", test.opts, test.ops, got, test.want)
		}
	}
	if _, err := declareLock().Make(map[string]json.RawMessage{"permits": checkertest.Raw("-1")}); err == nil {
		t.Error("negative permits are accepted")
	}
}

func TestSentences(t *testing.T) {
	lease := New(Options{Fenced: true, Lease: true})
	for _, test := range []struct {
		checker   checker.Checker
		ops, want string
	}{
		{New(Options{Permits: 2}), "5 ok acquire; 6 ok acquire; 7 ok acquire", "op 2 acquired the lock for process 7, while it was held by process 5 since op 0 and by process 6 since op 1"},
		{New(Options{}), "5 ok acquire; 5 ok acquire", "op 1 acquired the lock, which its process 5 had held since op 0"},
		{New(Options{}), "5 invoke release; 5 ok release", "op 1 released the lock, which its process 5 did not hold"},
		{lease, "5 ok acquire 8; 6 ok acquire 8", "op 1 acquired the lock with token 8, which op 0 had got too"},
		{lease, "5 ok acquire 9; 6 ok acquire 8", "op 1 acquired the lock with token 8, after op 0 had got token 9"},
		{lease, "5 ok write 9; 6 ok write 8", "the resource accepted op 1 with token 8, after it had accepted op 0 with token 9"},
		{Election(), `n1 info leader {"term":9}; n2 info leader {"term":9}`, "term 9 has two leaders: n1 in op 0, and n2 in op 1"},
		{Election(), `n1 info leader {"term":9}; n1 info leader {"term":8}`, "n1 announced term 8 in op 1, after term 9 in op 0"},
		{Election(), `5 ok write {"term":9}; 6 ok write {"term":8}`, "the leader of term 8 acknowledged op 1, which began after op 0 had succeeded in term 9"},
	} {
		if r := test.checker.Check(t.Context(), checkertest.ReadJSON(t, lines(test.ops))); len(r.Anomalies) == 0 || r.Anomalies[0].Why != test.want {
			t.Errorf("%s: %v, want %s", test.ops, r.Anomalies, test.want)
		}
	}
}

func TestManyHolders(t *testing.T) {
	var ops []string
	for p := range 40 {
		ops = append(ops, fmt.Sprint(p, " ok acquire"))
	}
	r := New(Options{}).Check(t.Context(), checkertest.ReadJSON(t, lines(strings.Join(ops, ";"))))
	if last := r.Anomalies[checker.CasesMax-1]; fmt.Sprint(last.Ops) != "[15 16]" || r.Truncated["mutual-exclusion"] != 39-checker.CasesMax {
		t.Errorf("the last anomaly has the ops %v, and %v are left out", last.Ops, r.Truncated)
	}
}

func TestOverlapsOfLeases(t *testing.T) {
	r := New(Options{Lease: true}).Check(t.Context(), checkertest.ReadJSON(t, lines(`0 ok acquire; 1 ok acquire; 2 ok acquire; 2 ok release;
		0 invoke release; 0 ok release; 0 ok acquire; 0 ok release; 3 ok acquire; 4 fail acquire; 4 fail acquire`)))
	if got, want := fmt.Sprint(r.Stats), "map[acquires:5 overlap-time:6ns overlaps:4 releases:3 worst-overlap:3ns]"; got != want || r.Verdict != checker.Valid {
		t.Errorf("%v %s, want %s", r.Verdict, got, want)
	}
	if len(r.Unchecked) != 1 || !strings.HasPrefix(r.Unchecked[0], "mutual exclusion") {
		t.Errorf("not checked: %q", r.Unchecked)
	}
}

// A verdict covers the resource and the acknowledgements only if the history has some.
func TestCoverage(t *testing.T) {
	for _, test := range []struct {
		checker      checker.Checker
		ops, stat    string
		n, unchecked int
	}{
		{New(Options{Fenced: true}), "0 ok acquire 1; 0 ok release 1; 1 ok acquire 2", "accepted", 0, 1},
		{New(Options{Fenced: true}), "0 ok acquire 1; 0 ok write 1; 0 ok release 1; 1 ok acquire 2", "accepted", 1, 0},
		{Election(), `0 ok write {"term":1}`, "acknowledged", 1, 2}, // vacuous
		{Election(), `0 ok write {"term":1}; 0 ok write {"term":1}`, "acknowledged", 2, 0},
	} {
		r := test.checker.Check(t.Context(), checkertest.ReadJSON(t, lines(test.ops)))
		if r.Stats[test.stat] != test.n || len(r.Unchecked) != test.unchecked {
			t.Errorf("%s: %v, and not checked: %q", test.ops, r.Stats, r.Unchecked)
		}
	}
}

func TestInterrupted(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	for _, c := range []checker.Checker{New(Options{}), Election()} {
		if r := c.Check(ctx, checkertest.ReadJSON(t, lines("0 ok acquire"))); r.Verdict != checker.Unknown {
			t.Errorf("%s: %v", r.Checker, r.Verdict)
		}
	}
}

func FuzzCheckers(f *testing.F) {
	f.Add([]byte(lines(`0 invoke acquire; 1 ok acquire 2; 0 ok acquire {"token":1}; 0 ok write 1; 0 info release; 1 ok release`)), uint8(2))
	f.Add([]byte(lines(`n1 info leader {"term":2}; n2 info leader {"term":2,"node":"n3"}; n1 info crash {}; 0 ok write 1 "term":1`)), uint8(31))
	f.Fuzz(func(t *testing.T, text []byte, bits uint8) {
		h, _, err := store.Read(bytes.NewReader(text), "history.jsonl", histories.ReadOptions{Compact: true})
		if err != nil {
			return
		}
		New(Options{int(bits >> 4), bits&1 != 0, bits&2 != 0, bits&4 != 0, bits&8 != 0, 0}).Check(t.Context(), h)
		Election().Check(t.Context(), h)
	})
}

func BenchmarkLock(b *testing.B) {
	var ops []histories.Op
	for n := range 1_000_000 / 6 {
		for _, f := range []string{"acquire", "write", "release"} {
			op := histories.Op{Process: histories.Process(n % 10), Type: histories.Invoke, F: f, Key: checkertest.Raw("%d", n%7)}
			ops = append(ops, op)
			op.Type, op.Value = histories.OK, checkertest.Raw(`{"token":%d}`, n)
			ops = append(ops, op)
		}
	}
	checkertest.Bench(b, New(Options{Fenced: true}), checkertest.History(b, ops), checker.Valid)
}
