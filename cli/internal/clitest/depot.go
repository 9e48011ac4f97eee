package clitest

import (
	"bufio"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/internal/base/shell"
)

// A Depot is a process of internal/testaid/stranger/depot on loopback.
type Depot struct{ Address, Client string }

// DepotAt starts the depot with a defect, or with none for "". It ends with the test.
func DepotAt(t *testing.T, executable, defect string, flags ...string) Depot {
	t.Helper()
	cmd := exec.Command(executable, append(flags, "-listen=127.0.0.1:0", "-log="+filepath.Join(memoryDir(t), "log"), "-defect="+defect)...)
	log, err := cmd.StderrPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _, _ = cmd.Process.Kill(), cmd.Wait() })
	line, _ := bufio.NewReader(log).ReadString('\n')
	_, address, found := strings.Cut(strings.TrimSpace(line), "listening at ")
	if !found {
		t.Fatalf("the depot says %q", line)
	}
	return Depot{Address: address, Client: executable + " client"}
}

// memoryDir returns a temporary directory, in memory if possible. The depot syncs each write, so on a
// disk that other tests keep busy, a short run could have too few operations for a verdict.
func memoryDir(t *testing.T) string {
	dir, err := os.MkdirTemp("/dev/shm", "torture-test-")
	if err != nil {
		return t.TempDir()
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	return dir
}

// Run performs a short run at d. Later flags replace earlier ones.
func (d Depot) Run(t *testing.T, flags ...string) Result {
	t.Helper()
	return Run(t, slices.Concat([]string{"run", "--at", d.Address, "--client", d.Client, "--store", t.TempDir(), "--time-limit", "1s", "--rate", "300"}, flags)...)
}

// Soak performs short rounds at d, with runs as its store. Later flags replace earlier ones.
func (d Depot) Soak(t *testing.T, runs string, flags ...string) Result {
	t.Helper()
	return Run(t, slices.Concat([]string{"hunt", "--at", d.Address, "--client", d.Client, "--store", runs,
		"--time-limit", "1s", "--rate", "300", "--clients", "4", "--recovery", "200ms"}, flags)...)
}

// SeatPrograms returns the commands of the generator and the judge of examples/own-workload.
func SeatPrograms(t *testing.T) (generator, judge string) {
	if _, err := exec.LookPath("python3"); err != nil {
		t.Skip("the example needs python3")
	}
	python := "python3 " + shell.Word(filepath.Join(root, "examples", "own-workload"))
	return python + "/generator.py", python + "/judge.py"
}
