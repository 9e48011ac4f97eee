//go:build unix

package process

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"
)

// works are the programs that the test program can be: its first argument names one.
var works = map[string]func(*Process) int{
	"return": func(*Process) int { return 7 },
	"exit":   func(p *Process) int { p.Exit(2); return 0 },
	"panic": func(p *Process) int {
		p.SetAdvice("remove x")
		go func() { panic("in a goroutine") }()
		select {}
	},
	"killed": func(*Process) int {
		_ = syscall.Kill(os.Getpid(), syscall.SIGKILL)
		select {}
	},
	"interrupted": func(p *Process) int {
		p.SetAdvice("remove x")
		_ = syscall.Kill(os.Getpid(), syscall.SIGTERM)
		select {}
	},
	"interrupted early": nil, // before Run: see TestMain
	"clean up": func(p *Process) int {
		ctx, stop := p.NotifyContext(context.Background())
		defer stop()
		fmt.Println("working")
		<-ctx.Done()
		fmt.Println("cleaned up")
		return 3
	},
	"leave a child": func(*Process) int {
		cat := exec.Command("cat") // it ends with the input
		cat.Stdin = os.Stdin
		if cat.Start() != nil {
			return 1
		}
		return 0
	},
	"print": func(p *Process) int { fmt.Fprintln(p.Output(os.Stdout), "text"); return 0 },
}

func TestMain(m *testing.M) {
	if len(os.Args) < 2 || strings.HasPrefix(os.Args[1], "-") {
		os.Exit(m.Run())
	}
	if os.Args[1] == "interrupted early" && os.Getenv(envChild) != "" {
		_ = syscall.Kill(os.Getpid(), syscall.SIGTERM)
		select {}
	}
	os.Exit(Run(works[os.Args[1]], func(err error) { fmt.Fprintln(os.Stderr, "failed:", err) }))
}

// program returns a command that executes one of works.
func program(t *testing.T, work string) (cmd *exec.Cmd, stderr *bytes.Buffer) {
	t.Helper()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	cmd, stderr = exec.Command(self, work), new(bytes.Buffer)
	cmd.Stderr = stderr
	return cmd, stderr
}

func TestExitCodes(t *testing.T) {
	for _, test := range []struct {
		work string
		code int
		want string // in stderr
	}{
		{"return", 7, ""},
		{"exit", 2, ""},
		{"panic", ExitFailed, "failed: it crashed (exit status 2)"},
		{"panic", ExitFailed, "\nremove x\n"},
		{"killed", ExitFailed, "failed: it crashed (signal: killed; out of memory?)"},
		{"interrupted", ExitInterrupted, "interrupted; remove x\n"},
		{"interrupted early", ExitInterrupted, "interrupted\n"},
	} {
		t.Run(test.work, func(t *testing.T) {
			t.Parallel()
			cmd, stderr := program(t, test.work)
			_ = cmd.Run()
			if code := cmd.ProcessState.ExitCode(); code != test.code || !strings.Contains(stderr.String(), test.want) {
				t.Errorf("exit %d, want %d, and %q in\n%s", code, test.code, test.want, stderr)
			}
		})
	}
}

// The heal of a drill may start a server, which outlives torture.
func TestParentDoesNotWaitForGrandchildren(t *testing.T) {
	cmd, _ := program(t, "leave a child")
	cmd.Stderr = nil
	input, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	stuck := time.AfterFunc(time.Minute, func() { input.Close() })
	if err := cmd.Run(); !stuck.Stop() || err != nil {
		t.Errorf("the parent has not ended by itself, or with an error: %v", err)
	}
}

// Run cannot work with 8 file descriptors, and says so.
func TestFewDescriptors(t *testing.T) {
	cmd, stderr := program(t, "return")
	cmd.Args = []string{"sh", "-c", `ulimit -n 8; exec "$0" return`, cmd.Path}
	cmd.Path = "/bin/sh"
	_ = cmd.Run()
	if code := cmd.ProcessState.ExitCode(); code != ExitFailed || !strings.Contains(stderr.String(), "16 file descriptors") {
		t.Errorf("exit %d\n%s", code, stderr)
	}
}

// The child cleans up if its parent is killed.
func TestParentKilled(t *testing.T) {
	cmd, _ := program(t, "clean up")
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	lines := bufio.NewReader(out)
	if line, err := lines.ReadString('\n'); line != "working\n" {
		t.Fatalf("%q, %v", line, err)
	}
	if err := cmd.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	if rest, err := io.ReadAll(lines); string(rest) != "cleaned up\n" {
		t.Errorf("%q, %v", rest, err)
	}
	_ = cmd.Wait()
}

// Lost output outranks the result of the work.
func TestLostOutput(t *testing.T) {
	unread, closed, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	unread.Close()
	defer closed.Close()
	cmd, stderr := program(t, "print")
	cmd.Stdout = closed
	_ = cmd.Run()
	if code := cmd.ProcessState.ExitCode(); code != exitPipe || stderr.Len() > 0 {
		t.Errorf("closed pipe: exit %d, want %d and no message\n%s", code, exitPipe, stderr)
	}
	full, err := os.OpenFile("/dev/full", os.O_WRONLY, 0)
	if err != nil {
		t.Skip(err)
	}
	defer full.Close()
	cmd, stderr = program(t, "print")
	cmd.Stdout = full
	_ = cmd.Run()
	if code := cmd.ProcessState.ExitCode(); code != ExitFailed || !strings.Contains(stderr.String(), "no space left on device") {
		t.Errorf("full disk: exit %d\n%s", code, stderr)
	}
}

func TestInterrupt(t *testing.T) {
	const first = "interrupted: torture cleans up and ends. Interrupt it again to exit at once\n"
	at := time.Unix(1000, 0)
	for _, test := range []struct {
		name       string
		cleans     bool // the work has called NotifyContext
		interrupts []time.Duration
		want       []int // exit codes
		printed    string
	}{
		{"nothing to clean up", false, []time.Duration{0}, []int{ExitInterrupted}, "interrupted; torture clean x removes what is left\n"},
		{"once", true, []time.Duration{0}, nil, first},
		{"several within a second are one", true, []time.Duration{0, time.Millisecond, 999 * time.Millisecond}, nil, first},
		{"twice", true, []time.Duration{0, time.Millisecond, time.Second}, []int{ExitFailed},
			first + "interrupted twice: torture exits at once; torture clean x removes what is left\n"},
	} {
		var codes []int
		var printed bytes.Buffer
		p := &Process{stderr: &printed, exit: func(code int) { codes = append(codes, code) }}
		ctx, stop := context.Background(), func() {}
		if test.cleans {
			ctx, stop = p.NotifyContext(ctx)
		}
		p.SetAdvice("torture clean x removes what is left")
		for _, after := range test.interrupts {
			p.interrupt(at.Add(after))
		}
		if !slices.Equal(codes, test.want) || test.cleans != errors.Is(ctx.Err(), context.Canceled) || printed.String() != test.printed {
			t.Errorf("%s: exits %v, want %v; ctx: %v; printed:\n%s", test.name, codes, test.want, ctx.Err(), &printed)
		}
		stop()
	}
}
