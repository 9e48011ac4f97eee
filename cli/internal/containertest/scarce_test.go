//go:build unix

package containertest

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/torture-harness/torture/cli/internal/clitest"
)

// If the disk is full during a run in containers, the history so far is kept, and
// nothing is left on the engine.
func TestContainersDiskFull(t *testing.T) {
	cli := clitest.Engine(t)
	runs := t.TempDir()
	clitest.MountSmall(t, runs)
	p, dir := clusterRun(t, runs, nil, "--nemesis", "none", "--time-limit", "1h")
	d := p.Wait(t)
	d.Want(t, clitest.ExitFailed, "torture failed: ", "no space left on device", "free some space there", "UNKNOWN", "run     "+dir)
	if strings.Contains(d.Stderr, "torture clean") {
		t.Errorf("it says that something is left\n%s", d)
	}
	clitest.NothingLeft(t, cli, dir)
	clitest.Run(t, "list", "--store", runs).Want(t, clitest.ExitValid, filepath.Base(dir))
	clitest.Run(t, "check", dir).Want(t, clitest.ExitFailed, "UNKNOWN")
}

// Nothing is left on the engine if torture may open too few files.
func TestContainersFewFiles(t *testing.T) {
	cli := clitest.Engine(t)
	program, err := clitest.Static()
	if err != nil {
		t.Fatal(err)
	}
	runs := t.TempDir()
	p := clitest.Start(t, "/bin/sh", nil, "-c", `ulimit -n 16; exec "$0" run total --world docker --nodes 3 --store "$1"`, program, runs)
	p.Wait(t).Want(t, clitest.ExitFailed, "too many open files", "ulimit -n")
	clitest.NothingLeft(t, cli, clitest.OnlyRun(t, runs))
}
