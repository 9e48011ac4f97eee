package external

import (
	"testing"

	"github.com/torture-harness/torture/histories"
)

func TestAnUnreadableKeyIsNamed(t *testing.T) {
	var w world
	w.answered.Store("n1", true)
	for want, op := range map[string]histories.Op{
		"answers no read": {Node: "n2", F: "read", Key: []byte(`"k17"`)},
		"has answered other requests, but not the read of the key k17": {Node: "n1", F: "read", Key: []byte(`"k17"`)},
		`has answered other requests, but not the txn [["r",17,null]]`: {Node: "n1", F: "txn", Value: []byte(`[["r",17,null]]`)},
	} {
		if got := w.failsAt(op); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}
