package cli

import (
	"bytes"
	"strings"
	"testing"

	"github.com/torture-harness/torture/targets"
	"github.com/torture-harness/torture/targets/causal"
)

// A target keeps a flag whose name explore uses too. Otherwise no command of its program would start.
func TestExploreYieldsFlagNames(t *testing.T) {
	mine := causal.Target
	mine.Flags = []targets.Flag{targets.Int("ops", "a flag of the target", 5, 0, 100)}
	var out bytes.Buffer
	args := strings.Fields("explore causal --ops 50 --explore-ops 1 --faults 0")
	code := (&app{stdout: &out, stderr: &out, args: args, targets: targets.Catalogue{mine}}).execute()
	if want := "exploring causal with --ops 50: 3 nodes, 1 operation, 0 crashes"; code != exitValid || !strings.Contains(out.String(), want) {
		t.Errorf("exit %d with\n%s\nwant 0 with %q", code, &out, want)
	}
}
