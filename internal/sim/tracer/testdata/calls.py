"""Makes system calls and prints their results, which must be the same under the tracer and without it.

No result depends on the speed of the machine. A thread that must wake another one tries until it has.
"""
import ctypes, errno, fcntl, mmap, os, select, signal, socket, struct, subprocess, sys, threading, time

libc = ctypes.CDLL(None, use_errno=True)
libc.syscall.restype = ctypes.c_long
NUMBERS = dict(read=0, write=1, poll=7, readv=19, writev=20, select=23, sched_yield=24, pause=34, nanosleep=35, alarm=37,
               wait4=61, gettimeofday=96, getrusage=98, sysinfo=99, times=100, sigtimedwait=128, sigsuspend=130, time=201,
               futex=202, getaffinity=204, timer_create=222, timer_settime=223, timer_gettime=224, timer_delete=226,
               clock_gettime=228, clock_nanosleep=230, epoll_wait=232, pselect=270, ppoll=271, epoll_pwait=281,
               timerfd_create=283, timerfd_settime=286, timerfd_gettime=287, getcpu=309, getrandom=318, epoll_pwait2=441)
BAD, MS, LONG, USR1 = 8, 10**6, 1000, signal.SIGUSR1


def call(name, *args):
    args = [ctypes.c_long(a) if isinstance(a, int) else a for a in args]
    result = libc.syscall(ctypes.c_long(NUMBERS[name]), *args, *[ctypes.c_long(0)] * (6 - len(args)))
    return errno.errorcode[ctypes.get_errno()] if result == -1 else result


def longs(*values): return (ctypes.c_long * len(values))(*values)
def ints(*values): return (ctypes.c_int * len(values))(*values)
def nanos(pair): return pair[0] * 10**9 + pair[1]
def soon(clock): return longs(*divmod(time.clock_gettime_ns(clock) + 5 * MS, 10**9))
def show(*values): print(sys._getframe(1).f_lineno, *values, flush=True)


def thread(f):
    t = threading.Thread(target=f)
    t.start()
    return t


def lasts(f):
    """Returns the result of f, and whether it took 4 ms or more."""
    start = time.monotonic_ns()
    return f(), time.monotonic_ns() - start >= 4 * MS


def nagged(f):
    """Calls f while another thread keeps sending SIGUSR1."""
    done, main = threading.Event(), threading.get_ident()
    def nag():
        while not done.wait(0.003):
            signal.pthread_kill(main, USR1)
    t = thread(nag)
    result = f()
    done.set()
    t.join()
    return result


def clocks():
    ts = longs(0, 0)
    for clock in range(13):
        if clock not in (8, 9):  # these need a hardware clock
            show(clock, call("clock_gettime", clock, ts), 0 <= ts[1] < 10**9)
    show(call("clock_gettime", 1, BAD), call("clock_gettime", 1, 0), call("gettimeofday", BAD), call("time", BAD), call("gettimeofday"))
    before = time.time()
    show(call("gettimeofday", ts), before - 2 <= call("time") <= time.time(), before - 1 <= ts[0] <= time.time(), ts[1] < 10**6)
    show(lasts(lambda: call("nanosleep", longs(0, 5 * MS))), call("nanosleep", longs(0, 0)), call("sched_yield"))
    for bad in longs(0, 10**9), longs(-1, 0), longs(0, -1), BAD, 0:
        show(call("nanosleep", bad), call("clock_nanosleep", 1, 0, bad))
    for clock in 0, 1, 7:
        show(lasts(lambda: call("clock_nanosleep", clock, 1, soon(clock))), call("clock_nanosleep", clock, 1, longs(0, 1)))
    show(call("clock_nanosleep", 4, 0, longs(0, 1)), call("clock_nanosleep", 99, 0, longs(0, 1)))
    show(nagged(lambda: call("nanosleep", longs(LONG, 0), ts)), LONG / 2 < ts[0] <= LONG)
    ts = longs(7, 7)
    show(nagged(lambda: call("clock_nanosleep", 1, 1, longs(2**62, 0), ts)), list(ts))


def futexes():
    a, b = ints(1), ints(5)
    show(call("futex", a, 128, 0), call("futex", BAD, 128, 0), call("futex", ctypes.addressof(a) + 1, 128, 0), call("futex", a, 129, 1))
    show(call("futex", a, 137, 1, 0, 0, 0), call("futex", a, 128, 1, longs(0, -1)), call("futex", a, 99), call("futex", a, 257, 1))
    show(lasts(lambda: call("futex", a, 128, 1, longs(0, 5 * MS))))
    show(lasts(lambda: call("futex", a, 137, 1, soon(1), 0, -1)), lasts(lambda: call("futex", a, 137 + 256, 1, soon(0), 0, -1)))
    show(nagged(lambda: call("futex", a, 128, 1)), nagged(lambda: call("futex", a, 128, 1, longs(LONG, 0))))
    results = []
    waiters = [thread(lambda: results.append(call("futex", a, 137, 1, 0, 0, 2))) for _ in range(4)]
    moved = 0
    while moved < 4:
        moved += call("futex", a, 132, 0, 9, b, 1)
        time.sleep(0.001)
    show(call("futex", a, 132, 0, 9, b, 0), call("futex", a, 131, -1, 0, b), call("futex", a, 129, 9))
    show(call("futex", b, 138, 9, 0, 0, 1), call("futex", b, 1, 9), call("futex", b, 138, 1, 0, 0, 2), call("futex", b, 131, 1, 0, a))
    add_two_if = lambda old: 1 << 28 | 2 << 12 | old
    show(call("futex", a, 133, 1, 9, b, add_two_if(4)), b[0], call("futex", a, 133, 1, 9, b, add_two_if(7)), b[0])
    for t in waiters:
        t.join()
    show(results)
    page = mmap.mmap(-1, 4096)
    at = ctypes.addressof(ctypes.c_int.from_buffer(page))
    if os.fork() == 0:
        time.sleep(0.005)
        strangers = call("futex", at + 4, 1, 1) + call("futex", a, 1, 1)
        while call("futex", at, 1, 1) == 0:
            time.sleep(0.001)
        page[0] = 1
        call("futex", at, 1, 1)
        os._exit(strangers)
    while page[0] == 0:
        call("futex", at, 0, 0)
    show(os.wait()[1])
    robust, mutex = ints(0), ctypes.c_void_p(at + 64)
    libc.pthread_mutexattr_setpshared(robust, 1), libc.pthread_mutexattr_setrobust(robust, 1), libc.pthread_mutex_init(mutex, robust)
    if os.fork() == 0:
        libc.pthread_mutex_lock(mutex)
        page[0] = 2
        time.sleep(0.005)
        os._exit(0)
    while page[0] != 2:
        time.sleep(0.001)
    show(errno.errorcode[libc.pthread_mutex_lock(mutex)], os.wait()[1])


def polls():
    r, w = os.pipe()
    def poll(name, *args):
        entries = ints(r, select.POLLIN | 0x70000, -1, select.POLLIN)
        return call(name, entries, 2, *args), entries[1] >> 16
    def choose(name, *args):
        sets = longs(1 << r), longs(1 << r)
        return call(name, r + 1, sets[0], 0, sets[1], *args), sets[0][0] != 0, sets[1][0] != 0
    epoll, events = select.epoll(), longs(0, 0)
    epoll.register(r, select.EPOLLIN)
    wait = lambda name, *args: call(name, epoll.fileno(), events, 1, *args)
    show(poll("poll", 0), choose("select", longs(0, 0)), wait("epoll_wait", 0))
    ts, tv = longs(0, 5 * MS), longs(0, 5000)
    show(lasts(lambda: poll("poll", 5)), lasts(lambda: poll("ppoll", ts)), list(ts), lasts(lambda: choose("select", tv)), list(tv))
    show(lasts(lambda: wait("epoll_wait", 5)), lasts(lambda: wait("epoll_pwait2", longs(0, 5 * MS))))
    entries = ints(99, 1, w, select.POLLOUT)
    show(call("poll", entries, 2, -1), list(entries), call("poll", BAD, 1, 0), call("select", 61, longs(1 << 60)), call("select", -1))
    beyond = longs(1 << w, *[0] * 15, -1)  # an fd_set, and the memory behind it
    show(call("select", 1 << 20, 0, beyond), beyond[0] == 1 << w, beyond[16])
    show(poll("ppoll", longs(-1, 0))[0], poll("ppoll", 0, longs(0), 4)[0], call("epoll_wait", r, events, 1, -1), call("epoll_wait", epoll.fileno(), events, 0, -1))
    ts, tv = longs(LONG, 0), longs(LONG, 0)
    show(nagged(lambda: poll("ppoll", ts)), nagged(lambda: choose("select", tv)), LONG / 2 < ts[0] < LONG, LONG / 2 < tv[0] < LONG)
    show(nagged(lambda: wait("epoll_wait", -1)), nagged(lambda: poll("poll", -1)))
    none, usr1 = longs(0), longs(1 << USR1 - 1)
    show(nagged(lambda: poll("ppoll", longs(0, 20 * MS), usr1, 8)), nagged(lambda: wait("epoll_pwait", 20, usr1, 8)))
    signal.pthread_sigmask(signal.SIG_BLOCK, [USR1])
    for f in (lambda: poll("ppoll", 0, none, 8), lambda: wait("epoll_pwait", -1, none, 8),
              lambda: choose("pselect", 0, longs(ctypes.addressof(none), 8))):
        signal.raise_signal(USR1)
        show(f(), signal.sigpending(), signal.pthread_sigmask(signal.SIG_BLOCK, []))
    for f in lambda: poll("poll", -1), lambda: choose("pselect", longs(LONG, 0)), lambda: wait("epoll_wait", -1):
        t = thread(lambda: (time.sleep(0.002), os.write(w, b"x")))
        show(f(), os.read(r, 9))
        t.join()
    os.close(w)
    show(poll("poll", -1), choose("select"), lasts(lambda: call("select", r + 1, 0, 0, longs(1 << r), longs(0, 5000))))


def transfers():
    data, buffer = bytes(range(251)) * 10000, ctypes.create_string_buffer(9)
    for r, w in os.pipe(), [s.detach() for s in socket.socketpair()]:
        t = thread(lambda: (show(os.writev(w, [data[:7], b"", data[7:]])), os.close(w)))
        got = open(r, "rb").read()
        t.join()
        show(got == data)
    r, w = os.pipe()
    show(call("read", r, buffer, 0), call("read", w, buffer, 1), call("write", r, buffer, 1), call("read", 99, buffer, 1))
    show(call("write", w, BAD, 1), call("write", 1, BAD, 1), call("write", 1, 0, 0), call("writev", 1, BAD, 1), call("writev", 1, buffer, 2000))
    show(nagged(lambda: call("read", r, buffer, 1)), nagged(lambda: call("write", w, data, len(data))) == fcntl.fcntl(w, 1032))
    show(nagged(lambda: call("write", w, data, 1)))
    os.set_blocking(w, False)
    show(call("write", w, data, 1))
    os.set_blocking(w, True)
    os.close(r)
    show(call("write", w, data, 1))
    r, w = os.pipe2(os.O_NONBLOCK)
    show(call("read", r, buffer, 1))
    os.set_blocking(r, True)
    signal.siginterrupt(USR1, False)
    t = thread(lambda: (time.sleep(0.02), os.write(w, b"late")))
    show(nagged(lambda: call("read", r, buffer, 9)))
    t.join()
    os.dup2(1, w)
    os.writev(w, [b"through ", b"a copy\n"])
    show(os.read(r, 1))
    left, right = socket.socketpair()
    t = thread(lambda: (time.sleep(0.002), right.sendmsg([b"a", b"b"]), right.sendall(b"c")))
    show(left.recv(1, socket.MSG_PEEK), left.recvmsg(2)[0], left.recv(1))


def prints():
    """The tracer takes a shortcut for these, once it has seen a few."""
    for size in [*range(40), 4095, 4096, 4097, *[4096] * 40]:
        os.write(1, b"%d\n" % os.write(1, b"x" * size))
    for _ in range(3):
        show(libc.write(1, BAD, 5), errno.errorcode[ctypes.get_errno()], libc.write(0, BAD, 5))
    saved, (r, w) = os.dup(1), os.pipe()
    os.dup2(w, 1)
    os.write(1, b"elsewhere")
    os.close(1)
    closed = libc.write(1, b"x", 1)
    os.dup2(saved, 1)
    show(closed, os.read(r, 99))
    if os.fork() == 0:
        for i in range(20):
            show(i)
        os.kill(os.getpid(), signal.SIGKILL)
    show(os.wait()[1])


def signals():
    usr1 = longs(1 << USR1 - 1)
    show(nagged(lambda: call("pause")), nagged(lambda: call("sigtimedwait", longs(1), 0, 0, 8)))
    signal.pthread_sigmask(signal.SIG_BLOCK, [USR1])
    show(call("sigtimedwait", usr1, 0, longs(0, 0), 8), lasts(lambda: call("sigtimedwait", usr1, 0, longs(0, 5 * MS), 8)))
    os.kill(os.getpid(), USR1)
    show(call("sigtimedwait", usr1, 0, longs(0, 0), 8), call("sigsuspend", usr1, 4), call("sigsuspend", BAD, 8))
    show(nagged(lambda: call("sigtimedwait", usr1, 0, 0, 8)), nagged(lambda: call("sigsuspend", longs(0), 8)))
    child = subprocess.Popen(["true"])  # its SIGCHLD is ignored, and interrupts nothing
    show(call("nanosleep", longs(0, 50 * MS)), child.wait())


def children():
    show(call("wait4", -1))
    def fork(f):
        pid = os.fork()
        if pid == 0:
            f()
            os._exit(3)
        return pid
    forever = lambda: time.sleep(LONG)
    pid = fork(lambda: (thread(forever), forever()))
    show(os.waitpid(pid, os.WNOHANG), os.waitid(os.P_PID, pid, os.WEXITED | os.WNOHANG), nagged(lambda: call("wait4", pid)))
    other = fork(lambda: time.sleep(0.005))
    show(os.waitid(os.P_PID, other, os.WEXITED | os.WNOWAIT).si_status, os.waitpid(other, 0)[1])
    os.kill(pid, signal.SIGKILL)
    show(os.waitpid(pid, 0)[1])
    shell = lambda: os.execv("/bin/sh", ["sh", "-c", "exit 5"])
    for f in (shell, lambda: os._exit(4), lambda: os.kill(os.getpid(), signal.SIGTERM), lambda: os.kill(os.getpid(), signal.SIGKILL)):
        show(os.waitpid(fork(lambda: (thread(forever), f())), 0)[1], os.waitpid(fork(lambda: (thread(f), forever())), 0)[1])
    show(subprocess.run("seq 99999 | tail -n 1", shell=True, capture_output=True).stdout)


def timers():
    fd, spec = call("timerfd_create", 1, 0), longs(9, 9, 9, 9)
    count = lambda: struct.unpack("Q", os.read(fd, 8))[0]
    show(call("timerfd_create", 2, 0), call("timerfd_create", 1, 1), call("timerfd_gettime", fd, spec), list(spec))
    show(call("timerfd_settime", fd, 0, longs(0, 0, 0, -1)), call("timerfd_settime", 0, 0, spec), call("timerfd_settime", fd, 0, BAD))
    show(lasts(lambda: (call("timerfd_settime", fd, 0, longs(0, 0, 0, 5 * MS)), count())))
    show(lasts(lambda: (call("timerfd_settime", fd, 1, longs(0, 0, *soon(1))), select.select([fd], [], [])[0] == [fd])))
    show(call("timerfd_settime", fd, 0, longs(2, 0, LONG, 0)), select.select([fd], [], [], 0))
    show(call("timerfd_settime", fd, 0, longs(0, MS, 0, MS), spec), spec[0], LONG / 2 < spec[2] <= LONG)
    time.sleep(0.01)
    show(count() >= 9, os.close(fd))
    timer = ints(0)
    signal.pthread_sigmask(signal.SIG_BLOCK, [USR1])
    show(call("timer_create", 1, ints(0, 0, USR1, 0, *[0] * 12), timer))
    show(lasts(lambda: (call("timer_settime", timer[0], 0, longs(0, 0, 0, 5 * MS)), signal.sigwaitinfo([USR1]).si_code)))
    show(call("timer_gettime", timer[0], spec), list(spec), call("timer_delete", timer[0]), call("alarm", 0))


def machine():
    b = ctypes.create_string_buffer(4096)
    show(call("getrandom", b, 300, 0), call("getrandom", b, 0, 0), call("getrandom", BAD, 1, 0), call("getrandom", b, 1, 64), call("getrandom", b, 1, 6))
    fd = os.open("/dev/urandom", os.O_RDONLY)
    show(len(os.read(fd, 99)), os.readv(fd, [bytearray(3), bytearray(4)]), len(os.pread(fd, 5, 0)), len(open("/proc/sys/kernel/random/uuid").read()))
    show(call("getaffinity", 0, 4096, b) > 0, call("getaffinity", 0, 3, b), call("getcpu", b, b), call("getcpu", BAD))
    show(call("sysinfo", b), call("sysinfo", BAD), call("getrusage", 0, b), call("getrusage", 5, b), call("times", BAD))


signal.signal(USR1, lambda *_: None)
globals()[sys.argv[1]]()
print("done")
