package health

import (
	"fmt"
	"strings"
	"testing"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
)

// Nodes have an excuse once their machine was overloaded for a third of the run.
func TestLate(t *testing.T) {
	for _, test := range []struct {
		name           string
		ready, seconds int // of each of three records, in a run of 60 seconds
		wait           int // in ms
		want           string
	}{
		{"busy, as machines are", 7, 20, 11, ""},
		{"overloaded for a moment", 50, 5, 0, ""},
		{"overloaded", 50, 20, 30, "the machine was overloaded for 1m0s of 1m0s: 50 runnable threads on 2 CPUs"},
		{"under a quota", 1, 20, 30, "the machine was overloaded for 1m0s of 1m0s: threads waited 30ms for a processor on average, as under a CPU quota"},
		{"not known", 0, 0, 0, ""},
	} {
		var b strings.Builder
		for i := range 3 {
			fmt.Fprintf(&b, `{"time":%d,"process":"world","type":"info","f":"load","value":{"ready":%d,"processors":2,"for":%d,"wait":%d}}`+"\n",
				(i+1)*20_000_000_000, test.ready, test.seconds*1_000_000_000, test.wait*1_000_000)
		}
		h, _, err := store.Read(strings.NewReader(b.String()), "test.jsonl", histories.ReadOptions{})
		if err != nil {
			t.Fatal(err)
		}
		if got := Late(h); got != test.want {
			t.Errorf("%s: %q, want %q", test.name, got, test.want)
		}
	}
	if got := Late(histories.History{}); got != "" {
		t.Errorf("of an empty history: %q", got)
	}
}
