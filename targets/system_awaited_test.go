package targets

import (
	"testing"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
)

func registerEvent(typ histories.Type, f, key, value string) gen.Op {
	return gen.Op{Type: typ, F: f, Key: []byte(key), Value: []byte(value)}
}

func TestReadsAwaitAWriteThatOnlyAWatchHasShown(t *testing.T) {
	event := registerEvent
	writes := []gen.Op{
		event(histories.Invoke, "write", `"k0"`, "1"), event(histories.OK, "write", `"k0"`, "10"),
		event(histories.Invoke, "write", `"k0"`, "2"), event(histories.Info, "write", `"k0"`, ""),
	}
	r := rereads{converges: true, revisions: true}
	unseen := r.summarize(awaited{}, writes)
	older, newer := event(histories.OK, "read", `"k0"`, "1"), event(histories.OK, "read", `"k0"`, "2")
	if unseen.lacks(older) || unseen.lacks(newer) {
		t.Error("a write of unknown outcome may or may not have taken effect")
	}
	for _, watch := range []gen.Op{
		event(histories.OK, "watch", `"k0"`, `[{"revision":10,"value":1},{"revision":11,"value":2},{"progress":12}]`),
		event(histories.OK, "watch", "", `[{"key":"k0","revision":11,"value":2}]`),
	} {
		if a := r.summarize(unseen, []gen.Op{watch}); !a.lacks(older) || a.lacks(newer) {
			t.Errorf("after the changes %s, the older value lags: %t; the newer one: %t", watch.Value, a.lacks(older), a.lacks(newer))
		}
	}
}

// The checker knows that such a value is old, so a read that is not repeated would leave the run without a verdict.
func TestReadsAwaitTheSuccessorOfAWriteThatTimedOutAfterAWatchShowedIt(t *testing.T) {
	event := registerEvent
	for f, value := range map[string]string{"write": "2", "delete": "null"} {
		watch := event(histories.OK, "watch", `"k0"`, `[{"revision":11,"value":`+value+`}]`)
		watch.Process = 1
		a := rereads{converges: true, revisions: true}.summarize(awaited{}, []gen.Op{
			event(histories.Invoke, f, `"k0"`, value), watch, event(histories.Info, f, `"k0"`, ""),
			event(histories.Invoke, "write", `"k0"`, "3"), event(histories.OK, "write", `"k0"`, "12"),
		})
		if !a.lacks(event(histories.OK, "read", `"k0"`, value)) {
			t.Errorf("a read may return the effect of the %s", f)
		}
	}
}
