//go:build unix

package cli

import (
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/cli/internal/help"
	"github.com/torture-harness/torture/cli/internal/output"
)

// Each flag that takes a path is an output, unless this test knows that it replaces no file.
func TestPathFlagsAreOutputsOrHarmless(t *testing.T) {
	harmless := []string{"binary", "compose", "env-file", "known", "schedule", "store"}
	takesPath := regexp.MustCompile(`(?m)^ +(?:-\w, )?--([\w-]+) (?:FILE|DIR|PATH)\b`)
	seen := map[string]bool{}
	var visit func(*cobra.Command)
	visit = func(cmd *cobra.Command) {
		paths := map[string]bool{}
		for _, match := range takesPath.FindAllStringSubmatch(help.PageWithin(help.Width, cmd, "torture"), -1) {
			paths[match[1]] = true
		}
		cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
			writes := f.Value.Type() == "string" && strings.HasPrefix(f.Usage, "write ")
			if (paths[f.Name] || writes) && !slices.Contains(harmless, f.Name) {
				seen[f.Name] = true
				if !output.Defined(f) {
					t.Errorf("%s --%s may destroy a file: define it with package output", cmd.CommandPath(), f.Name)
				}
			}
		})
		for _, sub := range cmd.Commands() {
			visit(sub)
		}
	}
	visit(newRootCommand(testApp([]string{"help"})))
	if !seen["out"] || !seen["report"] {
		t.Errorf("the help shows only the outputs %v", seen)
	}
}

// contents returns the content of each regular file below the working directory.
func contents(t *testing.T) map[string]string {
	all := map[string]string{}
	err := filepath.WalkDir(".", func(path string, e os.DirEntry, err error) error {
		if err == nil && e.Type().IsRegular() {
			all[path] = clitest.Read(t, path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return all
}

func TestOutputsDestroyNothing(t *testing.T) {
	t.Chdir(t.TempDir())
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	do(t, "run", "total", "--world", "sim", "--nemesis", "none", "--time-limit", "1s").Want(t, exitValid)
	must(os.Rename(clitest.OnlyRun(t, "runs"), "runs/one"))
	do(t, "gen", "register", "--ops", "20", "--out", "a.jsonl").Want(t, exitValid)
	do(t, "gen", "register", "--ops", "20", "--anomaly", "stale-read", "--out", "b.jsonl").Want(t, exitValid)
	do(t, "convert", "runs/one", "exported.edn.gz").Want(t, exitValid)
	do(t, "check", "b.jsonl", "--report", "drawn").Want(t, exitInvalid)
	drawing, _ := filepath.Glob("drawn/linear*.html")
	must(os.Mkdir("site", 0o777))
	must(os.Mkdir("notes", 0o777))
	for name, content := range map[string]string{
		"README.md": "# Mine\n", "index.html": "<!doctype html>\n<p>mine", "site/report.html": "<p>mine", "other.xml": `<?xml version="1.0"?>` + "\n<testsuites/>", "known.txt": "",
		"jepsen.edn":                         "{:index 0, :time 1, :type :invoke, :process 0, :f :read, :value nil}\n",
		"recorded.jsonl":                     clitest.Read(t, "runs/one/history.jsonl"),
		"notes/" + filepath.Base(drawing[0]): "<p>mine",
	} {
		clitest.Put(t, name, content)
	}
	must(os.Symlink("a.jsonl", "soft.jsonl"))
	must(os.Link("a.jsonl", "hard.jsonl"))
	must(os.Symlink("runs/one", "latest"))
	must(os.Symlink("runs/one/report.html", "page.html"))
	must(os.Symlink("new.xml", "dangling.md"))

	const input, ofRun, otherKind = "also reads this file", "part of the stored run", "would be lost"
	before := contents(t)
	for line, why := range map[string]string{
		"check a.jsonl --summary ./runs/../a.jsonl":           input,
		"convert a.jsonl a.jsonl":                             input,
		"convert soft.jsonl a.jsonl":                          input,
		"convert a.jsonl hard.jsonl":                          input,
		"hunt total --known known.txt --summary known.txt":    input,
		"check --junit a.jsonl b.jsonl":                       otherKind,
		"check b.jsonl --junit other.xml":                     otherKind,
		"check b.jsonl --report site":                         otherKind,
		"hunt total --seeds 1 --summary README.md":            otherKind,
		"run total --world sim --junit soft.jsonl":            otherKind,
		"explore total --summary README.md":                   otherKind,
		"selftest total --junit README.md":                    otherKind,
		"bench total --markdown README.md":                    otherKind,
		"bench total --html index.html":                       otherKind,
		"matrix total --html index.html":                      otherKind,
		"merge --html index.html":                             otherKind,
		"convert a.jsonl jepsen.edn":                          otherKind,
		"convert a.jsonl recorded.jsonl":                      otherKind,
		"gen bank -o recorded.jsonl":                          otherKind,
		"gen bank -o exported.edn.gz":                         otherKind,
		"convert a.jsonl runs/one/history.jsonl":              ofRun,
		"gen bank --out latest/schedule.jsonl":                ofRun,
		"gen bank --out latest/../one/history.jsonl.zst":      ofRun,
		"merge --html page.html":                              ofRun,
		"merge --html=latest/report.html":                     ofRun,
		"check a.jsonl --report latest":                       ofRun,
		"check latest --classify --report runs/one":           ofRun,
		"check a.jsonl --junit new.xml --summary dangling.md": "Name two files",
		"check a.jsonl --junit r/result.json --report r":      "Name two files",
	} {
		do(t, strings.Fields(line)...).Want(t, exitUsage, why)
		if !maps.Equal(contents(t), before) {
			t.Fatalf("%s has changed files", line)
		}
	}
	do(t, "check", "b.jsonl", "--report", "notes").Want(t, exitUsage, otherKind)
	if got := clitest.Read(t, "notes", filepath.Base(drawing[0])); got != "<p>mine" {
		t.Errorf("a drawing has replaced the user's page: %.40s", got)
	}
}

func TestOutputsReplaceTheirOwnKind(t *testing.T) {
	t.Chdir(t.TempDir())
	do(t, "run", "total", "--world", "sim", "--nemesis", "none", "--time-limit", "1s").Want(t, exitValid)
	dir := clitest.OnlyRun(t, "runs")
	clitest.Put(t, "j.xml", "")
	clitest.Put(t, "s.md.try", "mine")
	for range 2 {
		for _, suffix := range []string{".jsonl", ".edn.zst", ".json.gz"} {
			do(t, "gen", "list-append", "--txns", "30", "--anomaly", "G2-item", "--out", "txns"+suffix).Want(t, exitValid)
			do(t, "gen", "register", "--ops", "20", "--anomaly", "stale-read", "--out", "reads"+suffix).Want(t, exitValid)
			do(t, "gen", "bank", "--ops", "5", "--out", "gone"+suffix).Want(t, exitValid)
			do(t, "convert", "txns.jsonl", "gone"+suffix).Want(t, exitValid)
			do(t, "convert", dir, filepath.Join(dir, "export"+suffix)).Want(t, exitValid)
			os.Remove("gone" + suffix)
		}
		for _, history := range []string{"txns.jsonl", "reads.jsonl"} {
			do(t, "check", history, "--junit", "j.xml", "--summary", "s.md", "--report", "r").Want(t, exitInvalid)
			do(t, "check", history, "--classify", "--report", "r").Want(t, exitValid)
		}
		do(t, "check", dir, "--junit", filepath.Join(dir, "junit.xml"), "--summary", os.DevNull, "--report", dir).Want(t, exitValid, "--report is for files")
	}
	if got := clitest.Read(t, "s.md.try"); got != "mine" {
		t.Errorf("the file beside the summary has become %q", got)
	}
}
