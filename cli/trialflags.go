package cli

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/torture-harness/torture/checker/txn"
	"github.com/torture-harness/torture/cli/internal/help"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/run"
	"github.com/torture-harness/torture/run/conduct"
	"github.com/torture-harness/torture/targets"
)

// trialFlags holds the flags of run and hunt that describe a run.
type trialFlags struct {
	m           store.Manifest
	reads       float64
	nemesis     string
	schedule    string
	targetFlags []*pflag.Flag // flags that only this target has; their values are of type targetFlag
	all         []*pflag.Flag // all flags above, by name
	note        string        // message on a setting that manifest adapted to a small cluster; "": none
}

// addTrialFlags adds the flags that describe a run of t to cmd, except for those that only t
// has: addTargetFlags adds them.
func addTrialFlags(cmd *cobra.Command, t targets.Target) *trialFlags {
	f := &trialFlags{}
	fs := cmd.Flags()
	fs.StringVar(&f.m.Workload, "workload", "", "what clients do: "+strings.Join(t.WorkloadNames(), ", ")+workloadDefault)
	fs.StringVar(&f.m.Bug, "bug", "", "plant a bug: "+cmp.Or(strings.Join(t.BugNames(), ", "), "none is known"))
	fs.IntVar(&f.m.Nodes, "nodes", t.With(t.Defaults()).Size(), "number of nodes"+extraNodes(t))
	fs.IntVar(&f.m.Clients, "clients", 0, "concurrent clients (default: two for each node, more if answers are slow)")
	fs.Float64Var(&f.m.Rate, "rate", 100, "operations per second of all clients together; 1e6: no limit")
	fs.StringVar(&f.m.Keys, "keys", "", "distribution of keys: "+strings.Join(gen.Distributions, ", ")+"; uniform:1000 also sets their number (default: the workload's own)")
	fs.Float64Var(&f.reads, "read-share", 0, "share of read-only operations, from 0 to 1 (default: the workload's own)")
	fs.DurationVar(&f.m.TimeLimit, "time-limit", 0, "duration of a run, such as 30s (default 1m in containers, from 20s in sim)")
	fs.DurationVar(&f.m.Timeout, "timeout", 0, "time limit of a client's operation (default 5s in containers, 1s in sim)")
	fs.DurationVar(&f.m.Recovery, "recovery", 0, "time from the last cure to the final operations (default 10s)")
	fs.DurationVar(&f.m.Quiet, "quiet-time", 0, "time at the end of --time-limit with faults, but without client load")
	fs.DurationVar(&f.m.ServiceTime, "service-time", 0, "in the simulator: time that a node needs for each message, request and timer")
	fs.DurationVar(&f.m.SyncTime, "sync-time", 0, "in the simulator: time that a node needs for each sync of its disk")
	fs.Float64Var(&f.m.CPUs, "cpus", 0, "in containers: CPU limit of each node, such as 0.1 (default: none)")
	fs.StringVar(&f.m.Latency, "latency", "", latencyUsage)
	fs.StringVar(&f.nemesis, "nemesis", "all", "comma-separated faults: "+join(append(texts(t.Offered()), "none"))+"; all: those that the guarantees cover")
	fs.DurationVar(&f.m.Interval, "interval", 0, "typical duration of a fault (default 3s in containers, 1.5s in sim)")
	fs.StringVar(&f.m.Aim, "aim", "", aimUsage("a role ("+strings.Join(t.RoleNames(), ", ")+")"))
	renamed(fs, "targets", "aim")
	renamed(fs, "quiet", "quiet-time")
	fs.StringVar(&f.m.Budget, "budget", "minority", "nodes that may be down at once: none, minority, all, 2")
	f.addModelFlag(cmd, t)
	for name, usage := range map[string]string{
		"workload": generalWorkload, "bug": generalBug, "nodes": "number of nodes (default: the target's own)", "aim": aimUsage("a role"),
		"clients": clientsOfSystems, "rate": "operations per second of all clients together; 1e6: no limit (default " + rateOfSystems + ")",
		"nemesis": "comma-separated faults, such as partition,kill,pause,clock; none; or all that the target's guarantees cover (default all)",
	} {
		help.General(fs.Lookup(name), usage)
	}
	completeList(cmd, "nemesis", append([]string{"all", "none"}, texts(t.Offered())...)...)
	complete(cmd, "latency", run.Latencies...)
	complete(cmd, "budget", "minority", "all", "1", "2")
	complete(cmd, "aim", append([]string{"one", "minority", "majority", "all", "primaries", "!primaries"}, t.RoleNames()...)...)
	complete(cmd, "bug", t.BugNames()...)
	complete(cmd, "workload", t.WorkloadNames()...)
	fs.VisitAll(func(flag *pflag.Flag) { f.all = append(f.all, flag) })
	return f
}

// addModelFlag adds --model if a workload of t takes one. A flag of t with that name prevails.
func (f *trialFlags) addModelFlag(cmd *cobra.Command, t targets.Target) {
	var models []string
	for _, w := range t.Workloads {
		if models = append(models, w.Models...); w.Model != nil && w.Models == nil {
			models = append(models, txn.Models()...)
		}
	}
	if models == nil || slices.ContainsFunc(t.Flags, func(own targets.Flag) bool { return spelled(own).Name == "model" }) {
		return
	}
	usage := "consistency model to check, such as causal or sequential for registers (default: the target's own guarantees)"
	if slices.Contains(models, "serializable") {
		usage = "guarantee of the system, such as causal for registers, serializable for transactions or exactly-once for a queue (default: the workload's own)"
	}
	cmd.Flags().StringVar(&f.m.Model, "model", "", usage)
	complete(cmd, "model", slices.Compact(slices.Sorted(slices.Values(models)))...)
}

// Descriptions of flags that several commands have. The general ones are for the help of a command
// without its target.
const (
	workloadDefault  = " (default: that of --bug, else the first)"
	generalWorkload  = "what clients do, such as register; each target has its own workloads"
	generalBug       = "plant one of the target's known bugs, which torture should then find"
	clientsOfSystems = "concurrent clients (default: two for each node, more in some workloads)"
	rateOfSystems    = "100, more in some workloads"
	latencyUsage     = "spread the nodes over three regions: lan (1 ms), wan (40 ms), geo (120 ms)"
)

// aimUsage returns the description of --aim. roles is its part about the target's roles.
func aimUsage(roles string) string {
	return "victims: primaries (leaders), !primaries, one, minority, majority, all, " + roles + ", n1,n3, or a partition's shape (default: drawn)"
}

// extraNodes names the flags that add nodes to the default cluster, as ", and 1 more
// with --failover monitor".
func extraNodes(t targets.Target) (s string) {
	for _, r := range t.Nodes {
		if !targets.Holds(r.When, t.Defaults()) {
			s += fmt.Sprintf(", and %d more%s", r.Count, when(t.Spelled(r.When)))
		}
	}
	return s
}

// commandLine returns the flags that the user gave, quoted for a shell, each after a
// space: " --nodes 3 --pre-vote=false".
func (f *trialFlags) commandLine() (s string) {
	for _, flag := range f.all {
		if flag.Changed {
			between := " "
			if flag.NoOptDefVal != "" { // else the value is an argument
				between = "="
			}
			s += " --" + flag.Name + between + conduct.Quoted(flag.Value.String())
		}
	}
	return s
}

// manifest returns the settings of a run in place. Apart from the faults, a setting that
// the user did not give stays zero, so that a planted bug or a hunt's seed can set it.
func (f *trialFlags) manifest(cmd *cobra.Command, t targets.Target, place run.Place) (store.Manifest, error) {
	m := f.m
	if cmd.Flags().Changed("read-share") {
		m.ReadShare = &f.reads
	}
	if err := requirePositive(cmd, "nodes", "clients", "rate", "time-limit", "timeout", "recovery", "interval", "service-time", "sync-time", "cpus"); err != nil {
		return m, err
	}
	if err := checkBounds(m); err != nil {
		return m, err
	}
	m.Target, m.World = t.Name, place.Name
	m.Flags = f.givenFlags(t)
	open := func(name string) bool { return !cmd.Flags().Changed(name) }
	if m.Services != nil {
		m.Nodes = len(m.Services)
	} else if open("nodes") {
		m.Nodes = 0
	}
	if open("rate") {
		m.Rate = 0
	}
	if !open("quiet-time") && m.Quiet == 0 {
		m.Quiet = run.NoQuiet
	}
	if open("budget") {
		m.Budget = ""
	}
	able := place.Faults(t)
	if f.nemesis == "all" {
		able = place.Promised(t, m)
	}
	kinds, err := nemesis.ParseKinds(f.nemesis, able)
	if err != nil {
		return m, fmt.Errorf("--nemesis: %w", err)
	}
	if t.System != nil && open("nemesis") && f.nemesis == "all" { // with all kinds at once, three nodes rarely have a quorum
		kinds = slices.DeleteFunc(kinds, func(k nemesis.Kind) bool { return k != nemesis.Partition && !halts(k) })
	}
	m.Nemesis = texts(kinds)
	if !cmd.Flags().Changed("budget") && f.schedule == "" {
		m, f.note, err = fitToCluster(m, f.nemesis != "all" && !open("nemesis"))
	}
	if len(able) == 0 && len(place.Faults(t)) > 0 {
		f.note = fmt.Sprintf("no faults are injected: with these flags, %s promises nothing under faults. Pass --nemesis to inject some", t.Name)
	}
	return m, err
}

// requirePositive fails if the user gave one of the named flags a value of 0 or less. In
// a manifest 0 means the default, which is not what such a user wants.
func requirePositive(cmd *cobra.Command, names ...string) error {
	var errs []error
	for _, name := range names {
		f := cmd.Flags().Lookup(name)
		if !f.Changed {
			continue
		}
		n, err := strconv.ParseFloat(f.Value.String(), 64)
		if err != nil {
			d, _ := time.ParseDuration(f.Value.String())
			n = d.Seconds()
		}
		if n <= 0 || math.IsInf(n, 0) || math.IsNaN(n) {
			errs = append(errs, fmt.Errorf("--%s %s: want more than 0", name, f.Value))
		}
	}
	return errors.Join(errs...)
}

// checkBounds returns an error for each setting of m that is too small or too large. The
// error names the flag, which is called like the field, except for --quiet-time.
func checkBounds(m store.Manifest) error {
	err := m.Validate()
	if several, ok := err.(interface{ Unwrap() []error }); ok {
		var errs []error
		for _, err := range several.Unwrap() {
			if b, ok := err.(*store.BoundError); ok {
				err = fmt.Errorf("--%s %v: want %s", strings.Replace(b.Field, "quiet", "quiet-time", 1), b.Got, b.Want)
			}
			errs = append(errs, err)
		}
		err = errors.Join(errs...)
	}
	return err
}

// newSeed returns a random seed.
func newSeed() uint64 { return uint64(rand.Uint32()) }
