package cluster

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker/health"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/blackbox/runlog"
	"github.com/torture-harness/torture/system"
)

// Reports pair records and lines by their order, so both must find the same lines.
func TestFatalLinesSurviveRestartsAndACut(t *testing.T) {
	const pattern = `^panic: \w+\S*$`
	nodes := []system.Node{{Name: "n1", FatalLogs: []string{pattern}}, {Name: "n2", FatalLogs: []string{"noise"}}}
	cl, err := New(Config{Dir: t.TempDir(), Nodes: []string{"n1", "n2"}, Foreign: &Foreign{System: system.System{Nodes: nodes}}}, faultless{})
	if err != nil {
		t.Fatal(err)
	}
	noise := strings.Repeat("noise"+strings.Repeat(".", 4000)+"\n", runlog.Limit/4000/2)
	for _, output := range []string{"panic: first\r\nno panic: here\n" + noise + "pan", "ic: middle\n" + noise + noise, "panic: last\x1b[0m\n"} {
		log, err := cl.Members[0].Guest.openLog()
		if err == nil {
			_, err = log.Write([]byte(output))
		}
		if err != nil || log.Close() != nil {
			t.Fatal(err)
		}
	}
	text, err := os.ReadFile(store.Dir(cl.Config.Dir).NodePath("n1", store.NodeLogName))
	if err != nil || !strings.Contains(string(text), "torture kept the 1 lines") {
		t.Fatalf("the log was not cut around a fatal line: %v", err)
	}
	found, matched, _ := health.MatchLogs("n1", strings.NewReader(string(text)), []*regexp.Regexp{regexp.MustCompile(pattern)})
	if matched != 3 {
		t.Fatalf("%d lines match: %v", matched, found)
	}
	for i, want := range []string{"panic: first", "panic: middle", "panic: last"} {
		if op, _ := cl.Out.Take(); string(op.Value) != `"`+want+`"` || !strings.HasSuffix(found[i].Why, want) {
			t.Errorf("record %s, anomaly %q: want %s", op.Value, found[i].Why, want)
		}
	}
}
