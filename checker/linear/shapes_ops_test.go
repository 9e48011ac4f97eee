package linear

import (
	"fmt"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
)

// Each history, in the form of TestProofs, lies at a boundary of a proof. want has the kind and
// the ops of each anomaly, or else the verdict.
func TestOpsOfShapeProofs(t *testing.T) {
	const bad, stale = "nonlinearizable ", "stale-read "
	for options, cases := range map[string][]struct{ calls, want string }{
		`"model":"queue"`: {
			// The element that stays longest covers the dequeue.
			{"0 ok enqueue 1; 0 ok enqueue 2; 1 ok dequeue; 0 ok dequeue 1; 0 ok dequeue 2", bad + "[2 1 4]"},
			{"0 ok enqueue 1; 1 invoke dequeue; 0 ok enqueue 2; 1 ok dequeue; 0 ok dequeue 1; 0 ok dequeue 2", bad + "[3 0 4]"},
			// Dequeues of unknown outcome count until the dequeue at fault ends.
			{"3x 0 ok enqueue #\n2 invoke dequeue; 1 info dequeue; 2 ok dequeue 3", bad + "[5 1 2 0 4]"},
			{"2x 0 ok enqueue #\n2 invoke dequeue; 1 info dequeue; 2 ok dequeue", bad + "[4 1 0 3]"},
			{"3x 0 ok enqueue #\n1 info dequeue; 2 ok dequeue 3; 3 info dequeue", bad + "[4 1 2 5 0 3]"},
			{"2x 0 ok enqueue #\n2 ok dequeue; 1 info dequeue", bad + "[2 1]"},
			{"8x 0 ok enqueue #; 10# info dequeue\n0 ok enqueue 98; 2 ok dequeue", bad + "[17 16 0 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15]"},
			{"9x 0 ok enqueue #; 10# info dequeue\n0 ok enqueue 98; 2 ok dequeue", bad + "[19 18]"},
			{"1 invoke enqueue 2; 0 ok enqueue 1; 1 ok enqueue 2; 2 info dequeue; 0 ok dequeue", bad + "[4 2 1 3]"},
			{"0 fail enqueue 1; 1 ok dequeue 1", bad + "[0 1]"},
			{"0 info enqueue 1; 1 ok enqueue 2; 1 ok dequeue 2; 1 ok dequeue; 1 ok dequeue 1", "valid"},
		},
		`"model":"queue","init":[7,8]`: {
			{"0 ok dequeue 7; 0 ok dequeue 7", bad + "[1 0]"},
			{"0 ok dequeue 7; 0 ok dequeue", bad + "[1 0]"},
			{"0 ok dequeue 7; 0 ok dequeue 8; 0 ok enqueue 1; 0 ok enqueue 2; 0 ok dequeue 2", bad + "[4 2 3 0 1]"},
			{"0 ok enqueue 7; 0 ok dequeue 7; 0 ok dequeue 8; 0 ok dequeue 7", "valid"},
		},
		`"model":"queue","init":[1,2,3,4,5,6,7,8,9,10,11,12,13,14,15,16,17,18]`: {
			{"17x 0 ok dequeue #\n0 ok dequeue", bad + "[17 0 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15]"},
		},
		`"model":"queue","init":[null,1]`: {{"0 ok dequeue; 0 ok dequeue 1", "valid"}},
		`"model":"unordered-queue"`: {
			{"2x 0 ok enqueue 1\n3x # info dequeue\n0 ok dequeue; 0 ok enqueue 1; 0 ok dequeue", "valid"},
			{"2x 0 ok enqueue 1\n2x # info dequeue\n0 ok dequeue; 0 ok enqueue 1; 0 ok dequeue", "invalid"},
			{"3x 0 ok enqueue 1\n3x 0 ok dequeue 1\n0 ok dequeue", "valid"},
			{"2x 0 ok enqueue 1\n3x 0 ok dequeue 1", "invalid"},
		},
		`"model":"stack"`: {
			// Of the elements under a missing one, that whose pop ends first sets the deadline.
			{"3x 0 ok push #\n0 ok pop 2; 0 ok pop 1; 1 info pop", bad + "[3 1 2]"},
			{"3x 0 ok push #\n1 invoke pop; 2 ok pop 1; 1 ok pop 2; 3 info pop", bad + "[4 0 2]"},
			{"3x 0 ok push #\n1 invoke pop; 2 ok pop 1; 3 info pop; 1 ok pop 2", bad + "[4 0 2]"},
			{"2x 0 ok push #\n0 ok pop 2; 0 ok push 3; 0 ok pop 1; 1 info pop", bad + "[4 0 3]"},
			{"3x 0 ok push #\n0 ok pop 3; 0 ok pop 2; 0 ok push 4; 0 ok push 5; 0 ok pop 4; 1 info pop; 0 ok pop 1", bad + "[7 5 6]"},
			{"2x 0 ok push #\n1 invoke push 3; 0 ok pop 2; 1 ok push 3; 0 ok pop 1; 2 info pop", bad + "[5 0 4]"},
			{"2x 0 ok push #\n1 invoke push 3; 0 ok pop 2; 1 ok push 3; 2 info pop; 0 ok pop 1", "valid"},
			{"1 invoke push 2; 0 ok push 1; 1 ok push 2; 0 ok pop 1; 2 info pop", "valid"},
			{"2x 0 ok push #\n0 invoke pop; 1 info pop; 0 ok pop 1", "valid"},
			{"3x 0 ok push #\n2x # info pop\n0 ok pop 1", "valid"},
			{"4x 0 ok push #\n2x # info pop\n0 ok pop 1", bad + "[6 0 3]"},
			// The push of 3 begins within the time of 2, and ends within that of 1.
			{"0 invoke push 1; 1 ok push 2; 2 invoke push 3; 0 ok push 1; 1 ok pop 2; 2 ok push 3; 0 ok pop 1; 3 info pop", bad + "[6 3 5 1 4]"},
			// Three elements of a chain of four suffice, but no two.
			{"0 ok push 1; 1 invoke push 2; 1 ok push 2; 2 invoke pop; 0 ok push 3; 1 invoke pop; 2 ok pop 1\n" +
				"0 ok push 4; 0 invoke pop; 2 ok pop 4; 0 ok pop 3; 1 ok pop 2", bad + "[6 0 2 11 4 10]"},
			// Returned elements cross, whatever became of the missing one.
			{"3x 0 ok push #\n1 info pop; 0 ok pop 1; 0 ok pop 2", bad + "[4 0 1 5]"},
			// Two elements of a longer chain suffice, at its begin or at its end.
			{"2x 0 ok push #\n0 ok pop 1; 0 ok push 3; 0 ok pop 2; 0 ok pop 3", bad + "[2 0 1 4]"},
			{"1 invoke push 2; 0 ok push 1; 1 ok push 2; 0 ok pop 1; 0 ok push 3; 0 ok pop 2; 0 ok pop 3", bad + "[5 2 4 6]"},
			{"2x 0 ok push #\n1 info pop; 0 ok pop", bad + "[3 1 0 2]"},
		},
		`"model":"counter"`: {
			{"16x 0 ok add 1\n1 ok read 17", bad + "[16 0 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15]"},
			{"17x 0 ok add 1\n1 ok read 18", bad + "[17]"},
			{"16x 0 ok add 1\n1 ok read 15", stale + "[16 0 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15]"},
			{"17x 0 ok add 1\n1 ok read 16", stale + "[17 16]"},
			{"3x 0 ok add 1\n1 ok read 0", stale + "[3 2]"},
			{"0 ok add 1; 1 ok read 1; 0 ok add 1; 1 ok read 2; 2 ok read 1", stale + "[4 3 0 2]"},
			{"0 ok add 1; 1 ok read 1; 0 ok add 1; 2 ok read 0", stale + "[3 1 0]"},
			{"0 invoke add 1; 1 ok read 1; 0 ok add 1; 0 ok add 1; 2 ok read 1", stale + "[4 1 2 3]"},
			{"0 ok add 1; 1 invoke read; 0 ok add 1; 1 ok read 0", stale + "[3 0]"},
			{"0 ok add 1; 1 invoke read; 2 ok read 1; 1 ok read 0", stale + "[3 0]"},
			{"0 invoke add 1; 1 ok read 0; 0 ok add 1; 1 ok read 0", stale + "[3 2]"},
			{"1 invoke read; 0 ok add 1; 0 ok add 1; 1 ok read 1; 2 ok read 1", stale + "[4 1 2]"},
			{"0 ok add 1; 1 ok read -1", bad + "[1]"},
			{"0 ok add 0; 1 ok read 0", "valid"},
		},
		`"model":"counter","init":-3`: {{"0 ok add 1; 0 ok read -2; 0 ok read -3", stale + "[2 1 0]"}},
		`"model":"mutex","init":true`: {
			{"9 info release\n7x 0 ok acquire; 0 ok release\n1 ok acquire; 2 ok acquire", bad + "[16 0 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15]"},
			{"9 info release\n8x 0 ok acquire; 0 ok release\n1 ok acquire; 2 ok acquire", bad + "[18 16 17]"},
		},
		`"model":"mutex","init":null`: {{"0 ok acquire; 0 ok release; 0 ok acquire", "valid"}},
		`"model":"mutex"`: {
			{"0 ok acquire; 0 ok release; 1 ok acquire; 1 ok release; 2 ok release", bad + "[4 2 3]"},
			{"0 ok acquire; 0 invoke release; 1 invoke acquire; 0 ok release; 1 ok acquire; 2 ok acquire", bad + "[5 0 3 4]"},
		},
		`"model":"semaphore","permits":1,"init":0`: {{"0 ok acquire; 1 ok release; 1 ok acquire", "valid"}},
		`"model":"semaphore","permits":2`: {
			{"0 ok acquire\n7x 1 ok acquire; 1 ok release\n2 ok acquire; 3 ok acquire", bad + "[16 0 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15]"},
		},
		`"model":"semaphore","permits":3`: {
			{"2x 0 ok acquire\n7x 1 ok acquire; 1 ok release\n2 ok acquire; 3 ok acquire", bad + "[17 12 14 16]"},
		},
		`"model":"semaphore","permits":4,"init":2`: {
			{"0 ok acquire\n8x 1 ok acquire; 1 ok release\n2 ok acquire; 3 ok acquire", bad + "[18 15 17]"},
			{"0 ok release\n8x 1 ok release; 1 ok acquire\n2 ok release; 3 ok release", bad + "[18 15 17]"},
		},
		`"model":"owner-mutex"`: {
			{"0 ok acquire; 0 ok release; 1 ok acquire; 1 ok release; 0 ok acquire; 0 ok release; 0 ok release", bad + "[6 4 5]"},
			{"0 ok acquire; 0 ok release; 1 ok acquire; 0 ok release", bad + "[3 0 1]"},
			{"0 ok acquire; 0 ok acquire", bad + "[1 0]"},
			{"0 info release; 1 info acquire; 0 ok acquire; 2 ok acquire", "valid"},
		},
		`"model":"owner-mutex","init":3`: {
			{"3 ok release; 3 ok release", bad + "[1 0]"},
			{"3 ok release; 0 ok acquire; 0 ok release; 0 ok release", bad + "[3 1 2 0]"},
			{"3 ok release; 0 ok acquire; 0 ok release; 1 ok acquire; 2 ok acquire", bad + "[4 3 0]"},
		},
		`"model":"reentrant-mutex","init":null`: {
			{"2x 0 ok acquire\n3x 0 ok release", bad + "[4 0 3]"},
			{"3x 0 ok acquire\n2x 0 ok release\n1 ok acquire", bad + "[5 0]"},
			{"2x 0 ok acquire\n1 ok release", bad + "[2]"},
			{"3x 70000 ok acquire\n3x 70000 ok release\n1 ok acquire", "valid"},
		},
		`"model":"set"`: {
			{"0 info add 1; 1 ok contains [1,true]; 2 ok read []", stale + "[2 1 0]"},
			{"0 info add 1; 1 ok add [1,false]; 1 ok contains [1,true]; 2 ok read []", stale + "[3 1 0]"},
			{"0 info add 1; 1 ok read [1]; 2 ok contains [1,false]", stale + "[1 2 0]"},
			{"0 info add 1; 1 ok contains [1,false]; 1 ok read [1]; 2 ok contains [1,false]", stale + "[2 3 0]"},
			{"0 info add 1; 1 ok read [1]; 2 info add 1", "valid"},
			{"0 info add 1; 3 info add 2; 1 ok read [1,2]; 2 ok read [1]", stale + "[3 2 1]"},
			{"0 info add 2; 1 invoke read; 2 ok add 1; 2 ok contains [2,false]; 1 ok read [2]", stale + "[4 2 3 0]"},
			{"0 ok add [1,true]; 0 ok remove [1,true]; 0 ok add [1,true]; 0 ok remove [1,false]", bad + "[3 2]"},
			{"0 ok add [1,true]; 0 ok remove [1,true]; 0 ok remove [1,true]", bad + "[2 0 1]"},
			{"0 ok add [1,false]", bad + "[0]"},
			{"0 fail add 1; 0 ok remove [1,true]", bad + "[0 1]"},
			{"0 ok add 1; 0 ok add 2; 0 ok contains [1,false]; 0 ok add [2,true]", "invalid"},
			{"0 ok add [1,2]; 0 ok add [1,true,3]; 0 ok contains [[1,2],true]; 0 ok contains [1,false]", "valid"},
			{"0 ok add 10; 0 ok add 9; 0 ok add 1; 0 ok remove 1; 0 ok read [9,10]", "valid"},
		},
		`"model":"log"`: {
			{"0 ok read null; 0 ok read []; 0 ok append [7,0]; 1 info append 8; 0 ok append [7,2]; 0 ok read [7,8,7]", "valid"},
			{"0 ok append [7,1]", "invalid"},
			{"0 ok append [7,0]; 0 ok append [8,0]", "invalid"},
			{"0 ok append [7,0]; 0 ok read null", "invalid"},
		},
		`"model":"fetch-and-add"`: {
			{"0 invoke fetch-and-add [2,null]; 0 ok fetch-and-add [2,0]; 1 info fetch-and-add [3,null]; 0 ok read 5", "valid"},
			{"0 ok fetch-and-add [2,0]; 1 ok fetch-and-add [2,0]", "invalid"},
		},
	} {
		c := withOptions(t, options)
		for _, test := range cases {
			h := scripted(t, test.calls)
			r := c.Check(t.Context(), h)
			got := r.Verdict.String()
			if strings.Contains(test.want, "[") {
				for _, a := range r.Anomalies {
					got = strings.TrimPrefix(got, "invalid") + fmt.Sprint(a.Kind, " ", a.Ops)
					checkertest.CheckAnomaly(t, r, a, h)
					checkAlone(t, c, a, h, checkShape(t, options, h, false))
				}
			}
			if got != test.want {
				t.Errorf("%s, %q: %s %s %+v, want %s", options, test.calls, got, r.Why, r.Anomalies, test.want)
			}
		}
	}
}

// An excerpt keeps in a read of a set the elements that no add outside of it explains.
func TestExcerptsOfSetReads(t *testing.T) {
	for _, test := range []struct{ init, calls, want string }{
		{"[]", "0 add 1 @b; 0 add 2 @a; 0 read [1,2] @a", "[1]"},
		{"[]", "0 add 2; 0 read [1,2]; 0 add! 1", "[1]"},
		{"[]", "0 add? 2; 1 contains [1,false]; 1 read [1,2]", "[1]"},
		{"[1]", "0 add 1; 0 add 2; 0 add 3; 0 read [1,2]", "[1]"},
		{"[]", "0 add 1; 0 add 2; 0 read [1,1,2]", "[1,1]"},
	} {
		r := withOptions(t, `"model":"set","init":`+test.init).Check(t.Context(), checkertest.Compactly(t, test.calls))
		got := ""
		for _, a := range r.Anomalies {
			for _, op := range a.Excerpt {
				if op.F == "read" {
					got += string(op.Value)
				}
			}
		}
		if got != test.want {
			t.Errorf("%s: %+v, want a read of %s", test.calls, r.Anomalies, test.want)
		}
	}
}

func TestMalformedCallsOnObjects(t *testing.T) {
	for model, all := range map[string][]string{
		"queue":           {"0 ok push 1"},
		"unordered-queue": {"0 ok pop 1"},
		"priority-queue":  {"0 ok pop 1", "0 info enqueue 1.5", "0 ok enqueue null"},
		"stack":           {"0 ok enqueue 1"},
		"mutex":           {"0 ok lock"},
		"semaphore":       {"0 ok lock"},
		"owner-mutex":     {"0 ok lock"},
		"reentrant-mutex": {"0 ok lock"},
		"set":             {"0 ok insert 1", "0 ok contains [1,null]", "0 invoke remove 1; 0 ok remove 2"},
		"counter":         {"0 ok write 1", "0 ok add 1.5", "0 info add null", "0 ok read []"},
		"log":             {"0 ok write [1,0]", `0 ok append [1,"a"]`, "0 ok append [1,0,0]", "0 ok read {}"},
		"fetch-and-add": {
			"0 ok add [1,0]", "0 ok read []", `0 ok fetch-and-add ["a",0]`, "0 ok fetch-and-add [1,0.5]", "0 info fetch-and-add null",
			"0 invoke fetch-and-add 1; 0 ok fetch-and-add [1,0,0]",
		},
	} {
		c := withOptions(t, fmt.Sprintf(`"model":%q`, model))
		for _, calls := range all {
			if r := c.Check(t.Context(), scripted(t, calls)); r.Verdict != checker.Unknown || !strings.HasPrefix(r.Why, "op ") {
				t.Errorf("%s, %s: %v %s", model, calls, r.Verdict, r.Why)
			}
		}
	}
}

func TestSemaphoreWithoutPermitsPanics(t *testing.T) {
	defer func() {
		if recover() == nil {
			t.Error("no panic")
		}
	}()
	Semaphore(0)
}
