//go:build unix

package containertest

import (
	"testing"

	"github.com/torture-harness/torture/cli/internal/clitest"
)

// On an engine that refuses to pause, default faults go without pause, and a named one is an error. On an
// engine that starts no container, doctor fails. A hunt reports a disk that it cannot save, and keeps its verdict.
func TestContainersRefusingEngine(t *testing.T) {
	clitest.Engine(t)
	program, err := clitest.Static()
	if err != nil {
		t.Fatal(err)
	}
	cache := "XDG_CACHE_HOME=" + t.TempDir()
	refusing := func(suffix string, args ...string) clitest.Result {
		e := (&faultyEngine{wrong: "refuse", suffix: suffix, forGood: true}).start(t)
		return clitest.Start(t, program, []string{"DOCKER_HOST=unix://" + e.path, cache}, args...).Wait(t)
	}
	refusing("/start", "doctor").Want(t, clitest.ExitFailed, "containers  no: ", "not today", "cannot run a node")
	refusing("/pause", "hunt", "total", "--world", "docker", "--nemesis", "kill,pause", "--store", t.TempDir()).
		Want(t, clitest.ExitFailed, "cannot inject pause", "not today", "leave pause out of --nemesis")
	// The aim is a mistake once pause is left out, so the command ends without the time of a run.
	refusing("/pause", "run", "total", "--world", "docker", "--aim", "pause=n1", "--store", t.TempDir()).
		Want(t, clitest.ExitUsage, "the run goes without pause", "not today", "applies to none of the faults")
	refusing("/archive", "hunt", "total", "--world", "docker", "--nodes", "3", "--seeds", "1", "--steady", "--nemesis", "none", "--time-limit", "2s", "--recovery", "1s", "--store", t.TempDir()).
		Want(t, clitest.ExitValid, "seed 0: the removal of the cluster failed", "not today")
}
