package store

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/internal/historytest"
)

func readScheduleFile(t testing.TB, text string) (Schedule, error) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "s.jsonl")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	s, err := ReadSchedule(path)
	if err != nil {
		err = errors.New(strings.ReplaceAll(err.Error(), filepath.Dir(path)+"/", ""))
	}
	return s, err
}

func TestReadSchedule(t *testing.T) {
	got, err := readScheduleFile(t, `
{"schedule":1,"run":{"version":1,"target":"raft","seed":7,"time_limit":30000000000}}
{"time":"2s","process":"nemesis/partition","f":"inject","value":{"id":"p-1","kind":"partition"}}
{"time":2000000001,"process":0,"type":"invoke","f":"write","value":1,"key":"k","node":"n1","final":true,"ctx":{"a":1}}

{"index":99,"time":"1m1.5s","process":"nemesis/partition","f":"cure","value":{"id":"p-1","kind":"partition"}}`)
	if err != nil {
		t.Fatal(err)
	}
	nemesis := histories.Named("nemesis/partition")
	want := Schedule{&Manifest{Version: 1, Target: "raft", Seed: 7, TimeLimit: 30 * time.Second}, []histories.Op{
		{Index: 0, Time: 2e9, Process: nemesis, Type: histories.Invoke, F: "inject", Value: historytest.Raw(`{"id":"p-1","kind":"partition"}`)},
		{Index: 1, Time: 2e9 + 1, Process: 0, Type: histories.Invoke, F: "write", Value: historytest.Raw("1"), Key: historytest.Raw(`"k"`), Node: "n1", Final: true,
			Ext: map[string]json.RawMessage{"ctx": historytest.Raw(`{"a":1}`)}},
		{Index: 2, Time: 61.5e9, Process: nemesis, Type: histories.Invoke, F: "cure", Value: historytest.Raw(`{"id":"p-1","kind":"partition"}`)},
	}}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got  %+v\nwant %+v", got, want)
	}
	path := filepath.Join(t.TempDir(), "again.jsonl")
	if err := WriteSchedule(path, got); err != nil {
		t.Fatal(err)
	}
	if again, err := ReadSchedule(path); err != nil || !reflect.DeepEqual(again, want) {
		t.Errorf("written and read again: got %+v, %v\nwant %+v", again, err, want)
	}
}

func TestReadScheduleWithoutRun(t *testing.T) {
	for text, want := range map[string]int{`{"schedule":1}`: 0, `{"time":0,"process":1,"f":"read"}`: 1} {
		if s, err := readScheduleFile(t, text); err != nil || s.Run != nil || len(s.Ops) != want {
			t.Errorf("%s: got %+v, %v", text, s, err)
		}
	}
}

// A schedule can have any format of a history, always with the same result.
func TestFormsOfASchedule(t *testing.T) {
	const (
		lines = `{"schedule":1,"run":{"version":1,"target":"raft"}}
{"time":"1.5s","process":"nemesis/kill","f":"inject","value":{"id":"k ü","kind":"kill","targets":["n1"]}}
{"time":"2s","process":3,"f":"write","value":{"a":1},"key":"k"}
`
		inEDN = `{:schedule 1, :run {:version 1, :target "raft"}} ; a comment
{:time "1.5s", :process :nemesis/kill, :f :inject, :value {:id "k ü", :kind :kill, :targets [n1]}}
{:time "2s" :process 3 :f :write :value {"a" 1} :key "k"}
`
	)
	want, err := readScheduleFile(t, lines)
	if err != nil || want.Run == nil || len(want.Ops) != 2 {
		t.Fatalf("%+v, %v", want, err)
	}
	windows := strings.ReplaceAll(lines, "\n", "\r\n")
	for name, text := range map[string]string{
		"byte order mark": byteOrderMark + lines,
		"CRLF":            windows,
		"UTF-16":          "\xff\xfe" + utf16Of(windows, false),
		"gzip":            gzipped(t, lines),
		"zstd":            zstandard(t, lines),
		"array":           "[" + strings.ReplaceAll(strings.TrimSpace(lines), "\n", ",\n") + "]",
		"indented":        strings.NewReplacer(`,"run"`, ",\n \"run\"", `,"f"`, ",\n \"f\"").Replace(lines),
		"EDN":             inEDN,
		"EDN in a vector": "[" + inEDN + "]",
	} {
		if got, err := readScheduleFile(t, text); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %+v, %v, want %+v", name, got, err, want)
		}
	}
	for name, c := range map[string]struct{ text, want string }{
		"empty":          {"", "read schedule: s.jsonl: the schedule is empty. Add a line for each fault, such as {"},
		"blank":          {" \r\n\n", "s.jsonl: the schedule is empty"},
		"an empty array": {"[]", "s.jsonl: the schedule is empty"},
		"torn EDN":       {inEDN[:len(inEDN)-10], "s.jsonl:3: the record is cut off"},
		"a torn array":   {"[" + lines[:strings.Index(lines, "\n")], "s.jsonl:1: the record is cut off"},
		"zip":            {"PK\x03\x04xxxxxxx", "s.jsonl: it is a zip archive: unpack it"},
	} {
		if _, err := readScheduleFile(t, c.text); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %s", name, err, c.want)
		}
	}
}

func TestWriteScheduleIsShort(t *testing.T) {
	path := filepath.Join(t.TempDir(), "s.jsonl")
	s := Schedule{Ops: []histories.Op{{Index: 5, Time: 1500e6, Process: histories.Named("nemesis/kill"), Type: histories.Invoke, F: "inject", Value: historytest.Raw(`{"id":"k"}`)}}}
	if err := WriteSchedule(path, s); err != nil {
		t.Fatal(err)
	}
	want := `{"schedule":1}` + "\n" + `{"time":"1.5s","process":"nemesis/kill","f":"inject","value":{"id":"k"}}` + "\n"
	if got, err := os.ReadFile(path); err != nil || string(got) != want {
		t.Errorf("got %s, %v; want %s", got, err, want)
	}
}

func TestScheduleMalformed(t *testing.T) {
	const good = `{"time":"1s","process":"nemesis/kill","f":"inject","value":{}}` + "\n"
	for _, c := range []struct{ text, want string }{
		{`{"time":"1s","f":"inject"}`, `field process: it is missing: want nemesis/<kind>, or the number of a client`},
		{`{"process":0,"f":"inject"}`, `field time: it is missing: want a duration such as "1.5s", or a number of nanoseconds`},
		{`{"time":"2","process":0,"f":"x"}`, `field time: got "2", want a duration such as "1.5s", or a number of nanoseconds`},
		{`{"time":[],"process":0,"f":"x"}`, `field time: got [], want a number of nanoseconds`},
		{`{"time":"-2s","process":0,"f":"x"}`, `field time: got -2s: a run begins at 0`},
		{`{"time":"999ms","process":0,"f":"x"}`, `field time: got 999ms after 1s: sort the operations by time`},
		{`{"time":"2s","process":0}`, `field f: it is missing: want inject, cure, or the name of a client's operation`},
		{`{"time":"2s","process":0,"f":"x","type":"ok"}`, `field type: got ok: a schedule contains only invocations`},
		{`{"time":"2s","process":"nemsis/kill","f":"x"}`, `field process: got nemsis/kill, want nemesis/<kind>, or the number of a client`},
		{`{"time":"2s","process":"nemesis/kill","f":"inject","vaule":{}}`, `field vaule: a fault has no such field: want time, process, f and value`},
		{`{"schedule":1}`, `field process: it is missing: want nemesis/<kind>, or the number of a client`},
		{`{"time":"2s",`, `the record is cut off`},
	} {
		_, err := readScheduleFile(t, good+c.text)
		if want := "read schedule: s.jsonl:2: " + c.want; err == nil || err.Error() != want {
			t.Errorf("%s\n got %v\nwant %s", c.text, err, want)
		}
	}
	for _, c := range []struct{ text, want string }{
		{`{"schedule":2}`, `field schedule: version 2 is not supported: this torture reads version 1`},
		{`{"schedule":1,"run":{"nodez":3}}`, `first line of the schedule: json: unknown field "nodez"`},
		{`{"schedule":1,"run":{"nodes":"3"}}`, `field run.nodes: got a string, want a whole number of at most 64 bits`},
	} {
		_, err := readScheduleFile(t, c.text)
		if want := "read schedule: s.jsonl:1: " + c.want; err == nil || err.Error() != want {
			t.Errorf("%s\n got %v\nwant %s", c.text, err, want)
		}
	}
}

func TestWriteScheduleRefuses(t *testing.T) {
	path := filepath.Join(t.TempDir(), "s.jsonl")
	for _, ops := range [][]histories.Op{
		{{Type: histories.OK, F: "x"}},
		{{F: ""}},
		{{F: "x", Time: 2}, {F: "x", Time: 1}},
		{{F: "x", Value: historytest.Raw("{")}},
		{{F: "x", Process: histories.Named("n1")}},
	} {
		if err := WriteSchedule(path, Schedule{Ops: ops}); err == nil {
			t.Errorf("wrote %+v", ops)
		}
		if _, err := os.Stat(path); err == nil {
			t.Fatal("a schedule that was refused left a file")
		}
	}
}
