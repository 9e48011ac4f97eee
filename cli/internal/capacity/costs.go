package capacity

import "github.com/torture-harness/torture/histories/store"

// costs has the cost of one operation for the workloads of real systems: the memory of its check and report, and
// its lines in the history. The figures are rounded up from runs of 60,000 operations or more. The history has no
// padding, so large values cost nothing.
var costs = map[string]cost{
	"set": {2600, 900}, "eventual-set": {2600, 900},
	"append": {2100, 550}, "list-append": {1900, 500}, "rw-register": {1500, 350}, "long-fork": {1100, 400},
	"kafka": {1700, 400}, "kafka-txn": {3800, 700},
	"watch": {2000, 500}, "idempotency": {1400, 450},
}

var (
	// plainCost is that of the other workloads, whose operations have one small value.
	plainCost = cost{600, 260}
	// recordsCost is what the records of torture's own nodes add. The run's directory has them twice.
	recordsCost = cost{5000, 2500}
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
