// Package etcd declares etcd as a system under test, with its official Go client.
package etcd

import (
	"slices"
	"time"

	"github.com/torture-harness/torture/checker"
	shared "github.com/torture-harness/torture/internal/blackbox/database/etcd"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/node"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets"
)

// faults are the kinds under which etcd promises its guarantees. None of them rests on a clock. They
// do not include corrupt: the pages of bbolt have no checksums, and the checks that compare members
// are optional.
//
// The leader confirms reads with a quorum. Completed operations are durable, and a member exits after a
// failed write or sync. Changes of membership pass through Raft's log. A watch of compacted revisions gets
// an error, and defragmentation changes no data.
var faults = append(slices.Clone(targets.SystemFaults), nemesis.Clock, nemesis.Disk, nemesis.Membership, nemesis.Maintenance, nemesis.Reset, nemesis.ReplyLoss, nemesis.Blackhole)

// Target is a cluster of etcd. The defaults of its flags are the strongest setting.
var Target = targets.Target{
	Name:   "etcd",
	Doc:    "The key-value store etcd replicates transactions and leases by Raft.",
	Source: guarantees,
	Nodes:  []targets.Role{{Name: "member", Doc: "votes and serves clients", Count: 3, Grows: true, Min: 1, Plays: []string{"leader"}}},

	System:   cluster,
	Connect:  connect,
	Findings: findings,

	Flags: append([]targets.Flag{
		targets.Enum("release", "version of etcd", "3.7.4", "3.7.5", "3.5.30", "3.5.23", "3.5.21", "3.5.16", "3.5.15", "3.5.8", "3.5.7", "3.5.5", "3.5.0"),
		targets.Enum("reads", "consistency of reads; a member answers serializable ones without a quorum", "linearizable", "serializable"),
		targets.Bool("fencing", "workload lock: a write succeeds only while its client owns the lock", true),
		targets.Bool("delete-first", "workload compact: a write deletes an open range with its key in the same transaction", false),
		targets.Int("guards", "workload set: number of comparisons of all elements in each add; they always hold, but take time", 0, 0, 128),
	}, settings...),
	NodeCounts: []int{1, 3, 5},
	Apart:      map[string]map[string]string{"wan": distant, "geo": distant},

	Logs:    []string{`^\{"level":"(fatal|panic)"`, `^panic: `, `^fatal error: `},
	Timeout: func(node.Options) time.Duration { return 2 * time.Second },

	Faults:       targets.SystemFaults,
	BriefRestart: time.Second,
	Primary:      "leader",
	Admin:        targets.SystemAdmin(system.System{Nodes: []system.Node{administered(system.Node{}, 3)}}),

	Workloads: []targets.Workload{
		targets.Registers(perKey), targets.CAS(perKey), targets.Set(0.05), lockWorkload(), compactWorkload(), listAppendWorkload(),
		targets.SystemWorkload("watch"),
	},
	Answers:  []string{"mismatch", string(shared.Held), string(shared.NotHolder)},
	Checkers: checker.Registry{declareHolders()},
	Promises: []targets.Promise{
		{Workload: "register", Guarantee: "linearizable per key", When: linearizable, Under: faults, NoLag: true},
		{Workload: "cas", Guarantee: "linearizable per key", When: linearizable, Under: faults, NoLag: true},
		{Workload: "set", Guarantee: "every read has all acknowledged elements", When: linearizable, Under: faults, NoLag: true},
		{Workload: "lock", Guarantee: "only the latest holder writes", When: map[string]string{"fencing": "true"}, Under: faults, NoLag: true},
		{Workload: "compact", Guarantee: "linearizable", When: linearizable, Under: faults, NoLag: true},
		{Workload: "list-append", Guarantee: "strict-serializable", When: linearizable, Under: faults, NoLag: true},
		{Workload: "list-append", Guarantee: "serializable", When: serializable, Under: faults},
		{Workload: "watch", Guarantee: "watches return all changes once, in the same order", When: linearizable, Under: faults, NoLag: true},
		{Workload: "watch", Guarantee: "watches return all changes once, in the same order", When: serializable, Under: faults},
	},
}

var (
	linearizable = map[string]string{"reads": "linearizable"}
	serializable = map[string]string{"reads": "serializable"}
)

const (
	guarantees = "https://etcd.io/docs/v3.5/learning/api_guarantees/"
	perKey     = 100 // operations after which a fresh register replaces the old one
)
