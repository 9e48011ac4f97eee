package cli

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/cli/internal/help"
	"github.com/torture-harness/torture/cli/internal/spec"
	"github.com/torture-harness/torture/internal/base/layout"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/system"
)

func newReplayCommand(a *app) *cobra.Command {
	var world string
	var times int
	cmd := &cobra.Command{
		Use:   "replay DIR|SCHEDULE",
		Short: "Repeat one of your recorded runs, in the simulator or in containers",
		Long: `Replay repeats a run, or plays a schedule.

In the simulator the same seed gives the same history, byte for byte. Replay
compares the histories and reports the first difference. A difference is a
failure of torture, unless another build recorded the run.

After a run with --bin, replay executes that command again, as run.json has it.
It says if the program has changed, or does not repeat.

With --world docker, replay plays the operations and faults at their times in
containers. Timing varies there, so repeat the run with --times. Operations wait
until the same faults are in force as in the recorded run. Operations that had a
leader wait for a leader, up to 5 s in all. Faults that hit the leader hit the
node that leads now.

For a real system, replay repeats the faults while clients run the workload anew.
It starts the images and executes the commands in the run's system.json. After a
run with --at, it writes to the addresses in that file. Replay refuses a run with --fault.

If a run has commands, containers or addresses that you have never given, replay
shows them and stops. --trust agrees to them, and torture remembers that.

A shrunk run has a schedule, schedule.jsonl. Its first line names the target and
its settings. Each other line is an operation or a fault.` + exitStatus + seeAlso("run-files"),
		Example: examples(a.sample(), recordExample, "replay demo/*", "replay demo/* --world docker --times 10"),
		Args:    oneArgument("DIR or SCHEDULE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if times < 1 {
				return fmt.Errorf("--times %d: want 1 or more", times)
			}
			if world != "" && !slices.Contains(spec.Worlds(), world) {
				return fmt.Errorf("--world %s: want %s", world, strings.Join(spec.Worlds(), " or "))
			}
			c := a.conductor()
			replay, err := c.Replay(args[0], world)
			if err != nil {
				return err
			}
			if place := replay.Trial.Place; place.Ready != nil {
				if _, _, err := a.choosePlace(cmd.Context(), place.Name); err != nil {
					return err
				}
			}
			a.console().announceSystem(replay.Trial.System)
			ctx, stop := a.process.NotifyContext(cmd.Context())
			defer stop()
			verdict, hits, done := checker.Valid, 0, 0
			var worst layout.Brief // of the first replay with the verdict
			for ; done < times && ctx.Err() == nil && !c.Stuck; done++ {
				stopProgress := a.accompany(c, replay.Trial)
				o, err := replay.Once(ctx)
				stopProgress()
				if o != nil {
					repeated := *replay.Trial
					repeated.Manifest = o.Manifest // each replay has its own first key
					a.removeData(ctx, &repeated, o)
				}
				said := a.printOutcomeOr(o, commandError(err))
				if errors.As(said, new(failure)) {
					return said
				}
				if err != nil { // interrupted, before there was a verdict
					verdict = checker.Worse(verdict, checker.Unknown)
					break
				}
				if o.Verdict == checker.Invalid {
					hits++
				}
				if done == 0 || checker.Worse(verdict, o.Verdict) != verdict {
					worst = a.result
					worst.Next = a.next().AfterReplay(o, a.args, replay.Trial.Place.Repeatable())
				}
				verdict = checker.Worse(verdict, o.Verdict)
				if times > 1 {
					fmt.Fprintf(a.stderr, "replay %d of %d: %s\n", done+1, times, o.Verdict)
				}
			}
			if times > 1 && !a.console().brief() {
				fmt.Fprintf(a.stderr, "%d of %d replays were invalid\n", hits, done)
			} else if times == 1 && !replay.Trial.Place.Repeatable() && verdict == checker.Valid {
				where := replay.Trial.Place.Title
				if replay.Trial.Manifest.Program != nil {
					where = "real time"
				}
				a.warn("timing varies in %s, so one valid replay refutes no failure: pass --times 10", where)
			}
			if done < times && c.Stuck {
				fmt.Fprintf(fitted(a.stderr), "%d of %d replays were not started: a node's handler is still running in this process\n", times-done, times)
			} else if done < times {
				fmt.Fprintf(a.stderr, "interrupted: %d of %d replays were not started\n", times-done, times)
				verdict = checker.Worse(verdict, checker.Unknown)
			}
			if a.console().brief() {
				worst = replaysBrief(worst, a.result.Page, verdict, hits, done, a.next().CommandLine(a.args...))
			}
			a.result = worst
			return errorOf(verdict)
		},
	}
	a.addLimitFlags(cmd)
	a.addContainerFlags(cmd)
	a.addTrustFlag(cmd)
	cmd.Flags().StringVar(&world, "world", "", "where nodes run: sim or docker (default: the world of the run)")
	complete(cmd, "world", spec.Worlds()...)
	cmd.Flags().IntVar(&times, "times", 1, "number of replays")
	help.Group(cmd, "Main flags", "world times trust")
	help.Group(cmd, "Containers and input", containerFlagNames+" "+limitFlags)
	return cmd
}

// addTrustFlag adds the flag --trust to a command that executes a stored run.
func (a *app) addTrustFlag(cmd *cobra.Command) {
	agrees := cmd.Flags().Bool("trust", false, "agree to the commands, containers and addresses of somebody else's run, and remember that")
	cmd.PreRun = func(*cobra.Command, []string) {
		if *agrees {
			a.trust = conduct.Agreed
		}
	}
}

// announceSystem tells the user what the replay of the system s executes. s may be nil.
func (con console) announceSystem(s *system.System) {
	if s == nil {
		return
	}
	if s.Nodes[0].Address == "" {
		con.warn("the nodes have the recorded images and files: test a repair with %s run", con.program)
	}
	secrets := realsystem.Secrets(s, nil)
	announce := func(role string, p *system.Program) {
		if p != nil && p.In != nil {
			con.warn("%s program: %s, in a container of %s, with files from %s", role, secrets.Command(p.Command), p.In.Role, p.Dir)
		} else if p != nil {
			con.warn("%s program: %s, in %s", role, secrets.Command(p.Command), p.Dir)
		}
	}
	if s.Database != "" {
		con.warn("built-in client: %s", secrets.Command(s.Database))
	}
	announce("client", s.Client)
	announce("generator", s.Generator)
	announce("judge", s.Judge)
}
