package conduct

import (
	"encoding/json"
	"slices"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/nemesis/ledger"
	"github.com/torture-harness/torture/run"
	"github.com/torture-harness/torture/targets"
)

// A commonDefect is a frequent defect of replicated systems, with the faults that expose it. The
// program internal/stranger can have each of them, and a test verifies that these faults find it.
type commonDefect struct {
	name   string
	under  []nemesis.Kind // one of them suffices
	all    bool           // the fault must strike all nodes at once
	strict bool           // the workload must forbid stale reads
}

var commonDefects = []commonDefect{
	{name: "stale reads at a cut-off node", under: []nemesis.Kind{nemesis.Partition}, strict: true},
	{name: "writes acknowledged without a quorum", under: []nemesis.Kind{nemesis.Partition}, strict: true},
	{name: "nodes that never reconnect", under: []nemesis.Kind{nemesis.Partition}},
	{name: "nodes that cannot restart after a crash", under: []nemesis.Kind{nemesis.Kill, nemesis.Power}},
	{name: "state kept only in memory", under: ledger.Ending, all: true},
	{name: "writes acknowledged before fsync", under: []nemesis.Kind{nemesis.Power}, all: true},
}

// sensitivity returns the common defects that the verified faults of h expose in a user's system.
// misses has the others, each with the flags that would expose it.
func sensitivity(tr *run.Trial, h histories.History) (finds, misses []string) {
	if tr.Manifest.Services == nil {
		return nil, nil
	}
	var faults []nemesis.Fault
	for _, v := range h.Intervals() {
		var f nemesis.Fault
		if v.Verified && json.Unmarshal(v.Value, &f) == nil {
			faults = append(faults, f)
		}
	}
	for _, d := range commonDefects {
		flags := "--nemesis " + string(d.under[0])
		switch {
		case len(tr.Nodes) == 1 && d.under[0] == nemesis.Partition:
			continue
		case d.strict && tr.Workload.Name == targets.EventualSet:
			flags += " --workload set"
		case slices.ContainsFunc(faults, func(f nemesis.Fault) bool { return d.exposedBy(f, tr.Nodes) }):
			finds = append(finds, d.name)
			continue
		case d.all:
			flags += " --aim all --budget all"
		case d.under[0] == nemesis.Partition:
			flags += " --aim one"
		}
		misses = append(misses, d.name+" ("+flags+")")
	}
	return finds, misses
}

func (d commonDefect) exposedBy(f nemesis.Fault, nodes []string) bool {
	if !slices.Contains(d.under, f.Kind) {
		return false
	}
	if f.Kind != nemesis.Partition {
		return !d.all || len(f.Targets) == len(nodes)
	}
	return slices.ContainsFunc(nodes, func(n string) bool { // n has no majority
		reached := slices.DeleteFunc(slices.Clone(nodes), func(peer string) bool { return f.ActsOn(n, peer) || f.ActsOn(peer, n) })
		return len(reached) <= len(nodes)/2
	})
}
