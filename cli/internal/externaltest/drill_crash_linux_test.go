package externaltest

import (
	"errors"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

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
	huntSupervisor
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
		"Ctrl-\\":                                 {run, syscall.SIGQUIT, []int{wholeGroup}, "0", succeeded},
		"the worker, and a failed heal":           {run, syscall.SIGKILL, []int{worker}, "7", "has failed (exit status 7), so the fault may still be in force"},
		"the whole group":                         {run, syscall.SIGKILL, []int{wholeGroup}, "0", succeeded},
		"the guardian":                            {run, syscall.SIGKILL, []int{guardian}, "0", "running --heal"},
		"all but the supervisor":                  {run, syscall.SIGKILL, []int{worker, guardian}, "0", succeeded},
		"the whole group of a hunt":               {hunt, syscall.SIGKILL, []int{wholeGroup}, "0", succeeded},
		"the worker of a hunt":                    {hunt, syscall.SIGABRT, []int{huntWorker}, "0", succeeded},
		"a whole round of a hunt":                 {hunt, syscall.SIGKILL, []int{supervisor, worker, guardian}, "0", succeeded},
		"all but the worker of a hunt":            {hunt, syscall.SIGKILL, []int{huntSupervisor, supervisor, worker, guardian}, "0", succeeded},
		"all but a round's supervisor":            {hunt, syscall.SIGKILL, []int{huntSupervisor, huntWorker, worker, guardian}, "0", succeeded},
		"the worker of a round, and its guardian": {hunt, syscall.SIGKILL, []int{worker, guardian}, "0", succeeded},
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
			for pid := shell; pid != cmd.Process.Pid; pid = ancestor(t, pid, 1) {
				cmdline := "/proc/" + strconv.Itoa(pid) + "/cmdline"
				defer clitest.Eventually(t, "no survivor writes to the store any more", func() bool {
					words, _ := os.ReadFile(cmdline) // a process that has ended has none
					return len(words) == 0
				})
			}
			var pids []int
			for _, victim := range c.victims {
				if victim == wholeGroup {
					pids = append(pids, -cmd.Process.Pid)
				} else {
					pids = append(pids, ancestor(t, shell, victim))
				}
			}
			for i := 0; len(pids) > 1 && i < len(pids); i++ { // no victim must see the end of another
				_ = syscall.Kill(pids[i], syscall.SIGSTOP)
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

// The kernel kills all processes of a PID namespace when its first one ends.
func TestDrillHealsAfterTwoInterruptsOfInit(t *testing.T) {
	short.Skip(t, "runs in real time")
	t.Parallel()
	f, d := newTrace(t), clitest.DepotAt(t, strangertest.DepotExecutable(t), "")
	heal := f.note("begun") + "; sleep 3; " + f.note("healed")
	flags := drillFlags(f.note("fault")+"; sleep 600", heal, "--at", d.Address, "--client", d.Client, "--store", t.TempDir(), "--time-limit", "1s")
	cmd := exec.Command(clitest.Self(t), append([]string{"run"}, flags...)...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWPID}
	err := cmd.Start()
	if errors.Is(err, syscall.EPERM) {
		t.Skip("a PID namespace needs root")
	} else if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Process.Kill() })
	clitest.Eventually(t, "the fault has begun", func() bool { return f.String() != "" })
	for range 2 {
		_ = cmd.Process.Signal(syscall.SIGINT)
		time.Sleep(1200 * time.Millisecond) // closer signals count as one
	}
	_ = cmd.Wait()
	f.want(t, "fault begun healed")
}
