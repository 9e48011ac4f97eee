//go:build unix

package cli

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/torture-harness/torture/internal/testaid/short"
)

// A command that ends without a result leaves no older one in its files.
func TestOlderResultsAreRemoved(t *testing.T) {
	short.Skip(t, "scarce disks")
	t.Chdir(t.TempDir())
	valid, invalid := write(t, "valid.jsonl", strings.Replace(twoReads, `"]]>\u0000<b>|"`, "1", 1)), write(t, "invalid.jsonl", twoReads)
	flags := []string{"--checker", "linearizable", "--junit", "j.xml", "--summary=s.md", "--report", "r"}
	files := []string{"j.xml", "s.md", "r/result.json", "r/report.html"}
	with := func(args ...string) []string { return append(args, flags...) }
	for name, fail := range map[string]func(){
		"an unknown flag": func() { do(t, with("check", invalid, "--nonsense")...).want(t, exitUsage) },
		"no file":         func() { do(t, with("check")...).want(t, exitUsage) },
		"a full disk": func() {
			start(t, self(t), []string{envFileSize + "=10"}, with("check", invalid)...).wait(t).want(t, exitFailed)
		},
	} {
		do(t, with("check", valid)...).want(t, exitValid)
		do(t, with("check", "--help")...).want(t, exitValid)
		for _, file := range files {
			read(t, file)
		}
		fail()
		for _, file := range files {
			if exists(file) {
				t.Errorf("%s remains after %s", file, name)
			}
		}
	}
	// A flag without its value takes the history for it.
	do(t, "check", "--junit", valid).want(t, exitUsage)
	read(t, valid)
}

// If a run's new verdict cannot be saved, the old one is withdrawn, but not how the run ended.
func TestOlderResultOfRunIsWithdrawn(t *testing.T) {
	short.Skip(t, "scarce disks")
	runs := t.TempDir()
	do(t, "run", "total", "--world", "sim", "--seed", "1", "--nemesis", "none", "--time-limit", "1s", "--store", runs).want(t, exitValid)
	dir := onlyRun(t, runs)
	history := filepath.Join(dir, "history.jsonl")
	do(t, "check", history, "--checker", "stats", "--report", dir).want(t, exitUsage, "this is the directory of a run")
	whole := read(t, history)
	put(t, history, whole+`{"process":"n1","type":"info","f":"crash","value":{"kind":"exit 3"}}`+"\n")
	start(t, self(t), []string{envFileSize + "=10"}, "check", dir).wait(t).want(t, exitFailed, "INVALID")
	if exists(filepath.Join(dir, "result.json")) || exists(filepath.Join(dir, "report.html")) {
		t.Error("the old result remains")
	}
	do(t, "list", "--store", runs).want(t, exitValid, "not checked")
	put(t, history, whole)
	do(t, "check", dir).want(t, exitValid)
	if left, _ := filepath.Glob(filepath.Join(dir, ".*")); len(left) > 0 {
		t.Errorf("%v remain", left)
	}
}
