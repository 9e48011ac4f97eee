package cli

import (
	"encoding/json"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/internal/hunt"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/targets"
	"github.com/torture-harness/torture/targets/all"
	"github.com/torture-harness/torture/targets/total"
)

// The workload sets the number of operations below which a run is vacuous, and
// targets show prints it.
func TestMinOps(t *testing.T) {
	args := []string{"run", "total", "--world", "sim", "--seed", "1", "--nemesis", "none", "--time-limit", "500ms", "--store", t.TempDir()}
	do(t, args...).Want(t, exitVacuous, "needs 100")
	do(t, "targets", "show", "total").Want(t, exitValid, "vacuous below 100 operations, in containers 20", "So many operations must succeed in the whole run")
	sound := total.Target
	t.Cleanup(func() { total.Target = sound })
	total.Target.Workloads = slices.Clone(sound.Workloads)
	total.Target.Workloads[0].MinOps = targets.MinOps{Sim: 7, Containers: 3}
	do(t, args...).Want(t, exitValid, "VALID")
	do(t, "targets", "show", "total").Want(t, exitValid, "vacuous below 7 operations, in containers 3")
}

// The terminal, result.json and the report say what was checked, and what was not.
func TestResultsTellWhatWasChecked(t *testing.T) {
	short.Skip(t, "repeated checks of whole runs")
	for _, target := range all.Targets() {
		for _, w := range target.WorkloadNames() {
			store := t.TempDir()
			d := do(t, "run", target.Name, "--workload", w, "--world", "sim", "--seed", "1", "--nemesis", "none", "--time-limit", "5s", "--store", store)
			d.Want(t, exitValid, "\nchecked:\n  ")
			dir := clitest.OnlyRun(t, store)
			var kept struct {
				Version int
				Result  checker.Result
			}
			if err := json.Unmarshal([]byte(clitest.Read(t, dir, "result.json")), &kept); err != nil {
				t.Fatal(err)
			}
			r, page := kept.Result, clitest.Read(t, dir, "report.html")
			if kept.Version != 1 || len(r.Checked) < 3 {
				t.Errorf("%s %s: version %d, checked %q", target.Name, w, kept.Version, r.Checked)
			}
			text := strings.Join(strings.Fields(d.Stdout), " ")
			for _, phrase := range slices.Concat(r.Checked, r.Unchecked) {
				if !strings.Contains(text, phrase) || !strings.Contains(page, strings.ReplaceAll(phrase, "'", "&#39;")) {
					t.Errorf("%s %s: %q is not on the terminal, or not in the report:\n%s", target.Name, w, phrase, d.Stdout)
				}
			}
		}
	}
}

// result.json has each anomaly once, with the checker that found it.
func TestAnomaliesOnce(t *testing.T) {
	store := t.TempDir()
	do(t, "run", "total", "--world", "sim", "--seed", "1", "--bug", "local-first", "--nemesis", "delay", "--time-limit", "5s", "--store", store)
	text := clitest.Read(t, clitest.OnlyRun(t, store), "result.json")
	o := clitest.Decode[conduct.Outcome](t, clitest.Result{Stdout: text})
	seen := map[string]bool{}
	for _, a := range o.Result.Anomalies {
		line := string(mustJSON(t, a.Why))
		if n := strings.Count(text, line); n != 1 && !seen[line] {
			t.Errorf("%s stands %d times in result.json", line, n)
		}
		seen[line] = true
		if a.Part == "" {
			t.Errorf("%s: no part", a.Why)
		}
	}
	if len(seen) < 2 {
		t.Errorf("%d anomalies", len(seen))
	}
}

func mustJSON(t *testing.T, v any) []byte {
	t.Helper()
	b, err := json.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// All field names in JSON output are in kebab-case.
func TestJSONCase(t *testing.T) {
	short.Skip(t, "repeated checks of whole runs")
	t.Setenv("DOCKER_HOST", clitest.NoEngine)
	store := t.TempDir()
	run := do(t, "run", "total", "--world", "sim", "--seed", "3", "--bug", "local-first", "--time-limit", "10s", "--nemesis", "kill,delay", "--store", store, "--json")
	dir := clitest.Decode[conduct.Outcome](t, run).Run
	texts := map[string]string{
		"run":          run.Stdout,
		"run.json":     clitest.Read(t, dir, "run.json"),
		"result.json":  clitest.Read(t, dir, "result.json"),
		"list":         do(t, "list", "--store", store, "--json").Stdout,
		"replay":       do(t, "replay", dir, "--store", store, "--json").Stdout,
		"shrink":       do(t, "shrink", dir, "--json").Stdout,
		"hunt":         do(t, "hunt", "total", "--seeds", "2", "--time-limit", "1s", "--store", store, "--json").Stdout,
		"selftest":     do(t, "selftest", "total", "--within", "5", "--json").Stdout,
		"targets":      do(t, "targets", "--json").Stdout,
		"targets show": do(t, "targets", "show", "primary", "--json").Stdout,
		"doctor":       do(t, "doctor", "--json").Stdout,
		"prune":        do(t, "prune", "--keep", "9", "--store", store, "--json").Stdout,
		"check FILE":   do(t, "check", filepath.Join(dir, "history.jsonl"), "--checker", "stats", "--json").Stdout,
	}
	kebab := regexp.MustCompile(`^[a-z0-9.]+([-+][a-z0-9.]+)*(:.*)?$`) // + joins roles: primary+replica
	for name, text := range texts {
		var v any
		if err := json.Unmarshal([]byte(text), &v); err != nil {
			t.Errorf("%s: %v\n%.300s", name, err, text)
		}
		var walk func(path string, v any)
		walk = func(path string, v any) {
			switch v := v.(type) {
			case map[string]any:
				for k, below := range v {
					if !kebab.MatchString(k) {
						t.Errorf("%s: %s/%s", name, path, k)
					}
					walk(path+"/"+k, below)
				}
			case []any:
				for _, below := range v {
					walk(path, below)
				}
			}
		}
		walk("", v)
	}
}

// If stderr is no terminal, a hunt prints its progress from time to time.
func TestHeartbeat(t *testing.T) {
	t.Parallel()
	short.Skip(t, "the progress of long commands")
	d := clitest.Run(t, "hunt", "total", "--nemesis", "none", "--time-limit", "5s", "--seeds", "1000000", "--for", "3s", "--heartbeat", "300ms", "--workers", "1", "--store", t.TempDir())
	beats := regexp.MustCompile(`(?m)^\d+ of 1000000 seeds: \d+ valid, .*, [123]s left$`).FindAllString(d.Stderr, -1)
	if len(beats) < 2 {
		t.Errorf("%d heartbeats:\n%s", len(beats), d)
	}
	d = clitest.Run(t, "hunt", "total", "--nemesis", "none", "--time-limit", "5s", "--seeds", "2", "--heartbeat", "0", "--store", t.TempDir())
	if n := strings.Count(d.Stderr, "\n"); n != 1 {
		t.Errorf("%d lines on stderr, want one:\n%s", n, d)
	}
	if elapsed := progressText(&hunt.Tally{Asked: 10, Seeds: 4, Elapsed: 2 * time.Second}, 0); !strings.Contains(elapsed, "4 of 10 seeds: ") || !strings.HasSuffix(elapsed, ", 3s left") {
		t.Errorf("progress: %s", elapsed)
	}
}
