package clusters

import (
	"slices"
	"strings"

	"github.com/torture-harness/torture/internal/targets/workload"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/targets"
)

// workerLeads returns the leads of a workload with workers, or nil if the hunt lacks such a workload or a service behind the entry.
// A worker is a service without a port. If there is none, any service may run the jobs. Any other service behind the
// entry may be the broker.
func (p *Plan) workerLeads() []lead {
	behind := rolesBehind(p.target, p.given)
	if behind == nil || !hasWorkload(p.target, p.given, func(w workload.Traits) bool { return w.Workers }) {
		return nil
	}
	var all, workers []string
	for _, n := range p.target.System(targets.Params{}).Nodes {
		if all = append(all, n.Role); n.Portless {
			workers = append(workers, n.Role)
		}
	}
	isWorker := func(role string) bool { return slices.Contains(workers, role) }
	brokers := slices.DeleteFunc(behind, isWorker)
	if len(brokers) == 0 { // the clients talk to the broker itself
		brokers = slices.Compact(slices.DeleteFunc(slices.Clone(all), isWorker))
	}
	if workers == nil {
		workers = all
	}
	atWorkers := strings.Join(slices.Compact(workers), ",")
	var leads []lead
	for _, broker := range brokers { // after each restart of the broker, the workers must connect and subscribe again
		leads = append(leads, lead{needs: nemesis.Kill, aim: broker, weight: 2})
	}
	return append(leads, []lead{
		// The connections to the broker break while it hands out a job, or takes the acknowledgement.
		{needs: nemesis.Reset, helps: nemesis.ReplyLoss, aim: atWorkers, weight: 3},
		// A worker ends in the middle of a job. Long intervals let it start and take jobs again.
		{needs: nemesis.Kill, helps: nemesis.Stop, aim: atWorkers, weight: 3},
		// A worker crashes just after it has asked for a job, or has stored a result.
		{needs: nemesis.Kill, aim: atWorkers, sends: true, weight: 2},
		// A worker goes on with a job whose lease has expired.
		{needs: nemesis.Pause, aim: atWorkers, outage: true},
	}...)
}
