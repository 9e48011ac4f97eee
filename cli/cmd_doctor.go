package cli

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/cli/internal/help"
	"github.com/torture-harness/torture/docker"
	"github.com/torture-harness/torture/internal/sim"
	"github.com/torture-harness/torture/nemesis"
)

func newDoctorCommand(a *app) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "doctor",
		Short: "Test whether Docker works here, and which faults this machine supports",
		Long: `Doctor starts, crashes, restarts and removes a node on Docker or Podman. It compares the engine's
clock with this machine's, and tries each kind of fault. It gives the reason for each fault or
trigger that does not work. The simulator works on any machine.

The engine is the one that the docker command would use: that of DOCKER_HOST, DOCKER_CONTEXT, or the
current context. If an engine answers but cannot run a node, the exit code is 255. Without an
engine, it is 0.` + seeAlso("faults"),
		Example: examples(a.sample(), "doctor", "doctor --json"),
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			ctx, stop := a.process.NotifyContext(cmd.Context())
			defer stop()
			a.process.SetAdvice(a.torture() + " clean lists what is left on the engine")
			d := diagnose(ctx, a.trialConfig())
			if ctx.Err() != nil {
				fmt.Fprintln(fitted(a.stderr), "interrupted before every fault was tried: "+d.Why)
				return verdictError(checker.Unknown)
			}
			if a.json {
				printJSON(a.stdout, d)
			} else if err := d.print(fitted(a.stdout)); err != nil {
				return err
			}
			return d.failure
		},
	}
	a.addContainerFlags(cmd)
	help.Group(cmd, "Main flags", containerFlagNames)
	return cmd
}

const engineRemedy = "Check that it runs other containers, and read its log, for example with journalctl. " +
	"DOCKER_HOST selects another engine, and --world sim needs none"

// A diagnosis is the result of doctor.
type diagnosis struct {
	Simulator   []string            `json:"simulator"`
	Engine      string              `json:"engine,omitempty"` // "": none answers
	Why         string              `json:"why,omitempty"`    // no node can run
	ClockOffset *time.Duration      `json:"clock-offset-ns,omitempty"`
	Containers  []docker.Capability `json:"containers,omitempty"`
	Triggers    []triggerAbility    `json:"triggers,omitempty"`

	failure error // an engine answers, but no node can run
}

func diagnose(ctx context.Context, cfg docker.Config) diagnosis {
	d := diagnosis{Simulator: texts(sim.Kinds())}
	info, err := docker.Prepare(ctx, cfg.Binary, cfg.Say)
	if info.Version != "" {
		d.Engine = info.String()
	}
	if err != nil {
		d.Why = err.Error()
		if d.Engine != "" {
			d.failure = failed(fmt.Errorf("%s answers, but the image of the nodes could not be made", d.Engine))
		}
		return d
	}
	found, err := docker.Diagnose(ctx, cfg)
	if err != nil {
		d.Why = err.Error()
		d.failure = failed(fmt.Errorf("%s answers, but cannot run a node.\n%s", d.Engine, engineRemedy))
		return d
	}
	d.ClockOffset, d.Containers, d.Triggers = &found.ClockOffset, found.Faults, triggerAbilities(found.Faults)
	return d
}

func (d diagnosis) print(out io.Writer) error {
	fmt.Fprintf(out, "simulator   yes: all faults (%s)\n", join(d.Simulator))
	if d.Why != "" {
		fmt.Fprintf(out, "containers  no: %s\n", d.Why)
		return nil
	}
	fmt.Fprintf(out, "containers  yes: %s\n", d.Engine)
	fmt.Fprintf(out, "            %s\n", clockOffsetText(*d.ClockOffset))
	w := tabwriter.NewWriter(out, 0, 4, 2, ' ', 0)
	row := func(name string, ok bool, reason string) {
		able := "yes"
		if !ok {
			able = "no"
		}
		fmt.Fprintln(w, strings.TrimSuffix("  "+name+"\t"+able+"\t"+reason, "\t"))
	}
	for _, c := range d.Containers {
		row(string(c.Kind), c.OK, c.Reason)
	}
	for _, t := range d.Triggers {
		row("--trigger "+t.On, t.OK, t.Reason)
	}
	return w.Flush()
}

// clockOffsetText returns a sentence about an engine whose clock is ahead by offset.
func clockOffsetText(offset time.Duration) string {
	offset = offset.Round(time.Millisecond)
	if offset == 0 {
		return "the engine's clock agrees with this machine's"
	}
	direction := "ahead of"
	if offset < 0 {
		direction = "behind"
	}
	return fmt.Sprintf("the engine's clock is %v %s this machine's; verdicts do not depend on that", offset.Abs(), direction)
}

// A triggerAbility reports whether faults in containers can fall at an event. Reason says why not, or
// under which condition.
type triggerAbility struct {
	On     string `json:"on"`
	OK     bool   `json:"ok"`
	Reason string `json:"reason"`
}

// triggerAbilities returns the abilities of an engine that has these capabilities, or nil if they are
// unknown. Crash points need the same disks as the fault disk, and send the same privileges as reset.
func triggerAbilities(found []docker.Capability) []triggerAbility {
	i := slices.IndexFunc(found, func(c docker.Capability) bool { return c.Kind == nemesis.Disk })
	if i < 0 {
		return nil
	}
	var reset docker.Capability
	if j := slices.IndexFunc(found, func(c docker.Capability) bool { return c.Kind == nemesis.Reset }); j >= 0 {
		reset = found[j]
	}
	return []triggerAbility{
		{nemesis.OnDisk, found[i].OK, found[i].Reason},
		{nemesis.OnLeader, true, "if the target has a leader, or a compose file has x-torture.leader"},
		{nemesis.OnLog, true, "for a real system that logs to stdout or stderr"},
		{nemesis.OnSend, reset.OK, reset.Reason},
	}
}
