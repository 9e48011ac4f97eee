//go:build unix

package cli

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/torture-harness/torture/cli/internal/clitest"
)

// If a file of a run's directory is a pipe, a link or another special file, each
// command names its kind. No command waits for it, follows it or copies its target.
func TestForeignFilesInARun(t *testing.T) {
	store := t.TempDir()
	do(t, "run", "total", "--world", "sim", "--nemesis", "none", "--time-limit", "3s", "--store", store).Want(t, exitValid)
	dir := clitest.OnlyRun(t, store)
	secret := clitest.Write(t, "secret", "the secret of somebody\n")
	if err := os.MkdirAll(filepath.Join(dir, "nodes", "n1"), 0o777); err != nil {
		t.Fatal(err)
	}
	log := filepath.Join(dir, "nodes", "n1", "log")
	if err := os.Symlink(secret, log); err != nil {
		t.Fatal(err)
	}
	do(t, "check", dir).Want(t, exitUnknown, log+": got a symbolic link")
	if page := clitest.Read(t, dir, "report.html"); strings.Contains(page, "the secret of somebody") || !strings.Contains(page, "this log cannot be read") {
		t.Error("the report does not refuse a log that is a link")
	}
	if err := os.Remove(log); err != nil {
		t.Fatal(err)
	}
	// Results are written in place of a link, and not into what it leads to.
	for _, name := range []string{"result.json", "report.html"} {
		if err := os.Remove(filepath.Join(dir, name)); err != nil {
			t.Fatal(err)
		}
		if err := os.Symlink(secret, filepath.Join(dir, name)); err != nil {
			t.Fatal(err)
		}
	}
	do(t, "list", "--store", store).Want(t, exitValid, "result.json: got a symbolic link")
	do(t, "check", dir).Want(t, exitUnknown, "its result.json or the end of its history is lost")
	if got := clitest.Read(t, secret); got != "the secret of somebody\n" {
		t.Errorf("what the link leads to became %q", got)
	}
	for _, name := range []string{"result.json", "history.jsonl", "run.json"} {
		path := filepath.Join(dir, name)
		if err := os.Remove(path); err != nil {
			t.Fatal(err)
		}
		if err := syscall.Mkfifo(path, 0o600); err != nil {
			t.Fatal(err)
		}
		do(t, "list", "--store", store).Want(t, exitValid, name+": got a named pipe")
		if name == "result.json" {
			continue // check writes it anew
		}
		for _, command := range []string{"check", "replay", "shrink"} {
			do(t, command, dir).Want(t, exitUsage, name+": got a named pipe")
		}
	}
}

// The history to check can be a pipe.
func TestCheckOfAPipe(t *testing.T) {
	path := filepath.Join(t.TempDir(), "pipe")
	if err := syscall.Mkfifo(path, 0o600); err != nil {
		t.Fatal(err)
	}
	go os.WriteFile(path, []byte(`{"process":0,"type":"invoke","f":"write","value":1}`+"\n"+`{"process":0,"type":"ok","f":"write"}`+"\n"), 0)
	do(t, "check", path, "--checker", "linearizable").Want(t, exitVacuous, "1 operation: 1 ok")
}
