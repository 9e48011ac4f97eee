package targets

import (
	"encoding/json"
	"testing"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/histories/meaning"
)

// The waits of the final phase must know an insert and a read by their declaration.
func TestFinalReadsAwaitDeclaredInserts(t *testing.T) {
	ops := []meaning.Operation{{Name: "chore-start", Inserts: true}, {Name: "chore-list", Reads: true}}
	t.Cleanup(kinds.AddForTest("chores", kinds.Checker{Operations: meaning.Set{Ops: ops}}))
	insert := gen.Op{Type: histories.Invoke, F: "chore-start", Key: json.RawMessage(`"k0"`), Value: json.RawMessage(`7`)}
	done := insert
	done.Type = histories.OK
	a := rereads{}.summarize(awaited{}, []gen.Op{insert, done})
	for list, want := range map[string]bool{`[3]`: true, `[3,7]`: false} {
		read := gen.Op{Type: histories.OK, F: "chore-list", Key: insert.Key, Value: json.RawMessage(list)}
		has := map[keyValue]bool{}
		eachValue(read, func(v keyValue) { has[v] = true })
		if ofLoad, ofLastWrites := a.lacks(read), lacks(done, has, nil); ofLoad != want || ofLastWrites != want {
			t.Errorf("%s lacks the insert of the load: %v, and the last write: %v; want %v", list, ofLoad, ofLastWrites, want)
		}
	}
}
