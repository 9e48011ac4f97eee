package compare

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/histories"
)

// log builds a history for a test.
type log struct {
	histories.Builder
	t    *testing.T
	at   histories.Time
	next histories.Process
}

func (l *log) add(op histories.Op) {
	l.t.Helper()
	op.Time = l.at
	if err := l.Add(op); err != nil {
		l.t.Fatal(err)
	}
}

// call adds a call that takes a millisecond: "n1 write k 3 ok". The parts are the node, the
// operation, the key, the value and the outcome. A key or value "-" is none. The value is that of
// the completion if the operation is a read.
func (l *log) call(text string) {
	l.t.Helper()
	part := strings.Fields(text)
	op := histories.Op{Process: l.next, Type: histories.Invoke, Node: part[0], F: part[1]}
	if part[2] != "-" {
		op.Key = histories.Encode(part[2])
	}
	value := json.RawMessage(nil)
	if part[3] != "-" {
		value = json.RawMessage(part[3])
	}
	if part[1] != "read" {
		op.Value = value
	}
	op.Final = len(part) > 5
	l.add(op)
	op.Type, op.Value = map[string]histories.Type{"ok": histories.OK, "fail": histories.Fail, "info": histories.Info}[part[4]], value
	if l.at += histories.Time(time.Millisecond); op.Type != histories.OK {
		op.Error = "refused"
	}
	l.add(op)
	l.next++
}

// fault adds the injection or the cure of a fault.
func (l *log) fault(f, kind string, drop map[string][]string) {
	l.t.Helper()
	op := histories.Op{Process: histories.Named("nemesis/" + kind), Type: histories.Invoke, F: f}
	op.Value = histories.Encode(map[string]any{"id": kind + "-1", "kind": kind, "params": map[string]any{"drop": drop}})
	l.add(op)
	op.Type, op.Value = histories.OK, json.RawMessage(`{"verified":true}`)
	l.add(op)
}

func history(t *testing.T, calls ...string) histories.History {
	t.Helper()
	l := &log{t: t}
	for _, c := range calls {
		l.call(c)
	}
	return l.History()
}

// The operations decide which objects are judged, and by which checker.
func TestLinearizable(t *testing.T) {
	for _, test := range []struct {
		name, calls string
		holds       Holds
		of, flags   string
	}{
		{"fresh read", "n1 write k 1 ok; n1 read k 1 ok", Yes, registers, "--checker linearizable"},
		{"stale read", "n1 write k 1 ok; n1 write k 2 ok; n2 read k 1 ok", No, registers, "--checker linearizable"},
		{"deleted", "n1 write k 1 ok; n1 delete k - ok; n2 read k null ok", Yes, registers, "--checker linearizable"},
		{"deletion overlooked", "n1 write k 1 ok; n1 delete k - ok; n2 read k 1 ok", No, registers, "--checker linearizable"},
		{"own operations", "n1 write k 1 ok; n1 read k 1 ok; n1 final - 7 ok; n1 primary - - ok", Yes, registers, "--checker linearizable"},
		{"one version", "n1 write k 1 ok; n1 read k [1] ok", Yes, registers, "--checker linearizable --option siblings=true"},
		{"no version", "n1 write k 1 ok; n1 delete k - ok; n1 read k [] ok", Yes, registers, "--checker linearizable --option siblings=true"},
		{"two versions", "n1 write k 1 ok; n1 write k 2 ok; n1 read k [1,2] ok", No, registers, "--checker linearizable --option siblings=true"},
		{"lists as values", "n1 write k [1] ok; n1 read k [1] ok", Yes, registers, "--checker linearizable"},
		{"counter", "n1 add - 2 ok; n1 add - -1 ok; n2 read - 1 ok", Yes, counters, "--checker linearizable --option model=counter"},
		{"slow counter", "n1 add - 2 ok; n2 read - 0 ok", No, counters, "--checker linearizable --option model=counter"},
		{"transactions", `n1 txn - [["append",1,5],["append",2,6]] ok; n2 txn - [["r",1,[5]],["r",2,[6]]] ok`, Yes, lists, "--checker list-append"},
		{"half of a transaction", `n1 txn - [["append",1,5],["append",2,6]] info; n2 txn - [["r",1,null],["r",2,[6]]] ok; n2 txn - [["r",1,[5]]] ok`, No, lists, "--checker list-append"},
		{"messages", "n1 broadcast - 2 ok; n2 read - [2] ok", Absent, "", ""},
		{"calls", "n1 call - 2 ok", Absent, "", ""},
		{"transfers", `n1 transfer - {"from":1} ok`, Absent, "", ""},
		{"nothing", "n1 write k 1 fail", Unknown, registers, "--checker linearizable"},
	} {
		a := linearizable(context.Background(), history(t, strings.Split(test.calls, "; ")...))
		if a.Holds != test.holds || a.Of != test.of || strings.Join(a.Check, " ") != test.flags {
			t.Errorf("%s: %+v, want %s of %s by %s", test.name, a, test.holds, test.of, test.flags)
		}
		if a.Holds != Yes && a.Why == "" {
			t.Errorf("%s: %s without a reason", test.name, a.Holds)
		}
	}
}

// Nodes converge if their last answers of the final phase agree.
func TestConverging(t *testing.T) {
	for _, test := range []struct {
		name, calls, why string
		holds            Holds
	}{
		{"equal", "n1 read k 1 ok final; n2 read k 1 ok final", "", Yes},
		{"different", "n1 read k 1 ok final; n2 read k 2 ok final", "in the end, read k returns 1 at n1, but 2 at n2", No},
		{"corrected", "n1 read k 1 ok final; n2 read k 2 ok final; n1 read k 2 ok final", "", Yes},
		{"other order", "n1 read - [1,2] ok final; n2 read - [2,1] ok final", "the same elements, in different orders", Yes},
		{"missing element", "n1 read - [1,2] ok final; n2 read - [1] ok final", "in the end, read returns [1,2] at n1, but [1] at n2", No},
		{"before the end", "n1 read k 1 ok; n2 read k 2 ok", "no two nodes can be asked for the same data", Absent},
		{"own state", "n1 final - 1 ok final; n2 final - 2 ok final", "no two nodes can be asked for the same data", Absent},
	} {
		if a := converging(history(t, strings.Split(test.calls, "; ")...)); a.Holds != test.holds || a.Why != test.why {
			t.Errorf("%s: %+v, want %s: %s", test.name, a, test.holds, test.why)
		}
	}
}

// A side of a partition is available if one of its nodes answers. Requests before the cluster has
// adapted do not count, nor do those that the cure may have answered.
func TestSides(t *testing.T) {
	cut := map[string][]string{"n1": {"n2", "n3"}, "n2": {"n1"}, "n3": {"n1"}}
	o := Options{Nodes: []string{"n1", "n2", "n3"}, Settle: time.Second, Timeout: time.Second}
	l := &log{t: t}
	l.call("n1 read k 1 ok")
	l.call("n1 write k 1 ok")
	l.fault("inject", "partition", cut)
	each := func(n int, calls ...string) {
		for range n {
			for _, c := range calls {
				l.call(c)
			}
		}
	}
	each(9, "n2 write k 1 fail", "n1 read k 1 fail") // an election
	l.at = histories.Time(1500 * time.Millisecond)
	each(9, "n1 read k 1 ok", "n1 write k 1 fail", "n2 read k 1 ok", "n2 write k 1 ok", "n3 write k 1 fail")
	l.at = histories.Time(3500 * time.Millisecond)
	each(9, "n1 write k 1 ok") // too late
	l.at = histories.Time(4 * time.Second)
	l.fault("cure", "partition", nil)
	r := Ask(context.Background(), l.History(), o)
	if r.Answers[Majority].Holds != Yes || r.Answers[Minority].Holds != No || r.Answers[MinorityRead].Holds != Yes {
		t.Errorf("%+v", r.Answers)
	}
	if want := "0 of 9 writes on this side succeeded; op 44 (write) at n1 did not"; r.Answers[Minority].Why != want {
		t.Errorf("%s, want %s", r.Answers[Minority].Why, want)
	}
	if (r.Majority != Side{9, 9, 18, 9}) || (r.Minority != Side{9, 9, 9, 0}) {
		t.Errorf("majority %+v, minority %+v", r.Majority, r.Minority)
	}
	if a := Ask(context.Background(), history(t, "n1 write k 1 ok"), o).Answers[Minority]; a.Holds != Absent {
		t.Errorf("without a partition: %+v", a)
	}
}

// A node that served the few requests that it got may be available, whatever others do.
func TestAvailable(t *testing.T) {
	for _, test := range []struct {
		by    []served // by node
		usual float64
		want  Holds
	}{
		{nil, 1, Absent},
		{[]served{{3, 0}}, 1, Unknown},
		{[]served{{4, 0}}, 1, No},
		{[]served{{9, 0}, {2, 2}}, 1, Unknown},
		{[]served{{9, 0}, {4, 4}}, 1, Yes},
		{[]served{{2, 0}, {2, 0}}, 1, No},
		{[]served{{10, 5}}, 1, No},
		{[]served{{10, 5}}, 0.5, Yes}, // as without faults
	} {
		r := &requests{by: map[string]*served{}}
		for i, s := range test.by {
			r.by[fmt.Sprint(i)] = &s
			r.all.asked, r.all.ok = r.all.asked+s.asked, r.all.ok+s.ok
		}
		if got := r.available(test.usual); got != test.want {
			t.Errorf("%v, usually %v: %s, want %s", test.by, test.usual, got, test.want)
		}
	}
}

// Recovery is the time until all nodes have answered a new request. A fault that strikes before
// that hides it.
func TestRecovery(t *testing.T) {
	for _, second := range []bool{false, true} {
		l := &log{t: t}
		l.call("n1 write k 1 ok")
		l.call("n2 write k 1 ok")
		l.fault("inject", "kill", nil)
		l.fault("cure", "kill", nil)
		l.call("n1 write k 1 ok")
		l.call("n2 write k 1 fail")
		if second {
			l.fault("inject", "pause", nil)
		}
		l.at += histories.Time(time.Second)
		l.call("n2 write k 1 ok")
		want := "[1.003s]"
		if second {
			want = "[]"
		}
		if got := fmt.Sprint(recovery(l.History())); got != want {
			t.Errorf("second fault %v: %s, want %s", second, got, want)
		}
	}
}

// Staleness is measured on registers, also if reads return several versions.
func TestStaleness(t *testing.T) {
	l := &log{t: t}
	l.call("n1 write k 1 ok")
	l.call("n1 write k 2 ok")
	l.at += histories.Time(time.Second)
	for _, value := range []string{"[1]", "[2]", "[1,2]"} {
		l.call("n2 read k " + value + " ok")
	}
	r := Ask(context.Background(), l.History(), Options{})
	if s := r.Staleness; s == nil || s.Reads != 2 || s.Stale != 1 || s.Most < time.Second || s.Most > 1010*time.Millisecond {
		t.Errorf("%+v", s)
	}
	if r.Healthy.OK != 5 || r.Healthy.P50 != time.Millisecond || r.Faulty.Asked != 0 {
		t.Errorf("healthy %+v, faulty %+v", r.Healthy, r.Faulty)
	}
}
