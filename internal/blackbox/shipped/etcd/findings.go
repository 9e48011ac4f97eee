package etcd

import (
	"time"

	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/targets"
)

var findings = []targets.Published{{
	Name: "stale-reads", Version: "3.7.4", Source: guarantees,
	Doc:      "A member that is cut off answers serializable reads with old values.",
	Workload: "register", Flags: map[string]string{"reads": "serializable"}, Control: linearizable,
	Under: []nemesis.Kind{nemesis.Partition}, Aim: "!primaries", Anomalies: []string{"stale-read"},
	Clients: 30, TimeLimit: 8 * time.Second, Recovery: 3 * time.Second,
	Tries: 3, Seen: 4, Runs: 4,
}, {
	Name: "two-holders", Version: "3.7.4", Source: "https://jepsen.io/analyses/etcd-3.4.3",
	Doc:      "A client that pauses beyond its lease still writes after another one has acquired the lock.",
	Workload: "lock", Flags: map[string]string{"fencing": "false"}, Control: map[string]string{"fencing": "true"},
	Anomalies: []string{"two-holders"},
	TimeLimit: 4 * time.Second, Recovery: time.Second,
	Tries: 3, Seen: 4, Runs: 4,
}, {
	// The defect appears in 3.7.4, but not in 3.5.5. The faulty line is also in 3.5.16 and 3.6.0, but not in 3.5.15.
	Name: "lost-write", Version: "3.7.4", Source: "https://github.com/etcd-io/etcd/issues/22376",
	Doc:      "If a transaction deletes a key and writes it again, a compaction at that revision loses the write.",
	Workload: "compact", Flags: map[string]string{"delete-first": "true"}, Control: map[string]string{"delete-first": "false"},
	Anomalies: []string{"stale-read", "nonlinearizable"},
	TimeLimit: 4 * time.Second, Recovery: 3 * time.Second,
	Tries: 5, Seen: 4, Runs: 5,
}, {
	// A periodic save of the database can fall between the start of a transaction and its first write. The
	// member must then be killed before its next save. The comparisons of --guards widen the window for this race.
	Name: "skipped-entry", Version: "3.5.0", Source: "https://github.com/etcd-io/etcd/issues/13766",
	Doc:      "A member saves the index of a log entry before its effect, and skips the entry after a kill.",
	Workload: "set", Flags: map[string]string{"release": "3.5.0", "guards": "64"}, Control: map[string]string{"release": "3.5.5"},
	Under: []nemesis.Kind{nemesis.Kill}, Anomalies: []string{"lost", "stale"},
	Interval: time.Second, TimeLimit: 12 * time.Second,
	Tries: 5, Seen: 3, Runs: 3,
}, {
	Name: "early-progress", Version: "3.5.5", Source: "https://github.com/etcd-io/etcd/issues/15220",
	Doc:      "A requested progress event overtakes the changes before it, so a watch that resumes there misses them.",
	Workload: "watch", Flags: map[string]string{"release": "3.5.5"}, Control: map[string]string{"release": "3.7.4"},
	Anomalies: []string{"early-progress"},
	TimeLimit: 2 * time.Second, Recovery: time.Second,
	Tries: 3, Seen: 3, Runs: 3,
}}
