package spec

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/internal/nemesis/sequence"
	"github.com/torture-harness/torture/nemesis"
)

// fitToCluster adapts the faults of m to a cluster of one or two nodes. By default only a
// minority of the nodes may be out of service at once, which would be no node there. note
// tells the user of a change.
//
// With two nodes, the budget becomes 1. With one node, only faults of its clock remain,
// since other faults need links or leave no node to answer. If the user named the faults,
// fitToCluster fails instead of removing one. With mayHaltSingle, a single node keeps the
// faults that halt it, since its operations after them count, and those of its clock and disk.
//
// If faults have an aim, m stays as it is, unless the two nodes are an application. That has no majority to keep.
func fitToCluster(m store.Manifest, named, mayHaltSingle, application bool) (_ store.Manifest, note string, err error) {
	if m.Nodes < 1 || m.Nodes > 2 || m.Aim != "" && !onlyUpgrades(m) && !application {
		return m, "", nil
	}
	// A budget that the user has not raised must not let a corruption destroy the only copy of some data.
	if i := slices.IndexFunc(m.Nemesis, faultkind.Damages); i >= 0 {
		kind := m.Nemesis[i]
		if named {
			return m, "", errors.New("--nemesis " + kind + " damages a minority of the nodes, so it needs 3 or more. Add nodes, or pass --budget all to damage one node although its data may have no other copy")
		}
		m.Nemesis = slices.Delete(slices.Clone(m.Nemesis), i, i+1)
		m, note, err = fitToCluster(m, named, mayHaltSingle, application)
		return m, strings.TrimSuffix("the run goes without "+kind+", which needs 3 nodes or --budget all. "+note, ". "), err
	}
	if m.Nodes == 1 && mayHaltSingle {
		m.Budget, m.Nemesis = "all", slices.DeleteFunc(m.Nemesis, func(k string) bool { return !named && !suitsSingleNode(nemesis.Kind(k)) })
		return m, "", nil
	}
	if sequence.DefaultBudget(m.Sequence) == "all" {
		return m, "", nil
	}
	harmful := func(kind string) bool {
		k := nemesis.Kind(kind)
		if m.Nodes == 1 {
			return !faultkind.Skews(k)
		}
		return nemesis.Plan{Kinds: []nemesis.Kind{k}, Interval: 1, Cluster: nemesis.Cluster{Nodes: []string{"n1", "n2"}}}.Validate() != nil
	}
	left := slices.DeleteFunc(slices.Clone(m.Nemesis), func(k string) bool { return !harmful(k) })
	switch {
	case len(left) == 0:
		return m, "", nil
	case application:
		m.Budget = "1"
		return m, "", nil
	case m.Nodes == 2:
		m.Budget = "1"
		return m, "2 nodes have no minority: with --budget 1, faults may stop one of them. A target that needs a majority then answers nothing, and the run may be vacuous", nil
	case named:
		return m, "", fmt.Errorf("--nemesis %s needs 2 nodes or more: a single node has no links, and no replica is left to answer. Raise --nodes, or pass --budget all to inject the faults anyway", strings.Join(left, ","))
	}
	m.Nemesis = slices.DeleteFunc(m.Nemesis, harmful)
	return m, "1 node has no links, and no replica is left to answer: the run goes without " + strings.Join(left, ", "), nil
}

// onlyUpgrades reports whether upgrade is the only fault of m. An aim then has no effect.
func onlyUpgrades(m store.Manifest) bool {
	return slices.Equal(m.Nemesis, []string{string(nemesis.Upgrade)})
}

// halts reports whether faults of kind k end or suspend a process.
func halts(k nemesis.Kind) bool { return faultkind.Of(k).Stops() }

// suitsSingleNode reports whether faults of kind k test a user's system that has only one node.
func suitsSingleNode(k nemesis.Kind) bool {
	traits := faultkind.Of(k)
	return !traits.Links && !traits.Clients && !faultkind.Removes(k)
}
