package jsonl_test

import (
	"errors"
	"math/rand/v2"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/internal/historytest"
	"github.com/torture-harness/torture/histories/internal/scan"
	"github.com/torture-harness/torture/histories/store"
)

func read(t testing.TB, text string, o histories.ReadOptions) histories.History {
	t.Helper()
	h, _, err := store.Read(strings.NewReader(text), "h.jsonl", o)
	if err != nil {
		t.Fatal(err)
	}
	return h
}

func TestReadWrites(t *testing.T) {
	last := historytest.Full()
	last.Process = 99
	want, err := histories.Of(append(historytest.Some(rand.New(rand.NewPCG(5, 6)), 3000), last)...)
	if err != nil {
		t.Fatal(err)
	}
	historytest.WantEqual(t, read(t, historytest.Lines(want), histories.ReadOptions{}), want)
}

func TestReadIsIndependentOfHowMuchARead(t *testing.T) {
	want, err := histories.Of(historytest.Some(rand.New(rand.NewPCG(7, 8)), 100)...)
	if err != nil {
		t.Fatal(err)
	}
	got, _, err := store.Read(iotest.OneByteReader(strings.NewReader(historytest.Lines(want))), "h.jsonl", histories.ReadOptions{})
	if err != nil {
		t.Fatal(err)
	}
	historytest.WantEqual(t, got, want)
}

func TestReadLongLines(t *testing.T) {
	var want []histories.Op
	for i, n := range []int{10, 3 * scan.Buffer, 10, scan.Buffer - 60, scan.Buffer, 2 * scan.Buffer} {
		want = append(want, histories.Op{Index: i, Time: histories.Time(i), Process: histories.Process(i), Type: histories.Invoke, F: "write", Value: histories.Encode(strings.Repeat("x", n))})
	}
	h, err := histories.Of(want...)
	if err != nil {
		t.Fatal(err)
	}
	historytest.WantEqual(t, read(t, historytest.Lines(h), histories.ReadOptions{}), h)
}

// An error names the file, the line, the field, and the values that are accepted.
func TestReadMalformed(t *testing.T) {
	const good = `{"process":0,"type":"invoke"}` + "\n"
	for _, c := range []struct{ text, want string }{
		{`{"type":"ok"}`, `h.jsonl:2: field process: it is missing: want the number of a client, or a name`},
		{`{"process":1}`, `h.jsonl:2: field type: it is missing: want invoke, ok, fail or info`},
		{`{"process":1,"type":"okay"}`, `h.jsonl:2: field type: got "okay", want invoke, ok, fail or info`},
		{`{"process":-9223372036854775809,"type":"ok"}`, `h.jsonl:2: field process: got -9223372036854775809, want an integer of up to 64 bits, or a name`},
		{`{"process":1.5,"type":"ok"}`, `h.jsonl:2: field process: got 1.5, want an integer of up to 64 bits, or a name`},
		{`{"process":18446744073709551616,"type":"ok"}`, `h.jsonl:2: field process: got 18446744073709551616, want an integer of up to 64 bits, or a name`},
		{`{"process":"","type":"ok"}`, `h.jsonl:2: field process: process "": a name must not be empty`},
		{`{"process":1,"type":"invoke","time":"2s"}`, `h.jsonl:2: field time: got "2s", want a number of nanoseconds`},
		{`{"process":1,"type":"invoke","time":9323372036854775808}`, `h.jsonl:2: field time: got 9323372036854775808, want a number of nanoseconds`},
		{`{"process":1,"type":"invoke","time":9223372036854775807}`, `h.jsonl:2: field time: got 9223372036854775807, which marks a call that never returned: only a completion may have it`},
		{`{"process":1,"type":"invoke","index":"1"}`, `h.jsonl:2: field index: got "1", want a number from 0`},
		{`{"process":1,"type":"invoke","f":1}`, `h.jsonl:2: field f: got 1, want a string`},
		{`{"process":1,"type":"invoke","node":[]}`, `h.jsonl:2: field node: got [], want a string`},
		{`{"process":1,"type":"invoke","final":1}`, `h.jsonl:2: field final: got 1, want true or false`},
		{`{"process":1,"type":"invoke","lamport":-1}`, `h.jsonl:2: field lamport: got -1, want a number from 0 to 18446744073709551615`},
		{`{"process":1,"type":"invoke","type":"ok"}`, `h.jsonl:2: field type: it appears twice`},
		{`{"process":1,"type":"invoke","x":1,"x":2}`, `h.jsonl:2: field x: it appears twice`},
		{`{"process":1,"type":"invoke","value":[1,]}`, `h.jsonl:2: field value: column 41: got ']', want a JSON value`},
		{`{"process":1,"type":"invoke","value":01}`, `h.jsonl:2: column 39: got '1', want a comma or }`},
		{`{"process":1,"type":"invoke"} x`, `h.jsonl:2: column 31: got 'x', want the end of the line`},
		{`{"process":1 "type":"invoke"}`, `h.jsonl:2: column 14: got '"', want a comma or }`},
		{`{"process":1,"type":"invoke","value":"a` + "\x01" + `"}`, `h.jsonl:2: field value: column 40: got '\x01', want control characters to be escaped`},
		{`[1]`, `h.jsonl:2: column 1: got '[', want an op: { … }`},
		{`{"process":1,"type":"ok"}`, `h.jsonl:2: op 1 (process 1, ok ): the completion has no invocation`},
		{`{"process":0,"type":"invoke"}`, `h.jsonl:2: op 1 (process 0, invoke ): the process has not completed op 0 () yet; op 0 is in line 1`},
		{`{"process":1,"ty` + "\n" + good, `h.jsonl:2: the record is cut off, although more records follow`},
		{`{"process":1,"type":"invoke","value":` + strings.Repeat("[", 10001), `h.jsonl:2: field value: column 10038: got '[', want at most 10000 levels of nesting`},
	} {
		_, _, err := store.Read(strings.NewReader(good+c.text), "h.jsonl", histories.ReadOptions{})
		if err == nil || err.Error() != c.want {
			t.Errorf("%s\n got %v\nwant %s", c.text, err, c.want)
			continue
		}
		var in *store.InputError
		if !errors.As(err, &in) || in.File != "h.jsonl" || in.Line != 2 {
			t.Errorf("%s: got %#v, want an InputError", c.text, err)
		}
	}
}

// If a file ends within an op, the ops before are read, and the incomplete one is counted.
func TestReadTorn(t *testing.T) {
	whole, err := histories.Of(historytest.Some(rand.New(rand.NewPCG(9, 10)), 20)...)
	if err != nil {
		t.Fatal(err)
	}
	text := historytest.Lines(whole)
	for end := range len(text) + 1 {
		h, info, err := store.Read(strings.NewReader(text[:end]), "h.jsonl", histories.ReadOptions{})
		if err != nil {
			t.Fatalf("cut at %d of %d: %v", end, len(text), err)
		}
		want := strings.Count(text[:end], "\n")
		atEnd := end == 0 || text[end-1] == '\n'
		if end < len(text) && text[end] == '\n' {
			want, atEnd = want+1, true // only the line break is missing
		}
		if h.Len() != want || (info.Torn == 0) != atEnd {
			t.Fatalf("cut at %d of %d: got %d ops and %d torn, want %d ops", end, len(text), h.Len(), info.Torn, want)
		}
	}
	for _, tail := range []string{"\x00\x00\x00", "{\"index\":\x00\x00\x00", "\x00\x00\n"} {
		h, info, err := store.Read(strings.NewReader(text+tail), "h.jsonl", histories.ReadOptions{})
		if err != nil || h.Len() != whole.Len() || info.Torn != 1 {
			t.Errorf("tail %q: got %d ops, %d torn, %v", tail, h.Len(), info.Torn, err)
		}
	}
}

func TestReadReportsItsReader(t *testing.T) {
	broken := errors.New("broken pipe")
	_, _, err := store.Read(iotest.ErrReader(broken), "h.jsonl", histories.ReadOptions{})
	if !errors.Is(err, broken) {
		t.Errorf("got %v, want %v", err, broken)
	}
}

func BenchmarkRead(b *testing.B) {
	h, err := histories.Of(historytest.Typical(100000)...)
	if err != nil {
		b.Fatal(err)
	}
	text := historytest.Lines(h)
	b.SetBytes(int64(len(text)))
	b.ReportAllocs()
	for b.Loop() {
		if _, _, err := store.Read(strings.NewReader(text), "h.jsonl", histories.ReadOptions{}); err != nil {
			b.Fatal(err)
		}
	}
	b.ReportMetric(float64(b.N*h.Len())/b.Elapsed().Seconds(), "ops/s")
}

// Ops may take several lines, in an array or one after the other.
func TestIndented(t *testing.T) {
	const text = "\n{\n  \"type\": \"invoke\",\n  \"value\": [\n    {\n\"a\": 1}\n  ],\n  \"process\": 0\n}\n{ \"type\": \"ok\",\n  \"process\": 0 }\n"
	for _, name := range []string{"h.json", "h.jsonl", "h"} {
		h, info, err := store.Read(strings.NewReader(text), name, histories.ReadOptions{})
		if err != nil || h.Len() != 2 || h.Pair(0) != 1 || info.Torn != 0 {
			t.Errorf("%s: %d ops, %+v, %v", name, h.Len(), info, err)
		}
	}
	torn := strings.LastIndex(text, "ok")
	if h, info, err := store.Read(strings.NewReader(text[:torn]), "h.json", histories.ReadOptions{}); err != nil || h.Len() != 1 || info.Torn != 1 {
		t.Errorf("torn: %d ops, %+v, %v", h.Len(), info, err)
	}
	for _, c := range []struct{ text, want string }{
		{strings.Replace(text, `"ok"`, `"okay"`, 1), `h.json:10: field type: got "okay", want invoke, ok, fail or info`},
		{strings.Replace(text, `"ok"`, `"invoke"`, 1), `h.json:10: op 1 (process 0, invoke ): the process has not completed op 0 () yet; op 0 is in line 2`},
		{strings.Replace(text, "}\n{", "{", 1), `h.json:9: column 1: got '{', want a comma or }`},
		{text + "x", `h.json:12: column 1: got 'x', want a JSON value`},
		// In a file with one op on each line, an incomplete line is an error of that line.
		{"{\"process\":0,\n{\"process\":0,\"type\":\"invoke\"}\n", "h.json:1: the record is cut off, although more records follow"},
	} {
		if _, _, err := store.Read(strings.NewReader(c.text), "h.json", histories.ReadOptions{}); err == nil || err.Error() != c.want {
			t.Errorf("got %v, want %s", err, c.want)
		}
	}
}

func TestReadArray(t *testing.T) {
	const text = "[{\"process\":0,\"type\":\"invoke\",\"value\":[1,\n2]},\n {\"process\":0,\n \"type\":\"ok\"}\n]\n"
	h := read(t, text, histories.ReadOptions{})
	if h.Len() != 2 || string(h.Value(0)) != "[1,2]" || h.Type(1) != histories.OK {
		t.Errorf("got %s", historytest.Lines(h))
	}
	if got := read(t, "[ ]", histories.ReadOptions{}); got.Len() != 0 {
		t.Errorf("got %d ops of an empty array", got.Len())
	}
	for end := range len(text) - 1 {
		h, info, err := store.Read(strings.NewReader(text[:end]), "h.json", histories.ReadOptions{})
		if err != nil {
			t.Fatalf("%q: %v", text[:end], err)
		}
		whole := strings.Count(text[:end], "}")
		wantTorn := 1
		if end == 0 || strings.HasSuffix(text[:end], "]") && whole == 2 {
			wantTorn = 0
		}
		if h.Len() != whole || info.Torn != wantTorn {
			t.Errorf("%q: got %d ops, %d torn", text[:end], h.Len(), info.Torn)
		}
	}
	for _, c := range []struct{ text, want string }{
		{"[{\"process\":0,\"type\":\"invoke\"}\n{}]", "h.json:2: column 1: got '{', want a comma or ]"},
		{"[{\"process\":0,\"type\":\"invoke\"},\n {\"process\":0,\n\"type\":\"okay\"}]", "h.json:2: field type: got \"okay\", want invoke, ok, fail or info"},
		{"[\n{\"a\" 1}]", "h.json:2: column 6: got '1', want a colon"},
		{"[]\nx", "h.json:2: column 1: got 'x', want the end of the file"},
		{"[1]", "h.json:1: column 1: got '1', want an op: { … }"},
	} {
		if _, _, err := store.Read(strings.NewReader(c.text), "h.json", histories.ReadOptions{}); err == nil || err.Error() != c.want {
			t.Errorf("%q: got %v, want %s", c.text, err, c.want)
		}
	}
}
