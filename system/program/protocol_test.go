package program

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/system"
)

func returning(f string, results ...string) system.Request {
	r := system.Request{F: f}
	for _, text := range results {
		r.Results = append(r.Results, json.RawMessage(text))
	}
	return r
}

var read = returning("read", `7`, `null`)

func TestAnswers(t *testing.T) {
	write, set, lock := returning("write"), returning("read", `[7,2]`, `[]`), returning("acquire", `{"token":7}`)
	txn := returning("txn", `[["append",1,7],["r",1,[4,7]],["r",2,[]]]`)
	balances := returning("read", `{"0":-5,"1":5}`)
	cas := system.Request{F: "cas", Refusals: []system.NoEffect{system.Mismatch}}
	add := system.Request{F: "add", OptionalResult: true}
	ok := func(value string) string { return `{"type":"ok","value":` + value + `}` }
	for _, c := range []struct {
		request    system.Request
		line, want string
	}{
		{write, ok(`"OK"`), "ok 5 "},
		{add, ok(`12`), "ok 12 "},
		{add, ok(`null`), "ok 5 "},
		{add, `{"type":"ok"}`, "ok 5 "},
		{add, `{"type":"info","value":12,"error":"timeout"}`, "info 5 timeout"},
		{write, "\ufeff" + `{"type":"ok","more":1}`, "ok 5 "},
		{read, `{"type":"fail","error":"not-leader"}`, "fail 5 not-leader"},
		{read, `{"type":"fail","error":null}`, "fail 5 no reason given"},
		{read, `{"type":"info","error":503}`, "info 5 503"},
		{read, `{"type":"ok","value":null,"error":"timeout"}`, `with "ok" and an "error"`},
		{write, `{"type":"ok","error":{}}`, `with "ok" and an "error"`},
		{write, `{"type":"ok","error":503}`, `with "ok" and an "error"`},
		{cas, `{"type":"ok","error":"mismatch"}`, `with "ok" and an "error"`},
		{write, `{"type":"ok","error":null}`, "ok 5 "},
		{write, `{"type":"ok","error":""}`, "ok 5 "},
		{write, `{"type":"ok","error":0}`, "ok 5 "},
		{cas, ok(`false`), `with "ok" and false`},
		{cas, ok(`true`), "ok 5 "},
		{cas, ok(`0`), "ok 5 "},
		{write, ok(`false`), "ok 5 "},
		{cas, ok(`"mismatch"`), "a refusal as its"},
		{write, ok(`"not-leader"`), "a refusal as its"},
		{cas, `{"type":"fail","value":true}`, `with "fail" and true`},
		{cas, `{"type":"fail","value":false,"error":"mismatch"}`, "fail 5 mismatch"},
		{read, `{"type":"ok","value":7,"key":"k2"}`, `the "key" of another request`},
		{read, `{"type":"ok","value":7,"key":"k1"}`, "ok 7 "},
		{read, `{"type":"ok","value":7,"key":"/kv/k1"}`, "ok 7 "},
		{write, `{"type":"fail","type":"ok"}`, "not a JSON object"},
		{read, ok(`7.0`), "ok 7 "},
		{read, ok(`9007199254740993`), "ok 9007199254740993 "},
		{read, ok(`null`), "ok null "},
		{read, ok(`"7"`), "wrong JSON type. Return a value such as 7 or null"},
		{read, `{"type":"ok"}`, `without a "value"`},
		{read, `{"type":"OK"}`, `without a known "type"`},
		{read, ok(`1`) + ok(`1`), "not a JSON object"},
		{read, `null`, "not a JSON object"},
		{read, ``, "not a JSON object"},
		{set, ok(`[1, 2, 3]`), "ok [1,2,3] "},
		{set, ok(`[]`), "ok [] "},
		{set, ok(`[1,"2"]`), "wrong JSON type"},
		{set, ok(`null`), "wrong JSON type"},
		{txn, ok(`[["r",3,[1]],["append",3,2]]`), `ok [["r",3,[1]],["append",3,2]] `},
		{txn, ok(`[["r","3",[1]]]`), "wrong JSON type"},
		{txn, ok(`[["r",3,["1"]]]`), "wrong JSON type"},
		{txn, ok(`[["r",3]]`), "wrong JSON type"},
		{lock, ok(`{"token":1}`), `ok {"token":1} `},
		{balances, ok(`{"70":1,"71":-1}`), `ok {"70":1,"71":-1} `},
		{balances, ok(`{"70":null}`), "wrong JSON type"},
		{lock, ok(`{"token":"1"}`), "wrong JSON type"},
	} {
		op := histories.Op{Key: json.RawMessage(`"k1"`), Value: json.RawMessage(`5`)}
		a, err := parse([]byte(c.line), op, c.request)
		got := fmt.Sprint(err)
		if err == nil {
			result, err := a.outcome(op)
			op, _ = system.Complete(op, result, err)
			got = fmt.Sprintf("%v %s %s", op.Type, op.Value, op.Error)
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%s answered by %s: got %q, want %q", c.request.F, c.line, got, c.want)
		}
	}
}

func ExampleExample() {
	line, answers := Example(system.Request{F: "cas", Key: []byte(`"k0"`), Value: []byte(`[3,4]`), Refusals: []system.NoEffect{system.Mismatch}})
	fmt.Println(line)
	fmt.Println(answers)
	_, answers = Example(read)
	fmt.Println(answers)
	// Output:
	// {"f":"cas","key":"k0","value":[3,4],"process":0,"node":"n1","address":"127.0.0.1:8000","host":"127.0.0.1","port":8000,"timeout":0.999}
	// [{"type":"ok"} {"type":"fail","error":"mismatch"}]
	// [{"type":"ok","value":7} {"type":"ok","value":null}]
}
