package kafka

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
)

// parse reads ops that are separated by semicolons: process, type, f, value and other fields.
func parse(t *testing.T, text string) histories.History {
	t.Helper()
	var lines strings.Builder
	for op := range strings.SplitSeq(text, ";") {
		w := strings.Fields(op)
		fmt.Fprintf(&lines, `{"process":%s,"type":%q,"f":%q,"value":%s}`+"\n", w[0], w[1], w[2], strings.Join(w[3:], ","))
	}
	return checkertest.ReadJSON(t, lines.String())
}

func summary(r checker.Result) string {
	words := append([]string{r.Verdict.String()}, checkertest.Kinds(r)...)
	for _, kind := range checkertest.KindsOf(r.Permitted) {
		words = append(words, "("+kind+")")
	}
	return strings.Join(words, " ")
}

func TestRules(t *testing.T) {
	const (
		two  = `0 ok send [["send","t",[0,1]],["send","t",[1,2]]];`
		one  = `1 ok poll [["poll",{"t":[[0,1]]}]];`
		torn = `0 info txn [["send","t",1],["send","t",2]];`
		seek = `2 ok assign ["t"] "seek-to-beginning":true;`
	)
	for _, test := range []struct{ name, ops, want string }{
		{"a consumer that lags", two + one + `1 ok poll [["poll",{}]]`, "valid (unseen)"},
		{"the second half of a transaction without offsets", torn + `1 ok poll [["poll",{"t":[[1,2]]}]]`, "invalid lost-write"},
		{"the second half of a transaction, without its offset", `0 ok txn [["send","t",[0,1]],["send","t",2]]; 1 ok poll [["poll",{"t":[[null,2]]}]]`, "invalid lost-write unseen"},
		{"a transaction that only the offsets of polls reverse", torn + `2 fail poll [["poll",{"t":[[5,1]]}]];
			1 ok poll [["poll",{"t":[[0,2]]}]] "final":true`, "invalid int-nonmonotonic-send unseen"},
		{"a reversed transaction whose proof has no offset", `0 info txn [["send","t",1],["send","t",2],["send","t",3]]; 2 fail poll [["poll",{"t":[[5,1]]}]];
			3 fail poll [["poll",{"t":[[0,2]]}]]; 4 ok poll [["poll",{"t":[[null,2]]}]]; 1 ok poll [["poll",{"t":[[1,3]]}]] "final":true`, "invalid int-nonmonotonic-send unseen"},
		{"a poll of unknown outcome after the end of a rewind", `0 ok send [["send","t",1]]; 0 ok send [["send","t",[1,2]]]; 1 ok poll [["poll",{"t":[[1,2]]}]];` +
			seek + `2 ok poll [["poll",{}]]; 2 ok assign ["t"]; 2 info poll [["poll",{"t":[[0,1]]}]]`, "invalid lost-write unseen"},
		{"a poll marked as final", two + one + `1 ok poll [["poll",null]] "final":true`, "invalid unseen"},
		{"a final poll that fails", two + one + `1 fail poll [["poll"]] "final":true`, "vacuous (unseen)"},
		{"a final poll without a value", two + one + `1 invoke poll [["poll"]] "final":true; 1 info poll null`, "vacuous (unseen)"},
		{"a rewind that stalls", two + one + seek + `2 ok poll [["poll",{"t":[]}]]`, "invalid unseen"},
		{"a rewind that catches up", two + seek + `2 ok poll [["poll",{}]]; 2 ok poll [["poll",{"t":[[0,1]]}]]`, "vacuous (unseen)"},
		{"a failed assign after a rewind", two + one + seek + `2 fail assign ["u"]; 2 ok poll [["poll",{}]]`, "invalid unseen"},
		{"an assign after a rewind", two + one + seek + `2 info assign ["u"]; 2 ok poll [["poll",{}]]`, "vacuous (unseen)"},
		{"a failed rewind", two + one + `2 fail assign ["t"] "seek-to-beginning":true; 2 ok poll [["poll",{}]]`, "vacuous (unseen)"},
		{"a copy beyond the last poll", `0 ok send [["send","t",[0,1]]]; 1 fail poll [["poll",{"t":[[9,1]]}]]; 2 fail poll [["poll",{"t":[[5,1]]}]];
			3 info send [["send","t",2]]; 4 ok poll [["poll",{"t":[[7,2]]}]]`, "invalid duplicate (unseen)"},
		{"a rewind of another key", two + one + `2 ok assign ["u"] "seek-to-beginning?":true; 2 ok poll [["poll",{}]]`, "vacuous (unseen)"},
		{"a rewind before the last send", seek + two + one + `2 ok poll [["poll",{}]]`, "valid (unseen)"},
		{"no seek", two + one + `1 ok assign ["t"] "seek-to-beginning?":false; 1 ok poll [["poll",{"t":[[1,2]]}]]`, "valid"},
		{"a seek in the invocation", two + one + `1 invoke assign ["t"] "seek-to-beginning?":true; 1 ok assign ["t"]; 1 ok poll [["poll",{"t":[[0,1],[1,2]]}]]`, "valid"},
		{"keys in the completion", two + one + `1 invoke assign null; 1 ok assign ["t"]; 1 ok poll [["poll",{"t":[[0,1],[1,2]]}]]`, "invalid nonmonotonic-poll"},
		{"keys in the invocation", two + one + `1 invoke assign ["t"]; 1 ok assign null; 1 ok poll [["poll",{"t":[[0,1],[1,2]]}]]`, "invalid nonmonotonic-poll"},
		{"a new client after a crash", two + one + `1 ok crash null; 1 ok poll [["poll",{"t":[[0,1],[1,2]]}]]`, "valid"},
		{"a seek in the completion", two + one + `1 invoke assign ["t"]; 1 ok assign ["t"] "seek-to-beginning?":true; 1 ok poll [["poll",{"t":[[0,1],[1,2]]}]]`, "valid"},
		{"keys in a completion of unknown outcome", two + one + `1 invoke assign null; 1 info assign "timeout"; 1 ok poll [["poll",{"t":[[0,1],[1,2]]}]]`, "valid"},
		{"other keys in the completion", two + one + `1 invoke assign ["t"]; 1 ok assign ["u"]; 1 ok poll [["poll",{"t":[[0,1],[1,2]]}]]`, "invalid nonmonotonic-poll"},
		{"final only in the completion", two + one + `1 invoke poll [["poll"]]; 1 ok poll [["poll",{}]] "final":true`, "invalid unseen"},
		{"a rewind right after the last send", one + two + seek + `2 ok poll [["poll",{}]]`, "invalid unseen"},
		{"a last send that rewinds nothing", one + `0 ok txn [["send","t",[0,1]],["send","t",[1,2]],["poll",{}]] "final":true`, "valid (unseen)"},
		{"an error that is a list", `0 invoke send [["send","t",1]]; 0 info send ["timeout"];` + one + `2 invoke send [["send","t",2]]; 2 fail send []`, "valid"},
		{"an open call without a value", two + one + `2 invoke poll null`, "valid (unseen)"},
		{"keys that are empty or numbers", `0 ok send [["send","",[0,1]],["send",1,[0,1]],["send","1",[1,2]],["send",123,[0,1]]]; 1 ok poll [["poll",{"":[[0,1]],"1":[[0,1],[1,2]],"123":[[0,1]]}]]`, "valid"},
		{"a key without messages before another", `0 ok send [["send","t",[0,1]]]; 1 ok poll [["poll",{"s":null,"r":[],"t":[[0,1]]}]]`, "valid"},
		{"an aborted value that is a pair", `0 invoke send [["send","t",[null,[1,2]]]]; 0 fail send null; 1 ok poll [["poll",{"t":[[0,[1,2]]]}]]`, "invalid G1a"},
		{"large offsets", `0 ok send [["send","t",[1,1]],["send","t",[4294967297,2]]]; 1 ok poll [["poll",{"t":[[1,1],[4294967297,2]]}]]`, "valid"},
		{"a debug call between two polls", two + one + `1 ok debug-topic-partitions ["u"]; 1 ok poll [["poll",{"t":[[0,1],[1,2]]}]]`, "invalid nonmonotonic-poll"},
		{"a poll before the send of its process", `0 ok poll [["poll",{"t":[[0,1]]}]] "key":"a"; 0 ok send [["send","t",[0,1]]] "key":"a"`, "invalid G1c-process"},
		{"no order between independent keys", `0 ok poll [["poll",{"t":[[0,1]]}]] "key":"a"; 0 ok send [["send","t",[0,1]]] "key":"b";
			1 ok poll [["poll",{"t":[[0,1]]}]] "key":"b"; 1 ok send [["send","t",[0,1]]] "key":"a"`, "valid"},
		{"no order between a key and no key", `0 ok poll [["poll",{"t":[[0,1]]}]] "key":"a"; 0 ok send [["send","t",[0,1]]];
			1 ok poll [["poll",{"t":[[0,1]]}]]; 1 ok send [["send","t",[0,1]]] "key":"a"`, "valid"},
		{"a torn transaction of unknown outcome", torn + one + seek + `2 ok poll [["poll",{}]]`, "invalid unseen"},
		{"a transaction of unknown outcome and a consumer that lags", torn + one + `1 ok poll [["poll",{}]]`, "valid (unseen)"},
		{"a commit after the final poll", torn + seek + `2 ok poll [["poll",{}]];` + one + `1 ok poll [["poll",{}]]`, "vacuous (unseen)"},
		{"a commit that another proves", torn + `3 info txn [["poll",{"t":[[0,1]]}],["send","u",1]]; 1 ok poll [["poll",{"u":[[0,1]]}]] "final":true`, "invalid unseen"},
		{"a message that only a proven transaction polled", two + `3 info txn [["poll",{"t":[[0,1]]}],["send","u",1]]; 1 ok poll [["poll",{"t":[[1,2]],"u":[[0,1]]}]]`, "valid"},
		{"only sends", `0 ok send [["send","t",[0,1]]]`, "vacuous (unseen)"},
		{"only empty polls", `0 ok poll [["poll",{"t":null}]]`, "vacuous"},
		{"a timeout without a value", `0 invoke send [["send","t",1]]; 0 info send "timeout";` + one + `2 invoke send [["send","t",2]]`, "valid"},
		{"a failure without a value", one + `0 invoke send [["send","t",1]]; 0 fail send null`, "invalid G1a"},
		{"a failure with some results", `0 invoke txn [["send","t",2],["send","t",1]]; 0 fail txn [["send","t",[5,2]]];` + one + `3 fail send null`, "invalid G1a"},
		{"a send only in its completion", `0 invoke send null; 0 ok send [["send","t",[0,1]]];` + one + `"nemesis" info kill 7`, "valid"},
		{"unknown offsets", `0 ok send [["send","t",[null,1]],["send","t",[-1,2]],["send","t",[-2,3]]]; 1 ok poll [["poll",{"t":[[0,1],[null,2],[7,3]]}]]`, "valid"},
		{"values that are lists", `0 info send [["send","t",["a",1]],["send","t",[1,2,3]]]; 1 ok poll [["poll",{"t":[[0,["a",1]],[1,[1,2,3]]]}]]`, "valid"},
		{"one value in two keys", `0 ok send [["send","t",[0,1]],["send","u",[4,1]]];` + one + `1 ok debug-topic-partitions {}`, "valid (unseen)"},
		{"independent keys", `0 ok send [["send","t",[5,1]]] "key":"a"; 0 ok send [["send","t",[0,1]]] "key":"b"; 1 ok poll [["poll",{"t":[[0,1]]}]] "key":"b"`, "valid (unseen)"},
		{"a consumer for each independent key", `0 ok send [["send","t",[0,1]]] "key":"a"; 1 ok poll [["poll",{"t":[[0,1]]}]] "key":"a"; 1 ok assign [] "key":"b"; 1 ok poll [["poll",{"t":[[0,1]]}]] "key":"a"`, "invalid nonmonotonic-poll"},
		{"calls without invocations have no real time", one + `0 ok send [["send","t",[0,1]]]`, "valid"},
		{"an open send from the future", `1 invoke poll [["poll"]];` + one + `0 invoke send [["send","t",1]]`, "invalid G1c-realtime"},
	} {
		r := New(Options{}).Check(t.Context(), parse(t, test.ops))
		if summary(r) != test.want {
			t.Errorf("%s: %s, want %s: %s %v", test.name, summary(r), test.want, r.Why, sentences(r))
		}
		for _, a := range r.Anomalies {
			var lines []byte
			for i, op := range a.Excerpt {
				op.Index = i
				lines = append(histories.AppendJSON(lines, op), '\n')
			}
			if alone := New(Options{}).Check(t.Context(), checkertest.ReadJSON(t, string(lines))); counts(alone)[a.Kind] == 0 {
				t.Errorf("%s: the excerpt of %s is %s: %s\n%s", test.name, a.Kind, summary(alone), alone.Why, lines)
			}
		}
	}
}

func TestExactlyOnce(t *testing.T) {
	const (
		sent = `0 ok send [["send","t",[0,1]]];`
		poll = ` [["poll",{"t":[[0,1]]}]]`
		once = sent + `1 ok txn` + poll + `;`
	)
	for _, test := range []struct{ name, ops, want string }{
		{"two transactions", once + `2 ok txn` + poll, "invalid consumed-twice"},
		{"a subscriber", once + `2 ok subscribe ["t"]; 2 ok poll` + poll, "invalid consumed-twice"},
		{"a proven commit", once + `2 info txn [["poll",{"t":[[0,1]]}],["send","u",1]]; 3 ok poll [["poll",{"u":[[0,1]]}]]`, "invalid consumed-twice"},
		{"an abort and an unknown outcome", once + `2 fail txn` + poll + `; 3 info txn` + poll, "valid"},
		{"a consumer outside of the group", once + `2 ok assign ["t"]; 2 ok poll` + poll, "valid"},
		{"a rewind", once + `2 ok assign ["t"] "seek-to-beginning":true; 2 ok txn` + poll, "valid"},
		{"a final poll", once + `2 ok txn` + poll + ` "final":true`, "valid"},
		{"a rebalance in one transaction", sent + `1 ok txn [["poll",{"t":[[0,1]]}],["poll",{"t":[[0,1]]}]] "rebalance-log":[{"keys":["t"]}]`, "valid"},
		{"no transaction", sent + `1 ok poll` + poll, "vacuous"},
	} {
		if r := New(Options{ExactlyOnce: true}).Check(t.Context(), parse(t, test.ops)); summary(r) != test.want {
			t.Errorf("%s: %s, want %s: %s %v", test.name, summary(r), test.want, r.Why, sentences(r))
		}
	}
}

const jepsen = `{:type :invoke, :process 0, :f :txn, :value [[:send 7 1] [:send :x :a] [:send "y" 1] [:poll]]}
{:type :ok, :process 0, :f :txn, :value [[:send 7 [3 1]] [:send :x [0 :a]] [:send "y" [nil 1]] [:poll {}]]}
{:type :invoke, :process 1, :f :subscribe, :value (7 :x "y")}
{:type :ok, :process 1, :f :subscribe, :value (7 :x "y")}
{:type :info, :process :nemesis, :f :kill, :value :all}
{:type :invoke, :process 1, :f :poll, :value [[:poll] [:poll]], :poll-ms 1000}
{:type :ok, :process 1, :f :poll, :value [[:poll {7 [[3 1]], :x [[0 :a]]}] [:poll {7 [[3 1]], "y" [[9 1]]}]], :rebalance-log [{:type :revoked, :keys #{7}}]}
{:type :invoke, :process 1, :f :crash}
{:type :info, :process 1, :f :crash}
`

func TestJepsenForms(t *testing.T) {
	h, _, err := store.Read(strings.NewReader(jepsen), "history.edn", histories.ReadOptions{Fields: declareKafka().Fields})
	if err != nil {
		t.Fatal(err)
	}
	if r := New(Options{}).Check(t.Context(), h); summary(r) != "valid" || r.Stats["keys"] != 3 || r.Stats["consumed-again"] != 1 {
		t.Errorf("%s: %s %v %v", summary(r), r.Why, r.Stats, sentences(r))
	}
}

func TestMalformed(t *testing.T) {
	for ops, want := range map[string]string{
		`0 invoke send [["send",1,5],["send",1,5]]; 0 info send null`:                      `op 1 (send): it sends 5 to key 1, as op 1 did`,
		`0 invoke send [["send",1,5],["send",1,6]]; 0 ok send [["send",1,6],["send",1,5]]`: `op 1 (send): it sends 6, which op 0 did not invoke`,
		`0 invoke send [["send",1,5]]; 0 info send [["send",1,6]]`:                         `op 1 (send): it sends 6, which op 0 did not invoke`,
		`0 invoke send [["send",1,5]]; 0 ok send null`:                                     `op 1 (send): null: want a list of`,
		`0 invoke assign null; 0 ok assign 7`:                                              `op 1 (assign): 7 is no list of keys`,
		`0 invoke send "x"`:                                                                `op 0 (send): "x": want a list of`,
		`0 ok send [["send",1,2,3]]`:                                                       `op 0 (send): ["send",1,2,3]: want`,
		`0 ok poll [["poll",{"t":[[0,1,2]]}]]`:                                             `op 0 (poll): the poll of key t returned [0,1,2]`,
		`0 ok poll [["poll",{"t":[[0]]}]]`:                                                 `op 0 (poll): the poll of key t returned [0]`,
		`0 ok write 1`:                                                                     `op 0: f is "write"`,
		`0 ok send 1`:                                                                      `op 0 (send): 1: want a list of`,
		`0 ok send null`:                                                                   `op 0 (send): null: want a list of`,
		`0 ok txn [["append",1,1]]`:                                                        `op 0 (txn): ["append",1,1]: want`,
		`0 ok send [["send",1]]`:                                                           `op 0 (send): ["send",1]: want`,
		`0 ok poll [["poll",{},1]]`:                                                        `op 0 (poll): ["poll",{},1]: want`,
		`0 ok send [["send",["t",0],1]]`:                                                   `op 0 (send): the key ["t",0]`,
		`0 ok assign [{}]`:                                                                 `op 0 (assign): the key {}`,
		`0 ok assign "t"`:                                                                  `op 0 (assign): "t" is no list of keys`,
		`0 ok poll [["poll",[]]]`:                                                          `op 0 (poll): the poll returned []`,
		`0 ok poll [["poll",{"t":1}]]`:                                                     `op 0 (poll): the poll returned {"t":1}`,
		`0 ok poll [["poll",{"t":[["a",1]]}]]`:                                             `op 0 (poll): the poll of key t returned ["a",1]`,
		`0 ok poll [["poll",{}]] "rebalance-log":7`:                                        `op 0 (poll): rebalance-log is 7`,
		`0 invoke send 1; 0 ok send [["send",1,1]]`:                                        `op 0 (send): 1`,
		`0 ok send [["send",1,5],["send",1,5]]`:                                            `op 0 (send): it sends 5 to key 1, as op 0 did`,
		`0 fail send [["send",1,5]]; 1 ok send [["send",1,5]]`:                             `op 1 (send): it sends 5 to key 1, as op 0 did`,
		`0 invoke send [["send",1,5]]; 0 ok send [["send",1,6]]`:                           `op 1 (send): it sends 6, which op 0 did not invoke`,
		`0 invoke txn [["poll"]]; 0 ok txn [["send",1,6]]`:                                 `op 1 (txn): it sends 6, which op 0 did not invoke`,
		`0 invoke txn [["send",1,5],["poll"]]; 0 ok txn [["poll"]]`:                        `op 1 (txn): it lacks the send of 5`,
	} {
		if r := New(Options{}).Check(t.Context(), parse(t, ops)); r.Verdict != checker.Unknown || !strings.HasPrefix(r.Why, want) {
			t.Errorf("%s: %v %q, want %q", ops, r.Verdict, r.Why, want)
		}
	}
	if _, err := declareKafka().Make(map[string]json.RawMessage{"sub-via": checkertest.Raw(`"group"`)}); err == nil || !strings.Contains(err.Error(), "subscribe") {
		t.Errorf("an unknown sub-via: %v", err)
	}
	if r := New(Options{SubVia: "group"}).Check(t.Context(), histories.History{}); r.Verdict != checker.Unknown {
		t.Errorf("an unknown sub-via: %v", r.Verdict)
	}
}

func TestInterrupted(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	for _, h := range []histories.History{{}, parse(t, `0 ok poll [["poll",{"t":[[0,1]]}]]`)} {
		if r := New(Options{}).Check(ctx, h); r.Verdict != checker.Unknown {
			t.Errorf("%d ops: %v", h.Len(), r.Verdict)
		}
	}
}

// Of many anomalies the Result has those that end first, and counts the others.
func TestTruncation(t *testing.T) {
	var invocations, completions []string
	for p := range 40 {
		invocations = append(invocations, fmt.Sprintf(`%d invoke poll [["poll"]]`, 7*p%40))
		completions = append(completions, fmt.Sprintf(`%d ok poll [["poll",{"%d":[[0,1]]}]]`, p, p))
	}
	r := New(Options{}).Check(t.Context(), parse(t, strings.Join(append(invocations, completions...), ";")))
	if len(r.Anomalies) != checker.CasesMax || r.Truncated["garbage-read"] != 40-checker.CasesMax {
		t.Fatalf("%d anomalies, and %v left out", len(r.Anomalies), r.Truncated)
	}
	for n, a := range r.Anomalies {
		if !slices.Equal(a.Ops, []int{40 + n}) || a.Key != fmt.Sprint(n) {
			t.Errorf("anomaly %d has key %s and ops %v", n, a.Key, a.Ops)
		}
	}
}

// An anomaly ends with its last op, be that the poll or the failure of the send.
func TestTruncationByLastOp(t *testing.T) {
	for _, n := range []int{checker.CasesMax, checker.CasesMax + 1, checker.CasesMax + 5} {
		for _, pollsFirst := range []bool{true, false} {
			ops := make([]string, 2*n)
			for k := range n {
				poll, send := k, 2*n-1-k
				if !pollsFirst {
					poll, send = send, poll
				}
				ops[poll], ops[send] = fmt.Sprintf(`0 ok poll [["poll",{"%d":[[0,1]]}]]`, k), fmt.Sprintf(`1 fail send [["send",%d,1]]`, k)
			}
			r := New(Options{}).Check(t.Context(), parse(t, strings.Join(ops, ";")))
			omitted := n - checker.CasesMax
			if len(r.Anomalies) != checker.CasesMax || r.Truncated["G1a"] != omitted || len(r.Truncated) != min(omitted, 1) {
				t.Fatalf("of %d anomalies, %d are there and %v left out", n, len(r.Anomalies), r.Truncated)
			}
			for i, a := range r.Anomalies {
				if k := omitted + i; !slices.Equal(a.Ops, []int{k, 2*n - 1 - k}) {
					t.Errorf("anomaly %d of %d has the ops %v", i, n, a.Ops)
				}
			}
		}
	}
}

// Of anomalies that end with one op, the Result has the first. The Stats have the worst keys.
func TestManyKeys(t *testing.T) {
	var sends []string
	for k := range checker.CasesMax + 2 {
		sends = append(sends, fmt.Sprintf(`["send",%d,1]`, k))
	}
	r := New(Options{Drained: true}).Check(t.Context(), parse(t, fmt.Sprintf(`0 ok send [%s,["send","z",1],["send","z",2]]`, strings.Join(sends, ","))))
	byKey := r.Stats["unseen-by-key"].(map[string]any)
	if len(byKey) != checker.CasesMax || byKey["z"] != int64(2) || byKey["0"] != int64(1) {
		t.Errorf("unseen by key: %v", byKey)
	}
	for k := range checker.CasesMax {
		if !slices.ContainsFunc(r.Anomalies, func(a checker.Anomaly) bool { return a.Key == fmt.Sprint(k) }) {
			t.Errorf("key %d has no anomaly: %v", k, sentences(r))
		}
	}
}

// An excerpt has only the messages that matter, each with its send and a poll.
func TestExcerpt(t *testing.T) {
	r := New(Options{}).Check(t.Context(), parse(t, `0 invoke send [["send",1,"a"],["send",1,"b"],["send",1,"c"],["send",1,"d"]];
		0 ok send [["send",1,[0,"a"]],["send",1,[1,"b"]],["send",1,[2,"c"]],["send",1,[3,"d"]]];
		1 invoke poll [["poll"]]; 2 ok poll [["poll",{"1":[[2,"c"],[3,"d"]]}]]; 1 ok poll [["poll",{"1":[[0,"a"],[1,"b"],[3,"d"]]}]]`))
	var values []string
	for _, op := range r.Anomalies[0].Excerpt {
		values = append(values, string(op.Value))
	}
	want := []string{`[["send",1,"b"],["send",1,"c"],["send",1,"d"]]`, `[["send",1,[1,"b"]],["send",1,[2,"c"]],["send",1,[3,"d"]]]`,
		`[["poll"]]`, `[["poll",{"1":[[2,"c"],[3,"d"]]}]]`, `[["poll",{"1":[[1,"b"],[3,"d"]]}]]`}
	if summary(r) != "invalid int-poll-skip" || !slices.Equal(values, want) || r.Truncated != nil {
		t.Errorf("%s, with the excerpt %s", summary(r), values)
	}
}

func TestSentences(t *testing.T) {
	for ops, want := range map[string]string{
		`0 ok send [["send","t",[0,1]]] "key":"a"; 1 ok poll [["poll",{"t":[[4,1]]}]] "key":"a"`:                                                                                                   "duplicate [0 1] a/t: op 0 sent 1 at offset 0, and op 1 polled 1 at offset 4 []",
		`0 ok send [["send","t",[0,1]]]; 1 fail poll [["poll",{"t":[[4,1]]}]]; 2 ok poll [["poll",{"t":[[0,1]]}]]`:                                                                                 "duplicate [0 1 2] t: op 0 sent 1 at offset 0, and op 1 polled 1 at offset 4 []",
		`0 ok send [["send","t",[0,1]]]; 2 ok poll [["poll",{"t":[[0,1]]}]]; 1 ok poll [["poll",{"t":[[4,1]]}]]`:                                                                                   "duplicate [0 2] t: op 0 sent 1 at offset 0, and op 2 polled 1 at offset 4 []",
		`0 invoke send [["send","t",1]]; 0 fail send null; 1 invoke poll [["poll"]]; 1 ok poll [["poll",{"t":[[null,1]]}]]`:                                                                        "G1a [1 3] t: op 3 polled 1, although op 1, which sent it, failed []",
		`0 ok send [["send","t",[0,1]],["send","t",[5,4]]]; 1 ok send [["send","t",[1,2]],["send","t",[2,3]]]; 2 ok poll [["poll",{"t":[[0,1],[5,4]]}]]; 3 ok poll [["poll",{"t":[[1,2],[2,3]]}]]`: "int-poll-skip [0 1 2 3] t: op 2 polled 1 at offset 0, and next op 2 polled 4 at offset 5, which skips 2 messages: op 1 sent 2 at offset 1 []",
		`0 invoke poll [["poll"]]; 0 ok poll [["poll",{"t":[[0,1]]}]]; 0 invoke send [["send","t",1]]; 0 ok send [["send","t",[0,1]]]`:                                                             `G1c-process [1 3] op 1 must precede op 3, which must precede op 1 ["process 0 ran op 1 before op 3" "op 3 sent 1 to key t, and op 1 polled it"]`,
		`0 invoke send [["send","t",1]]; 0 ok send [["send","t",[7,1]]]; 1 invoke send [["send","t",2]]; 1 ok send [["send","t",[6,2]]]; 2 ok poll [["poll",{"t":[[6,2],[7,1]]}]]`:                 `G0-realtime [1 3 4] op 1 must precede op 3, which must precede op 1 ["op 1 completed before op 3 began" "op 3 sent 2 to offset 6 of key t, before op 1 sent 1 to offset 7"]`,
	} {
		if got := sentences(New(Options{WWDeps: true}).Check(t.Context(), parse(t, ops))); len(got) == 0 || got[0] != "\n"+want {
			t.Errorf("%s: %v, want %s", ops, got, want)
		}
	}
}

// Op 2 shows the offsets of the sends of op 0, and only op 3 proves their commit.
func TestCycleNamesProofOfCommit(t *testing.T) {
	r := New(Options{WWDeps: true}).Check(t.Context(), parse(t, `0 info txn [["send","t",1],["send","u",1],["send","v",1]];
		1 ok txn [["send","t",[1,2]],["send","u",[0,2]]]; 2 fail poll [["poll",{"t":[[0,1]],"u":[[1,1]]}]]; 3 ok poll [["poll",{"v":[[0,1]]}]]`))
	if !slices.ContainsFunc(r.Permitted, func(a checker.Anomaly) bool { return a.Kind == "G0" && slices.Equal(a.Ops, []int{0, 1, 2, 3}) }) {
		t.Errorf("%s: %v", summary(r), sentences(r))
	}
}

func FuzzKafka(f *testing.F) {
	for seed := range uint64(4) {
		var text []byte
		for i, op := range render(simulate(checkertest.Rand(seed), 12, 2, "subscribe", "retries", true)) {
			op.Index = i
			text = append(histories.AppendJSON(text, op), '\n')
		}
		f.Add(text, seed%2 == 0)
	}
	f.Fuzz(func(t *testing.T, text []byte, ww bool) {
		h, _, err := store.Read(bytes.NewReader(text), "history.jsonl", histories.ReadOptions{Compact: true})
		if err != nil {
			return
		}
		for _, a := range New(Options{WWDeps: ww}).Check(t.Context(), h).Anomalies {
			checkertest.History(t, a.Excerpt)
		}
	})
}
