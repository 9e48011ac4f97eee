package tracer

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"
	"unsafe"

	"github.com/torture-harness/torture/internal/testaid/short"
	"golang.org/x/sys/unix"
)

const epoch = 1_700_000_000 * time.Second

var built string // a directory for compiled programs

func TestMain(m *testing.M) {
	var err error
	if built, err = os.MkdirTemp("", "tracer"); err != nil {
		panic(err)
	}
	defer os.RemoveAll(built)
	m.Run()
}

// tool returns the path of a program, and skips the test if it is not installed.
func tool(t testing.TB, name string) string {
	t.Helper()
	for _, candidate := range []string{"/usr/bin/" + name, name} {
		if path, err := exec.LookPath(candidate); err == nil {
			return path
		}
	}
	t.Skipf("%s is not installed", name)
	return ""
}

// compile runs a compiler unless it has already made the file, and returns the file's path.
func compile(t testing.TB, file, compiler string, args ...string) string {
	t.Helper()
	path := filepath.Join(built, file)
	if _, err := os.Stat(path); err != nil {
		if out, err := exec.Command(compiler, args...).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", compiler, err, out)
		}
	}
	return path
}

func goNode(t testing.TB, mode string) []string {
	return []string{compile(t, "go", "go", "build", "-buildvcs=false", "-o", built+"/go", "./testdata/node"), mode}
}

func python(t testing.TB, args ...string) []string {
	return append([]string{tool(t, "python3"), "-S", "-B"}, args...)
}

func script(t testing.TB, code string) []string {
	return python(t, "-c", "import os, sys, time\n"+code)
}

// A session drives a program as a simulator does.
type session struct {
	*Process
	now, again, jump time.Duration
	out, log         bytes.Buffer
	largest          int // output of one Advance
	err              error
}

func start(t testing.TB, seed uint64, args []string) *session {
	t.Helper()
	s := &session{}
	s.Process, s.err = Start(Command{Path: args[0], Args: args, Env: []string{"PATH=" + os.Getenv("PATH")}, Stderr: &s.log, Seed: seed})
	// A bad request of the tracer also gives EINVAL, and must not skip every test.
	if refusal, ok := errors.AsType[*Unsupported](s.err); ok && !strings.Contains(refusal.Why, unix.EINVAL.Error()) {
		t.Skip(refusal)
	} else if s.err != nil {
		t.Fatal(s.err)
	}
	t.Cleanup(s.Close)
	return s
}

// play sends input, and lets the time d pass.
func (s *session) play(input string, d time.Duration) {
	for end := s.now + d; s.err == nil; input = "" {
		var output []byte
		output, s.again, s.err = s.Advance(s.now, epoch+s.jump+s.now, []byte(input))
		s.out.Write(output)
		s.largest = max(s.largest, len(output))
		if s.again != 0 && s.again <= s.now {
			s.err = fmt.Errorf("at %v, Advance asks for the time %v", s.now, s.again)
		} else if s.again == 0 || s.again > end {
			s.now = end
			return
		}
		s.now = s.again
	}
}

func (s *session) want(t testing.TB, out string, err error) {
	t.Helper()
	if s.out.String() != out || !reflect.DeepEqual(s.err, err) {
		t.Errorf("got %.2000q and %v, want %.2000q and %v; stderr: %.2000s", &s.out, s.err, out, err, &s.log)
	}
}

var success = &Exit{"exited with status 0"}

func TestCallsAnswerAsTheKernelDoes(t *testing.T) {
	for _, part := range []string{"clocks", "futexes", "polls", "transfers", "prints", "signals", "children", "timers", "machine"} {
		t.Run(part, func(t *testing.T) {
			args := python(t, "testdata/calls.py", part)
			s := start(t, 1, args)
			s.play("", time.Hour)
			want, err := exec.Command(args[0], args[1:]...).CombinedOutput()
			if err != nil || !bytes.HasSuffix(want, []byte("done\n")) {
				t.Fatalf("without the tracer: %v\n%s", err, want)
			}
			s.want(t, string(want), success)
		})
	}
}

func TestSeedRepeats(t *testing.T) {
	type test = *testing.T
	for _, c := range []struct {
		name  string
		short bool
		args  func(test) []string
	}{
		{"go", true, func(t test) []string { return goNode(t, "chance") }},
		{"python", true, func(t test) []string { return python(t, "testdata/node.py", "chance") }},
		{"asyncio", true, func(t test) []string { return python(t, "testdata/node.py", "asyncio") }},
		{"wrapper", true, func(t test) []string {
			return append([]string{tool(t, "bash"), "testdata/wrapper.sh"}, goNode(t, "chance")...)
		}},
		{"node", false, func(t test) []string { return []string{tool(t, "node"), "testdata/node.js"} }},
		{"ruby", false, func(t test) []string { return []string{tool(t, "ruby"), "testdata/node.rb"} }},
		{"rust", false, func(t test) []string {
			return []string{compile(t, "rust", tool(t, "rustc"), "-o", built+"/rust", "testdata/node.rs")}
		}},
		{"c++", false, func(t test) []string {
			return []string{compile(t, "c++", tool(t, "g++"), "-pthread", "-o", built+"/c++", "testdata/node.cpp")}
		}},
		{"java", false, func(t test) []string {
			compile(t, "Node.class", tool(t, "javac"), "-d", built, "testdata/Node.java")
			return []string{tool(t, "bash"), "testdata/wrapper.sh", tool(t, "java"), "-cp", built, "Node"}
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			if testing.Short() && !c.short {
				t.Skip("-short tries only Go and Python")
			}
			args, repeats := c.args(t), 9
			if testing.Short() {
				repeats = 2
			}
			history := func(seed uint64) string {
				s := start(t, seed, args)
				defer s.Close()
				if s.keeper == 0 && c.name != "go" && c.name != "python" && c.name != "asyncio" {
					t.Skip("the kernel refuses a PID namespace, and this program draws on its process id")
				}
				s.play("", 5*time.Second)
				for range 5 {
					s.play("a\nb\nc\n", 3*time.Millisecond)
				}
				s.play("", 5*time.Second)
				if lines := strings.Count(s.out.String(), "\n"); s.err != nil || lines != 15 {
					t.Fatalf("got %d lines and %v, want 15; stderr: %s", lines, s.err, &s.log)
				}
				return fmt.Sprint(&s.out, &s.log, s.again)
			}
			first := history(1)
			for range repeats {
				if next := history(1); next != first {
					t.Fatalf("one seed gave\n%s\nand\n%s", first, next)
				}
			}
			if history(2) == first {
				t.Error("two seeds gave the same output")
			}
		})
	}
}

func TestSeedChoosesProcessID(t *testing.T) {
	s := start(t, 5, script(t, "import ctypes; print(os.getpid(), os.getuid(), os.getgid(), ctypes.CDLL(None).getauxval(11))"))
	if s.keeper == 0 {
		t.Skip("the kernel refuses a PID namespace")
	}
	s.play("", time.Second)
	s.want(t, fmt.Sprintln(1006, os.Getuid(), os.Getgid(), os.Getuid()), success)
}

func TestTimeStampCounter(t *testing.T) {
	s := start(t, 1, script(t, `
import ctypes, mmap
page = mmap.mmap(-1, 4096, prot=7)
time.sleep(10)
for instruction in "0f31", "0f01f9":
    page.seek(0)
    page.write(bytes.fromhex(instruction + "48c1e220 4809d0 c3"))  # return rdx<<32 | rax
    print(ctypes.CFUNCTYPE(ctypes.c_long)(ctypes.addressof(ctypes.c_int.from_buffer(page)))() // 10**9)`))
	if noCounterTrap.Load() {
		t.Skip("this machine ignores PR_SET_TSC")
	}
	s.play("", time.Minute)
	s.want(t, "10\n10\n", success)
}

func TestUnlockedIncrementLosesUpdates(t *testing.T) {
	short.Skip(t, "a search for races")
	for name, args := range map[string][]string{"go": goNode(t, "race"), "python": python(t, "testdata/node.py", "race")} {
		for _, gap := range []time.Duration{0, time.Millisecond} {
			const seeds = 30
			lost := 0
			for seed := range uint64(seeds) {
				s := start(t, seed, args)
				s.play("", time.Second)
				s.play("a\n", gap)
				s.play("b\n", time.Second)
				if s.Close(); s.out.String() == "1\n1\n" {
					lost++
				} else if s.err != nil || !strings.Contains(s.out.String(), "2\n") {
					t.Fatalf("%s, seed %d: got %q and %v", name, seed, &s.out, s.err)
				}
			}
			t.Logf("%s, %v apart: %d of %d seeds lose an update", name, gap, lost, seeds)
			if lost < seeds/10 || lost == seeds {
				t.Errorf("%s, %v apart: want a tenth of the seeds or more, but not all", name, gap)
			}
		}
	}
}

func TestShortWritesNeedNoStop(t *testing.T) {
	for name, args := range map[string][]string{"go": goNode(t, "count"), "python": script(t, "input()\nfor i in range(1000): os.write(1, b'%d\\n' % i)\ninput()")} {
		s := start(t, 1, args)
		s.play("", time.Second)
		before := s.stops
		s.play("a\n", time.Second)
		var want strings.Builder
		for i := range 1000 {
			fmt.Fprintln(&want, i)
		}
		s.want(t, want.String(), nil)
		if t.Logf("%s: %d stops", name, s.stops-before); name == "go" && s.stops-before > 500 { // Python's C library may have other code
			t.Error("want fewer than 500 stops for 1000 writes")
		}
	}
}

func TestPauseAndJump(t *testing.T) {
	s := start(t, 1, script(t, `
import ctypes
def show(): print(int(time.monotonic()), int(time.time()) - 1700000000, flush=True)
time.sleep(10); show()
ctypes.CDLL(None).clock_nanosleep(0, 1, (ctypes.c_long * 2)(1700001000, 0), None); show()`))
	s.play("", time.Second)
	s.now, s.jump = time.Minute, -time.Hour
	s.play("", time.Minute)
	s.jump = 800 * time.Second
	s.play("", time.Hour)
	s.want(t, "60 -3540\n200 1000\n", success)
}

func TestLargeInputAndOutput(t *testing.T) {
	line := strings.Repeat("0123456789", 700_000) + "\n"
	s := start(t, 1, script(t, "os.write(1, sys.stdin.buffer.readline())"))
	s.play(line, time.Minute)
	if s.want(t, line, success); s.largest > 2<<20 {
		t.Errorf("one Advance returned %d bytes", s.largest)
	}
}

func TestTimePassesInBusyPrograms(t *testing.T) {
	for _, body := range []string{"pass", "os.sched_yield()", "select.select([0], [], [], 0)", "os.write(2, b'.')"} {
		s := start(t, 1, script(t, "import select\nwhile time.monotonic() < 3: "+body))
		s.play("", 4*time.Second)
		s.want(t, "", success)
	}
}

func TestErrors(t *testing.T) {
	for _, c := range []struct {
		name, code string
		slow       bool
		want       error
	}{
		{"status", "sys.exit(1)", false, &Exit{"exited with status 1"}},
		{"fault", "import ctypes; ctypes.string_at(8)", false, &Exit{"was killed by SIGSEGV"}},
		{"abort", "os.abort()", false, &Exit{"was killed by SIGABRT"}},
		{"setitimer", "import signal; signal.setitimer(0, 1)", false, &Unsupported{"it uses a timer of the kernel (setitimer)"}},
		{"stop", "os.kill(os.getpid(), 19)", false, &Unsupported{"it stops a process with SIGSTOP"}},
		{"splice", "import ctypes; ctypes.CDLL(None).splice(0, 0, 1, 0, 1, 0)", false, &Unsupported{"it uses the system call splice"}},
		{"flock", "import fcntl; a, b = open('f', 'w'), open('f'); fcntl.flock(a, 2); fcntl.flock(b, 2)", true,
			&Unsupported{"it blocks in a system call that is not emulated (number 73)"}},
		{"loop", "while True: pass", true, &Loop{"computed for 4 s without a system call"}},
		{"restless", "while True: sum(range(10**6)); os.write(2, b'.')", true, &Loop{"computed for 5 s without waiting for anything"}},
		{"spin", "import threading; threading.Timer(1, print).start()\nwhile True: pass", true,
			&Unsupported{"a thread computed for 4 s without a system call, and may be waiting for another thread"}},
		{"restless spin", "import threading\nt = threading.Timer(1, int); t.start()\nwhile t.is_alive(): sum(range(10**6)); open('/dev/null').close()", true,
			&Unsupported{"a thread computed for 5 s without waiting for anything, and may be waiting for another thread"}},
		{"work between sleeps", "while True: sum(range(10**7)); time.sleep(0.001)", true, &Unsupported{"it computed for 10 s within one simulated second"}},
		{"work by the clock", "time.sleep(1); end = time.monotonic() + 1\nwhile time.monotonic() < end: sum(range(5 * 10**6))", true,
			&Unsupported{"a thread computed for 4 s without a system call, and may be waiting for the clock"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			if c.slow && testing.Short() {
				t.Skip("the watchdog takes seconds")
			}
			s := start(t, 1, script(t, fmt.Sprintf("os.chdir(%q); print('last', flush=True)\n%s", t.TempDir(), c.code)))
			s.play("", time.Minute)
			s.want(t, "last\n", c.want)
			if s.Close(); s.ProcessorTime() <= 0 {
				t.Errorf("the processor time is %v", s.ProcessorTime())
			}
		})
	}
	s := start(t, 1, goNode(t, "panic"))
	s.play("a\n", time.Second)
	if s.want(t, "", &Exit{"exited with status 2"}); !strings.Contains(s.log.String(), "planted") {
		t.Errorf("stderr lacks the panic: %s", &s.log)
	}
	if _, err := Start(Command{Path: filepath.Join(built, "missing")}); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("a missing program gives %v", err)
	}
}

// forbid makes a system call fail on this goroutine's thread, as in a container, and ends that thread with the goroutine.
// With flags, it fails only if its first argument has one of them.
func forbid(t *testing.T, call, flags uint32) {
	runtime.LockOSThread()
	code := []unix.SockFilter{
		{Code: unix.BPF_LD | unix.BPF_ABS},
		{Code: unix.BPF_JMP | unix.BPF_JEQ, K: call, Jf: 3},
		{Code: unix.BPF_LD | unix.BPF_ABS, K: 16},
		{Code: unix.BPF_JMP | unix.BPF_JSET, K: flags, Jf: uint8(min(flags, 1))},
		{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ERRNO | uint32(unix.EPERM)},
		{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ALLOW},
	}
	_ = unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0)
	program := &unix.SockFprog{Len: uint16(len(code)), Filter: &code[0]}
	if _, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, 0, uintptr(unsafe.Pointer(program))); errno != 0 {
		t.Skipf("seccomp is refused: %v", errno)
	}
}

func TestRefusals(t *testing.T) {
	args := goNode(t, "echo")
	start(t, 1, args).Close()
	for name, call := range map[string]uint32{
		"ptrace": unix.SYS_PTRACE, "seccomp": unix.SYS_SECCOMP, "pidfd_getfd": unix.SYS_PIDFD_GETFD, "process_vm_readv": unix.SYS_PROCESS_VM_READV,
	} {
		t.Run(name, func(t *testing.T) {
			forbid(t, call, 0)
			Do(func() {
				_, err := Start(Command{Path: args[0], Args: args})
				if e, ok := errors.AsType[*Unsupported](err); !ok || !strings.Contains(e.Why, "refuses "+name) {
					t.Errorf("got %v", err)
				}
			})
		})
	}
	for name, call := range map[string]uint32{"shmat": unix.SYS_SHMAT, "personality": unix.SYS_PERSONALITY} {
		t.Run("works without "+name, func(t *testing.T) {
			forbid(t, call, 0)
			Do(func() {
				s := start(t, 1, args)
				s.play("a\n", time.Second)
				if s.want(t, "a\n", nil); !strings.HasPrefix(s.log.String(), "2023/11/1") {
					t.Errorf("the log has the real time: %s", &s.log)
				}
			})
		})
	}
}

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
	s := start(t, 1, script(t, "os.fork()"))
	if s.keeper == 0 {
		t.Skip("the kernel refuses a PID namespace, and the child would stay until this test's thread ends")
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

func TestManyProgramsAndGoroutines(t *testing.T) {
	var all []*session
	for seed := range uint64(25) {
		all = append(all, start(t, seed, goNode(t, "echo")))
	}
	for _, line := range []string{"a\n", "b\n"} {
		var wg sync.WaitGroup
		for _, s := range all {
			wg.Go(func() { s.play(line, time.Second) })
		}
		wg.Wait()
	}
	for _, s := range all {
		s.want(t, "a\nb\n", nil)
	}
}

func TestStartDoesNotDelayAnotherProgramsClose(t *testing.T) {
	s := start(t, 1, script(t, `
import select
late = 0
while sys.stdin.readline() == "again\n":
    r, w = os.pipe()
    os.write(w, b"x"); os.read(r, 1); os.close(w)
    late += not select.select([r], [], [], 0)[0]
    os.close(r)
print(late)`))
	other, done := tool(t, "true"), make(chan struct{})
	go Do(func() {
		defer close(done)
		for range 100 {
			if p, err := Start(Command{Path: other, Args: []string{other}}); err == nil {
				p.Close()
			}
		}
	})
	for {
		select {
		case <-done:
			s.play("end\n", time.Second)
			s.want(t, "0\n", success)
			return
		default:
			s.play("again\n", time.Second)
		}
	}
}

// BenchmarkEcho measures a round trip of one line. Each program gets a line every 10 ms, and also logs it.
// The processor time of the programs includes their starts.
func BenchmarkEcho(b *testing.B) {
	echo := func(b *testing.B, programs int, args []string) {
		var all []*session
		stops, lines, used := 0, 0, time.Duration(0)
		for seed := range programs {
			s := start(b, uint64(seed), args)
			s.play("", time.Second)
			all, stops = append(all, s), stops-s.stops
		}
		before := processorTime(os.Getpid())
		for i := 0; b.Loop(); i++ {
			all[i%programs].play("hello\n", 10*time.Millisecond)
		}
		b.ReportMetric(float64(processorTime(os.Getpid())-before)/float64(b.N), "tracer-ns/op")
		for _, s := range all {
			s.play("", time.Second)
			s.Close()
			stops, lines, used = stops+s.stops, lines+strings.Count(s.out.String(), "hello\n"), used+s.ProcessorTime()
		}
		if lines != b.N {
			b.Fatalf("%d of %d lines came back", lines, b.N)
		}
		b.ReportMetric(float64(used)/float64(b.N), "program-ns/op")
		b.ReportMetric(float64(stops)/float64(b.N), "stops/op")
	}
	b.Run("go", func(b *testing.B) { Do(func() { echo(b, 1, goNode(b, "echo")) }) })
	b.Run("go-25", func(b *testing.B) { Do(func() { echo(b, 25, goNode(b, "echo")) }) })
	b.Run("go-without-Do", func(b *testing.B) { echo(b, 1, goNode(b, "echo")) })
	b.Run("python", func(b *testing.B) { Do(func() { echo(b, 1, python(b, "testdata/node.py", "echo")) }) })
}

func BenchmarkStart(b *testing.B) {
	args := goNode(b, "echo")
	Do(func() {
		for b.Loop() {
			s := start(b, 1, args)
			s.play("", time.Second)
			s.Close()
		}
	})
}
