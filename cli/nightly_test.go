package cli

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/targets/all"
)

// TestNightlyCoversAllTargets runs the step from which the nightly workflow takes its jobs.
func TestNightlyCoversAllTargets(t *testing.T) {
	if _, err := exec.LookPath("jq"); err != nil {
		t.Skip("the workflow needs jq")
	}
	listing := do(t, "targets", "--json")
	type hunt struct{ Target, Flags string }
	var want []hunt
	var listed []struct {
		Name           string
		Configurations []string
	}
	if err := json.Unmarshal([]byte(listing.Stdout), &listed); err != nil {
		t.Fatal(err)
	}
	for _, target := range listed {
		for _, flags := range target.Configurations {
			want = append(want, hunt{target.Name, flags})
		}
	}

	// The step's torture repeats this listing, which saves a build.
	dir := filepath.Dir(clitest.Write(t, "listing", listing.Stdout))
	if err := os.WriteFile(filepath.Join(dir, "torture"), []byte(`[ "$*" = 'targets --json' ] && cat listing`), 0o644); err != nil {
		t.Fatal(err)
	}
	jobs := workflows(t)["../.github/workflows/nightly.yml"].Jobs
	for _, step := range jobs["targets"].Steps {
		if !strings.Contains(step.Run, "GITHUB_OUTPUT") {
			continue
		}
		cmd := exec.Command("sh", "-ec", strings.ReplaceAll(step.Run, "./torture", "sh torture"))
		cmd.Dir, cmd.Env = dir, append(os.Environ(), "GITHUB_OUTPUT=outputs")
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
	}
	// matrixOf decodes the output that a job's matrix names.
	matrixOf := func(job, variable string, into any) {
		expression, _ := jobs[job].Strategy.Matrix[variable].(string)
		for line := range strings.Lines(clitest.Read(t, dir, "outputs")) {
			name, value, _ := strings.Cut(line, "=")
			if !strings.Contains(expression, "needs.targets.outputs."+name) {
				continue
			}
			if err := json.Unmarshal([]byte(value), into); err != nil {
				t.Fatalf("output %s: %v", name, err)
			}
		}
	}
	for _, job := range []string{"hunt", "merge"} {
		var got []hunt
		matrixOf(job, "hunt", &got)
		if len(got) == 0 || !slices.Equal(got, want) {
			t.Errorf("the job %s has the hunts %q, want %q", job, got, want)
		}
	}
	merges := false
	for _, step := range jobs["merge"].Steps {
		merges = merges || strings.Contains(step.Run, "torture merge")
	}
	if !merges {
		t.Error("the job merge does not merge the shards")
	}
	var names []string
	matrixOf("containers", "target", &names)
	if !slices.Equal(names, all.Targets().Names()) {
		t.Errorf("the job containers has the targets %q, want all", names)
	}
}
