//go:build unix

package programs

import (
	"bytes"
	"io"
	"os"
	"os/exec"
	"path/filepath"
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

// processorTimeOf returns the time for which the process group of pid has computed, or 0 if that is unknown.
// The process itself may be a script that only waits for the program.
func processorTimeOf(pid int) (used time.Duration) {
	id, _ := syscall.Getpgid(pid)
	group := strconv.Itoa(id)
	files, _ := filepath.Glob("/proc/[0-9]*/stat")
	for _, file := range files {
		const pgrp, utime, stime, clockTick = 2, 11, 12, 10 * time.Millisecond // the fields are counted after the command's name
		stat, _ := os.ReadFile(file)
		if fields := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:])); len(fields) > stime && fields[pgrp] == group {
			user, _ := strconv.Atoi(fields[utime])
			system, _ := strconv.Atoi(fields[stime])
			used += time.Duration(user+system) * clockTick
		}
	}
	if files != nil {
		return used
	}
	out, _ := exec.Command("ps", "-A", "-o", "pgid=", "-o", "time=").Output()
	for line := range strings.Lines(string(out)) {
		if fields := strings.Fields(line); len(fields) == 2 && fields[0] == group {
			var own time.Duration
			for part := range strings.SplitSeq(fields[1], ":") { // [hours:]minutes:seconds
				n, _ := strconv.ParseFloat(part, 64)
				own = 60*own + time.Duration(n*float64(time.Second))
			}
			used += own
		}
	}
	return used
}
