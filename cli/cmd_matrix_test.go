//go:build unix

package cli

import (
	"syscall"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/run/compare"
	"github.com/torture-harness/torture/internal/testaid/short"
)

// An interrupted matrix prints what it has, and counts the missing cells.
func TestMatrixInterrupted(t *testing.T) {
	short.Skip(t, "commands that are ended from outside")
	for _, json := range []bool{false, true} {
		args := []string{"matrix", "raft", "--nemesis", "kill", "--seeds", "1000000", "--workers", "1", "--store", t.TempDir()}
		if json {
			args = append(args, "--json")
		}
		p := clitest.Start(t, clitest.Self(t), nil, args...)
		worker := clitest.WorkerOf(t, clitest.Child(t, p.Process.Pid))
		clitest.Eventually(t, "the worker ignores SIGINT", func() bool { return clitest.Ignores(t, worker, syscall.SIGINT) })
		if err := p.Process.Signal(syscall.SIGINT); err != nil {
			t.Fatal(err)
		}
		d := p.Wait(t)
		if !json {
			d.Want(t, exitUnknown, "interrupted: 4 cells missing, in raft, raft --reads lease")
			continue
		}
		if m := clitest.Decode[compare.Matrix](t, d); d.Code != exitUnknown || m.Missing != 4 || m.State != store.Interrupted || m.Verdict != checker.Unknown {
			t.Errorf("exit %d, %+v", d.Code, m)
		}
	}
}
