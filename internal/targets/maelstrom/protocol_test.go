package maelstrom

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/node"
)

// operation parses "WORKLOAD F[:KEY] [VALUE]".
func operation(text string) (workload string, r node.Request) {
	words := strings.Fields(text)
	f, key, keyed := strings.Cut(words[1], ":")
	if r.F = f; keyed {
		r.Key = json.RawMessage(key)
	}
	if len(words) > 2 {
		r.Value = json.RawMessage(words[2])
	}
	return words[0], r
}

func TestRequest(t *testing.T) {
	for _, c := range [][2]string{
		{`echo echo "a"`, `{"echo":"a","type":"echo"}`},
		{`unique-ids generate`, `{"type":"generate"}`},
		{`broadcast add 3`, `{"message":3,"type":"broadcast"}`},
		{`broadcast read`, `{"type":"read"}`},
		{`g-set add 3`, `{"element":3,"type":"add"}`},
		{`pn-counter add -3`, `{"delta":-3,"type":"add"}`},
		{`lin-kv read:0`, `{"key":0,"type":"read"}`},
		{`lin-kv write:1 2`, `{"key":1,"type":"write","value":2}`},
		{`lin-kv cas:1 [2,3]`, `{"from":2,"key":1,"to":3,"type":"cas"}`},
		{`kafka send [["send",4,7]]`, `{"key":"4","msg":7,"type":"send"}`},
		{`kafka poll [["poll",4,0],["poll",5,2]]`, `{"offsets":{"4":0,"5":2},"type":"poll"}`},
		{`kafka commit_offsets {"4":1}`, `{"offsets":{"4":1},"type":"commit_offsets"}`},
		{`kafka list_committed_offsets ["4"]`, `{"keys":["4"],"type":"list_committed_offsets"}`},
		{`txn-rw-register txn [["r",1,null]]`, `{"txn":[["r",1,null]],"type":"txn"}`},
	} {
		if got := string(histories.Encode(Request(operation(c[0])))); got != c[1] {
			t.Errorf("Request(%s) = %s, want %s", c[0], got, c[1])
		}
	}
}

func TestComplete(t *testing.T) {
	const poll, txn = `kafka poll [["poll",4,0],["poll",5,2]]`, `txn-list-append txn [["r",1,null],["append",1,2]]`
	for _, c := range [][3]string{ // an error must end with the third
		{`broadcast add 3`, `{"type":"broadcast_ok","more":1}`, `ok 3`},
		{`broadcast add 3`, `{"type":"add_ok"}`, `answered broadcast with {"type":"add_ok"}, whose type is not "broadcast_ok"`},
		{`broadcast add 3`, `[]`, `which lacks the type "broadcast_ok"`},
		{`broadcast read`, `{"type":"read_ok","messages":[2, 1]}`, `ok [2,1]`},
		{`broadcast read`, `{"type":"read_ok","messages":null}`, `ok []`},
		{`broadcast read`, `{"type":"read_ok"}`, `answered read with {"type":"read_ok"}, which lacks the list "messages"`},
		{`g-set read`, `{"type":"read_ok","value":{}}`, `the list "value"`},
		{`g-counter read`, `{"type":"read_ok","value":0}`, `ok 0`},
		{`g-counter read`, `{"type":"read_ok","value":null}`, `the integer "value"`},
		{`g-counter read`, `{"type":"read_ok","value":1.5}`, `the integer "value"`},
		{`echo echo "a"`, `{"type":"echo_ok"}`, `the field "echo"`},
		{`unique-ids generate`, `{"type":"generate_ok","id":18446744073709551615}`, `ok 18446744073709551615`},
		{`unique-ids generate`, `{"type":"generate_ok","id":null}`, `ok "null"`},
		{`lin-kv read:0`, `{"type":"read_ok","value":null}`, `ok null`},
		{`lin-kv read:0`, `{"type":"error","code":20}`, `ok`},
		{`lin-kv read:0`, `{"type":"error","code":13}`, `fail crash`},
		{`lin-kv cas:0 [1,2]`, `{"type":"error","code":20,"text":"no"}`, `fail mismatch`},
		{`lin-kv cas:0 [1,2]`, `{"type":"error","code":22}`, `fail mismatch`},
		{`lin-kv cas:0 [1,2]`, `{"type":"error","code":11,"text":"no"}`, `fail temporarily-unavailable`},
		{`lin-kv write:0 1`, `{"type":"error","code":0}`, `info timeout`},
		{`lin-kv write:0 1`, `{"type":"error","code":13,"text":"oops"}`, `info crash: oops`},
		{`lin-kv write:0 1`, `{"type":"error","code":1000}`, `info error 1000`},
		{`lin-kv write:0 1`, `{"type":"error"}`, `info error null`},
		{`g-counter read`, `{"type":"error","code":20}`, `fail key-does-not-exist`},
		{`kafka send [["send",4,7]]`, `{"type":"send_ok","offset":0}`, `ok [["send",4,[0,7]]]`},
		{`kafka send [["send",4,7]]`, `{"type":"send_ok"}`, `the integer "offset"`},
		{poll, `{"type":"poll_ok","msgs":{"5":[[2,9]],"6":null}}`, `ok [["poll",4,[]],["poll",5,[[2,9]]]]`},
		{poll, `{"type":"poll_ok","msgs":null}`, `for each key`},
		{poll, `{"type":"poll_ok","msgs":{"5":[2,9]}}`, `for each key`},
		{poll, `{"type":"poll_ok","msgs":{"5":[["2",9]]}}`, `for each key`},
		{`kafka list_committed_offsets ["4"]`, `{"type":"list_committed_offsets_ok","offsets":{}}`, `ok {}`},
		{`kafka list_committed_offsets ["4"]`, `{"type":"list_committed_offsets_ok","offsets":{"4":null}}`, `the object of integers "offsets"`},
		{txn, `{"type":"txn_ok","txn":[["r",1,null],["append",1,2]]}`, `ok [["r",1,null],["append",1,2]]`},
		{txn, `{"type":"txn_ok","txn":[["r",1,[1]],["append",1,2]]}`, `ok [["r",1,[1]],["append",1,2]]`},
		{txn, `{"type":"txn_ok","txn":[["r",1,1],["append",1,2]]}`, `the results of its reads`},
		{txn, `{"type":"txn_ok","txn":[["r",1,null]]}`, `the results of its reads`},
		{txn, `{"type":"txn_ok","txn":[["r",1,null],["append",1,[2]]]}`, `the results of its reads`},
		{txn, `{"type":"error","code":30}`, `fail txn-conflict`},
	} {
		workload, r := operation(c[0])
		done, err := Complete(workload, r, json.RawMessage(c[1]))
		got := strings.TrimSpace(fmt.Sprintf("%v %s%s", done.Type, []byte(done.Value), done.Error))
		if err != nil && !strings.HasSuffix(err.Error(), c[2]) || err == nil && got != c[2] {
			t.Errorf("Complete(%s, %s) = %s, %v; want %s", c[0], c[1], got, err, c[2])
		}
	}
}

func TestCheckReply(t *testing.T) {
	for reply, right := range map[string]bool{`{"type":"init_ok"}`: true, `{"type":"init"}`: false, `{"type":"error","code":10}`: false, `3`: false} {
		if err := CheckReply(Body{"type": "init"}, json.RawMessage(reply)); (err == nil) != right {
			t.Errorf("CheckReply(init, %s) = %v", reply, err)
		}
	}
}

func TestTopology(t *testing.T) {
	for shape, want := range map[string]string{
		"grid":  "map[0:[1 3] 1:[0 2 4] 2:[1] 3:[0 4] 4:[1 3]]",
		"line":  "map[0:[1] 1:[0 2] 2:[1 3] 3:[2 4] 4:[3]]",
		"tree":  "map[0:[1 2] 1:[0 3 4] 2:[0] 3:[1] 4:[1]]",
		"tree3": "map[0:[1 2 3] 1:[0 4] 2:[0] 3:[0] 4:[1]]",
		"total": "map[0:[1 2 3 4] 1:[0 2 3 4] 2:[0 1 3 4] 3:[0 1 2 4] 4:[0 1 2 3]]",
	} {
		bodies := Setup(broadcast, node.Options{Flags: map[string]string{topologyFlag: shape}}, strings.Fields("0 1 2 3 4"))
		if got := fmt.Sprint(bodies[0]["topology"]); got != want {
			t.Errorf("%s: got %s, want %s", shape, got, want)
		}
	}
}

func TestLatency(t *testing.T) {
	const mean, draws = 100 * time.Millisecond, 10_000
	for dist, wantLong := range map[string][2]bool{"constant": {false, false}, "uniform": {true, false}, "exponential": {true, true}} {
		draw, r := Latency(node.Options{Flags: map[string]string{latencyFlag: mean.String(), latencyDistFlag: dist}}), rand.New(rand.NewPCG(1, 2))
		var sum, longest time.Duration
		for range draws {
			d := draw(r)
			sum, longest = sum+d, max(longest, d)
		}
		if (sum/draws-mean).Abs() > mean/20 || [2]bool{longest > mean, longest > 2*mean} != wantLong {
			t.Errorf("%s: got the mean %v and the maximum %v", dist, sum/draws, longest)
		}
	}
}
