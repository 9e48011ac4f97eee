package capacity

import (
	"testing"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/targets/workload"
)

func TestCostComesFromTheDeclaration(t *testing.T) {
	t.Cleanup(workload.AddForTest("chores", workload.Of("", "jobs")))
	of := func(name string) cost { return costOf(store.Manifest{System: true, Workload: name}) }
	if of("chores") != of("jobs") || of("jobs") == plainCost || of("unknown") != plainCost {
		t.Errorf("jobs costs %v, its copy %v, and an unknown workload %v", of("jobs"), of("chores"), of("unknown"))
	}
}
