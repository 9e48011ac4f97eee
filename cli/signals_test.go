//go:build unix

package cli

import (
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/testaid/short"
)

// 16 file descriptors are enough for torture.
func TestFewDescriptors(t *testing.T) {
	clitest.Start(t, "/bin/sh", nil, "-c", `ulimit -n 16; exec "$0" list --store "$1"`, clitest.Self(t), t.TempDir()).Wait(t).Want(t, exitValid, "no runs")
}

// If the parent process of a run is killed, the run ends as after an interrupt.
func TestParentKilled(t *testing.T) {
	runs := t.TempDir()
	p, dir := longRun(t, runs)
	if err := p.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	clitest.Eventually(t, "the run is judged", func() bool {
		opened, err := store.Open(dir)
		return err == nil && opened.Complete
	})
	do(t, "check", dir).Want(t, exitUnknown, "the run was interrupted")
}

// If a hunt is killed, its workers end.
func TestHuntKilled(t *testing.T) {
	short.Skip(t, "commands that are ended from outside")
	p := clitest.Start(t, clitest.Self(t), nil, "hunt", "raft", "--time-limit", "10h", "--workers", "1", "--store", t.TempDir())
	hunt := clitest.Child(t, p.Process.Pid)
	worker := clitest.WorkerOf(t, hunt)
	if err := syscall.Kill(hunt, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	p.Wait(t).Want(t, exitFailed, "torture failed: it crashed (signal: killed; out of memory?)")
	clitest.Eventually(t, "the worker is gone", func() bool { return syscall.Kill(worker, 0) == syscall.ESRCH || clitest.Zombie(t, worker) })
}

// Signals to the parent, the child and both at once count as one interrupt.
func TestInterruptedAsOne(t *testing.T) {
	p, dir := longRun(t, t.TempDir())
	inner := clitest.Child(t, p.Process.Pid)
	for _, pid := range []int{p.Process.Pid, inner, p.Process.Pid} {
		_ = syscall.Kill(pid, syscall.SIGTERM)
	}
	p.Wait(t).Want(t, exitUnknown, "interrupted: torture cleans up and ends", "UNKNOWN", "run     "+dir)
}

// An interrupt ends any command, also while it waits for input or for an engine.
func TestInterruptAnything(t *testing.T) {
	short.Skip(t, "commands that are ended from outside")
	deaf, err := net.Listen("unix", filepath.Join(t.TempDir(), "engine"))
	if err != nil {
		t.Fatal(err)
	}
	defer deaf.Close()
	asked := make(chan net.Conn, 100)
	go func() {
		for {
			conn, err := deaf.Accept()
			if err != nil {
				return
			}
			asked <- conn // and never answered
		}
	}()
	store := t.TempDir()
	for _, args := range []string{
		"check - --checker linearizable", "convert - " + store + "/h.edn",
		"doctor", "clean", "clean x", "clean --all", "run total --world docker --store " + store,
	} {
		in, out, err := os.Pipe()
		if err != nil {
			t.Fatal(err)
		}
		p := &clitest.Command{Cmd: exec.Command(clitest.Self(t), strings.Fields(args)...)}
		p.Stdin, p.Stdout, p.Stderr = in, &p.Out, &p.Errs
		p.Env = append(os.Environ(), "DOCKER_HOST=unix://"+deaf.Addr().String())
		if err := p.Start(); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = p.Process.Kill() })
		if strings.Contains(args, " - ") {
			// More than a pipe holds: when it is written, it is being read.
			if _, err := out.WriteString(strings.Repeat(`{"type":"invoke","process":0,"f":"read","value":null}`+"\n"+`{"type":"ok","process":0,"f":"read","value":null}`+"\n", 10_000)); err != nil {
				t.Fatal(err)
			}
		} else {
			<-asked
		}
		if err := p.Process.Signal(syscall.SIGTERM); err != nil {
			t.Fatal(err)
		}
		p.Wait(t).Want(t, exitUnknown, "interrupted")
		in.Close()
		out.Close()
	}
	if left, _ := filepath.Glob(store + "/*"); len(left) > 0 {
		t.Errorf("it has left %v", left)
	}
}

// If nobody reads stderr any more, a run is cut short and judged.
func TestNobodyReads(t *testing.T) {
	short.Skip(t, "commands that are ended from outside")
	in, out, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	in.Close()
	defer out.Close()
	p := &clitest.Command{Cmd: exec.Command(clitest.Self(t), "run", "total", "--world", "sim", "--time-limit", "1000h", "--store", t.TempDir())}
	p.Stdout, p.Stderr = &p.Out, out
	if err := p.Start(); err != nil {
		t.Fatal(err)
	}
	if d := p.Wait(t); d.Code != 128+int(syscall.SIGPIPE) || d.Stdout != "" && !strings.Contains(d.Stdout, "UNKNOWN") {
		t.Errorf("exit %d\n%s", d.Code, d)
	}
}
