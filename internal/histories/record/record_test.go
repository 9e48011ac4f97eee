package record_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/pattern"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	. "github.com/torture-harness/torture/internal/histories/record"
	"github.com/torture-harness/torture/internal/histories/recordreader"
	"github.com/torture-harness/torture/node"
)

type (
	raw = json.RawMessage
	// op is a line of a history.
	op map[string]any
)

// by returns the op by which a node adds r to a history.
func by(n string, r Record) op {
	var value map[string]raw
	if err := json.Unmarshal(Note(r).Value, &value); err != nil {
		panic(err)
	}
	return op{"process": n, "type": "info", "f": r.Name(), "value": value, declared: r}
}

// declared is the field of an op that keeps its Record. It is not part of the history.
const declared = "declared"

func event(n, f string) op { return op{"process": n, "type": "info", "f": f} }

// call returns the ops of a client's call at n1. The completion has the further fields of more.
func call(f string, value any, more op) []op {
	begin := op{"process": 0, "node": "n1", "type": "invoke", "f": f, "value": value}
	if key, ok := more["key"]; ok {
		begin["key"] = key
	}
	end := maps.Clone(begin)
	end["type"] = "ok"
	maps.Copy(end, more)
	return []op{begin, end}
}

// around returns the ops of a call with others between its invocation and its completion.
func around(call []op, between ...op) []op { return slices.Concat(call[:1], between, call[1:]) }

// A sample is a history with the options for its checker.
type sample struct {
	options string
	ops     []op
}

var (
	n1n2   = []node.ID{"n1", "n2"}
	write1 = Effects{{"w", raw(`"k"`), raw("1")}}
)

// valid has a correct history for each checker, made of all the records that the checker reads.
var valid = map[string]sample{
	"raft": {"{}", []op{
		by("n1", RaftSnapshot{Idx: 1, Hash: "a", Members: n1n2[:1]}),
		by("n1", RaftVote{Term: 2, For: "n1"}),
		by("n1", RaftLeader{Term: 2}),
		by("n1", RaftLease{Term: 2, Left: "1s"}),
		by("n1", RaftAppend{Term: 2, Idx: 2, Op: "x"}),
		by("n1", RaftCommit{Idx: 2}),
		by("n1", RaftApply{Idx: 2, Op: "x", Does: write1}),
		event("n1", "crash"), event("n1", "restart"),
		by("n1", RaftTruncate{Term: 2, Terms: []uint64{2}, Idx: 2}),
		by("n1", RaftVoted{Term: 2, For: "n1"}),
	}},
	"primary-replica": {"{}", slices.Concat(
		[]op{by("n1", PrimaryPromote{Term: 1})},
		around(call("write", 1, op{"key": "k", "op": "x", "idx": 1, "term": 1}), by("n1", PrimaryAppend{Term: 1, Idx: 1, Op: "x", Does: write1})),
		[]op{
			by("n2", PrimaryApply{Idx: 1, Op: "x"}),
			by("n2", PrimaryHeld{Idx: 1}),
			by("n2", PrimaryTruncate{Idx: 1}),
			by("n1", PrimaryFinalLog{Len: 1, Ops: []string{"x"}, From: 1}),
			by("n2", PrimaryFinalLog{Len: 1, Ops: []string{"x"}, From: 1, Hash: "a"}),
		})},
	"chain": {"{}", slices.Concat(
		[]op{
			by("n3", Chain{Epoch: 1, Chain: n1n2}),
			by("n2", ChainSnapshot{Epoch: 1}),
			by("n2", ChainLease{Epoch: 1, Left: "1s"}),
		},
		around(call("write", 1, op{"key": "k", "epoch": 1, "op": "x"}),
			by("n1", ChainAppend{Epoch: 1, Seq: 1, Op: "x", F: "write", Key: raw(`"k"`), Value: raw("1")}),
			by("n2", ChainAppend{Epoch: 1, Seq: 1, Op: "x"}),
			by("n2", ChainAnswer{Epoch: 1, Op: "x"})),
		[]op{by("n2", ChainAnswer{Epoch: 1, Seq: new(1), Inv: new(7)})},
		call("read", 1, op{"key": "k", "epoch": 1, "seq": 1, "by": "n2"}))},
	"atomic-commit": {"{}", []op{
		by("n3", CommitBegin{Tx: "t", Participants: n1n2[:1]}),
		by("n1", CommitWait{Tx: "t", For: "s"}),
		by("n1", CommitLocked{Tx: "t", Keys: Keys{"a"}, Shared: Keys{"b"}}),
		by("n1", CommitVote{Tx: "t", Vote: "yes"}),
		by("n3", CommitDecide{Tx: "t", Decision: "commit"}),
		by("n1", CommitDecide{Tx: "t", Decision: "commit"}),
		by("n1", CommitApply{Tx: "t", Keys: Keys{"a"}}),
	}},
	"broadcast": {`{"order":"fifo","connections":true}`, []op{
		by("n1", Broadcast{ID: "m", Value: raw("7")}),
		by("n1", BroadcastDeliver{ID: "m", Value: raw("7")}),
		by("n2", BroadcastDeliver{ID: "m", Value: raw("7")}),
		by("n2", BroadcastHeld{Len: 1}),
		by("n1", BroadcastDisconnect{To: "n2"}),
	}},
	"gossip": {`{"resolve":"lww"}`, []op{
		by("n1", GossipUpdate{F: "write", Key: raw("1"), Value: raw("7"), Dot: Dot("n1", 1), Ctx: raw("{}"), TS: Timestamp(5, "n1"), Op: "x"}),
		by("n1", GossipState{Key: raw("1"), Live: []Pair{Dot("n1", 1)}, Covered: raw(`{"n1":1}`)}),
		by("n2", GossipState{Key: raw("1"), Live: []Pair{Dot("n1", 1)}, Covered: raw(`{"n1":1}`)}),
		by("n1", GossipUpdate{F: "delete", Key: raw("1"), Dot: Dot("n1", 2), Ctx: raw(`{"n1":1}`), TS: Timestamp(6, "n1")}),
		by("n1", GossipTombstone{Key: raw("1"), Dots: []Pair{Dot("n1", 2)}}),
		by("n1", GossipCollected{Key: raw("1"), Dots: []Pair{Dot("n1", 2)}}),
		by("n1", GossipFinalState{Key: raw("1"), Live: []Pair{}, Covered: raw(`{"n1":2}`)}),
		by("n2", GossipFinalState{Key: raw("1"), Live: []Pair{}, Covered: raw(`{"n1":2}`)}),
	}},
	"crdt": {`{"kind":"or-set"}`, slices.Concat(
		call("add", 7, op{"key": "k", "dot": Dot("n1", 1)}),
		around(call("remove", 7, op{"key": "k", "type": "info"}),
			by("n1", CRDTUpdate{F: "remove", Key: raw(`"k"`), Value: raw("7"), Dot: Dot("n1", 2), Observed: &[]Pair{Dot("n1", 1)}})),
		call("read", []int{}, op{"process": 1, "key": "k", "vv": raw(`{"n1":2}`)})[1:])},
	"breaker": {`{"cooldown":"1s"}`, []op{
		by("n1", BreakerCall{ID: "a", Decision: "admit"}),
		by("n2", BreakerHit{ID: "a"}),
		by("n1", BreakerResult{ID: "a", Ignored: true}),
		by("n1", BreakerCall{ID: "b", Decision: "admit"}),
		by("n1", BreakerResult{ID: "b", At: time.Minute}),
		by("n1", BreakerState{From: "CLOSED", To: "OPEN", At: time.Minute}),
		by("n1", BreakerCall{ID: "c", Decision: "reject", At: time.Minute}),
	}},
	"retry": {`{"base":"1s","kind":"none","timeout":"1s","transient":"busy"}`, slices.Concat(
		around(call("call", 7, op{"value": 1}),
			by("n1", Attempt{Call: "a"}),
			by("n2", Reply{Call: "a", Error: "busy", After: time.Minute}),
			by("n1", AttemptEnd{Attempt: Attempt{Call: "a"}, Result: "busy", Retryable: new(true), After: time.Minute, Wait: new(time.Minute)}),
			by("n1", Attempt{Call: "a", N: 1, At: time.Minute}),
			by("n2", RetryEffect{Call: "a", Value: raw("7"), Result: 1}),
			by("n2", Reply{Call: "a", N: 1}),
			by("n1", AttemptEnd{Attempt: Attempt{Call: "a", N: 1, At: time.Minute}, Result: "ok"}),
			by("n1", RetrySuccess{Call: "a"})),
		[]op{
			by("n1", Attempt{Call: "b"}),
			by("n2", Reply{Call: "b", Error: "denied"}),
			by("n1", AttemptEnd{Attempt: Attempt{Call: "b"}, Result: "denied", Retryable: new(false)}),
			by("n1", RetryGiveUp{Call: "b", Error: "denied"}),
		})},
	"idempotency": {"{}", append(
		around(call("transfer", op{"key": "k", "from": "a", "to": "b", "amount": 1}, nil),
			by("n2", TransferClaim{Key: "k"}),
			by("n1", TransferExecute{Key: "k"}),
			by("n2", TransferEffect{Key: "k", Bytes: 9})),
		by("n2", TransferExpire{Key: "k", Age: time.Minute}))},
	"partitioning": {"{}", []op{
		by("n3", ShardMap{Epoch: 1, Nodes: n1n2, Assign: map[string]node.ID{"s": "n1"}, Ranges: map[string]raw{"s": raw("[0,null]")}}),
		by("n1", ShardOwn{Shard: "s", Epoch: 1, Range: raw("[0,null]")}),
		by("n1", ShardServe{Shard: "s", Epoch: 1, At: raw("7"), Map: 1}),
		by("n1", ShardFinalKeys{Shard: "s", Epoch: 1, Keys: []raw{}}),
		by("n1", ShardRelease{Shard: "s", Epoch: 1}),
	}},
}

// hinging has histories whose results hinge on fields that neither valid nor golden ones need.
var hinging = map[string][]sample{
	"primary-replica": {{"{}", []op{
		by("n1", PrimaryAppend{Idx: 1, Op: "x"}),
		by("n1", PrimaryAppend{Idx: 2, Op: "y"}),
		by("n1", PrimaryFinalLog{Ops: []string{"x", "y"}}),
		by("n2", PrimaryFinalLog{Ops: []string{"y"}, From: 2}),
	}}},
	"gossip": {{"{}", []op{
		by("n1", GossipUpdate{F: "write", Key: raw("1"), Value: raw("7"), Dot: Dot("n1", 1), Ctx: raw("{}")}),
		by("n1", GossipUpdate{F: "delete", Key: raw("1"), Dot: Dot("n1", 2), Ctx: raw(`{"n1":1}`)}),
		by("n2", GossipState{Key: raw("1"), Live: []Pair{Dot("n1", 1)}, Covered: raw(`{"n1":2}`)}),
	}}, {"{}", []op{
		by("n1", GossipState{Key: raw("1"), Live: []Pair{Dot("n1", 1)}}),
		by("n1", GossipTombstone{Key: raw("1"), Dots: []Pair{Dot("n1", 1)}}),
		by("n1", GossipState{Key: raw("1"), Live: []Pair{}}),
		by("n1", GossipState{Key: raw("1"), Live: []Pair{Dot("n1", 1)}}),
	}}},
	"crdt": {{`{"kind":"lww-register"}`, slices.Concat(
		call("write", 7, op{"key": "k", "dot": Dot("n1", 1), "ts": Timestamp(5, "n1"), "ctx": raw("{}")}),
		around(call("write", 8, op{"key": "k", "type": "info"}),
			by("n1", CRDTUpdate{F: "write", Key: raw(`"k"`), Value: raw("8"), Dot: Dot("n1", 2), TS: Timestamp(6, "n1"), Ctx: raw(`{"n1":1}`)})),
		call("read", 7, op{"process": 1, "key": "k", "vv": raw(`{"n1":2}`)})[1:])}},
}

// check returns the result of a checker on a sample.
func (s sample) check(t *testing.T, name string) checker.Result {
	t.Helper()
	var text bytes.Buffer
	for _, o := range s.ops {
		o = maps.Clone(o)
		delete(o, declared)
		if err := json.NewEncoder(&text).Encode(o); err != nil {
			t.Fatal(err)
		}
	}
	h, _, err := store.Read(&text, name+".jsonl", histories.ReadOptions{Compact: true})
	if err != nil {
		t.Fatal(err)
	}
	var options map[string]raw
	if err := json.Unmarshal([]byte(s.options), &options); err != nil {
		t.Fatal(err)
	}
	c, err := checker.Registry(pattern.Declarations()).ByName(name, options)
	if err != nil {
		t.Fatal(err)
	}
	return c.Check(t.Context(), h)
}

// records returns one record of each type in the sample, by the name of the type.
func (s sample) records() map[string]Record {
	all := map[string]Record{}
	for _, o := range s.ops {
		if r, ok := o[declared].(Record); ok {
			all[reflect.TypeOf(r).Name()] = r
		}
	}
	return all
}

func TestCheckersAcceptEachRecord(t *testing.T) {
	used := map[string]Record{}
	for name, s := range valid {
		if r := s.check(t, name); r.Verdict != checker.Valid {
			t.Errorf("%s: %v: %s %+v", name, r.Verdict, r.Why, r.Anomalies)
		}
		maps.Copy(used, s.records())
	}
	files, _ := filepath.Glob("*.go")
	for _, file := range files {
		parsed, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for _, d := range parsed.Decls {
			if f, ok := d.(*ast.FuncDecl); ok && f.Recv != nil && f.Name.Name == "Name" && used[fmt.Sprint(f.Recv.List[0].Type)] == nil {
				t.Errorf("no history of this test has the record %s", f.Recv.List[0].Type)
			}
		}
	}
}

// unjudged are the fields that only explanations and measures read.
var unjudged = []string{"PrimaryFinalLog.len", "Attempt.n", "AttemptEnd.n", "TransferEffect.bytes"}

// TestCheckersReadEachField spoils each field of each record under its declared name. The checker's
// result must change. So the test fails if the declaration or the checker renames a field.
func TestCheckersReadEachField(t *testing.T) {
	golden := goldens(t)
	for name, s := range valid {
		samples := slices.Concat([]sample{s}, hinging[name], golden[name])
		for typ, r := range s.records() {
			for _, f := range reflect.VisibleFields(reflect.TypeOf(r)) {
				field, _, _ := strings.Cut(f.Tag.Get("json"), ",")
				if f.Anonymous {
					continue
				}
				read := slices.ContainsFunc(samples, func(s sample) bool { return s.dependsOn(t, name, r.Name(), field) })
				if want := !slices.Contains(unjudged, typ+"."+field); read != want {
					t.Errorf("a result of the checker %s depends on the field %s of %s: %v, want %v", name, field, typ, read, want)
				}
			}
		}
	}
}

// dependsOn reports whether the result changes if the records named f have a wrong value in a field,
// or lack it.
func (s sample) dependsOn(t *testing.T, name, f, field string) bool {
	has := func(o op) bool {
		value, _ := o["value"].(map[string]raw)
		return o["f"] == f && value[field] != nil
	}
	if !slices.ContainsFunc(s.ops, has) {
		return false
	}
	before := s.check(t, name)
	for _, wrong := range []raw{nil, raw(`"wrong"`), raw("[9,1]")} {
		spoilt := sample{s.options, slices.Clone(s.ops)}
		for i, o := range s.ops {
			if has(o) {
				value := maps.Clone(o["value"].(map[string]raw))
				if value[field] = wrong; wrong == nil {
					delete(value, field)
				}
				spoilt.ops[i] = maps.Clone(o)
				spoilt.ops[i]["value"] = value
			}
		}
		if after := spoilt.check(t, name); after.Verdict != before.Verdict || !slices.Equal(kinds(after), kinds(before)) {
			return true
		}
	}
	return false
}

// TestCheckersRefuseTwoValues repeats each judged field of each record with another value.
func TestCheckersRefuseTwoValues(t *testing.T) {
	for name, s := range valid {
		for i, o := range s.ops {
			r, ok := o[declared].(Record)
			if !ok {
				continue
			}
			for _, f := range reflect.VisibleFields(reflect.TypeOf(r)) {
				field, _, _ := strings.Cut(f.Tag.Get("json"), ",")
				if o["value"].(map[string]raw)[field] == nil || f.Tag.Get("alias") != "" || slices.Contains(unjudged, reflect.TypeOf(r).Name()+"."+field) {
					continue
				}
				spoilt := sample{s.options, slices.Clone(s.ops)}
				spoilt.ops[i] = maps.Clone(o)
				spoilt.ops[i]["value"] = raw(fmt.Sprintf(`%s,%q:"other"}`, bytes.TrimSuffix(Note(r).Value, []byte("}")), field))
				if got := spoilt.check(t, name); got.Verdict != checker.Unknown || !strings.Contains(got.Why, field+" to be given once") {
					t.Errorf("%s: %s by %s with two values of %s: %v %s", name, r.Name(), o["process"], field, got.Verdict, got.Why)
				}
			}
		}
	}
}

func kinds(r checker.Result) (all []string) {
	for _, a := range slices.Concat(r.Anomalies, r.Permitted) {
		all = append(all, a.Kind)
	}
	return all
}

// goldens returns the golden histories of the checkers that read records, by checker.
func goldens(t *testing.T) map[string][]sample {
	all := map[string][]sample{}
	files, _ := filepath.Glob("../../../histories/golden/*.jsonl")
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		first, body, _ := bytes.Cut(text, []byte("\n"))
		head := struct {
			Checker string
			Opts    raw
		}{Opts: raw("{}")}
		if json.Unmarshal(first, &head) != nil || valid[head.Checker].ops == nil {
			continue
		}
		s := sample{options: string(head.Opts)}
		for line := range bytes.Lines(bytes.TrimSpace(body)) {
			var fields map[string]raw
			if err := json.Unmarshal(line, &fields); err != nil {
				t.Fatalf("%s: %v", file, err)
			}
			o := op{}
			for name, text := range fields {
				o[name] = text
			}
			o["f"] = string(recordreader.Name(fields["f"]))
			if value := map[string]raw(nil); json.Unmarshal(fields["value"], &value) == nil && value != nil {
				o["value"] = value
			}
			s.ops = append(s.ops, o)
		}
		all[head.Checker] = append(all[head.Checker], s)
	}
	return all
}
