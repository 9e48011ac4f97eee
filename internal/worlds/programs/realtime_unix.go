//go:build unix

package programs

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// pause stops or continues the program and its children.
func (p *freeProcess) pause(paused bool) error {
	signal := syscall.SIGCONT
	if paused {
		signal = syscall.SIGSTOP
	}
	group, err := syscall.Getpgid(p.Pid())
	if err != nil { // the program has ended, which exchange reports
		return nil
	}
	if _ = syscall.Kill(-group, signal); group != p.Pid() { // the leader is the guard that kills the group if torture dies
		_ = syscall.Kill(group, syscall.SIGCONT)
	}
	return nil
}

// hasUnread reports whether there is data in the pipe whose reading end is r.
func hasUnread(r io.Reader) (unread bool) {
	conn, err := r.(*os.File).SyscallConn()
	return err == nil && conn.Control(func(fd uintptr) {
		n, _ := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, 0)
		unread = n > 0
	}) == nil && unread
}

// processorTimeOf returns the time for which a process has computed, or 0 if that is unknown.
func processorTimeOf(pid int) (used time.Duration) {
	if stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid)); err == nil {
		const utime, stime, clockTick = 11, 12, 10 * time.Millisecond // the fields are counted after the command's name
		if fields := bytes.Fields(stat[bytes.LastIndexByte(stat, ')')+1:]); len(fields) > stime {
			user, _ := strconv.Atoi(string(fields[utime]))
			system, _ := strconv.Atoi(string(fields[stime]))
			return time.Duration(user+system) * clockTick
		}
	}
	out, _ := exec.Command("ps", "-o", "time=", "-p", strconv.Itoa(pid)).Output()
	for part := range strings.SplitSeq(strings.TrimSpace(string(out)), ":") { // [hours:]minutes:seconds
		n, _ := strconv.ParseFloat(part, 64)
		used = 60*used + time.Duration(n*float64(time.Second))
	}
	return used
}
