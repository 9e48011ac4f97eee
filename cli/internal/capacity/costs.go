package capacity

import (
	"cmp"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/targets/workload"
)

var (
	// plainCost is that of a workload that declares none, since its operations have one small value.
	plainCost = cost{360, 260}
	// recordsCost is a guess for the records of torture's own nodes, at ten for each operation. The run's
	// directory has them twice.
	recordsCost = cost{3000, 2500}
)

// costOf returns the cost of one operation of the run m.
func costOf(m store.Manifest) cost {
	declared := workload.Of("", m.Workload).Cost
	c := cmp.Or(cost{declared.Memory, declared.Disk}, plainCost)
	if !m.System {
		c = cost{c.memory + recordsCost.memory, c.disk + recordsCost.disk}
	}
	return c
}
