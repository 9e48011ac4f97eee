package targets

import (
	"encoding/json"
	"maps"
	"testing"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
)

// A client in Go may complete an enqueue with nothing, or with the id of a message.
func TestEnqueueAcknowledgesTheInvokedElement(t *testing.T) {
	var invocations, completions []gen.Op
	for i, done := range []gen.Op{{Type: histories.OK}, {Type: histories.OK, Value: json.RawMessage(`2`)}, {Type: histories.Info}, {Type: histories.Fail}} {
		done.Process, done.F = histories.Process(i), "enqueue"
		invocations = append(invocations, gen.Op{Type: histories.Invoke, Process: done.Process, F: done.F, Value: histories.Encode(i)})
		completions = append(completions, done)
	}
	q := queued{}.after(invocations).after(completions)
	if want := map[string]bool{"0": true, "1": true, "2": false}; !maps.Equal(q.elements, want) || len(q.sending) > 0 {
		t.Errorf("got %v, want the elements %v", q, want)
	}
}
