package kafka

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
)

// fetchOps returns the ops of a successful fetch of key 1, for parse. fields are further ones of both.
func fetchOps(from int, result, fields string) string {
	return fmt.Sprintf(`1 invoke poll [["poll",1,%d]] %s; 1 ok poll [["poll",1,%s]] %[2]s;`, from, fields, result)
}

func TestFetches(t *testing.T) {
	const sent, both, atN1, atN2 = `0 ok send [["send",1,[3,"a"]],["send",1,[5,"b"]]];`, `[[3,"a"],[5,"b"]]`, `"final":true "node":"n1"`, `"final":true "node":"n2"`
	all := sent + fetchOps(0, both, "")
	// A poll proves the commit of a transaction whose message for key 1 is in no poll.
	const inDoubt, proof = `3 invoke txn [["send",1,"x"],["send",2,"y"]]; 3 info txn [["send",1,"x"],["send",2,"y"]];`, `2 ok poll [["poll",{"2":[[0,"y"]]}]];`
	failure := func(err string) string {
		return `1 invoke poll [["poll",1,0]] ` + atN2 + `; 1 fail poll [["poll",1,0]] "error":"` + err + `" ` + atN2 + ";"
	}
	for _, test := range []struct{ name, ops, want string }{
		{"a second reading", all + fetchOps(4, `[[5,"b"]]`, "") + fetchOps(3, `[[3,"a"]]`, ""), "valid"},
		{"a message before the offset", all + fetchOps(4, both, ""), "invalid nonmonotonic-poll"},
		{"a message that was polled, and is gone", all + fetchOps(3, `[[5,"b"]]`, ""), "invalid poll-skip"},
		{"two fetches in a transaction", sent + `1 invoke txn [["poll",1,0],["poll",1,0]]; 1 ok txn [["poll",1,` + both + `],["poll",1,` + both + `]];`, "valid"},
		{"an abort", sent + `1 invoke txn [["poll",1,0],["send",1,"c"],["abort"]]; 1 fail txn [["poll",1,0],["send",1,"c"],["abort"]];` +
			fetchOps(0, `[[3,"a"],[5,"b"],[6,"c"]]`, ""), "invalid G1a"},
		{"final fetches in two parts", sent + fetchOps(0, `[[3,"a"]]`, atN1) + fetchOps(4, `[]`, atN1) + fetchOps(4, `[[5,"b"]]`, atN1), "valid"},
		{"final fetches that miss the end", all + fetchOps(0, `[[3,"a"]]`, atN1) + fetchOps(4, `[]`, atN1), "unknown"},
		{"final fetches that miss the start", all + fetchOps(4, `[[5,"b"]]`, atN1), "vacuous"},
		{"an empty final fetch proves no loss", sent + fetchOps(0, `[[3,"a"]]`, "") + fetchOps(0, `[]`, atN1), "unknown (unseen)"},
		{"final fetches that miss a key", all + `0 ok send [["send",2,[0,"a"]]]; 2 ok poll [["poll",{"2":[[0,"a"]]}]];` + fetchOps(0, both, atN1), "vacuous"},
		{"a node that lags", sent + fetchOps(0, both, atN1) + fetchOps(0, `[]`, atN2), "unknown"},
		{"a node that fails", sent + fetchOps(0, both, atN1) + failure("timeout"), "unknown"},
		{"a follower", sent + fetchOps(0, both, atN1) + failure("not-leader"), "valid"},
		{"only a follower", all + failure("not-leader"), "unknown"},
		{"a final send after a lost end", sent + `2 ok send [["send",1,[4,"z"]]] "final":true;` + fetchOps(0, `[[3,"a"],[4,"z"]]`, atN1), "invalid nonmonotonic-send (int-send-skip) (unseen)"},
		{"a torn transaction of unknown outcome", inDoubt + proof + sent + fetchOps(0, both, atN1), "invalid lost-write"},
		{"its commit may follow the other sends", inDoubt + sent + proof + fetchOps(0, both, atN1), "unknown (unseen)"},
		{"no final fetch looks for it", inDoubt + proof + all, "valid (unseen)"},
		{"no invocation", sent + `1 ok poll [["poll",1,[]]];`, "unknown"},
		{"another key", sent + `1 invoke poll [["poll",2,0]]; 1 ok poll [["poll",1,[]]];`, "unknown"},
		{"no result", sent + `1 invoke poll [["poll",1,0]]; 1 ok poll [];`, "unknown"},
		{"the offset as a result", sent + fetchOps(0, `0`, ""), "unknown"},
		{"no offset", sent + `1 invoke poll [["poll",1,null]];`, "unknown"},
	} {
		if r := New(Options{}).Check(t.Context(), parse(t, strings.TrimSuffix(test.ops, ";"))); summary(r) != test.want {
			t.Errorf("%s: %s, want %s: %s %v", test.name, summary(r), test.want, r.Why, sentences(r))
		}
	}
}

// A fetch is right if it returns the first messages of the log from its offset on.
func TestFetchesAgreeWithDefinition(t *testing.T) {
	seen := map[bool]int{}
	for seed := range uint64(3000) {
		r := rand.New(rand.NewPCG(seed, 0))
		pairs := func(offsets []int) string {
			var all []string
			for _, o := range offsets {
				all = append(all, fmt.Sprintf(`[%d,"m%[1]d"]`, o))
			}
			return "[" + strings.Join(all, ",") + "]"
		}
		var log []int
		ops, right := "", true
		for offset := r.IntN(3); offset < 10; offset += 1 + r.IntN(2) {
			log, ops = append(log, offset), ops+fmt.Sprintf(`0 ok send [["send",1,[%d,"m%[1]d"]]];`, offset)
		}
		ops += fetchOps(0, pairs(log), "")
		for range 1 + r.IntN(3) {
			from := r.IntN(11)
			due := slices.DeleteFunc(slices.Clone(log), func(o int) bool { return o < from })
			got := slices.Clone(due[:r.IntN(len(due)+1)])
			if r.IntN(3) == 0 {
				at := r.IntN(len(got) + 1)
				got = slices.Replace(got, at, min(len(got), at+r.IntN(2)), pick(r, log...))
			}
			right = right && len(got) <= len(due) && slices.Equal(got, due[:len(got)])
			ops += fetchOps(from, pairs(got), "")
		}
		result := New(Options{}).Check(t.Context(), parse(t, strings.TrimSuffix(ops, ";")))
		if seen[right]++; (summary(result) == "valid") != right {
			t.Fatalf("seed %d: %s for %s", seed, summary(result), ops)
		}
		for _, a := range result.Anomalies {
			var lines []byte
			for i, op := range a.Excerpt {
				op.Index = i
				lines = append(histories.AppendJSON(lines, op), '\n')
			}
			if alone := New(Options{}).Check(t.Context(), checkertest.ReadJSON(t, string(lines))); counts(alone)[a.Kind] == 0 {
				t.Fatalf("seed %d: the excerpt of %s is %s: %s\n%s", seed, a.Kind, summary(alone), alone.Why, lines)
			}
		}
	}
	if seen[true] < 500 || seen[false] < 500 {
		t.Errorf("right and wrong histories: %v", seen)
	}
}
