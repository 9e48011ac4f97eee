package etcd

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/torture-harness/torture/node"
	"github.com/torture-harness/torture/targets"
)

// settings are the flags that hunts draw. None of them changes a guarantee, and their defaults are etcd's.
var settings = targets.Drawn(
	targets.Int("snapshot-count", "entries between snapshots; 0: etcd's default", 0, 0, 1e6, 20, 100, 500),
	targets.Int("catchup-entries", "entries kept after a snapshot; early 3.5 ignores it", 5000, 1, 1e6, 10, 100),
	targets.Duration("batch-interval", "time between commits to bbolt", 100*time.Millisecond, time.Millisecond, time.Minute, 20*time.Millisecond, time.Second),
	targets.Int("batch-limit", "changes in a commit to bbolt", 10000, 1, 1e6, 100, 10),
	targets.Int("compaction-batch", "revisions in a step of a compaction", 1000, 1, 1e6, 10, 1),
	targets.Duration("election-timeout", "silence before an election; it lasts ten heartbeats", time.Second, 100*time.Millisecond, 5*time.Second, 500*time.Millisecond, 300*time.Millisecond),
	targets.Bool("pre-vote", "a candidate polls before it raises its term", true),
)

// distant has the settings that hunts must not draw between regions. etcd asks for an election timeout of ten round trips.
var distant = map[string]string{"election-timeout": "1s"}

// variables has the environment variable of each setting but election-timeout. etcd ignores an unknown
// variable, whereas it refuses an unknown flag.
var variables = map[string]string{
	"snapshot-count":   "ETCD_SNAPSHOT_COUNT",
	"catchup-entries":  "ETCD_SNAPSHOT_CATCHUP_ENTRIES",
	"batch-interval":   "ETCD_BACKEND_BATCH_INTERVAL",
	"batch-limit":      "ETCD_BACKEND_BATCH_LIMIT",
	"compaction-batch": "ETCD_COMPACTION_BATCH_LIMIT",
	"pre-vote":         "ETCD_PRE_VOTE",
}

// experimental has the variables that etcd 3.5 names otherwise. A release that knows both names may refuse the pair.
var experimental = map[string]string{
	"catchup-entries":  "ETCD_EXPERIMENTAL_SNAPSHOT_CATCHUP_ENTRIES",
	"compaction-batch": "ETCD_EXPERIMENTAL_COMPACTION_BATCH_LIMIT",
}

// environment returns the variables of the settings that differ from their defaults.
func environment(o node.Options) (env []string) {
	for _, f := range settings {
		if o.Flag(f.Name) == f.Default {
			continue
		}
		name := variables[f.Name]
		if strings.HasPrefix(o.Flag("release"), "3.5.") {
			name = cmp.Or(experimental[f.Name], name)
		}
		if name != "" {
			env = append(env, name+"="+o.Flag(f.Name))
		}
		if f.Name == "election-timeout" {
			ms := o.Duration(f.Name).Milliseconds()
			env = append(env, fmt.Sprint("ETCD_ELECTION_TIMEOUT=", ms), fmt.Sprint("ETCD_HEARTBEAT_INTERVAL=", ms/10))
		}
	}
	return env
}
