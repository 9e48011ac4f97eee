package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/torture-harness/torture/cli/internal/kube/pod"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/containers"
	"github.com/torture-harness/torture/internal/realsystem"
	"github.com/torture-harness/torture/internal/treat"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/system/compose"
	"github.com/torture-harness/torture/targets"
)

// systemFlags holds the flags of run and hunt for systems that were not written for torture.
type systemFlags struct {
	client, clientIn, image string

	compose []string
	nodes   treat.Flags
	env     []string
}

// ownSystem returns the target that stands for a user's system before its declaration is read.
func ownSystem() targets.Target {
	return targets.OfSystem(system.System{Nodes: slices.Repeat([]system.Node{{Role: "SERVICE"}}, 3)})
}

// ownFaults is the default of --nemesis for a user's system. These faults need nothing declared.
const ownFaults = "kill,partition,pause"

// declaredFaults returns the kinds of faults that the declaration s of the target t adds to ownFaults.
func declaredFaults(t targets.Target, s system.System) (kinds []string) {
	for _, k := range t.Faults {
		named := slices.ContainsFunc(s.Nodes, func(n system.Node) bool { return slices.Contains(n.Survives, string(k)) })
		if named || !slices.Contains(targets.SystemFaults, k) {
			kinds = append(kinds, string(k))
		}
	}
	return kinds
}

// addSystemFlags adds the flags that all systems have, and hides those of the simulator.
func (f *runFlags) addSystemFlags(cmd *cobra.Command) {
	fs := cmd.Flags()
	fs.StringVar(&f.system.client, "client", "", "your client program, a shell command: JSON lines on stdin and stdout")
	fs.StringVar(&f.system.clientIn, "client-in", "", "run the client in a container of this service or image, on the nodes' network")
	fs.StringVar(&f.system.image, "image", "", "image of all nodes")
	fs.StringVar(&f.m.Writeback, "writeback", "", "unsynced writes that survive a power loss: "+join(system.Writebacks)+" (default none)")
	fs.Lookup("clients").Usage = clientsOfSystems
	fs.Lookup("rate").DefValue = rateOfSystems
	complete(cmd, "trigger", nemesis.OnDisk, nemesis.OnLeader, nemesis.OnLog+":")
	complete(cmd, "writeback", texts(system.Writebacks)...)
	fs.Lookup("nemesis").DefValue = "kill,partition,pause,power,stop, as far as covered"
	fs.Lookup("workload").Usage = strings.Replace(fs.Lookup("workload").Usage, workloadDefault, " (default: the first)", 1)
	fs.Lookup("time-limit").Usage = "duration of the run, such as 30s (default 1m)"
	fs.Lookup("timeout").Usage = "time after which a client gives up an operation (default: the system's own)"
	for _, name := range []string{"bug", "service-time", "sync-time", "world"} {
		fs.Lookup(name).Hidden = true
	}
}

// acceptOwnSystem lets cmd take a compose file or an image in place of a target. addFlags adds the
// command's flags for such a target, and work does the command.
func (a *app) acceptOwnSystem(cmd *cobra.Command, addFlags func(targets.Target) *runFlags, work func(targets.Target) error) (f *runFlags) {
	needsTarget := cmd.Args
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		f.system.compose = slices.DeleteFunc(f.system.compose, func(path string) bool { return path == "" })
		if len(f.system.compose) == 0 && f.system.image == "" && (f.system.client == "" || len(args) > 0) {
			return needsTarget(cmd, args)
		}
		return f.system.check(cmd, args)
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		s, err := a.declareOwn(cmd.Context(), f, args)
		if err != nil {
			return err
		}
		for _, n := range s.Nodes {
			f.m.Services = append(f.m.Services, n.Role)
		}
		a.job.SetClass(s.Name)
		t := targets.OfSystem(s)
		if !cmd.Flags().Changed("nemesis") {
			f.nemesis = strings.Join(append([]string{f.nemesis}, declaredFaults(t, s)...), ",")
		}
		return work(t)
	}
	f = addFlags(ownSystem())
	f.nemesis = ownFaults
	fs := cmd.Flags()
	fs.StringArrayVar(&f.system.compose, "compose", nil, "test your own system: the services of this compose file or directory; repeat it for override files")
	fs.StringArrayVar(&f.system.nodes.Treat, "treat", nil, "what a service or a node is: "+treat.Kinds+"; a name can have *")
	fs.StringArrayVar(&f.system.nodes.Port, "port", nil, "port for clients, in the container (default: inferred from the compose file or the image)")
	fs.StringArrayVar(&f.system.nodes.Alive, "alive", nil, "HTTP path that a running node answers, even without a quorum")
	fs.StringArrayVar(&f.system.nodes.Data, "data", nil, "directory of a node's state, besides its volumes; can be repeated")
	fs.StringArrayVar(&f.system.nodes.FatalLog, "fatal-log", nil, "a line of a node's log that matches this is an anomaly; can be repeated")
	fs.StringArrayVar(&f.system.env, "env", nil, "with --image: environment variable as NAME=value; can be repeated")
	return f
}

// check returns an error unless the flags and args describe one system of the user.
func (f systemFlags) check(cmd *cobra.Command, args []string) error {
	switch {
	case (len(f.compose) == 0) == (f.image == ""):
		return errors.New("name the system with either --compose FILE or --image REF")
	case strings.TrimSpace(f.client) == "":
		return fmt.Errorf(`the system needs a client program: pass --client "COMMAND". %s workloads shows its requests and answers`, cmd.Root().DisplayName())
	case len(args) > 0 && (len(f.compose) > 0 || cmd.ArgsLenAtDash() != 0):
		return fmt.Errorf(`unexpected argument %q. Put the client's command in quotes, and a command for --image after "--"`, args[0])
	}
	for _, name := range []string{"nodes", "env"} {
		if len(f.compose) > 0 && cmd.Flags().Changed(name) {
			return fmt.Errorf("--%s does not apply to a compose file: declare it in %s", name, f.compose[0])
		}
	}
	for _, v := range f.env {
		if !strings.Contains(v, "=") {
			return fmt.Errorf("--env %s: want NAME=value", v)
		}
	}
	return requirePositive(cmd, "nodes")
}

// declareOwn returns the user's system. command replaces that of the image of --image.
func (a *app) declareOwn(ctx context.Context, flags *runFlags, command []string) (s system.System, err error) {
	if len(flags.at) > 0 {
		return flags.declareRunning()
	}
	if dir := os.Getenv(pod.DeclaredVariable); dir != "" {
		return realsystem.Load(store.Dir(dir))
	}
	f := flags.system
	if len(f.compose) > 0 {
		return a.readCompose(ctx, f)
	}
	s = realsystem.OfImage(f.image, flags.m.Nodes, system.Node{Command: command, Env: f.env})
	return s, f.nodes.Apply(s.Nodes)
}

// readCompose returns the system of the compose files. It prints how it understands them, even if they
// have mistakes, since a flag may be the remedy.
func (a *app) readCompose(ctx context.Context, f systemFlags) (system.System, error) {
	p, err := compose.Load(ctx, compose.Options{
		Files: f.compose, Treat: f.nodes.Treat, Ports: f.nodes.Port, Data: f.nodes.Data, Alive: f.nodes.Alive, FatalLogs: f.nodes.FatalLog,
		Volumes: func(image system.Image) []string { return containers.Volumes(ctx, image, a.inform) },
	})
	for _, line := range slices.AppendSeq(p.Notes, strings.Lines(p.Summary)) {
		a.warn("%s", strings.TrimSuffix(line, "\n"))
	}
	if err != nil {
		return p.System, err
	}
	return p.System, realsystem.CheckClientIn(p.System, p.Services, f.clientIn)
}
