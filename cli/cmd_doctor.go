package cli

import (
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/docker"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/sim"
)

func newDoctorCommand(a *app) *cobra.Command {
	return &cobra.Command{
		Use:   "doctor",
		Short: "Test whether Docker works here, and which faults this machine supports",
		Long: `Doctor shows whether a Docker Engine answers, and tries each kind of fault in containers. It gives
the reason for each fault or trigger that does not work. The simulator works on any machine.

The engine is the one that the docker command would use: that of DOCKER_HOST, DOCKER_CONTEXT, or the
current context.` + seeAlso("faults"),
		Example: examples(a.sample(), "doctor", "doctor --json"),
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			ctx, stop := a.process.NotifyContext(cmd.Context())
			defer stop()
			a.process.SetAdvice(a.torture() + " clean lists what is left on the engine")
			type diagnosis struct {
				Simulator  []string            `json:"simulator"`
				Engine     string              `json:"engine,omitempty"`
				Why        string              `json:"why,omitempty"`
				Containers []docker.Capability `json:"containers,omitempty"`
				Triggers   []triggerAbility    `json:"triggers,omitempty"`
			}
			d := diagnosis{Simulator: texts(sim.Kinds())}
			info, none := docker.Prepare(ctx, "", a.inform)
			if info.Version != "" {
				d.Engine = info.String()
			}
			err := none
			if err == nil {
				d.Containers, err = docker.Doctor(ctx, a.inform)
				d.Triggers = triggerAbilities(d.Containers)
			}
			if err != nil {
				d.Why = err.Error()
			}
			if ctx.Err() != nil {
				fmt.Fprintln(a.stderr, "interrupted before every fault was tried: "+d.Why)
				return verdictError(checker.Unknown)
			}
			if a.json {
				printJSON(a.stdout, d)
				return nil
			}
			fmt.Fprintf(a.stdout, "simulator   yes: all faults (%s)\n", join(d.Simulator))
			if none != nil {
				fmt.Fprintf(a.stdout, "containers  no: %s\n", d.Why)
				return nil
			}
			fmt.Fprintf(a.stdout, "containers  yes: %s\n", d.Engine)
			if d.Why != "" {
				fmt.Fprintf(a.stdout, "            the faults cannot be tried: %s\n", d.Why)
			}
			w := tabwriter.NewWriter(a.stdout, 0, 4, 2, ' ', 0)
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
		},
	}
}

// A triggerAbility reports whether faults in containers can fall at an event. Reason says why not, or
// under which condition.
type triggerAbility struct {
	On     string `json:"on"`
	OK     bool   `json:"ok"`
	Reason string `json:"reason"`
}

// triggerAbilities returns the abilities of an engine that has these capabilities, or nil if they are
// unknown. Crash points need the same disks as the fault disk.
func triggerAbilities(found []docker.Capability) []triggerAbility {
	i := slices.IndexFunc(found, func(c docker.Capability) bool { return c.Kind == nemesis.Disk })
	if i < 0 {
		return nil
	}
	return []triggerAbility{
		{nemesis.OnDisk, found[i].OK, found[i].Reason},
		{nemesis.OnLeader, true, "if the target has a leader, or a compose file has x-torture.leader"},
		{nemesis.OnLog, true, "for a real system that logs to stdout or stderr"},
	}
}
