package redis

import (
	"time"

	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/targets"
)

const (
	manual         = "https://github.com/redis/docs/blob/main/content/operate/oss_and_stack/management/"
	sentinelManual = manual + "sentinel.md"
)

var findings = []targets.Published{
	{
		Name:    "sentinel-loses-writes",
		Doc:     "An isolated primary acknowledges writes while Sentinel replaces it, and discards them when it rejoins.",
		Version: "7.0", Source: sentinelManual,
		Workload: "set", Anomalies: []string{"lost"},
		Flags: map[string]string{"failover": "sentinel"}, Control: map[string]string{"failover": "off"},
		Under: []nemesis.Kind{nemesis.Partition}, Aim: "primaries", TimeLimit: 20 * time.Second,
		Recovery: 15 * time.Second, // Sentinel watches a returning primary for 8 s before it demotes it
		Tries:    4, Seen: 3, Runs: 3,
	},
	{
		Name:    "everysec-loses-writes",
		Doc:     "With appendfsync everysec, a power loss of all nodes discards the acknowledged writes of the last second.",
		Version: "7.0", Source: manual + "persistence.md",
		Workload: "set", Anomalies: []string{"lost"},
		Flags: map[string]string{"appendfsync": "everysec"}, Control: map[string]string{"appendfsync": "always"},
		Under: []nemesis.Kind{nemesis.Power}, Aim: "all", Budget: "all",
		Interval: time.Second, TimeLimit: 15 * time.Second, Recovery: 3 * time.Second,
		Tries: 3, Seen: 3, Runs: 3,
	},
}
