package store

import (
	"bytes"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/edn"
	"github.com/torture-harness/torture/histories/internal/historytest"
	"github.com/torture-harness/torture/histories/jsonl"
	"github.com/torture-harness/torture/internal/testaid/short"
)

// Every history that can be read can be written, and stays the same when it is read again.

func FuzzRead(f *testing.F) {
	golden, err := filepath.Glob("../golden/*.jsonl")
	if err != nil {
		f.Fatal(err)
	}
	for _, file := range golden[:short.Rounds(len(golden))] {
		b, err := os.ReadFile(file)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(b, false, true)
	}
	f.Add(histories.AppendJSON(nil, historytest.Full()), false, false)
	f.Add([]byte(`{"process":"nemesis","type":"info","f":"kill"}`+"\n"+`{"process":0,"type":"ok","value":[1, [2,3]],"time":7}`+"\n"+`{"index"`), true, true)
	f.Add([]byte(`[{"process":0,"type":"invoke","value":"\ud83d\u0000","x":{}},`+"\n"+`{"process":0,"type":"ok","error":{"a":1.0}}]`), false, false)
	f.Add([]byte("\n\x00\x00\n"), false, false)
	f.Add(written(f, transactions(f, 1, 30), jsonl.Write), false, false)
	f.Add(written(f, transactions(f, 2, 10), jsonl.WriteArray), false, true)
	f.Add([]byte(strings.Repeat(`{"process":0,"type":"ok","value":[["r",1,[100, 101,102,"103",[104],105,106,107,108]]]}`+"\n", 4)), false, true)
	f.Add([]byte(`{"process":0,"type":"invoke","value":[{"#_x":1},{"#t":{"#inst":-0}},{"a b":1e400,":":"\\"}],"key":18446744073709551616,"#":[]}`), false, false)
	f.Add([]byte(`{"process":"#_","type":"info","f":"_","node":"","value":{"":0,"nil":null,"-1":0.10,"#_":{}}}`), false, false)
	f.Add([]byte("\ufeff{\n \"process\": \"0\",\n\"type\":\"invoke\", \"time\": 0.5, \"index\":-1 }\n{\"process\":0,\n\"type\":\"ok\",\"time\":-1,\"final?\":true}"), false, false)
	f.Add([]byte(`{"process":"adder","type":"info"}`+"\n"+`{"process":"adder","type":"invoke","value":[["r",1]],"time":2.5e3,"index":3}`+"\n"+`{"process":"adder","type":"ok","value":[["r",1,[2]]],"index":1}`), false, false)
	f.Add([]byte(`{"process":0,"type":"ok","key":"k","value":[":r",1],"call":1,"return":2.5}`+"\n"+`{"process":"n1","type":"info","key":1}`+"\n"+`{"process":0,"type":"fail","call":2.5,"return":9223372036854775807}`), false, true)
	f.Add([]byte(`{"process":"nemesis","type":"info","torture/type":"invoke"}`+"\n"+`{"process":0,"type":"invoke","value":["k",[":append"]],"torture/keyed":true}`), false, false)
	f.Fuzz(func(t *testing.T, data []byte, independent, compact bool) {
		h, _, err := inBuffers(t, data, "h.jsonl", histories.ReadOptions{Independent: independent, Compact: compact})
		if err != nil {
			return
		}
		h.Calls()
		h.Intervals()
		if timed, err := histories.ByTime(h); err == nil && timed.Len() != h.Len() {
			t.Fatalf("by time %d of %d ops", timed.Len(), h.Len())
		}
		again(t, h, "h.jsonl", compact, jsonl.Write)
		again(t, h, "h.json", compact, jsonl.WriteArray)
		through := throughEDN(t, h, compact)
		again(t, through, "h.edn", compact, edn.Write)
	})
}

// inBuffers reads data op by op. It checks that Read gives the same result in parallel, with
// small buffers, and that this holds for a low limit, too.
func inBuffers(t *testing.T, data []byte, name string, o histories.ReadOptions) (histories.History, ReadInfo, error) {
	t.Helper()
	sameInParallel(t, data, name, o, Limits{Record: 70}, 1+len(data)%40)
	return sameInParallel(t, data, name, o, Limits{}, 1+len(data)%16, 64+len(data)%256)
}

// keywordMop matches a list that begins with a string such as ":append". Where a
// micro-operation may stand, EDN has no form for that: :append is read as "append".
var keywordMop = regexp.MustCompile(`\[\s*":(r|w|append)"`)

// throughEDN writes h as EDN and reads it again. Only the JSON text of values may change.
func throughEDN(t *testing.T, h histories.History, compact bool) histories.History {
	t.Helper()
	var b bytes.Buffer
	if err := edn.Write(&b, h); err != nil {
		t.Fatal(err)
	}
	text := b.String()
	got, info, err := Read(&b, "h.edn", histories.ReadOptions{Compact: compact})
	if err != nil || info.Torn != 0 || got.Len() != h.Len() {
		t.Fatalf("%d of %d ops, %+v, %v\n%s", got.Len(), h.Len(), info, err, text)
	}
	for i := range h.Len() {
		if keywordMop.Match(h.Value(i)) {
			continue
		}
		if g, w := meaning(t, got.At(i)), meaning(t, h.At(i)); !reflect.DeepEqual(g, w) {
			t.Fatalf("op %d\n got %v\nwant %v\nfrom %s", i, g, w, text)
		}
	}
	return got
}

// meaning returns the decoded content of op, which does not depend on the text of its
// values.
func meaning(t *testing.T, op histories.Op) (m map[string]any) {
	t.Helper()
	d := json.NewDecoder(bytes.NewReader(histories.AppendJSON(nil, op)))
	d.UseNumber()
	if err := d.Decode(&m); err != nil {
		t.Fatal(err)
	}
	return m
}

// FuzzUnpack covers compressed files and UTF-16.
func FuzzUnpack(f *testing.F) {
	text := written(f, transactions(f, 3, 5), jsonl.Write)
	for _, packed := range compressed(f, text) {
		f.Add(packed)
	}
	f.Add([]byte("BZh91AY&SY"))
	f.Add([]byte("\xff\xfe{\x00:\x00a\x00 \x001\x00}\x00"))
	f.Fuzz(func(t *testing.T, data []byte) {
		sameInParallel(t, data, "h", histories.ReadOptions{}, Limits{Record: 1 << 16}, 100)
	})
}

func FuzzEDN(f *testing.F) {
	f.Add(written(f, transactions(f, 1, 30), edn.Write), false, false)
	f.Add([]byte("#_ [}\n"+strings.Repeat("{:process :n1 :type :info}\n", 20)), false, false)
	f.Add([]byte(strings.Repeat(`{:process 0 :type :ok :value [[:r :k [:r 100, 101 #_ 1 102 "103" [104] 105N \a 107 108]]]} ; c`+"\n", 4)), false, true)
	f.Add([]byte(`{:index 0, :time 5, :type :invoke, :process 3, :f :cas, :value [1 2N 1.5M 1/2 0x1f \a "s\n"]}`), true, false)
	f.Add([]byte(`[#op{:type :info, :process :nemesis, :f nil :value #{:a} #_ x, :error {:b #c.D [1]}} ; x`+"\n"+`{:type :ok :process 1 :x/y #:n{:a 1 2 3}}`), false, true)
	f.Add([]byte(`({:type :invoke :process 0 :f :txn :value [[:append :x 1e400] [:r "y" nil]]})`), false, false)
	f.Add([]byte(`{:type :invoke :process "adder" :f :read :value [[:r :x]] :final? true :time 1.5 :index 7} {:type :info :process :adder :f :read :index 3}`), false, false)
	f.Add([]byte(`{:type :info :process :nemesis/kill :torture/type :ok} {:type :invoke :process 1 :torture/keyed true :f :txn :value [:x [[:r :y]]]}`), false, true)
	f.Fuzz(func(t *testing.T, data []byte, independent, compact bool) {
		h, _, err := inBuffers(t, data, "h.edn", histories.ReadOptions{Independent: independent, Compact: compact})
		if err != nil {
			return
		}
		again(t, h, "h.edn", compact, edn.Write)
		again(t, h, "h.jsonl", compact, jsonl.Write)
		again(t, h, "h.json", compact, jsonl.WriteArray)
	})
}

func FuzzSchedule(f *testing.F) {
	f.Add([]byte(`{"schedule":1,"run":{"version":1,"target":"raft","rate":1.5,"nemesis":["kill"],"started":"2026-01-01T00:00:00Z"}}
{"time":"2s","process":"nemesis/kill","f":"inject","value":{"id":"k"}}
{"time":3000000000,"process":7,"f":"write","key":"k","value":1,"type":"invoke","ctx":[1]}`))
	f.Add([]byte(`{"time":"1h1m1.000000001s","process":0,"f":"read","schedule":2}`))
	f.Fuzz(func(t *testing.T, data []byte) {
		s, err := readSchedule(bytes.NewReader(data), "s.jsonl", Limits{})
		if err != nil {
			return
		}
		b, err := s.encode()
		if err != nil {
			t.Fatalf("%s\ncannot be written: %v", data, err)
		}
		got, err := readSchedule(bytes.NewReader(b), "s.jsonl", Limits{})
		if err != nil {
			t.Fatalf("%s\nwritten as\n%s\n%v", data, b, err)
		}
		run, _ := json.Marshal(s.Run)
		gotRun, _ := json.Marshal(got.Run)
		if !reflect.DeepEqual(got.Ops, s.Ops) || !bytes.Equal(run, gotRun) {
			t.Fatalf("%s\nwritten as\n%s", data, b)
		}
	})
}

// again checks that h does not change when it is written and read again.
func again(t *testing.T, h histories.History, name string, compact bool, write func(w io.Writer, h histories.History) error) {
	t.Helper()
	var b bytes.Buffer
	if err := write(&b, h); err != nil {
		t.Fatal(err)
	}
	text := b.String()
	got, info, err := Read(&b, name, histories.ReadOptions{Compact: compact})
	if err != nil || info.Torn != 0 || info.Renumbered != 0 {
		t.Fatalf("read again: %+v, %v\n%s", info, err, text)
	}
	historytest.WantEqual(t, got, h)
}
