package shard

import (
	"cmp"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/health"
	"github.com/torture-harness/torture/checker/pattern/partition"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/node"
	"github.com/torture-harness/torture/targets"
)

// Range declares partitioning by key ranges to the harness: its nodes, workloads,
// guarantees and planted bugs.
var Range = target("range", targets.Target{
	Doc:    "Range partitioning: each shard holds a range of keys, and is split, merged and moved while in use.",
	Source: "Chang et al.: Bigtable: A Distributed Storage System for Structured Data, OSDI 2006",
	Admin: []nemesis.Admin{
		{F: "move", Role: "owner", Value: adminValue, Doc: "moves the shard that contains a key to an owner"},
		{F: "split", Undo: "merge", Role: "owner", Value: adminValue, Doc: "splits a shard at a key"},
	},
})

// Hash declares partitioning by a hash modulo the number of shards to the harness: its
// nodes, workloads, guarantees and planted bugs.
var Hash = target("hash", targets.Target{
	Doc:    "Hash partitioning: a key's shard is its hash modulo the number of shards, by default one for each owner.",
	Source: "DeWitt and Gray: Parallel Database Systems, CACM 35(6), 1992",
	Flags:  []targets.Flag{targets.Int("partitions", "number of shards; 0 is one for each owner, so that nearly all keys move when an owner joins or leaves", 0, 0, 1024, 64)},
})

// Ring declares partitioning by consistent hashing to the harness: its nodes, workloads,
// guarantees and planted bugs.
var Ring = target("ring", targets.Target{
	Doc:    "Consistent hashing: owners have points on a ring, and a key belongs to the next point after its hash.",
	Source: "Karger et al.: Consistent Hashing and Random Trees, STOC 1997; DeCandia et al.: Dynamo, SOSP 2007",
	Flags:  []targets.Flag{targets.Int("vnodes", "points of each owner on the ring; more points distribute the keys more evenly", 16, 1, 256, 1, 64)},
})

// handoverTime is the time for a hand-over between nodes in contact. An owner sends a parcel five
// times in 34 ticks, and then needs a few more for the rest.
const handoverTime = 40 * tick

// keyStep divides the keys of the workload scan, and the first ones of the other workloads.
const keyStep = 10_000

// adminValue returns the argument of a random administrative operation: to split a shard,
// or to move it to another owner. The argument victim is the node for which a fault
// requests the operation. A moved shard goes to this node.
//
// Every second shard is split directly before or after a key that clients use. Otherwise a
// mistake at the ends of ranges would concern no key.
func adminValue(r *rand.Rand, _ []string, victim string) any {
	key := r.Uint64N(3e6)
	if key%2 == 0 {
		key = key/keyStep*keyStep + key/2%2
	}
	return change{Key: key, To: node.ID(victim)}
}

// target completes t with everything that partitioning by range, by hash and by ring have
// in common.
func target(kind string, t targets.Target) targets.Target {
	t.Name, t.Messages, t.Members, t.Primary, t.Bugs = "shard-"+kind, Messages, Members, "configuration", bugs(kind)
	t.Uses, t.Measures = uses[kind], measures[kind]
	t.Exploration.Refused = "its guarantees are about shards that move, which takes an administrator and at least 5 nodes"
	t.Nodes = []targets.Role{
		{Name: "configuration", Doc: "keeps the map of shards and owners, and changes it", Count: 1, New: New(kind, "configuration")},
		{Name: "router", Doc: "forwards clients' operations to owners", Count: 2, New: New(kind, "router")},
		{Name: "owner", Doc: "stores the keys of its shards", Count: 4, Grows: true, Min: 2, New: New(kind, "owner")},
	}
	if t.Faults = nemesis.Kinds; t.Admin == nil {
		t.Faults = slices.DeleteFunc(slices.Clone(t.Faults), func(k nemesis.Kind) bool { return k == nemesis.Maintenance })
	}
	t.BriefRestart = time.Second // no node counts a silent one as failed
	t.WriteAhead, t.Lazy = true, lazy
	t.Admin = append(t.Admin, nemesis.Admin{F: "leave", Undo: "join", Leaves: true, Role: "owner", Doc: "moves the shards of an owner to the others"})
	t.Route = func(p targets.Params) gen.Route {
		return func(_ gen.Context, op gen.Op) string { return p.Cast.Of("router")[op.Process%2] }
	}
	t.Permits = []targets.Permit{{Anomaly: "scan-not-atomic", Doc: "Owners search their shards at different times. A scan may contain a key but lack one that was inserted earlier."}}
	t.Serves = []targets.Service{
		{Service: health.Service{Doc: "requests for each key whose owner is up", Ops: []string{"read", "write", "cas"}, At: []string{"router"}, Holder: "by", Settles: forgetAfter + time.Second/2}},
		{Service: health.Service{
			Doc: "scans, insertions and deletions while all owners and the configuration node are up", Ops: []string{"scan", "insert", "delete"}, At: []string{"router"},
			Needs: map[string]string{"owner": "all", "configuration": "all"}, Settles: 4 * time.Second, // for a handover that was interrupted
		}},
	}
	t.Answers = []string{"mismatch"}
	t.Workloads = []targets.Workload{targets.Registers(100).Numbered(), targets.CAS(20).Numbered(), targets.Scans()}
	for i := range t.Workloads {
		w := &t.Workloads[i]
		final, own, guarantee := w.Final, w.Checker, "linearizable per key, also while shards move"
		if own == nil {
			guarantee = "a scan returns every key that existed throughout, exactly once"
		}
		t.Promises = append(t.Promises, targets.Promise{Workload: w.Name, Guarantee: guarantee, Under: t.Faults})
		w.Final = func(p targets.Params, node string) []targets.FinalOp {
			if p.Cast.Is(node, "router") {
				return final(p, node)
			}
			return targets.Asked(gen.Op{F: "final"})(p, node)
		}
		if own != nil {
			w.Clients = func(p targets.Params) checker.Checker { return checker.Without("final", own(p)) }
		}
		w.Checker = func(p targets.Params) checker.Checker {
			moves := partition.MovementOptions{Scheme: kind}
			if kind == "ring" {
				moves.VNodes = p.Options.Int("vnodes")
				moves.Excess = 1 + 4/math.Sqrt(float64(moves.VNodes)) // four standard deviations of an owner's share
			}
			parts := []checker.Checker{partition.Check(partition.Options{Ordered: true, Answers: t.Answers, Progress: handoverTime}), partition.Movement(moves)}
			if own != nil {
				parts = append(parts, w.Clients(p))
			}
			return checker.All(w.Name, parts...)
		}
	}
	return t
}

// bugs returns the planted bugs that apply to this kind of partitioning.
func bugs(kind string) (all []targets.Bug) {
	moves := nemesis.Membership
	if kind == "range" {
		moves = nemesis.Maintenance
	}
	for _, b := range []targets.Bug{{
		Name: "ack-before-sync", Under: []nemesis.Kind{nemesis.Power}, Anomalies: []string{"durability-lost", "nonlinearizable", "stale-read"}, Clients: &targets.Symptom{Within: 50},
		Doc: "An owner acknowledges a write before it is durable. A power loss undoes it.",
	}, {
		Name: "serve-after-handover", Under: []nemesis.Kind{moves, nemesis.Delay}, Anomalies: []string{"serve-after-handover"},
		Doc: "A new owner serves a shard at once, while the old one still does.",
	}, {
		Name: "lose-handover-window", Under: []nemesis.Kind{moves, nemesis.Delay}, Anomalies: []string{"lost-at-handover", "nonlinearizable", "stale-read"}, Clients: &targets.Symptom{Within: 50},
		Doc: "An old owner sends a shard before it stops serving it. Writes in between are lost.",
	}, {
		Name: "stale-map-accepted", Under: []nemesis.Kind{moves, nemesis.Partition}, Anomalies: []string{"stale-map-accepted"},
		Doc: "An owner accepts operations that follow an old map, although its own map assigns the key to another owner.",
	}, {
		Name: "two-owners", Under: []nemesis.Kind{moves}, Anomalies: []string{"two-owners"}, Within: 10,
		Doc: "An old owner still serves a shard under the new map, until the new owner has confirmed that it has everything.",
	}, {
		Name: "scan-skips-moving", Workload: "scan", Under: []nemesis.Kind{moves, nemesis.Kill}, Anomalies: []string{"scan-missing"},
		Doc: "An owner answers scans as if shards that are still moving to it were empty.",
	}, {
		Name: "old-receipt", Workload: "scan", Under: []nemesis.Kind{moves, nemesis.Duplicate, nemesis.Reorder, nemesis.Bandwidth, nemesis.Kill},
		Anomalies: []string{"no-recovery"}, Within: 3000,
		Doc: "An old owner takes a late receipt of an earlier hand-over for that of the present one, and deletes the shard that it has sent. If the shard did not arrive, it is lost.",
	}, {
		Name: "split-off-by-one", Under: []nemesis.Kind{moves}, Anomalies: []string{"map-overlap"},
		Doc: "Both halves of a split range contain the key at which it was split.",
	}, {
		Name: "ring-unsorted", Anomalies: []string{"serve-without-ownership", "two-owners"},
		Doc: "Each node has its own order of the owners, and identifies them by their position.",
	}} {
		if only := map[string]string{"split-off-by-one": "range", "ring-unsorted": "ring", "old-receipt": "hash"}[b.Name]; only == "" || only == kind {
			b.Workload, b.Within = cmp.Or(b.Workload, "register"), cmp.Or(b.Within, 50)
			all = append(all, b)
		}
	}
	return all
}
