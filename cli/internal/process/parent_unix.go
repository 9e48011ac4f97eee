//go:build unix

package process

import (
	"bufio"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/torture-harness/torture/internal/base/proc"
)

const (
	envChild   = "TORTURE_CHILD" // environment variable that is set only in the child
	lifelineFD = 3               // descriptor of the child's lifeline, the first after stderr
)

// Run calls work in a child process, and returns the exit code that work returned. If the
// child crashes, or its output cannot be written, Run calls fail with the reason and
// returns ExitFailed.
//
// The child is this program again, with the same arguments, files, process group and
// session. So main must call Run in both processes, and do nothing before it that
// must happen only once. The parent forwards signals to the child.
func Run(work func(*Process) int, fail func(error)) int {
	if os.Getenv(envChild) == "" {
		return parent(fail)
	}
	line := inherited()
	code := do(work, fail, line)
	line.exit(code)
	return code
}

// inherited returns the lifeline that the parent opened for this process, or nil if
// there is none. Children of this process do not inherit it.
func inherited() *lifeline {
	os.Unsetenv(envChild)
	syscall.CloseOnExec(lifelineFD)
	if err := syscall.SetNonblock(lifelineFD, true); err != nil {
		return nil
	}
	line := &lifeline{file: os.NewFile(lifelineFD, "lifeline")}
	proc.Attach(line.file)
	return line
}

// parent starts the child, waits for its end and returns the exit code.
func parent(fail func(error)) int {
	signals := make(chan os.Signal, 8)
	signal.Notify(signals, append(interrupts(), syscall.SIGQUIT, syscall.SIGABRT)...) // these two make Go print all goroutines
	child, line, err := startChild()
	if err != nil {
		fail(fmt.Errorf("cannot start a child process, which takes memory and 16 file descriptors: %w. Raise the limits that ulimit -a shows", err))
		return ExitFailed
	}
	proc.Attach(nil) // only now, since the child must inherit the same files
	said := make(chan testament, 1)
	go func() { said <- settle(line) }()
	status := waitFor(child, signals)
	last := awaitTestament(said, signals)
	if last.unexecuted != nil {
		fail(fmt.Errorf("its clean-up has failed: %w", last.unexecuted))
	}
	switch {
	case last.code >= 0:
		return last.code
	case slices.Contains(interrupts(), os.Signal(status.Signal())): // before the child handled signals
		fmt.Fprintln(os.Stderr, "interrupted")
		return ExitInterrupted
	}
	fail(errors.New(strings.TrimSpace(crash(status) + "\n" + last.advice)))
	return ExitFailed
}

// waitFor forwards the signals to the child until that has ended.
func waitFor(child int, signals <-chan os.Signal) syscall.WaitStatus {
	ended := make(chan syscall.WaitStatus)
	go func() {
		var status syscall.WaitStatus
		for err := error(syscall.EINTR); errors.Is(err, syscall.EINTR); {
			_, err = syscall.Wait4(child, &status, 0, nil)
		}
		ended <- status
	}()
	for {
		select {
		case s := <-signals:
			_ = syscall.Kill(child, s.(syscall.Signal))
		case status := <-ended:
			return status
		}
	}
}

// awaitTestament returns the testament of a child that has ended. A new signal ends the wait, unless that would end
// the processes that outlast the child.
func awaitTestament(said <-chan testament, signals <-chan os.Signal) testament {
	for began := time.Now(); ; {
		select {
		case last := <-said:
			return last
		case <-signals:
			if time.Since(began) >= sameInterrupt && !isMainProcess() {
				fmt.Fprintln(os.Stderr, "interrupted: torture exits at once, and its clean-up goes on")
				return testament{code: ExitFailed}
			}
		}
	}
}

// isMainProcess reports whether this process is init, or a child of init. It is then the main process of a container or
// a service, whose other processes are killed when it ends.
func isMainProcess() bool { return os.Getpid() == 1 || os.Getppid() == 1 }

// startChild starts this program again. It returns the parent's end of the child's
// lifeline.
func startChild() (pid int, line *os.File, err error) {
	self, err := os.Executable()
	if err != nil {
		return 0, nil, err
	}
	ends, err := syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM, 0)
	if err != nil {
		return 0, nil, os.NewSyscallError("socketpair", err)
	}
	syscall.CloseOnExec(ends[0])
	syscall.CloseOnExec(ends[1]) // the child needs only the copy at lifelineFD, and would pass this one on to its children
	defer syscall.Close(ends[1])
	pid, err = syscall.ForkExec(self, os.Args, &syscall.ProcAttr{
		Env:   append(os.Environ(), envChild+"=1"),
		Files: []uintptr{0, 1, 2, uintptr(ends[1])},
	})
	return pid, os.NewFile(uintptr(ends[0]), "lifeline"), err
}

// A testament is the sum of the reports on a lifeline.
type testament struct {
	code       int // -1 if the child has crashed
	advice     string
	unexecuted error // of the will
}

// settle reads the reports until the child and the processes that outlast it have ended, and then executes their will.
// If the child is in a hurry, settle leaves the will to those processes, provided that they survive this one.
func settle(line *os.File) testament {
	last, will := testament{code: -1}, ""
	for lines := bufio.NewReader(line); ; {
		report, err := lines.ReadString('\n')
		if err != nil {
			last.unexecuted = proc.ExecuteWill(will)
			return last
		}
		switch kind, text, _ := strings.Cut(strings.TrimSuffix(report, "\n"), " "); kind {
		case reportAdvice:
			last.advice = text
		case reportExit:
			if n, err := strconv.Atoi(text); err == nil {
				last.code = n
			}
		case reportHurry:
			if !isMainProcess() {
				return last
			}
		case proc.ReportWill:
			will = text
		}
	}
}

// crash describes the end of a child that did not report its exit code.
func crash(status syscall.WaitStatus) string {
	const less = "use a shorter --time-limit, a lower --rate or fewer --workers"
	switch {
	case status.Signaled() && status.Signal() == syscall.SIGKILL:
		return "it crashed (signal: killed; out of memory?). To need less memory, " + less
	case status.Signaled():
		return fmt.Sprintf("it crashed (signal: %v). Its last output is above", status.Signal())
	}
	return fmt.Sprintf("it crashed (exit status %d). Its last output is above. If memory, threads or files ran out, raise the limits (ulimit -a), or %s", status.ExitStatus(), less)
}
