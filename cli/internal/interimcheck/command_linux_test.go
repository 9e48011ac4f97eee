package interimcheck_test

import (
	"context"
	"os"
	"os/exec"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/cli/internal/interimcheck"
)

// The output of the check is a full pipe, so it cannot end by itself.
func TestInterimCheckEndsWithItsInput(t *testing.T) {
	unread, full, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer unread.Close()
	defer full.Close()
	size, err := unix.FcntlInt(full.Fd(), unix.F_GETPIPE_SZ, 0)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := full.Write(make([]byte, size)); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, clitest.Self(t), interimcheck.Command, t.TempDir())
	cmd.Stdout, cmd.Stderr, cmd.Env = full, full, append(os.Environ(), "TORTURE_LIFELINE=1")
	if err := cmd.Run(); cmd.ProcessState.ExitCode() != clitest.ExitFailed {
		t.Error(err)
	}
}
