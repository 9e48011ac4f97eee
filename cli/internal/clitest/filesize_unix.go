//go:build unix

package clitest

import (
	"os"
	"os/signal"
	"strconv"
	"syscall"

	"golang.org/x/sys/unix"
)

// limitFileSize applies EnvFileSize to this process.
func limitFileSize() {
	if size, err := strconv.ParseUint(os.Getenv(EnvFileSize), 10, 64); err == nil {
		signal.Ignore(syscall.SIGXFSZ) // so that writing fails instead
		if err := unix.Setrlimit(unix.RLIMIT_FSIZE, &unix.Rlimit{Cur: size, Max: size}); err != nil {
			panic(err)
		}
	}
}
