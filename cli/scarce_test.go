//go:build unix

package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/internal/testaid/short"
)

// On a full disk, check prints the verdict and what to do. This also holds for a run
// in containers, whose history check writes again with the records of the nodes.
func TestCheckOnFullDisk(t *testing.T) {
	short.Skip(t, "scarce disks")
	runs := t.TempDir()
	clitest.MountSmall(t, runs)
	do(t, "run", "total", "--world", "sim", "--seed", "1", "--nemesis", "none", "--time-limit", "1s", "--store", runs).Want(t, exitValid)
	dir := clitest.OnlyRun(t, runs)
	manifest := clitest.Read(t, dir, "run.json")
	clitest.Put(t, filepath.Join(dir, "run.json"), strings.Replace(manifest, `"world": "sim"`, `"world": "docker"`, 1))
	clitest.Put(t, filepath.Join(dir, "nodes", "n1", "records.jsonl"), `{"f":"late","lamport":1000000}`+"\n")
	fill(t, runs)
	do(t, "check", dir).Want(t, exitFailed, "VALID", "history.jsonl: no space left on device", "result.json: no space left on device", "free some space there")
}

// fill fills the file system of dir.
func fill(t *testing.T, dir string) {
	t.Helper()
	f, err := os.Create(filepath.Join(dir, "ballast"))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	for err == nil {
		_, err = f.Write(make([]byte, 4096))
	}
}

// If a run cannot start on a full disk, it leaves no directory.
func TestNoRoomToBegin(t *testing.T) {
	short.Skip(t, "scarce disks")
	runs := t.TempDir()
	clitest.MountSmall(t, runs)
	fill(t, runs)
	do(t, "run", "total", "--world", "sim", "--store", runs).Want(t, exitFailed, "run.json: no space left on device", "free some space there")
	do(t, "list", "--store", runs).Want(t, exitValid, "no runs")
}

// If the store becomes read-only during a run, the run ends and reports it once.
func TestStoreTurnsReadOnly(t *testing.T) {
	runs := t.TempDir()
	fail := clitest.MountFailing(t, runs)
	p, dir := longRun(t, runs)
	fail()
	d := p.Wait(t)
	d.Want(t, exitFailed, "torture failed: ", "history.jsonl: ", "read-only file system", "dmesg", "UNKNOWN", "run     "+dir)
	if strings.Contains(d.Stderr, "torture.log") {
		t.Errorf("it speaks of its own log\n%s", d)
	}
	do(t, "list", "--store", runs).Want(t, exitValid, filepath.Base(dir))
	do(t, "check", dir).Want(t, exitFailed, "UNKNOWN", "result.json: read-only file system")
}
