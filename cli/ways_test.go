package cli

import (
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/results/filecheck"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets"
)

var waysSeeds = flag.Int("ways.seeds", 1, "seeds of each run in TestOneAnswerOfARun")

// A run has one verdict, also if its directory is checked again. Its history as a file, converted or
// classified, has one answer too, and says that it is not the verdict of the run.
func TestOneAnswerOfARun(t *testing.T) {
	short.Skip(t, "repeated checks of whole runs")
	for _, test := range []struct{ run, model string }{
		{"raft --nemesis none", "linearizable"},
		{"raft --workload append --nemesis none", "strict-serializable"},
		{"primary --reads replica --model sequential --nemesis partition", "sequential"},
		{"gossip --model causal --nemesis none", "causal"},
		{"2pc --bug forget-prepared --nemesis kill", ""},
		{"total --nemesis none", ""},
	} {
		for seed := 1; seed <= *waysSeeds; seed++ {
			runs, out := t.TempDir(), t.TempDir()
			ran := do(t, append(strings.Fields(fmt.Sprintf("run %s --world sim --time-limit 2s --seed %d --store", test.run, seed)), runs)...)
			dir := clitest.OnlyRun(t, runs)
			do(t, "check", dir).Want(t, ran.Code)
			check := func(args ...string) clitest.Result {
				if test.model != "" {
					args = append(args, "--model", test.model)
				}
				return do(t, append([]string{"check", "--json", "--store", out}, args...)...)
			}
			asFile := check(filepath.Join(dir, "history.jsonl"))
			t.Logf("%s: the run exits with %d, its history with %d", test.run, ran.Code, asFile.Code)
			if ran.Code == 0 && asFile.Code != 0 || asFile.Code == 1 && ran.Code != 1 {
				t.Errorf("%s, seed %d: the file is worse than the run:\n%s%s", test.run, seed, ran, asFile)
			}
			says := []string{filecheck.RestOfRun}
			if asFile.Code != ran.Code {
				says = append(says, "the run's own verdict, which is "+strings.Fields(ran.Stdout)[0])
			}
			asFile.Want(t, asFile.Code, says...)
			if test.model != "" {
				check(dir, "--classify").Want(t, asFile.Code, says...)
			}
			for _, name := range []string{"h.edn", "h.json", "h.jsonl"} {
				file := filepath.Join(out, name)
				if d := do(t, "convert", dir, file); strings.Contains(d.Stderr, "may be valid") != (ran.Code != 0) {
					t.Errorf("%s, seed %d: the run exits with %d, and convert says %q", test.run, seed, ran.Code, d.Stderr)
				}
				check(file).Want(t, asFile.Code, filecheck.RestOfRun)
				if test.model != "" {
					check(file, "--classify").Want(t, asFile.Code, filecheck.RestOfRun)
				}
			}
		}
	}
}

// The history of each workload of real systems is asked the question of its run: in the run's
// directory, as a copy, converted and classified. No prefix of a valid one is invalid.
func TestOneAnswerOfEachWorkload(t *testing.T) {
	short.Skip(t, "repeated checks of whole runs")
	folder := clitest.ReleasedRuns(t, "d8e3c38")
	for _, revision := range []string{"602fde86", "102eb9db"} {
		if err := os.CopyFS(folder, os.DirFS(filepath.Join("testdata", revision))); err != nil {
			t.Fatal(err)
		}
	}
	// These runs exist only while some workload is newer than the last release.
	if err := os.CopyFS(folder, os.DirFS("testdata/unreleased")); err != nil && !errors.Is(err, fs.ErrNotExist) {
		t.Fatal(err)
	}
	runs, err := store.List(folder)
	if err != nil {
		t.Fatal(err)
	}
	covered := map[string]bool{}
	for _, r := range runs {
		if m := r.Manifest; (m.System || m.Model != "") && m.Workload != realsystem.OwnWorkload { // only its program can judge a generator's history
			covered[m.Workload] = covered[m.Workload] || m.System
			t.Run(r.Name, func(t *testing.T) { testWaysOf(t, string(r.Dir), m.Model) })
		}
	}
	for _, w := range targets.OfSystem(system.System{}).Workloads {
		if !covered[w.Name] {
			t.Errorf("the workload %s has no stored run: add one to testdata/unreleased, and its Files to internal/targets/workload/traits_table.go", w.Name)
		}
	}
}

// testWaysOf compares the verdict of the run in dir, which has this model, with those of its history.
func testWaysOf(t *testing.T, dir, model string) {
	out := t.TempDir()
	check := func(args ...string) clitest.Result {
		return do(t, append([]string{"check", "--json", "--store", out}, args...)...)
	}
	withModel := func(args ...string) clitest.Result {
		if model != "" {
			args = append(args, "--model", model)
		}
		return check(args...)
	}
	ran, file := check(dir), filepath.Join(dir, "history.jsonl.zst")
	inPlace := check(file)
	inPlace.Want(t, ran.Code, "as in the run's workload")
	ofRun := clitest.Decode[conduct.Outcome](t, ran).Result.Checked
	for _, rule := range clitest.Decode[filecheck.Result](t, inPlace).Checked {
		if !slices.ContainsFunc(ofRun, func(own string) bool { return strings.HasPrefix(own, rule) }) {
			t.Errorf("the file is checked for %q, but the run for %q", rule, ofRun)
		}
	}

	create := func(name, content string) string {
		if err := store.Dir(out).SaveFile(name, []byte(content)); err != nil {
			t.Fatal(err)
		}
		return filepath.Join(out, name)
	}
	copies := []string{create("copy.jsonl.zst", clitest.Read(t, file)), filepath.Join(out, "h.edn"), filepath.Join(out, "h.jsonl")}
	for _, converted := range copies[1:] {
		do(t, "convert", dir, converted).Want(t, exitValid)
	}
	for _, path := range copies {
		withModel(path).Want(t, ran.Code)
		if guessed := check(path); guessed.Code != ran.Code {
			guessed.Want(t, guessed.Code, "the run's own guarantee, which may be")
		}
	}
	for _, path := range []string{dir, file, copies[1]} {
		if d := withModel(path, "--classify"); !strings.Contains(d.Stderr, "no order of models") {
			d.Want(t, ran.Code)
		}
	}

	if ran.Code != exitValid {
		return
	}
	lines := strings.SplitAfter(clitest.Read(t, copies[2]), "\n")
	for _, percent := range []int{25, 50, 75, 98} {
		prefix := create("prefix.jsonl", strings.Join(lines[:len(lines)*percent/100], ""))
		withModel(prefix).Want(t, exitUnknown, "the history is incomplete")
	}
}
