package capacity

import "github.com/torture-harness/torture/histories/store"

// costs has the cost of one operation for the workloads of real systems: the memory of its check and report, and
// its lines in the history. The memory of register and list-append is the peak that BenchmarkLongRun measures. That
// of the others is 0.6 times the peak of torture check DIR on 60,000 operations, since a long run collects its garbage
// sooner. The history has no padding, so large values cost nothing.
var costs = map[string]cost{
	"set": {1600, 900}, "eventual-set": {1600, 900}, "jobs": {1600, 900},
	"append": {1300, 550}, "list-append": {800, 500}, "rw-register": {900, 350}, "long-fork": {700, 400},
	"kafka": {1000, 400}, "kafka-txn": {2300, 700},
	"watch": {1200, 500}, "idempotency": {850, 450},
}

var (
	// plainCost is that of the other workloads, whose operations have one small value.
	plainCost = cost{360, 260}
	// recordsCost is a guess for the records of torture's own nodes, at ten for each operation. The run's
	// directory has them twice.
	recordsCost = cost{3000, 2500}
)

// costOf returns the cost of one operation of the run m.
func costOf(m store.Manifest) cost {
	c, listed := costs[m.Workload]
	if !listed {
		c = plainCost
	}
	if !m.System {
		c = cost{c.memory + recordsCost.memory, c.disk + recordsCost.disk}
	}
	return c
}
