package primary

import (
	"time"

	"github.com/torture-harness/torture/checker/health"
	"github.com/torture-harness/torture/targets"
)

// serves are the requests that members must serve while others are out of service. They
// depend on how many copies a write needs, and on who may replace the primary.
//
// A primary reads only what enough members have. So with a monitor, a member may need
// others for reads unless the flag sync is none.
var serves = []targets.Service{
	{
		When:    map[string]string{"reads": "replica", "failover": "off"},
		Service: health.Service{Doc: "reads at every replica that is up", Ops: []string{"read"}, At: []string{"replica"}},
	}, {
		When:    map[string]string{"reads": "replica", "failover": "monitor", "sync": "none"},
		Service: health.Service{Doc: "reads at every member that is up", Ops: []string{"read"}, At: []string{"primary", "replica"}},
	}, {
		When:    map[string]string{"failover": "off", "sync": "none"},
		Service: health.Service{Doc: "every request at the primary", At: []string{"primary"}},
	}, {
		When: map[string]string{"failover": "off", "sync": "one"},
		Service: health.Service{
			Doc: "every request at a primary in contact with a replica", At: []string{"primary"},
			Needs: map[string]string{"replica": "one"}, Partial: "direct", Settles: time.Second,
		},
	}, {
		When: map[string]string{"failover": "off", "sync": "quorum"},
		Service: health.Service{
			Doc: "every request at a primary in contact with a majority", At: []string{"primary"},
			Needs: map[string]string{"primary+replica": "majority"}, Partial: "direct", Settles: time.Second,
		},
	}, {
		When: map[string]string{"failover": "monitor"},
		Service: health.Service{
			Doc: "every request at a node in contact with the monitor and a majority, unless the monitor bridges a partition", At: []string{"primary", "replica"},
			Needs: map[string]string{"primary+replica": "majority", "monitor": "all"}, Partial: "appointed",
			Answers: []string{notPrimary}, Transient: []string{notReady}, Settles: failoverTime,
		},
	},
}

// failoverTime is the time in which a monitor notices that the primary is silent, and a
// new one serves.
const failoverTime = 4 * time.Second
