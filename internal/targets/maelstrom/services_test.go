package maelstrom

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/torture-harness/torture/histories"
)

func TestServices(t *testing.T) {
	s, r := NewServices(), rand.New(rand.NewPCG(1, 2))
	for _, c := range [][3]string{
		{"lin-kv", `{"type":"read","key":1,"msg_id":7}`, `{"code":20,"in_reply_to":7,"type":"error"}`},
		{"lin-kv", `{"type":"cas","key":1,"from":0,"to":1,"msg_id":7}`, `{"code":20,"in_reply_to":7,"type":"error"}`},
		{"lin-kv", `{"type":"cas","key":1,"to":{"a":1,"b":2},"create_if_not_exists":true,"msg_id":7}`, `{"in_reply_to":7,"type":"cas_ok"}`},
		{"lin-kv", `{"type":"cas","key":1,"from":0,"to":1,"create_if_not_exists":true,"msg_id":7}`, `{"code":22,"in_reply_to":7,"type":"error"}`},
		{"lin-kv", `{"type":"cas","key":1,"from":{"b":2, "a":1},"to":null,"msg_id":7}`, `{"in_reply_to":7,"type":"cas_ok"}`},
		{"lin-kv", `{"type":"read","key":1,"msg_id":7}`, `{"in_reply_to":7,"type":"read_ok","value":null}`},
		{"lin-kv", `{"type":"read","key":"1","msg_id":7}`, `{"code":20,"in_reply_to":7,"type":"error"}`},
		{"lin-kv", `{"type":"write","key":1,"value":5}`, `{"in_reply_to":null,"type":"write_ok"}`},
		{"lin-kv", `{"type":"write","key":2,"value":5.0,"msg_id":7}`, `{"in_reply_to":7,"type":"write_ok"}`},
		{"lin-kv", `{"type":"read","key":2,"msg_id":7}`, `{"in_reply_to":7,"type":"read_ok","value":5.0}`},
		{"lin-kv", `{"type":"ts","msg_id":7}`, `{"code":10,"in_reply_to":7,"type":"error"}`},
		{"lin-kv", `{"msg_id":7}`, `{"code":12,"in_reply_to":7,"type":"error"}`},
		{"lin-kv", `{"type":"error","code":10,"in_reply_to":1}`, `null`},
		{"seq-kv", `{"type":"read","key":1,"msg_id":7}`, `{"code":20,"in_reply_to":7,"type":"error"}`},
		{"lww-kv", `{"type":"cas","key":1,"to":1,"create_if_not_exists":true,"msg_id":7}`, `{"code":20,"in_reply_to":7,"type":"error"}`},
		{"lin-tso", `{"type":"ts","msg_id":7}`, `{"in_reply_to":7,"ts":0,"type":"ts_ok"}`},
		{"lin-tso", `{"type":"ts","msg_id":8}`, `{"in_reply_to":8,"ts":1,"type":"ts_ok"}`},
		{"lin-tso", `{"type":"read","key":1,"msg_id":7}`, `{"code":10,"in_reply_to":7,"type":"error"}`},
	} {
		reply := s.Handle(c[0], "n0", json.RawMessage(c[1]), r)
		delete(reply, "text")
		if got := string(histories.Encode(reply)); got != c[2] || !s.Has(c[0]) {
			t.Errorf("%s answered %s with %s, want %s", c[0], c[1], got, c[2])
		}
	}
}

// registerOf returns functions that write and read one key of a new service. A missing key has the value 0.
func registerOf(service string) (write func(from string, key, n int), read func(from string) int) {
	s, r := NewServices(), rand.New(rand.NewPCG(1, 2))
	write = func(from string, key, n int) {
		s.Handle(service, from, fmt.Appendf(nil, `{"type":"write","key":%d,"value":%d}`, key, n), r)
	}
	read = func(from string) (n int) {
		json.Unmarshal(histories.Encode(s.Handle(service, from, json.RawMessage(`{"type":"read","key":0}`), r)["value"]), &n)
		return n
	}
	return write, read
}

func TestSeqKVLagsButNeverGoesBack(t *testing.T) {
	write, read := registerOf("seq-kv")
	stale, last := 0, 0
	for n := 1; n <= 200; n++ {
		write("n0", 0, n)
		own, other := read("n0"), read("n1")
		if own != n || other < last {
			t.Fatalf("after the write of %d, its node read %d, and another %d after %d", n, own, other, last)
		}
		if last = other; other < n {
			stale++
		}
		if n%10 == 0 {
			write("n2", 1, n)
			if got := read("n2"); got != n {
				t.Fatalf("a node read %d after its write of another key, want %d", got, n)
			}
		}
	}
	if stale == 0 {
		t.Error("no read was stale")
	}
}

func TestLWWKVLagsAndConverges(t *testing.T) {
	write, read := registerOf("lww-kv")
	stale := 0
	for n := 1; n <= 50; n++ {
		write("n0", 0, -n)
		if write("n0", 0, n); read("n0") != n {
			stale++
		}
		for range 100 {
			read("n0")
		}
		settled := read("n0")
		for range 10 {
			if got := read("n0"); got != settled || got != n && got != -n {
				t.Fatalf("long after the writes of %d and %d, reads returned %d and %d", -n, n, settled, got)
			}
		}
	}
	if stale == 0 {
		t.Error("no read was stale")
	}
}
