package postgres

import (
	"time"

	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/targets"
)

const standbyManual = "https://postgresql.org/docs/13/hot-standby.html"

var findings = []targets.Published{
	{
		Name:    "lost-commits",
		Doc:     "With synchronous_commit off, a crash discards the last acknowledged commits.",
		Version: "15", Source: "https://postgresql.org/docs/9.5/wal-async-commit.html",
		Workload: "set", Anomalies: []string{"lost"},
		Flags: map[string]string{"synchronous-commit": "off"}, Control: map[string]string{"synchronous-commit": "on"},
		Under: []nemesis.Kind{nemesis.Kill}, Aim: "all", Budget: "all", Nodes: 2,
		Interval: 2 * time.Second, TimeLimit: 20 * time.Second, Recovery: 5 * time.Second,
		Tries: 3, Seen: 3, Runs: 3,
	},
	{
		Name:    "stale-standby",
		Doc:     "An asynchronous standby answers reads without commits that the primary has acknowledged.",
		Version: "15", Source: standbyManual,
		Workload: "register", Anomalies: []string{"stale-read"},
		Flags:   map[string]string{"reads": "standby", "synchronous-commit": "local"},
		Control: map[string]string{"synchronous-commit": "remote_apply"},
		Nodes:   2, Rate: 2000, TimeLimit: 3 * time.Second, Recovery: 2 * time.Second,
		Tries: 3, Seen: 3, Runs: 3,
	},
	{
		Name:    "write-skew",
		Doc:     "Repeatable read is snapshot isolation: two transactions can each miss the other's write.",
		Version: "15", Source: "https://jepsen.io/analyses/postgresql-12.3",
		Workload: listAppend, Model: "serializable", Anomalies: []string{"G2-item"},
		Flags: map[string]string{"isolation": repeatableRead}, Control: map[string]string{"isolation": serializable},
		Nodes: 2, Clients: 20, Rate: 2000, TimeLimit: 3 * time.Second, Recovery: 2 * time.Second,
		Tries: 3, Seen: 3, Runs: 3,
	},
	{
		Name:    "long-fork",
		Doc:     "The primary and a standby show two independent commits in opposite orders.",
		Version: "15", Source: "https://jepsen.io/analyses/amazon-rds-for-postgresql-17.4",
		Workload: longFork, Model: "snapshot-isolation", Anomalies: []string{"long-fork"},
		Flags: map[string]string{"isolation": repeatableRead, "reads": "both"}, Control: map[string]string{"reads": "primary"},
		Nodes: 2, Clients: 20, Rate: 2000, TimeLimit: 3 * time.Second, Recovery: 2 * time.Second,
		Tries: 3, Seen: 3, Runs: 3,
	},
}
