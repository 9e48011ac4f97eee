//go:build linux

package commandtest

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/hunt/hunts"
	"github.com/torture-harness/torture/internal/hunt/kube/pod"
	"github.com/torture-harness/torture/internal/testaid/short"
)

// A localPod has the files of a pod in a directory, and runs the pod's commands on this machine.
type localPod struct {
	program string
	run     *clitest.Command
}

func startLocalPod(t *testing.T, args ...string) localPod {
	bundle, err := pod.NewBundle([]byte(clitest.Read(t, clitest.Self(t))), pod.Spec{Program: "mine", Args: args, Shards: 2, Store: "runs"})
	if err != nil {
		t.Fatal(err)
	}
	defer bundle.Remove()
	root := t.TempDir()
	for _, layer := range bundle.Layers() {
		// A child of a parallel test would inherit the open executable, which then cannot run: "text file busy".
		syscall.ForkLock.RLock()
		err := os.CopyFS(root, os.DirFS(layer))
		syscall.ForkLock.RUnlock()
		if err != nil {
			t.Fatal(err)
		}
	}
	program := filepath.Join(root, pod.Executable)
	if err := os.Chmod(program, 0o755); err != nil {
		t.Fatal(err)
	}
	return localPod{program, clitest.Start(t, program, []string{"JOB_COMPLETION_INDEX=1"}, pod.Command, pod.ActionRun)}
}

func (p localPod) act(t *testing.T, action ...string) clitest.Result {
	d := clitest.Start(t, p.program, nil, append([]string{pod.Command}, action...)...).Wait(t)
	if d.Code != 0 {
		t.Fatal(action, d.Stderr)
	}
	return d
}

// collect fetches the pod's results into runs until it has a record for which enough returns true.
func (p localPod) collect(t *testing.T, runs string, enough func(hunts.Standing) bool) {
	folder := hunts.Folder(runs, "test")
	if err := os.MkdirAll(folder, 0o777); err != nil {
		t.Fatal(err)
	}
	for began := time.Now(); time.Since(began) < 3*time.Minute; time.Sleep(200 * time.Millisecond) {
		record, err := pod.Receive(strings.NewReader(p.act(t, pod.ActionSend).Stdout), runs, folder)
		if err != nil {
			t.Fatal(err)
		} else if record == "" {
			continue
		}
		if s, err := hunts.ReadStanding(record); err != nil {
			t.Fatal(err)
		} else if enough(s) {
			return
		}
	}
	t.Fatal("the pod has sent no such record")
}

func TestPodDeliversItsFind(t *testing.T) {
	short.Skip(t, "hunts of several seeds")
	t.Parallel()
	p, runs := startLocalPod(t, shortHunt("--no-shrink")...), t.TempDir()
	p.collect(t, runs, hunts.Standing.EndsHunt)
	p.act(t, pod.ActionRelease)
	p.run.Wait(t).Want(t, 0, "shard 2/2", "waits to be collected")
	run := clitest.OnlyRun(t, runs)
	clitest.Run(t, "merge", hunts.Folder(runs, "test")).Want(t, clitest.ExitInvalid, "replay "+run)
	if all, _ := store.List(runs); len(all) != 1 {
		t.Errorf("the store lists %v", all)
	}
}

func TestPodStops(t *testing.T) {
	short.Skip(t, "hunts of several seeds")
	t.Parallel()
	p, runs := startLocalPod(t, "hunt", "raft", "--time-limit", "10h", "--workers", "1"), t.TempDir()
	p.collect(t, runs, func(s hunts.Standing) bool { return !s.Final() })
	clitest.Run(t, "merge", hunts.Folder(runs, "test")).Want(t, clitest.ExitUnknown, "no record: 1-2")
	p.act(t, pod.ActionStop)
	p.collect(t, runs, hunts.Standing.Final)
	p.act(t, pod.ActionRelease)
	p.run.Wait(t).Want(t, 0)
	if left, _ := os.ReadDir(hunts.Folder(runs, "test")); len(left) != 1 {
		t.Errorf("want only the final record: %v", left)
	}
}

// childOf returns the only child of a process.
func childOf(t *testing.T, pid int) (child int) {
	lists, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/children", pid))
	for _, list := range lists {
		text, _ := os.ReadFile(list) // a thread may have ended
		if _, err := fmt.Sscan(string(text), &child); err == nil {
			return child
		}
	}
	t.Skip("the kernel lists no children of processes")
	return 0
}

// A pod whose hunt crashes after a find ends only when that find has arrived.
func TestPodKeepsTheFindsOfItsCrashedHunt(t *testing.T) {
	short.Skip(t, "hunts of several seeds")
	t.Parallel()
	p, runs := startLocalPod(t, shortHunt("--keep-going", "--seeds", "100000")...), t.TempDir()
	p.collect(t, runs, func(s hunts.Standing) bool { return len(s.Runs()) > 0 })
	if err := syscall.Kill(childOf(t, childOf(t, p.run.Process.Pid)), syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	p.collect(t, runs, func(hunts.Standing) bool {
		return clitest.Exists(filepath.Join(p.program, "../..", pod.ScratchDir, "crashed"))
	})
	var have []string
	p.collect(t, runs, func(s hunts.Standing) bool { have = s.Runs(); return true }) // the record no longer changes
	p.act(t, append([]string{pod.ActionSend}, have...)...)
	p.run.Wait(t).Want(t, clitest.ExitFailed, "waits to be collected", "without a result")
}

// Kubernetes must not count a shard without a result as complete.
func TestPodFailsWithItsHunt(t *testing.T) {
	short.Skip(t, "many whole commands")
	t.Parallel()
	startLocalPod(t, "hunt", "raft", "--nodes", "0").run.Wait(t).Want(t, clitest.ExitFailed, "--nodes 0", "exit code 254, and without a result")
}

func TestWrongHuntsOnKubernetes(t *testing.T) {
	short.Skip(t, "many whole commands")
	const on = " --on kubernetes --registry registry.test/torture"
	for line, want := range map[string]string{
		"hunt raft --on nomad":                                "want kubernetes",
		"hunt raft --on kubernetes":                           "needs --registry",
		"hunt raft --on kubernetes --registry torture":        "want a host and a repository",
		"hunt raft --pods 3":                                  "Pass --on kubernetes",
		"hunt raft --shard 1/2" + on:                          "--shard does not apply",
		"hunt raft --pod-image python:3" + on:                 "Pass --world docker",
		"hunt raft --pods 0" + on:                             "want more than 0",
		"hunt raft --pods 5 --seeds 4" + on:                   "no more than --seeds",
		"hunt raft --print-job --json" + on:                   "Pass that flag to merge",
		"hunt raft --bug none-such" + on:                      "none-such",
		"hunt raft --world docker --twice 2" + on:             "no run in containers repeats",
		"merge --on kubernetes torture-one torture-the-other": "collects one hunt",
		pod.Command + " run":                                  "only in a pod",
	} {
		clitest.Start(t, clitest.Self(t), []string{"PATH="}, append(strings.Fields(line), "--store", t.TempDir())...).Wait(t).Want(t, clitest.ExitUsage, want)
	}
	clitest.Start(t, clitest.Self(t), []string{"PATH="}, strings.Fields("hunt raft --store "+t.TempDir()+on)...).Wait(t).Want(t, clitest.ExitFailed, "Install kubectl")
}
