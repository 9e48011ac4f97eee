package record_test

import (
	"fmt"
	"strings"
	"testing"
)

// Other systems write records in other forms than torture's nodes do. Each history lists ops as
// "process f value". The process 0 stands for a client's call.
func TestVerdictsOfForeignRecords(t *testing.T) {
	for _, test := range []struct{ checker, options, want, history string }{
		// 1 and "1" are different ids.
		{"broadcast", `{}`, "invalid", `n1 bcast {"id":1}; n1 deliver {"id":"1"}`},
		{"atomic-commit", `{}`, "valid", `c begin {"tx":"a","participants":["n1"]}; n1 locked {"tx":"a","keys":[1,null]}; n1 vote {"tx":"a","vote":"yes"}; n1 locked {"tx":"b","keys":["1"]}; c decide {"tx":"a","decision":"commit"}; n1 decide {"tx":"a","decision":"commit"}`},
		{"atomic-commit", `{}`, "valid", `c begin {"tx":1,"participants":["n1"]}; c begin {"tx":"1","participants":["n1"]}; n1 vote {"tx":1,"vote":"yes"}; c decide {"tx":1,"decision":"commit"}; n1 decide {"tx":1,"decision":"commit"}`},
		{"raft", `{}`, "invalid", `n1 append {"term":1,"idx":1,"op":1}; n2 append {"term":1,"idx":1,"op":"1"}`},
		{"raft", `{}`, "invalid", `n1 snapshot {"idx":1,"hash":1}; n2 snapshot {"idx":1,"hash":"1"}`},
		{"raft", `{}`, "invalid", `n1 vote {"term":1,"for":1}; n1 vote {"term":1,"for":"1"}`},
		{"primary-replica", `{}`, "invalid", `n1 append {"idx":1,"op":1}; n2 apply {"idx":1,"op":"1"}`},
		{"chain", `{}`, "invalid", `c chain {"epoch":1,"chain":["n1","n2"]}; n1 append {"epoch":1,"seq":1,"op":1}; n2 append {"epoch":1,"seq":1,"op":"1"}`},
		{"retry", `{}`, "valid", `n1 attempt {"call":1}; n2 effect {"call":1}; n2 effect {"call":"1"}`},
		// A malformed optional field is reported, but hides no anomaly.
		{"broadcast", `{}`, "unknown", `n1 bcast {"id":1}; n1 deliver {"id":1,"seq":"3"}`},
		{"broadcast", `{}`, "invalid", `n1 deliver {"id":1,"seq":"3"}`},
		{"raft", `{}`, "invalid", `n1 truncate {"idx":0,"term":"1","terms":[2,"x",1]}`},
		{"primary-replica", `{}`, "invalid", `n1 append {"idx":1,"op":"a","term":"1"}; n2 apply {"idx":1,"op":"b"}; n1 final-log {"ops":["a",null],"from":"1"}`},
		{"chain", `{}`, "invalid", `c chain {"epoch":1,"chain":["n1","n2"]}; n1 answer {"epoch":1,"seq":"1"}`},
		{"breaker", `{}`, "unknown", `n1 call {"id":"a","decision":"reject","at":"1"}`},
		// Other ops may have the name of a record.
		{"retry", `{"busy":"busy"}`, "valid", `n1 attempt {"call":"a"}; 0 reply 1`},
		{"retry", `{"busy":"busy"}`, "invalid", `n1 attempt {"call":"a"}; n2 hit {}; n2 reply {"error":"busy"}`},
		{"retry", `{"timeout":"1s"}`, "valid", `n1 attempt {"call":"a"}; n2 call {"method":"get"}; n2 reply {"call":"a"}`},
		// Fields may be missing, empty or negative, or have other names.
		{"breaker", `{}`, "valid", `n1 call {"id":"a","decision":"admit"}; n1 result {"id":"a","ignored":true}`},
		{"breaker", `{}`, "valid", `n1 call {"id":"a","decision":"admit"}; n1 result {"id":"a"}`},
		{"retry", `{}`, "valid", `n1 attempt {"call":"a","n":0,"n":1}; n1 attempt-end {"call":"a","result":"ok","error":null}`},
		{"primary-replica", `{}`, "valid", `n1 append {"idx":1,"op":"a"}; n1 final-log {"ops":null,"hash":"h"}`},
		{"primary-replica", `{}`, "unknown", `n1 append {"idx":1,"op":"a"}; n1 final-log {"ops":null,"hash":null}`},
		{"primary-replica", `{}`, "unknown", `n1 append {"idx":1,"op":"a"}; n1 final-log {"ops":null,"hash":""}`},
		{"partitioning", `{}`, "valid", `c map {"epoch":1,"assign":{"a/b":"n1"}}; n1 own {"shard":"a\/b","epoch":1}; n1 serve {"shard":"a/b","epoch":1}`},
		{"retry", `{}`, "invalid", `n1 attempt {"call":"a"}; n1 attempt-end {"call":"a","error":"busy"}; n1 give-up {"call":"a"}`},
		{"retry", `{}`, "valid", `n1 attempt {"call":"a"}; n1 attempt-end {"call":"a","result":"fail","error":"busy"}; n1 give-up {"call":"a","result":"busy"}`},
		{"raft", `{}`, "valid", `n1 vote {"term":2,"for":null}; n1 append {"term":2,"idx":1}; n1 commit {"idx":1}`},
		{"crdt", `{"kind":"or-set"}`, "valid", `nemesis update {}; n1 update {}; n1 update {"f":"add","value":7,"ts":1712345}; 0 add 7; 0 read [7]`},
		{"partitioning", `{}`, "valid", `c map {"epoch":-1,"assign":{"s":"n1"}}; n1 own {"shard":"s","epoch":1}; n1 serve {"shard":"s","epoch":1,"map":-1}`},
		{"partitioning", `{}`, "invalid", `c map {"Epoch":1,"Assign":{"s":"n2"}}; n1 own {"shard":"s","epoch":1}; n1 serve {"shard":"s","epoch":1}`},
		{"raft", `{}`, "invalid", `n1 snapshot {"idx":1,"hash":""}; n2 snapshot {"idx":1,"hash":"a"}`},
		{"chain", `{}`, "invalid", `c chain {"epoch":1,"chain":["n1","n2"]}; n1 append {"epoch":1,"seq":1,"op":"a","f":"","value":1}; n2 append {"epoch":1,"seq":1,"op":"a","f":"","value":2}`},
		// A history is not valid if one of two values of a field shows an anomaly.
		{"raft", `{}`, "unknown", `n1 leader {"term":1}; n2 leader {"term":1,"term":2}`},
		{"crdt", `{"kind":"g-set"}`, "invalid", `n1 update {"f":"add","value":7,"dot":["n1",1]}; n1 update {"f":"add","value":7,"value":8,"dot":["n1",2]}; 0 add 7; 0 read [7]`},
		{"crdt", `{"kind":"g-set"}`, "unknown", `n1 update {"f":"add","value":7,"dot":["n1",1]}; n1 update {"f":"add","value":8,"value":7,"dot":["n1",2]}; 0 add 7; 0 read [7]`},
		// Only names are nodes.
		{"atomic-commit", `{}`, "unknown", `c begin {"tx":"a","participants":[{"id":"n1"}]}`},
		{"chain", `{}`, "unknown", `c chain {"epoch":1,"chain":[true]}`},
		{"partitioning", `{}`, "unknown", `c map {"assign":{"s":"n1"},"nodes":[true]}`},
		{"partitioning", `{}`, "unknown", `c map {"assign":{"s":null}}`},
		// Each member counts for the majority.
		{"raft", `{}`, "invalid", `n1 snapshot {"idx":1,"members":["1","2","3"]}; n1 leader {"term":1}`},
	} {
		s := sample{options: test.options}
		for line := range strings.SplitSeq(test.history, "; ") {
			if w := strings.Fields(line); w[0] == "0" {
				s.ops = append(s.ops, call(w[1], raw(w[2]), nil)...)
			} else {
				s.ops = append(s.ops, op{"process": w[0], "type": "info", "f": w[1], "value": raw(w[2])})
			}
		}
		if r := s.check(t, test.checker); fmt.Sprint(r.Verdict) != test.want {
			t.Errorf("%s: %s: got %v %v %s, want %s", test.checker, test.history, r.Verdict, kinds(r), r.Why, test.want)
		}
	}
}
