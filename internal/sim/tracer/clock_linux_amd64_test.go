package tracer

import (
	"testing"
	"time"

	"github.com/torture-harness/torture/internal/testaid/short"
)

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

func TestTimePassesInBusyPrograms(t *testing.T) {
	for _, body := range []string{"pass", "os.sched_yield()", "select.select([0], [], [], 0)", "os.write(2, b'.')"} {
		s := start(t, 1, script(t, "import select\nwhile time.monotonic() < 3: "+body))
		s.play("", 4*time.Second)
		s.want(t, "", success)
	}
}

func TestPollingThreadDoesNotDelayAnswers(t *testing.T) {
	short.Skip(t, "many system calls")
	s := start(t, 1, script(t, `
import select
r, w = os.pipe()
if os.fork() == 0:
    while True: select.select([r], [], [], 0)
r, w = os.pipe()
while os.read(0, 1):
    began = time.monotonic()
    for _ in range(50): os.write(w, b'.'); os.read(r, 1)
    if time.monotonic() - began > 0.01: sys.exit(1)`))
	for range 1000 {
		s.play(".", 100*time.Millisecond)
	}
	s.want(t, "", nil)
}
