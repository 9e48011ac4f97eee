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
	ok := func(value string) string { return `{"type":"ok","value":` + value + `}` }
	for _, c := range []struct {
		request    system.Request
		line, want string
	}{
		{write, ok(`"OK"`), "ok 5 "},
		{write, "\ufeff" + `{"type":"ok","more":1}`, "ok 5 "},
		{read, `{"type":"fail","error":"not-leader"}`, "fail 5 not-leader"},
		{read, `{"type":"fail","error":null}`, "fail 5 no reason given"},
		{read, `{"type":"info","error":503}`, "info 5 503"},
		{read, ok(`7.0`), "ok 7 "},
		{read, ok(`9007199254740993`), "ok 9007199254740993 "},
		{read, ok(`null`), "ok null "},
		{read, ok(`"7"`), "wrong JSON type. Return one like 7 or null"},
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
		{lock, ok(`{"token":"1"}`), "wrong JSON type"},
	} {
		a, err := parse([]byte(c.line), c.request)
		got := fmt.Sprint(err)
		if err == nil {
			op := histories.Op{Value: json.RawMessage(`5`)}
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
