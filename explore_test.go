package torture_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture"
	"github.com/torture-harness/torture/targets/primary"
	"github.com/torture-harness/torture/targets/total"
)

// A witness notes what a test reports, instead of failing.
type witness struct {
	testing.TB
	failed bool
	text   string
}

func (w *witness) Log(args ...any)                   { w.text += fmt.Sprint(args...) }
func (w *witness) Error(args ...any)                 { w.failed = true; w.Log(args...) }
func (w *witness) Errorf(format string, args ...any) { w.Error(fmt.Sprintf(format, args...)) }

func TestExplore(t *testing.T) {
	for _, c := range []struct {
		o     torture.ExploreOptions
		fails bool
		want  string
	}{
		{torture.ExploreOptions{Ops: 1, Faults: torture.None, Exhaustive: true}, false, "total is VALID: .* 3 nodes, 1 operation, 0 crashes"},
		{torture.ExploreOptions{Nodes: 2, Ops: 1, Aim: "sequencer"}, false, "1 operation, 1 crash of sequencer"},
		{torture.ExploreOptions{Ops: torture.None}, true, "total is VACUOUS: .* the bounds allow no operation"},
		{torture.ExploreOptions{Ops: 9, Depth: 100, For: 50 * time.Millisecond}, true, "(?s)the time is up.*shallower than the test asks for"},
		{torture.ExploreOptions{Ops: 9, For: time.Nanosecond}, true, "(?s)the time is up.*shallower than the test asks for"},
		{torture.ExploreOptions{Depth: 1}, false, "total is UNKNOWN: no violation so far"},
		{torture.ExploreOptions{Depth: 1, Exhaustive: true}, true, "total is UNKNOWN: no violation so far"},
		{torture.ExploreOptions{Bug: "local-first"}, true, `(?s)INVALID.*2\.  a client asks n2.*total-order: .*run: `},
		{torture.ExploreOptions{Bug: "none such"}, true, `no bug "none such"`},
		{torture.ExploreOptions{Ops: -2}, true, "ops -2: want 0 to 9"},
	} {
		w := &witness{TB: t}
		c.o.Store = t.TempDir()
		torture.Explore(w, total.Target, c.o)
		if w.failed != c.fails || !regexp.MustCompile(c.want).MatchString(w.text) {
			t.Errorf("%+v: failed is %v, with\n%s\nwant %v, with %s", c.o, w.failed, w.text, c.fails, c.want)
		}
	}
}

// The run of a violation is kept where the message says.
func TestExploreKeepsRun(t *testing.T) {
	w, store := &witness{TB: t}, t.TempDir()
	torture.Explore(w, primary.Target, torture.ExploreOptions{Forbidden: []string{"stale-read"}, Store: store})
	_, dir, _ := strings.Cut(w.text, "\nrun: ")
	result, err := os.ReadFile(filepath.Join(dir, "result.json"))
	if filepath.Dir(dir) != store || err != nil || !strings.Contains(string(result), `"stale-read"`) {
		t.Errorf("got %v after\n%s", err, w.text)
	}
}
