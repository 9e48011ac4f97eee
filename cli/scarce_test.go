//go:build unix

package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/torture-harness/torture/internal/testaid/short"
)

// On a full disk, check prints the verdict and what to do. This also holds for a run
// in containers, whose history check writes again with the records of the nodes.
func TestCheckOnFullDisk(t *testing.T) {
	short.Skip(t, "scarce disks")
	runs := t.TempDir()
	mountSmall(t, runs)
	do(t, "run", "total", "--world", "sim", "--seed", "1", "--nemesis", "none", "--time-limit", "1s", "--store", runs).want(t, exitValid)
	dir := onlyRun(t, runs)
	manifest := read(t, dir, "run.json")
	put(t, filepath.Join(dir, "run.json"), strings.Replace(manifest, `"world": "sim"`, `"world": "docker"`, 1))
	put(t, filepath.Join(dir, "nodes", "n1", "records.jsonl"), `{"f":"late","lamport":1000000}`+"\n")
	fill(t, runs)
	do(t, "check", dir).want(t, exitFailed, "VALID", "history.jsonl: no space left on device", "result.json: no space left on device", "free some space there")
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
	mountSmall(t, runs)
	fill(t, runs)
	do(t, "run", "total", "--world", "sim", "--store", runs).want(t, exitFailed, "run.json: no space left on device", "free some space there")
	do(t, "list", "--store", runs).want(t, exitValid, "no runs")
}

// If the store becomes read-only during a run, the run ends and reports it once.
func TestStoreTurnsReadOnly(t *testing.T) {
	runs := t.TempDir()
	fail := mountFailing(t, runs)
	p, dir := longRun(t, runs)
	fail()
	d := p.wait(t)
	d.want(t, exitFailed, "torture failed: ", "history.jsonl: ", "read-only file system", "dmesg", "UNKNOWN", "run     "+dir)
	if strings.Contains(d.errors, "torture.log") {
		t.Errorf("it speaks of its own log\n%s", d)
	}
	do(t, "list", "--store", runs).want(t, exitValid, filepath.Base(dir))
	do(t, "check", dir).want(t, exitFailed, "UNKNOWN", "result.json: read-only file system")
}

// If the disk is full during a run in containers, the history so far is kept, and
// nothing is left on the engine.
func TestContainersDiskFull(t *testing.T) {
	cli := engine(t)
	runs := t.TempDir()
	mountSmall(t, runs)
	p, dir := clusterRun(t, runs, nil, "--nemesis", "none", "--time-limit", "1h")
	d := p.wait(t)
	d.want(t, exitFailed, "torture failed: ", "no space left on device", "free some space there", "UNKNOWN", "run     "+dir)
	if strings.Contains(d.errors, "torture clean") {
		t.Errorf("it says that something is left\n%s", d)
	}
	nothingLeft(t, cli, dir)
	do(t, "list", "--store", runs).want(t, exitValid, filepath.Base(dir))
	do(t, "check", dir).want(t, exitFailed, "UNKNOWN")
}

// Nothing is left on the engine if torture may open too few files.
func TestContainersFewFiles(t *testing.T) {
	cli := engine(t)
	program, err := static()
	if err != nil {
		t.Fatal(err)
	}
	runs := t.TempDir()
	p := start(t, "/bin/sh", nil, "-c", `ulimit -n 16; exec "$0" run total --world docker --nodes 3 --store "$1"`, program, runs)
	p.wait(t).want(t, exitFailed, "too many open files", "ulimit -n")
	nothingLeft(t, cli, onlyRun(t, runs))
}
