package spec

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/torture-harness/torture/checker/txn"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/histories/worldkind"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/targets"
)

// This file fits rows of the table to a command and its target.

// Descriptions that other commands share. The general ones are for the help of a command without its target.
const (
	WorkloadDefault = " (default: that of --bug, else the first)"
	GeneralWorkload = "what clients do, such as register; each target has its own workloads"
	GeneralBug      = "plant one of the target's known bugs, which torture should then find"
	LatencyUsage    = "spread the nodes over three regions, with this latency between them: lan (1 ms), wan (40 ms) or geo (120 ms)"
)

func adaptWorld(f *Flag, c Form) {
	f.initial, f.Choices = Auto, append(Worlds(), Auto)
	var worlds []string
	for _, name := range Worlds() {
		worlds = append(worlds, name+" ("+worldkind.Named(name).Title+")")
	}
	f.Usage = "where nodes run: " + strings.Join(worlds, ", ") + ", or auto: docker if it is available, else sim"
	if c.Command == Hunt {
		f.initial, f.Choices = run.Simulator().Name, Worlds()
		f.Usage = "where nodes run: " + plural.List(worlds, "or") + "; built-in real systems, --compose and --image always use docker"
	}
	if c.real() {
		f.initial = worldkind.ForImages().Name
	}
	if c.Target.Programs {
		f.initial, f.Choices, f.Usage = run.Simulator().Name, nil, "where nodes run: only sim"
	}
}

func adaptTimeLimit(f *Flag, c Form) {
	switch {
	case c.Command == Hunt:
		f.Usage = "duration of the load in each run, such as 30s (default: 20s or more, depending on its faults)"
	case c.real():
		f.Usage = "duration of the load and the faults, such as 30s (default 1m)"
	}
}

// adaptNodes names the flags that add nodes to the default cluster, as ", and 1 more with --failover monitor".
func adaptNodes(f *Flag, c Form) {
	t := c.Target
	f.initial, f.General = strconv.Itoa(t.With(t.Defaults()).Size()), f.Usage+" (default: the target's own)"
	for _, r := range t.Nodes {
		if !targets.Holds(r.When, t.Defaults()) {
			f.Usage += fmt.Sprintf(", and %d more%s", r.Count, When(r.When))
		}
	}
}

func adaptWorkload(f *Flag, c Form) {
	f.Choices, f.General = c.Target.WorkloadNames(), GeneralWorkload
	f.Usage = "what clients do: " + strings.Join(f.Choices, ", ")
	switch {
	case c.Target.Programs:
		f.Usage += " (required)"
	case c.Command == Hunt:
		f.Usage += " (default: that of --bug, else random)"
		f.General = "what clients do, such as register; in containers you can list several, and each run picks one"
	case c.real():
		f.Usage += " (default: the first)"
	default:
		f.Usage += WorkloadDefault
	}
}

// adaptModel removes the flag unless a workload takes a model.
func adaptModel(f *Flag, c Form) {
	var models []string
	for _, w := range c.Target.Workloads {
		models = append(models, w.Models...)
		if w.Model != nil && w.Models == nil {
			models = append(models, txn.Models()...)
		}
	}
	f.Choices = slices.Compact(slices.Sorted(slices.Values(models)))
	switch {
	case models == nil:
		f.traits |= absent
	case slices.Contains(models, "serializable"):
		f.Usage = "guarantee of the system, such as causal for registers, serializable for transactions or exactly-once for a queue (default: the workload's own)"
	}
}

func adaptNemesis(f *Flag, c Form) {
	offered := names(c.Target.Offered())
	f.Choices = append([]string{"all", "none"}, offered...)
	f.Usage = "comma-separated faults: " + strings.Join(append(offered, "none"), ", ") + "; all: those that the guarantees cover"
	general, ofReal := " (default all)", "all that the system promises to survive"
	if c.Command == Run {
		ofReal = "kill,partition,pause,power,stop, except faults that the system does not tolerate"
		general = ". For your own system, the default is " + OwnFaults + ". Built-in real systems such as etcd default to " + ofReal + ". Other targets default to all"
	}
	f.General = "comma-separated faults, such as partition,kill,pause,clock, or none. The value all selects every fault that the target claims to tolerate" + general
	if c.real() {
		f.shown = ofReal
	}
	if c.Own {
		f.initial = OwnFaults
	}
	if c.Target.Programs {
		f.initial = map[string]string{Run: "none", Hunt: string(nemesis.Partition)}[c.Command]
	}
}

func adaptBug(f *Flag, c Form) {
	f.Choices, f.General = c.Target.BugNames(), GeneralBug
	f.Usage = "plant a bug: " + cmp.Or(strings.Join(f.Choices, ", "), "none is known")
}

func adaptAim(f *Flag, c Form) {
	const usage = "nodes that faults hit: primaries (leaders), !primaries (the others), one, minority, majority or all. " +
		"You can also name a role%s, nodes (n1,n3), the links between two groups ('n1|n2,n3'), or a partition's shape such as halves (default: random)"
	roles := c.Target.RoleNames()
	f.Usage, f.General = fmt.Sprintf(usage, " ("+strings.Join(roles, ", ")+")"), fmt.Sprintf(usage, " of the target (such as leader or replica), a service of your compose file")
	f.Choices = append([]string{"one", "minority", "majority", "all", "primaries", "!primaries"}, roles...)
}

func adaptTrigger(f *Flag, c Form) {
	f.Choices = []string{nemesis.OnLeader}
	if c.real() {
		f.Choices = []string{nemesis.OnDisk, nemesis.OnLeader, nemesis.OnLog + ":", nemesis.OnSend}
	}
}

func adaptClients(f *Flag, c Form) {
	f.General = "concurrent clients (default: two for each node, more in some workloads)"
	if c.Target.Programs {
		f.Usage = "concurrent clients (default: five for each node)"
	}
	if c.real() {
		f.Usage = f.General
	}
}

func adaptRate(f *Flag, c Form) {
	ofReal := f.initial + ", more in some workloads"
	f.General = f.Usage + " (default " + ofReal + ")"
	if c.real() {
		f.shown = ofReal
	}
	if c.Target.Programs {
		f.shown = "10 to 100, by workload"
	}
}

func adaptTimeout(f *Flag, c Form) {
	f.General = "timeout of a client operation (default 2s for real systems and your own; for other targets 5s in containers, 1s in sim)"
	if c.real() {
		f.Usage = "timeout of a client operation (default: the system's own)"
	}
	if c.Target.Programs {
		f.Usage = "timeout of a client operation (default 5s)"
	}
}

func names[S ~string](list []S) (all []string) {
	for _, s := range list {
		all = append(all, string(s))
	}
	return all
}

// When returns " with --reads index" for a guarantee that holds only with these flags,
// and "" if flags is empty.
func When(flags map[string]string) string {
	if len(flags) == 0 {
		return ""
	}
	s := " with"
	for _, name := range slices.Sorted(maps.Keys(flags)) {
		s += fmt.Sprintf(" --%s %s", name, flags[name])
	}
	return s
}
