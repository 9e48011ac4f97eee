//go:build unix

package commandtest

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/internal/testaid/short"
)

// A command that ends without a result leaves no older one in its files.
func TestOlderResultsAreRemoved(t *testing.T) {
	short.Skip(t, "scarce disks")
	t.Chdir(t.TempDir())
	valid, invalid := clitest.Write(t, "valid.jsonl", strings.Replace(twoReads, `"]]>\u0000<b>|"`, "1", 1)), clitest.Write(t, "invalid.jsonl", twoReads)
	flags := []string{"--checker", "linearizable", "--junit", "j.xml", "--summary=s.md", "--report", "r"}
	files := []string{"j.xml", "s.md", "r/result.json", "r/report.html"}
	with := func(args ...string) []string { return append(args, flags...) }
	for name, fail := range map[string]func(){
		"an unknown flag": func() { clitest.Run(t, with("check", invalid, "--nonsense")...).Want(t, clitest.ExitUsage) },
		"no file":         func() { clitest.Run(t, with("check")...).Want(t, clitest.ExitUsage) },
		"a full disk": func() {
			clitest.Start(t, clitest.Self(t), []string{clitest.EnvFileSize + "=10"}, with("check", invalid)...).Wait(t).Want(t, clitest.ExitFailed)
		},
	} {
		clitest.Run(t, with("check", valid)...).Want(t, clitest.ExitValid)
		clitest.Run(t, with("check", "--help")...).Want(t, clitest.ExitValid)
		for _, file := range files {
			clitest.Read(t, file)
		}
		fail()
		for _, file := range files {
			if clitest.Exists(file) {
				t.Errorf("%s remains after %s", file, name)
			}
		}
	}
	// A flag without its value takes the history for it.
	clitest.Run(t, "check", "--junit", valid).Want(t, clitest.ExitUsage)
	clitest.Read(t, valid)
}

// If a run's new verdict cannot be saved, the old one is withdrawn, but not how the run ended.
func TestOlderResultOfRunIsWithdrawn(t *testing.T) {
	short.Skip(t, "scarce disks")
	runs := t.TempDir()
	clitest.Run(t, "run", "total", "--world", "sim", "--seed", "1", "--nemesis", "none", "--time-limit", "1s", "--store", runs).Want(t, clitest.ExitValid)
	dir := clitest.OnlyRun(t, runs)
	history := filepath.Join(dir, "history.jsonl")
	clitest.Run(t, "check", history, "--checker", "stats", "--report", dir).Want(t, clitest.ExitUsage, "part of the stored run")
	whole := clitest.Read(t, history)
	clitest.Put(t, history, whole+`{"process":"n1","type":"info","f":"crash","value":{"kind":"exit 3"}}`+"\n")
	clitest.Start(t, clitest.Self(t), []string{clitest.EnvFileSize + "=10"}, "check", dir).Wait(t).Want(t, clitest.ExitFailed, "INVALID")
	if clitest.Exists(filepath.Join(dir, "result.json")) || clitest.Exists(filepath.Join(dir, "report.html")) {
		t.Error("the old result remains")
	}
	clitest.Run(t, "list", "--store", runs).Want(t, clitest.ExitValid, "not checked")
	clitest.Put(t, history, whole)
	clitest.Run(t, "check", dir).Want(t, clitest.ExitValid)
	if left, _ := filepath.Glob(filepath.Join(dir, ".*")); len(left) > 0 {
		t.Errorf("%v remain", left)
	}
}
