package commandtest

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/internal/testaid/short"
)

// marked returns the number of processes, other than torture's, whose last argument is mark.
func marked(mark string) (n int) {
	paths, _ := filepath.Glob("/proc/[0-9]*/cmdline")
	for _, path := range paths {
		if args, _ := os.ReadFile(path); bytes.HasSuffix(args, []byte("\x00"+mark+"\x00")) {
			n++
		}
	}
	return n
}

func TestNothingOutlivesARun(t *testing.T) {
	t.Parallel()
	short.Skip(t, "signals")
	for _, command := range []string{"run", "hunt"} {
		for _, realTime := range []string{"false", "true"} {
			for _, signal := range []syscall.Signal{syscall.SIGINT, syscall.SIGKILL} {
				t.Run(fmt.Sprint(command, "/real-time=", realTime, "/", signal), func(t *testing.T) {
					temp := t.TempDir()
					p := clitest.Start(t, clitest.Self(t), []string{"TMPDIR=" + temp}, command, "--bin", python(t, node, "child", temp), "--real-time="+realTime,
						"--workload", "unique-ids", "--nodes", "1", "--time-limit", "5m", "--store", t.TempDir())
					clitest.Eventually(t, "a node and its child", func() bool { return marked(temp) >= 2 })
					if err := p.Process.Signal(signal); err != nil {
						t.Fatal(err)
					}
					p.Wait(t)
					clitest.Eventually(t, "the end of all processes", func() bool { return marked(temp) == 0 })
					clitest.Eventually(t, "the removal of the nodes' directories", func() bool {
						left, _ := os.ReadDir(temp)
						return len(left) == 0
					})
				})
			}
		}
	}
}
