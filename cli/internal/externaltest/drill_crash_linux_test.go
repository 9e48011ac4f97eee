package externaltest

import (
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/internal/testaid/stranger/strangertest"
)

// The processes of a drill, by their distance from the fault's command. A hunt has two more above them.
const (
	guardian = iota + 1
	worker
	supervisor
	huntWorker
	wholeGroup // of the process that the user has started
)

// ancestor returns the process that many generations above pid.
func ancestor(t *testing.T, pid, generations int) int {
	for range generations {
		stat := clitest.Read(t, "/proc", strconv.Itoa(pid), "stat")
		pid, _ = strconv.Atoi(strings.Fields(stat[strings.LastIndexByte(stat, ')')+1:])[1])
	}
	return pid
}

func TestDrillHealsAfterACrash(t *testing.T) {
	short.Skip(t, "runs in real time")
	t.Parallel()
	d := clitest.DepotAt(t, strangertest.DepotExecutable(t), "")
	run, hunt := []string{"run"}, []string{"hunt", "--seeds", "3"}
	const succeeded = "the command of --heal has succeeded"
	for name, c := range map[string]struct {
		command  []string
		signal   syscall.Signal
		victims  []int
		healCode string
		says     string
	}{
		"Ctrl-\\":                       {run, syscall.SIGQUIT, []int{wholeGroup}, "0", succeeded},
		"the worker, and a failed heal": {run, syscall.SIGKILL, []int{worker}, "7", "has failed (exit status 7), so the fault may still be in force"},
		"the whole group":               {run, syscall.SIGKILL, []int{wholeGroup}, "0", succeeded},
		"the guardian":                  {run, syscall.SIGKILL, []int{guardian}, "0", "running --heal"},
		"all but the supervisor":        {run, syscall.SIGKILL, []int{worker, guardian}, "0", succeeded},
		"the whole group of a hunt":     {hunt, syscall.SIGKILL, []int{wholeGroup}, "0", succeeded},
		"the worker of a hunt":          {hunt, syscall.SIGABRT, []int{huntWorker}, "0", succeeded},
		"a whole round of a hunt":       {hunt, syscall.SIGKILL, []int{supervisor, worker, guardian}, "0", succeeded},
	} {
		t.Run(name, func(t *testing.T) {
			f := newTrace(t)
			// The heal notes whether the fault's command still runs. A process that nobody has reaped has no command line.
			fault := "echo $$ >" + string(f) + ".pid; sleep 0.2; " + f.note("fault") + "; sleep 600; true"
			heal := "sleep 0.2; grep -qs . /proc/$(cat " + string(f) + ".pid)/cmdline && " + f.note("early") + "; " + f.note("heal") + "; exit " + c.healCode
			flags := drillFlags(fault, heal, "--at", d.Address, "--client", d.Client, "--store", t.TempDir(), "--time-limit", "1s")
			output, err := os.Create(string(f) + ".output") // Wait would also wait for all other writers of a pipe
			if err != nil {
				t.Fatal(err)
			}
			defer output.Close()
			cmd := exec.Command(clitest.Self(t), slices.Concat(c.command, flags)...)
			cmd.Stderr, cmd.SysProcAttr = output, &syscall.SysProcAttr{Setpgid: true}
			err = cmd.Start()
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _ = cmd.Process.Kill() })
			clitest.Eventually(t, "the fault has begun", func() bool { return f.String() != "" })
			shell, _ := strconv.Atoi(strings.TrimSpace(clitest.Read(t, string(f)+".pid")))
			var pids []int
			for _, victim := range c.victims {
				if victim == wholeGroup {
					pids = append(pids, -cmd.Process.Pid)
				} else {
					pids = append(pids, ancestor(t, shell, victim))
				}
			}
			if slices.Contains(c.victims, guardian) { // it must not see the end of the others
				_ = syscall.Kill(pids[len(pids)-1], syscall.SIGSTOP)
			}
			for _, pid := range pids {
				_ = syscall.Kill(pid, c.signal)
			}
			_ = cmd.Wait()
			told := func() bool { return strings.Contains(clitest.Read(t, output.Name()), c.says) }
			if !cmd.ProcessState.Exited() { // otherwise the supervisor has waited for the heal
				clitest.Eventually(t, "the user is told of the heal", told)
			} else if !told() || cmd.ProcessState.ExitCode() != clitest.ExitFailed {
				t.Errorf("%v, want %q in:\n%s", cmd.ProcessState, c.says, clitest.Read(t, output.Name()))
			}
			f.want(t, "fault heal")
		})
	}
}
