package tracer

import (
	"bufio"
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// family starts a program with a thread and a daemon, and returns the ids of its processes.
func family(t *testing.T, mode string) (*session, []int) {
	if mode == "plain" {
		forbid(t, unix.SYS_CLONE, unix.CLONE_NEWPID)
	}
	s := start(t, 1, script(t, `
import threading
if os.fork() == 0:
    os.setsid()
    if os.fork(): os._exit(0)
threading.Thread(target=time.sleep, args=[999]).start()
input()`))
	if s.play("", time.Second); s.err != nil || len(s.groups) != 2 {
		t.Fatalf("got %d processes and %v, want 2", len(s.groups), s.err)
	}
	if mode == "plain" && s.keeper != 0 {
		t.Fatal("the program has a PID namespace")
	}
	return s, []int{s.groups[0].pid, s.groups[1].pid, s.keeper}
}

func alive(pid int) bool {
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	return err == nil && !bytes.Contains(stat, []byte(") Z "))
}

func TestCloseLeavesNothing(t *testing.T) {
	state := func() string {
		fds, _ := os.ReadDir("/proc/self/fd")
		maps, _ := os.ReadFile("/proc/self/maps")
		persona, _ := os.ReadFile("/proc/thread-self/personality")
		return fmt.Sprintf("%d files, %d segments, %d cores, personality %s", len(fds), bytes.Count(maps, []byte("SYSV")), thisThread().allowed.Count(), persona)
	}
	for _, mode := range []string{"namespace", "plain"} {
		t.Run(mode, func(t *testing.T) {
			Do(func() {
				before := state()
				s, pids := family(t, mode)
				if group, _ := unix.Getpgid(pids[0]); group == unix.Getpgrp() {
					t.Error("the terminal's signals reach the program")
				}
				s.Close()
				s.Close()
				for _, pid := range pids {
					if alive(pid) {
						t.Errorf("process %d is alive", pid)
					}
				}
				if _, err := unix.Wait4(-1, nil, unix.WNOHANG|unix.WALL, nil); err != unix.ECHILD {
					t.Errorf("a child is left: %v", err)
				}
				if after := state(); after != before {
					t.Errorf("before: %s; after: %s", before, after)
				}
			})
		})
	}
}

func TestProgramsDieWithTheTracer(t *testing.T) {
	if mode := os.Getenv("TRACER_VICTIM"); mode != "" {
		Do(func() {
			_, pids := family(t, mode)
			os.RemoveAll(built)
			fmt.Println(strings.Trim(fmt.Sprint(pids), "[]"))
			time.Sleep(time.Hour)
		})
	}
	start(t, 1, script(t, "")).Close()
	for _, mode := range []string{"namespace", "plain"} {
		victim := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
		victim.Env = append(os.Environ(), "TRACER_VICTIM="+mode)
		out, _ := victim.StdoutPipe()
		if err := victim.Start(); err != nil {
			t.Fatal(err)
		}
		line, _ := bufio.NewReader(out).ReadString('\n')
		_ = victim.Process.Kill()
		_ = victim.Wait()
		for field := range strings.SplitSeq(strings.TrimSpace(line), " ") {
			pid, err := strconv.Atoi(field)
			if err != nil {
				t.Fatalf("the tracer printed %q", line)
			}
			for alive(pid) { // a survivor ends the test by its timeout
				time.Sleep(time.Millisecond)
			}
		}
	}
}

func TestKillFromOutside(t *testing.T) {
	s := start(t, 1, goNode(t, "echo"))
	s.play("a\n", time.Second)
	_ = unix.Kill(s.main.pid, unix.SIGKILL)
	s.play("b\n", time.Second)
	s.want(t, "a\n", &Exit{"was killed by SIGKILL"})
}

func TestKillDuringFork(t *testing.T) {
	s := start(t, 1, script(t, "os.read(0, 1); os.fork()"))
	if s.keeper == 0 {
		t.Skip("the kernel refuses a PID namespace, and the child would stay until this test's thread ends")
	}
	s.play("", time.Second) // the loop below cannot answer the rdtsc of the dynamic linker
	if _, err := unix.Write(s.stdin.fd, []byte("\n")); err != nil {
		t.Fatal(err)
	}
	var child int
	s.host.do(func() {
		parent := s.all[0]
		for status, ok := unix.WaitStatus(0), true; ok && status.TrapCause() != unix.PTRACE_EVENT_FORK; {
			status, ok = s.resume(parent, unix.PTRACE_CONT)
		}
		child = parent.newcomer()
		_ = unix.Kill(parent.tid, unix.SIGKILL)
		if s.adoptNewcomer(parent) != nil {
			t.Error("the tracer adopted a child whose id it cannot know")
			s.groups = s.groups[:1] // Close must not kill that id
		}
	})
	if s.Close(); child == 0 || alive(child) { // a child that is not reaped ends the test by its timeout
		t.Errorf("process %d was not forked, or is alive", child)
	}
}
