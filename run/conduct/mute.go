package conduct

import (
	"fmt"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/fact"
	"github.com/torture-harness/torture/system"
)

// suspectMuteServices adds a clause to each anomaly no-recovery of a service that answered no
// operation of the whole run, while another service did. The service may be no part of the cluster.
// services has the service of each node, and is nil unless the user has declared the system.
func suspectMuteServices(r *checker.Result, h histories.History, nodes, services []string) {
	unrecovered := func(a checker.Anomaly) bool {
		return a.Kind == "no-recovery" && len(a.Ops) > 0 && !fact.WholeSystem.In(a.Facts)
	}
	if len(services) != len(nodes) || !slices.ContainsFunc(r.Anomalies, unrecovered) {
		return
	}
	serviceOf, answered := map[string]string{}, map[string]bool{}
	for i, n := range nodes {
		serviceOf[n] = services[i]
	}
	for i := range h.Len() {
		if h.Process(i).Client() && (h.Type(i) == histories.OK || h.Error(i) == string(system.NotLeader)) {
			answered[serviceOf[h.Node(i)]] = true
		}
	}
	for i, a := range r.Anomalies {
		if !unrecovered(a) || len(answered) == 0 {
			continue
		}
		if service := serviceOf[h.Node(slices.Max(a.Ops))]; service != "" && !answered[service] {
			appendClause(r, i, fmt.Sprintf("; %s answered nothing in the whole run: if it is no part of the cluster, pass --treat %[1]s=bystander", service))
		}
	}
}
