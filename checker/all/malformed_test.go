package all

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
)

// What a checker cannot read is an error that names the op, and no verdict.
func TestMalformedOpsAreNamed(t *testing.T) {
	for _, test := range []struct{ checker, opts, calls, want string }{
		{"linearizable", `{}`, "0 write 1; 0 cas 7", "op 1 (cas)"},
		{"linearizable", `{}`, "0 write 1; 0 cas [7]", "op 1 (cas)"},
		{"linearizable", `{}`, "0 write 1; 0 cas [7,8,9]", "op 1 (cas)"},
		{"linearizable", `{}`, "0 write 1; 0 push 1", "op 1: f"},
		{"linearizable", `{"model":"queue"}`, "0 enqueue 1; 0 push 1", "op 1 (queue)"},
		{"linearizable", `{"model":"counter"}`, "0 add 1; 0 read 1.5", "op 1 (read)"},
		{"linearizable", `{"model":"counter"}`, "0 add 1; 0 add null", "op 1 (add)"},
		{"linearizable", `{"model":"counter"}`, `0 add 1; 0 add? "7"`, "op 1 (add)"},
		{"linearizable", `{"model":"multi-register"}`, `0 txn [["w",1,5]]; 0 write [["w",1,5]]`, "op 1 (write)"},
		{"linearizable", `{"model":"multi-register"}`, `0 txn [["w",1,5]]; 0 txn [["x",1,5]]`, "op 1 (txn)"},
		{"append", `{}`, `0 txn [["append",1,1]]; 0 append 1`, "op 1: f"},
		{"append", `{}`, `0 txn [["append",1,1]]; 0 txn 1`, "op 1 (txn)"},
		{"append", `{}`, `0 txn [["append",1,1]]; 0 txn [1]`, "op 1 (txn)"},
		{"append", `{}`, `0 txn [["append",1,1]]; 0 txn [["r"]]`, "op 1 (txn)"},
		{"append", `{}`, `0 txn [["append",1,1]]; 0 txn [["r",1,[],1]]`, "op 1 (txn)"},
		{"append", `{}`, `0 txn [["append",1,1]]; 0 txn [["w",1,1]]`, "op 1 (txn)"},
		{"append", `{}`, `0 txn [["append",1,1]]; 0 txn [["r",1,7]]`, "op 1 (txn)"},
		{"append", `{}`, `0 txn [["append",1,1]]; 0 txn [["append",1,1]]`, "op 1 appends"},
		{"bank", `{}`, `0 read {"a":1}; 0 read 7`, "op 1 (read)"},
		{"bank", `{}`, `0 read {"a":1}; 0 read {"a":"x"}`, "op 1 (read)"},
		{"bank", `{}`, `0 read {"a":1}; 0 write 1`, "op 1: f"},
		{"set", `{}`, "0 add 1; 0 read 7", "op 1 (read)"},
		{"broadcast", `{}`, "0 broadcast 1; 0 read 7", "op 1 (read)"},
		{"broadcast", `{}`, "0 broadcast 1; 1 broadcast 1", "op 1 broadcasts"},
		{"idempotency", `{}`, `0 ledger []; 0 transfer 7`, "op 1 (transfer by 0)"},
		{"idempotency", `{}`, `0 ledger []; 0 ledger 7`, "op 1 (ledger by 0)"},
		{"idempotency", `{}`, `0 ledger []; 0 ledger [{}]`, "op 1 (ledger by 0)"},
		{"idempotency", `{}`, `0 ledger []; 0 balances {"a":"x"}`, "op 1 (balances by 0)"},
		{"versioned-register", `{}`, "0 write [1,1]; 0 read 7", "op 1 (read)"},
		{"versioned-register", `{}`, "0 write [1,1]; 0 read [7]", "op 1 (read)"},
		{"versioned-register", `{}`, `0 write [1,1]; 0 read [7,"x"]`, "op 1 (read)"},
		{"versioned-register", `{}`, "0 write [1,1]; 0 read [7,1,1]", "op 1 (read)"},
	} {
		var opts map[string]json.RawMessage
		if err := json.Unmarshal([]byte(test.opts), &opts); err != nil {
			t.Fatal(err)
		}
		c, err := Checkers().ByName(test.checker, opts)
		if err != nil {
			t.Fatal(err)
		}
		if r := c.Check(t.Context(), checkertest.Compactly(t, test.calls)); r.Verdict != checker.Unknown || !strings.Contains(r.Why, test.want) {
			t.Errorf("%s, %s: %v %q, want %q", test.checker, test.calls, r.Verdict, r.Why, test.want)
		}
	}
	for _, test := range []struct{ checker, f, value string }{
		{"broadcast", "bcast", `{}`}, {"broadcast", "deliver", `{"id":null}`}, {"broadcast", "deliver", `7`},
		{"primary-replica", "append", `{"op":"a"}`}, {"primary-replica", "append", `{"idx":1}`}, {"primary-replica", "apply", `{"idx":"1","op":"a"}`},
		{"primary-replica", "truncate", `{}`}, {"primary-replica", "final-log", `{}`}, {"primary-replica", "final-log", `{"ops":3}`},
		{"atomic-commit", "begin", `{}`}, {"atomic-commit", "begin", `{"tx":"t"}`}, {"atomic-commit", "begin", `{"tx":"t","participants":["world"]}`}, {"atomic-commit", "locked", `{"tx":"t"}`}, {"atomic-commit", "wait", `{"tx":"t"}`},
		{"atomic-commit", "vote", `{"tx":"t","vote":"perhaps"}`}, {"atomic-commit", "decide", `{"tx":"t"}`}, {"atomic-commit", "apply", `7`},
		{"chain", "chain", `{"epoch":1}`}, {"chain", "chain", `{"epoch":"x","chain":[]}`}, {"chain", "chain", `{"epoch":1,"chain":["n1","n1"]}`}, {"chain", "chain", `{"epoch":1,"chain":["world"]}`},
		{"chain", "append", `{"seq":1,"op":"a"}`}, {"chain", "append", `{"epoch":1,"seq":0,"op":"a"}`}, {"chain", "append", `{"epoch":1,"seq":1}`}, {"chain", "snapshot", `{"epoch":1}`}, {"chain", "answer", `7`},
		{"gossip", "update", `{"f":"write"}`}, {"gossip", "update", `{"dot":["n1",0]}`}, {"gossip", "update", `{"dot":["n1",1],"ctx":7}`}, {"gossip", "state", `{}`}, {"gossip", "state", `{"live":[],"covered":7}`},
		{"gossip", "final-state", `{"live":[["n1"]]}`}, {"gossip", "collected", `{}`}, {"gossip", "tombstone", `{"dots":7}`},
		{"raft", "append", `{"term":1,"op":"a"}`}, {"raft", "append", `{"idx":1,"op":"a"}`}, {"raft", "append", `{"idx":0,"term":1}`}, {"raft", "apply", `{"idx":0}`},
		{"raft", "commit", `{"idx":-1}`}, {"raft", "vote", `{"for":"n1"}`}, {"raft", "leader", `{"term":"x"}`}, {"raft", "snapshot", `{}`}, {"raft", "truncate", `7`},
		{"breaker", "call", `{"id":1}`}, {"breaker", "call", `{"decision":"admit"}`}, {"breaker", "state", `{"from":"CLOSED"}`}, {"breaker", "hit", `{}`}, {"breaker", "result", `{"id":1,"at":"x"}`},
		{"retry", "attempt", `{}`}, {"retry", "attempt", `{"call":"a","at":"x"}`}, {"retry", "attempt-end", `{"call":"a"}`}, {"retry", "attempt-end", `{"call":"a","result":"ok"}`},
		{"idempotency", "effect", `{}`}, {"idempotency", "execute", `7`}, {"idempotency", "expire", `{"key":"a","age":"x"}`},
		{"retry", "give-up", `{"call":"a"}`}, {"retry", "success", `{"call":"a"}`}, {"retry", "effect", `{"value":1}`},
	} {
		c, err := Checkers().ByName(test.checker, nil)
		if err != nil {
			t.Fatal(err)
		}
		h := checkertest.History(t, []histories.Op{{Process: histories.Named("n1"), Type: histories.Info, F: test.f, Value: checkertest.Raw("%s", test.value)}})
		if r := c.Check(t.Context(), h); r.Verdict != checker.Unknown || !strings.Contains(r.Why, fmt.Sprintf("op 0 (%s by n1)", test.f)) {
			t.Errorf("%s, %s %s: %v %q", test.checker, test.f, test.value, r.Verdict, r.Why)
		}
	}
}
