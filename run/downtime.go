package run

import (
	"maps"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/internal/data/outage"
	"github.com/torture-harness/torture/internal/judge/downtime"
	"github.com/torture-harness/torture/internal/judge/refusal"
	"github.com/torture-harness/torture/system"
)

// downtimeCheckers returns the checkers of --max-outage and of the errors during an upgrade, as far as the trial has these.
func (tr *Trial) downtimeCheckers() (all []checker.Checker) {
	m, o := tr.Manifest, downtime.Options{Declares: tr.answers(), Undeclared: tr.ownWorkload()}
	if m.MaxOutage != nil {
		all = append(all, downtime.Limit(o, *m.MaxOutage, tr.needs()))
	}
	if m.JudgesDeployment && tr.upgrades() {
		all = append(all, downtime.Deployment(o, m.Recovery))
	}
	return all
}

// answers returns a function that reports whether an error is a right answer to the operation f.
func (tr *Trial) answers() func(f, err string) bool {
	always, final := append(slices.Clip(tr.Target.Answers), string(system.Mismatch)), tr.Workload.Refusals(tr.params)
	for _, node := range tr.Nodes {
		always = append(always, final[node]...)
	}
	return func(f, err string) bool {
		return refusal.Declared(tr.Workload.Requests, f, err) || slices.Contains(always, err)
	}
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
	n.Groups = slices.Concat([][]string{tr.Nodes, n.Entry}, tr.faults.Quorums)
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
