package cli

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/torture-harness/torture/internal/external"
	"github.com/torture-harness/torture/internal/realsystem"
	"github.com/torture-harness/torture/internal/registers"
	"github.com/torture-harness/torture/internal/workload"
	"github.com/torture-harness/torture/system"
)

// The flags of run that --at excludes.
var (
	faultFlags = []string{"nemesis", "schedule", "trigger", "aim", "targets", "budget", "interval", "writeback", "latency", "quiet-time", "quiet"}
	startFlags = []string{"compose", "image", "world", "nodes", "port", "alive", "data", "env", "cpus", "publish", "binary", "client-in", "fatal-log"}
)

// acceptRunningSystem lets cmd, the command run, take the addresses of nodes in place of a target.
func (a *app) acceptRunningSystem(cmd *cobra.Command, f *runFlags) {
	cmd.Flags().StringSliceVar(&f.at, "at", nil, "test a system that already runs, without faults: its nodes are at these addresses. The run writes to it")
	otherArgs := cmd.Args
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		if !cmd.Flags().Changed("at") {
			return otherArgs(cmd, args)
		}
		return f.checkAt(cmd, args)
	}
}

// declareRunning returns the system of --at, and adapts the run's settings to it.
func (f *runFlags) declareRunning() (system.System, error) {
	s, err := external.System(f.at)
	if err != nil {
		return s, fmt.Errorf("--at: %w", err)
	}
	f.nemesis, f.m.FirstKey = "none", realsystem.NewFirstKey()
	traits := workload.Of("", ownSystem().WorkloadOf(f.m.Workload, ""))
	weakModel := traits.Stale || f.m.Model != "" && f.m.Model != registers.Linearizable
	if mayLag := f.programs.generator != "" || weakModel && len(s.Nodes) > 1; !mayLag {
		f.m.Recovery = cmp.Or(f.m.Recovery, external.Recovery(traits))
	}
	return s, f.system.nodes.Apply(s.Nodes)
}

// checkAt returns an error unless the other flags and args fit --at.
func (f *runFlags) checkAt(cmd *cobra.Command, args []string) error {
	switch {
	case len(f.at) == 0:
		return errors.New("--at needs the address of each node, such as localhost:5432,localhost:5433")
	case len(args) > 0:
		return fmt.Errorf("unexpected argument %q. Put commas between the addresses of --at, and the client's command in quotes", args[0])
	case strings.TrimSpace(f.system.client) == "":
		return fmt.Errorf(`the system needs a client program: pass --client "COMMAND". %s workloads shows its requests and answers`, cmd.Root().DisplayName())
	}
	for _, name := range faultFlags {
		if cmd.Flags().Changed(name) && (name != "nemesis" || f.nemesis != "none") {
			return fmt.Errorf("--%s: torture cannot inject faults into a system that already runs. Leave the flag out, or pass --compose in place of --at", name)
		}
	}
	for _, name := range startFlags {
		if cmd.Flags().Changed(name) {
			return fmt.Errorf("--%s is for nodes that torture starts, and those of --at run already. Pass only one of the two flags", name)
		}
	}
	return nil
}
