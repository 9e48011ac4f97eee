package run

import (
	"maps"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/internal/checker/downtime"
	"github.com/torture-harness/torture/internal/checker/refusal"
	"github.com/torture-harness/torture/internal/histories/outage"
	"github.com/torture-harness/torture/internal/targets/relief"
	"github.com/torture-harness/torture/system"
)

// downtimeCheckers returns the checkers of --max-outage and of the errors during an upgrade, as far as the trial has these.
func (tr *Trial) downtimeCheckers() (all []checker.Checker) {
	m, o := tr.Manifest, tr.requestOptions()
	if m.MaxOutage != nil {
		all = append(all, downtime.Limit(o, *m.MaxOutage, tr.needs()))
	}
	if tr.upgrades() {
		all = append(all, downtime.Deployment(o, m.Recovery))
	}
	return all
}

// relief returns the watch over the hanging requests of a drill, or of a real system whose outages have a limit. It returns
// nil for other runs. With the limit 0, a further client could only add failures.
// A generator program may rely on the true outcome of each request.
func (tr *Trial) relief() *relief.Watch {
	period, limit := tr.Manifest.Timeout, tr.Manifest.MaxOutage
	if limit != nil {
		period = min(period, *limit)
	}
	judgesOutages := tr.drills() || tr.System != nil && limit != nil
	if !judgesOutages || tr.ownWorkload() || period == 0 {
		return nil
	}
	return relief.New(period)
}

// requestOptions returns the meaning of the errors of the trial's requests. An error with which a node may
// decline its final operation is no service during the load.
func (tr *Trial) requestOptions() downtime.Options {
	o := downtime.Options{Undeclared: tr.ownWorkload(), Declares: func(f, err string) bool {
		return refusal.Declared(tr.Workload.Requests, f, err) || slices.Contains(tr.Target.Answers, err) || err == string(system.Mismatch)
	}}
	final := tr.Workload.Refusals(tr.params)
	for _, node := range tr.Nodes {
		o.Redirects = append(o.Redirects, final[node]...)
	}
	return o
}

// needs returns the nodes without which the trial's system cannot be expected to serve. It can do without
// a service that listens at no port, such as a worker, since no request waits for that.
func (tr *Trial) needs() outage.Needs {
	n := outage.Needs{Application: outage.Application{Entry: tr.subject().serving(), Dependencies: maps.Clone(tr.dependencies())}}
	listens := func(name string) bool {
		node, _ := tr.System.Node(name)
		return !node.Portless
	}
	maps.DeleteFunc(n.Dependencies, func(_ string, nodes []string) bool { return !slices.ContainsFunc(nodes, listens) })
	needed := tr.Nodes
	if tr.dependencies() != nil {
		needed = slices.DeleteFunc(slices.Clone(needed), func(name string) bool { return !listens(name) })
	}
	n.Groups = slices.Concat([][]string{needed, n.Entry}, tr.faults.Quorums)
	for _, service := range slices.Sorted(maps.Keys(n.Dependencies)) {
		n.Groups = append(n.Groups, n.Dependencies[service])
	}
	if tr.System != nil { // replicas that can never take over do not replace a primary
		var leaders, writers []string
		for _, node := range tr.System.Nodes {
			if node.Leader != nil {
				leaders = append(leaders, node.Name)
			}
			if !node.ReadOnly && slices.Contains(n.Entry, node.Name) {
				writers = append(writers, node.Name)
			}
		}
		n.Groups = append(n.Groups, leaders, writers)
	}
	return n
}
