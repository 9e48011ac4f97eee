package tracer

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/internal/testaid/short"
)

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
		{"alarm", "import signal; signal.alarm(1)", false, &Unsupported{"it uses a timer of the kernel (alarm)"}},
		{"main thread", "import ctypes, threading; threading.Thread(target=time.sleep, args=[9]).start(); ctypes.CDLL(None).syscall(60, 0)", false,
			&Unsupported{"its main thread ends before its other threads"}},
		{"socket timeout", "import socket, struct; a, b = socket.socketpair(); a.setsockopt(1, 20, struct.pack('ll', 1, 0)); a.recv(1)", false,
			&Unsupported{"it uses a socket with a timeout in the kernel"}},
		{"network", "import socket; socket.socket(type=socket.SOCK_DGRAM).sendto(b'x', ('127.0.0.1', 9))", false, &Unsupported{"it uses the network (send)"}},
		{"flock", "import fcntl; a, b = open('f', 'w'), open('f'); fcntl.flock(a, 2); fcntl.flock(b, 2)", true,
			&Unsupported{"it blocks in a system call that is not emulated (number 73)"}},
		{"loop", "while True: pass", true, &Loop{"computed for 4 s without waiting for anything"}},
		{"restless", "while True: sum(range(10**6)); os.write(2, b'.')", true, &Loop{"computed for 5 s without waiting for anything"}},
		{"spin", "import threading; threading.Timer(1, print).start()\nwhile True: pass", true,
			&Unsupported{"a thread computed for 4 s without waiting for anything, and may be waiting for another thread"}},
		{"restless spin", "import threading\nt = threading.Timer(1, int); t.start()\nwhile t.is_alive(): sum(range(10**6)); open('/dev/null').close()", true,
			&Unsupported{"a thread computed for 5 s without waiting for anything, and may be waiting for another thread"}},
		{"work between sleeps", "while True: sum(range(10**7)); time.sleep(0.001)", true, &Unsupported{"it computed for 10 s within one simulated second"}},
		{"work by the clock", "time.sleep(1); end = time.monotonic() + 1\nwhile time.monotonic() < end: sum(range(5 * 10**6))", true,
			&Unsupported{"a thread computed for 4 s without waiting for anything, and may be waiting for the clock"}},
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
}

func TestFilesOfAProcessIDAreUnsupported(t *testing.T) {
	s := start(t, 5, script(t, "open(f'/proc/{os.getpid()}/status')"))
	if s.keeper == 0 {
		t.Skip("the kernel refuses a PID namespace, so these files are right")
	}
	s.play("", time.Second)
	s.want(t, "", &Unsupported{"it opens /proc/1006/status, but /proc has the process ids of the machine"})
}

func TestBacklogOfInputIsNoLoop(t *testing.T) {
	short.Skip(t, "the watchdog takes seconds")
	s := start(t, 1, script(t, "while os.read(0, 1) == b'.': sum(range(10**6))"))
	s.play(strings.Repeat(".", 60_000), time.Minute) // it takes minutes, so the limit on the pace ends it
	s.want(t, "", &Unsupported{"it computed for 10 s within one simulated second"})
}

func TestPanicReachesStderr(t *testing.T) {
	s := start(t, 1, goNode(t, "panic"))
	s.play("a\n", time.Second)
	if s.want(t, "", &Exit{"exited with status 2"}); !strings.Contains(s.log.String(), "planted") {
		t.Errorf("stderr lacks the panic: %s", &s.log)
	}
}
