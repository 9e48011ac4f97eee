package linear

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
)

func TestModels(t *testing.T) {
	for _, test := range []struct {
		model, calls string
		want         checker.Verdict
	}{
		{"register", "0 write 1; 0 read 1", checker.Valid},
		{"register", "0 write [1, 2]; 0 read [1,2]", checker.Valid}, // spaces do not matter
		{"register", "0 write {\"a\": \"x y\"}; 0 read {\"a\":\"x y\"}", checker.Valid},
		{"register", `0 write {"b":[1.0,1e3],"a":"<ü"}; 0 read {"a":"\u003c\u00fc", "b":[1,1000]}`, checker.Valid}, // values are compared as values
		{"register", `0 write {"a":1}; 0 read {"a":2}`, checker.Invalid},
		{"register", `0 write 1; 0 read "1"`, checker.Invalid},
		{"register", `0 write 9007199254740993; 0 read 9007199254740992`, checker.Invalid}, // a double cannot tell them apart
		{"register", "0 write! 1; 0 read null", checker.Valid},
		{"register", "0 write! 1; 0 read 1", checker.Invalid},
		{"register", "0 write 1 @a; 0 read null @b", checker.Vacuous},
		{"register", "0 write 1 @a; 0 write 1 @b; 0 read 1 @b", checker.Valid},
		{"register", "0 read null; 0 write 1", checker.Vacuous},
		{"register", "0 write 1 @a; 0 read null @a", checker.Invalid},
		{"register", "0 write 1 @a; 0 write 1 @a; 0 write 1 @b; 0 read 1 @b; 0 read 2 @a", checker.Invalid},
		{"register", "0 read? 1; 1 read? 2", checker.Vacuous},
		{"register", "0 write 1; 0 delete; 0 read null", checker.Valid},
		{"register", "0 write 1; 0 delete; 0 read 1", checker.Invalid},
		{"register", "0 write 1; 0 final 7; 0 primary; 0 read 1", checker.Valid}, // torture's own operations
		{"register", "0 write 1; 0 finale", checker.Unknown},
		{"cas-register", "0 write 1; 0 cas [1,2]; 0 cas [2,1]; 0 read 1", checker.Valid},
		{"cas-register", "0 write 1; 0 cas! [1,2]; 0 read 1", checker.Valid},
		{"cas-register", "0 write 1; 0 cas [2,1]; 0 write 2", checker.Invalid},

		{"queue", "0 enqueue 1; 0 enqueue 2; 0 dequeue 1; 0 dequeue 2; 0 dequeue null", checker.Valid},
		{"queue", "0 enqueue 1; 0 enqueue 2; 0 dequeue 2", checker.Invalid},
		{"queue", `0 enqueue {"a":1.0,"b":"<"}; 0 dequeue {"b":"\u003c","a":1}`, checker.Valid},
		{"queue", "0 enqueue 1; 0 enqueue 2; 1 dequeue?; 0 dequeue 2", checker.Valid},
		{"queue", "0 enqueue 1; 1 dequeue?; 0 dequeue null", checker.Valid},
		{"queue", "1 dequeue?; 0 enqueue 1; 0 dequeue 1", checker.Valid},
		{"queue", "0 dequeue 1", checker.Invalid},
		{"queue", "0 enqueue 1; 0 dequeue 1; 0 dequeue! 1; 0 dequeue null", checker.Valid},
		{"stack", "0 push 1; 0 push 2; 0 pop 2; 0 pop 1; 0 pop null", checker.Valid},
		{"stack", "0 push 1; 0 push 2; 0 pop 1", checker.Invalid},
		{"stack", `0 push 1.0; 0 push "\u003c"; 0 pop "<"; 0 pop 1`, checker.Valid},
		{"stack", "0 push 1; 0 push 2; 1 pop?; 0 pop 1", checker.Valid},

		{"mutex", "0 acquire; 0 release; 1 acquire; 1 release", checker.Valid},
		{"mutex", "0 acquire; 1 acquire", checker.Invalid},
		{"mutex", "0 acquire; 1 release; 2 acquire", checker.Valid},
		{"mutex", "0 acquire?; 5 release; 1 acquire; 1 acquire", checker.Invalid},
		{"mutex", "0 acquire?; 5 release; 5 release", checker.Invalid},
		{"owner-mutex", "0 acquire; 0 release; 1 acquire; 1 release", checker.Valid},
		{"owner-mutex", "0 acquire; 1 acquire", checker.Invalid},
		{"owner-mutex", "0 acquire; 1 release", checker.Invalid},
		{"mutex", "0 release", checker.Invalid},
		{"mutex", "0 acquire; 0 release?; 1 acquire", checker.Valid},
		{"mutex", "0 acquire?; 1 acquire; 1 release; 1 acquire", checker.Valid},
		{"owner-mutex", "0 acquire?; 1 release", checker.Invalid},
		{"owner-mutex", "0 acquire?; 0 release; 1 acquire", checker.Valid},
		{"owner-mutex", "0 acquire; 1 release?; 1 acquire", checker.Invalid}, // who does not hold it cannot release it

		{"counter", "0 add 2; 0 add -5; 0 read -3", checker.Valid},
		{"counter", "0 add 2; 0 read 3", checker.Invalid},
		{"counter", "0 add 1234567890123456789; 0 add 1.0; 0 read 1234567890123456790", checker.Valid},
		{"counter", "0 add 1234567890123456789; 0 read 1234567890123456788", checker.Invalid},
		{"counter", "0 add? 2; 1 read 2; 1 read 2", checker.Valid},
		{"counter", "0 add? 2; 1 read 2; 1 read 0", checker.Invalid},
		{"counter", "0 add! 2; 1 read 2", checker.Invalid},
		{"counter", "0 add 2; 0 read?; 1 read 2", checker.Valid},

		{"multi-register", `0 txn [["w",1,5],["w","a",6]]; 0 txn [["r",1,5],["r","a",6]]`, checker.Valid},
		{"multi-register", `0 txn [["w",1,5],["w","a",6]]; 0 txn [["r",1,5],["r","a",null]]`, checker.Invalid},
		{"multi-register", `0 txn [["write",1,5],["r",1,5],["w",1,6]]; 0 txn [["read",1,6],["r",2,null]]`, checker.Valid},
		{"multi-register", `0 txn? [["w",1,5],["w",2,5]]; 1 txn [["r",1,5]]; 1 txn [["r",2,5]]`, checker.Valid},
		{"multi-register", `0 txn? [["w",1,5],["w",2,5]]; 1 txn [["r",1,5]]; 1 txn [["r",2,null]]`, checker.Invalid},
		{"multi-register", `0 txn? [["r",1,7],["w",2,5]]; 1 txn [["r",2,5]]`, checker.Valid}, // what it read is not known
		{"multi-register", `0 txn [["r",1,7]]`, checker.Invalid},
		{"multi-register", `0 txn [["w",{"a":1,"b":2},1.0]]; 0 txn [["r",{"b":2,"a":1.0},1]]`, checker.Valid},
		{"multi-register", `0 txn [["w",1,5]] @a; 0 txn [["r",1,5]] @b`, checker.Invalid},
		{"multi-register", `0 txn [["w",1,5]] @a; 0 txn [["r",1,null]] @b; 0 txn [["r",1,5]] @a`, checker.Valid},
	} {
		c, err := declareLinearizable().Make(map[string]json.RawMessage{"model": checkertest.Raw("%q", test.model)})
		if err != nil {
			t.Fatal(err)
		}
		h := checkertest.Compactly(t, test.calls)
		r := c.Check(t.Context(), h)
		if r.Verdict != test.want {
			t.Errorf("%s, %s: %v %s%+v, want %v", test.model, test.calls, r.Verdict, r.Why, r.Anomalies, test.want)
		}
		for _, a := range r.Anomalies {
			checkertest.CheckAnomaly(t, r, a, h)
		}
	}
}

// Every model can begin with another value, and says so when that would help.
func TestInitialValues(t *testing.T) {
	for _, test := range []struct {
		model, calls, init string
		helps              bool   // without it the history is invalid, and its reason names init
		other              string // with which it is invalid
	}{
		{"register", "0 read 0; 0 write 7; 0 read 7", `0`, true, `7`},
		{"register", `0 read {"a":1,"b":"<"}; 0 read {"b":"\u003c","a":1.0}`, `{"a":1,"b":"<"}`, true, `1`},
		{"cas-register", "0 cas [5,7]; 0 read 7", `5`, false, `null`},
		{"multi-register", `0 txn [["r","x",0],["r","y",1]]; 0 txn [["w","x",3]]; 0 txn [["r","x",3],["r","z",null]]`, `{"x":0,"y":1}`, true, `{"x":0}`},
		{"multi-register", `0 txn [["r",":x",0],["r",7,1]]`, `{"7":1,"x":0}`, true, `{"x":1,"7":1}`},
		{"queue", "0 dequeue 1; 0 enqueue 3; 0 dequeue 2; 0 dequeue 3; 0 dequeue null", `[1,2]`, true, `[2,1]`},
		{"stack", "0 pop 2; 0 push 3; 0 pop 3; 0 pop 1; 0 pop null", `[1,2]`, true, `[2,1]`},
		{"queue", "0 dequeue 1; 0 dequeue 2; 1 dequeue?; 0 dequeue null", `[1,2]`, true, `[2,1]`},
		{"priority-queue", "0 dequeue 9; 0 dequeue 10; 0 dequeue null", `[9,10]`, true, `[8,9,10]`},
		{"owner-mutex", "3 release; 1 acquire; 1 release", `3`, true, `null`},
		{"semaphore", "0 release; 1 acquire", `1`, false, `0`},
		{"set", "0 contains [10,true]; 0 read [9,10]", `[9,10,9]`, false, `[10]`},
		{"log", "0 append [3,2]; 0 read [2,1,3]", `[2,1]`, false, `[1,2]`},
		{"fetch-and-add", "0 fetch-and-add [2,-5]; 0 read -3", `-5`, false, `5`},
		{"mutex", "0 release; 1 acquire", `true`, true, `false`},
		{"owner-mutex", "3 release; 1 acquire", `3`, true, `1`},
		{"reentrant-mutex", "3 acquire; 3 release; 3 release; 1 acquire", `3`, true, `1`},
		{"unordered-queue", "0 dequeue 2; 0 dequeue 1; 0 dequeue null", `[2,1]`, true, `[1,2,3]`},
		{"counter", "0 read 10; 0 add 1; 0 read 11", `10`, true, `0`},
	} {
		judge := func(init string) checker.Result {
			opts := map[string]json.RawMessage{"model": checkertest.Raw("%q", test.model)}
			if init != "" {
				opts["init"] = checkertest.Raw("%s", init)
			}
			c, err := declareLinearizable().Make(opts)
			if err != nil {
				t.Fatal(err)
			}
			return c.Check(t.Context(), checkertest.Compactly(t, test.calls))
		}
		if r := judge(test.init); r.Verdict != checker.Valid {
			t.Errorf("%s, %s from %s: %v %s %+v", test.model, test.calls, test.init, r.Verdict, r.Why, r.Anomalies)
		}
		if r := judge(test.other); r.Verdict != checker.Invalid || strings.Contains(r.Anomalies[0].Why, "--option") {
			t.Errorf("%s, %s from %s: %v %s %+v", test.model, test.calls, test.other, r.Verdict, r.Why, r.Anomalies)
		}
		r := judge("")
		want := "; with the initial value " + test.init + " the history is linearizable: if that is right, pass --option init='" + test.init + "'"
		if r.Verdict != checker.Invalid || strings.HasSuffix(r.Anomalies[0].Why, want) != test.helps {
			t.Errorf("%s, %s: %v %+v, want the advice %q: %v", test.model, test.calls, r.Verdict, r.Anomalies, want, test.helps)
		}
	}
	for model, bad := range map[string]string{
		"set": "1", "semaphore": "2", "log": "1", "priority-queue": `["a"]`, "fetch-and-add": "[]", "reentrant-mutex": "true", "unordered-queue": "1",
		"queue": "1", "stack": "{}", "mutex": "7", "owner-mutex": "-1", "counter": "1.5", "multi-register": "[1]", "register": `{"a":1,"a":2}`,
	} {
		if _, err := declareLinearizable().Make(map[string]json.RawMessage{"model": checkertest.Raw("%q", model), "init": checkertest.Raw("%s", bad)}); err == nil || !strings.Contains(err.Error(), "init") {
			t.Errorf("%s from %s: %v", model, bad, err)
		}
	}
	// No advice where it would not help.
	for _, calls := range []string{"0 write 1; 0 read 2; 0 read 3", "0 write 1; 0 read null", "0 write 1; 0 write 2; 0 read 1"} {
		c, _ := declareLinearizable().Make(nil)
		if r := c.Check(t.Context(), checkertest.Compactly(t, calls)); r.Verdict != checker.Invalid || strings.Contains(r.Anomalies[0].Why, "--option") {
			t.Errorf("%s: %v %+v", calls, r.Verdict, r.Anomalies)
		}
	}
}

func TestOptionsOfOtherModelsAreRefused(t *testing.T) {
	for members, want := range map[string]string{
		`"model":"mutex","permits":2`:               "only the semaphore",
		`"model":"semaphore","permits":0`:           "want at least 1",
		`"model":"semaphore","permits":2,"init":-1`: "from 0 to 2",
		`"model":"semaphore","permits":2,"init":3`:  "from 0 to 2",
		`"model":"semaphore","init":"a"`:            "from 0 to 1",
		`"model":"priority-queue","init":["a",1]`:   "want whole numbers",
		`"model":"priority-queue","init":[1,true]`:  "want whole numbers",
		`"model":"priority-queue","init":1`:         "want whole numbers",
		`"model":"owner-mutex","init":2147483647`:   "the number of the process",
		`"model":"set","mismatch":true`:             "no option mismatch",
		`"model":"counter","siblings":true`:         "no option siblings",
	} {
		var opts map[string]json.RawMessage
		if err := json.Unmarshal([]byte("{"+members+"}"), &opts); err != nil {
			t.Fatal(err)
		}
		if _, err := declareLinearizable().Make(opts); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", members, err, want)
		}
	}
}

// A search that gives up says how to go on.
func TestAdviceOnBudget(t *testing.T) {
	calls := "0 read null"
	for i := range 9 {
		calls += fmt.Sprintf("; %d write? %d; %d cas? [%d,%d]", i, i%4, i, i%4, (i+1)%4)
	}
	for _, key := range []string{"", " @a"} {
		text := strings.ReplaceAll(calls+"; 0 read 2; 0 read 3; 0 read 1; 0 read 0", ";", key+";") + key
		c, err := declareLinearizable().Make(map[string]json.RawMessage{"budget": checkertest.Raw("2")})
		if err != nil {
			t.Fatal(err)
		}
		r := c.Check(t.Context(), checkertest.Compactly(t, text))
		if r.Verdict != checker.Unknown || !strings.HasSuffix(r.Why, "--option budget=32") {
			t.Errorf("%v %q", r.Verdict, r.Why)
		}
	}
}

// Of a call that never completed nobody knows what it returned.
func TestCallsThatNeverComplete(t *testing.T) {
	for _, test := range []struct {
		model, f, then string
		value          string
		want           checker.Verdict
	}{
		{"queue", "dequeue", "0 dequeue null", "null", checker.Valid},
		{"queue", "dequeue", "0 dequeue 1; 0 dequeue 1", "null", checker.Invalid},
		{"stack", "pop", "0 pop null", "null", checker.Valid},
		{"counter", "add", "0 read 2; 0 read 2", "2", checker.Valid},
		{"counter", "add", "0 read 2; 0 read 0", "2", checker.Invalid},
		{"counter", "read", "0 add 1; 0 read 1", "null", checker.Valid},
		{"multi-register", "txn", `0 txn [["r",2,5]]`, `[["r",1,null],["w",2,5]]`, checker.Valid},
	} {
		b := histories.Builder{Compact: true}
		ops := []histories.Op{{Process: 7, Type: histories.Invoke, F: test.f, Value: checkertest.Raw("%s", test.value)}}
		if put := map[string]string{"queue": "enqueue", "stack": "push"}[test.model]; put != "" {
			ops = append(ops, histories.Op{Process: 0, Type: histories.OK, F: put, Value: checkertest.Raw("1")})
		}
		for _, op := range checkertest.Compactly(t, test.then).All() {
			ops = append(ops, op)
		}
		for _, op := range ops {
			if err := b.Add(op); err != nil {
				t.Fatal(err)
			}
		}
		c, err := declareLinearizable().Make(map[string]json.RawMessage{"model": checkertest.Raw("%q", test.model)})
		if err != nil {
			t.Fatal(err)
		}
		if r := c.Check(t.Context(), b.History()); r.Verdict != test.want {
			t.Errorf("%+v: %v %s %+v", test, r.Verdict, r.Why, r.Anomalies)
		}
	}
}

// The value that a register holds at first may be written, too.
func TestInitialValueIsWrittenAgain(t *testing.T) {
	c, err := declareLinearizable().Make(map[string]json.RawMessage{"init": checkertest.Raw("1")})
	if err != nil {
		t.Fatal(err)
	}
	for calls, want := range map[string]checker.Verdict{
		"0 read 1; 0 write 2; 0 write 1; 0 read 1":       checker.Valid,
		"0 read 1; 0 write 2; 0 read 1":                  checker.Invalid,
		"0 read 1; 0 write 2; 1 write? 1; 0 read 1":      checker.Valid,
		"0 read null; 0 write 2":                         checker.Invalid,
		"0 cas [1,2]; 0 read 2; 0 cas [2,1]; 0 read 1":   checker.Valid,
		"0 cas [1,2]; 0 cas [1,3]":                       checker.Invalid,
		"0 cas [1,2]; 0 write? 1; 1 cas [1,3]; 1 read 3": checker.Valid,
	} {
		if r := c.Check(t.Context(), checkertest.Compactly(t, calls)); r.Verdict != want {
			t.Errorf("%s: %v %+v, want %v", calls, r.Verdict, r.Anomalies, want)
		}
	}
}

// Only a mismatch says what the register did not hold, and only if asked to.
func TestMismatchIsAnObservation(t *testing.T) {
	for _, test := range []struct {
		mismatch string
		err      string
		want     checker.Verdict
	}{
		{`"mismatch"`, "mismatch", checker.Invalid}, {`"mismatch"`, "timeout", checker.Valid}, {`"mismatch"`, "", checker.Valid}, {`"not-held"`, "not-held", checker.Invalid},
		{`true`, "did-not-succeed", checker.Invalid}, {`true`, "", checker.Invalid}, {`false`, "mismatch", checker.Valid}, {`null`, "mismatch", checker.Valid},
	} {
		ops := parseRegister(t, "0w1 0! 0c1,2 0x 0r 0=1")
		ops[3].Error = test.err
		c, err := declareLinearizable().Make(map[string]json.RawMessage{"mismatch": checkertest.Raw("%s", test.mismatch)})
		if err != nil {
			t.Fatal(err)
		}
		if r := c.Check(t.Context(), checkertest.History(t, ops)); r.Verdict != test.want {
			t.Errorf("%+v: %v", test, r.Verdict)
		}
	}
}
