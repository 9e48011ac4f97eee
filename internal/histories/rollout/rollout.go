// Package rollout describes a rolling upgrade: its steps, the versions of the nodes in a history, and the
// phases that a run has tested. Package nemesis schedules the steps, and package docker carries them out.
package rollout

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/plural"
)

// Kind is the kind of fault of all steps.
const Kind = "upgrade"

// The steps of an upgrade, as values of the fault's parameter shape.
const (
	Replace = ""        // the targets are shut down, and start in their next version
	Migrate = "migrate" // the jobs run in their next version; the fault has no targets
	Restart = "restart" // the targets are shut down, and start in the same version
)

// Record is the name of the world's record whose value is a Version. Each node or job with a next version has
// one at the start of the run, and another once it has been upgraded.
const Record = "version"

// A Version is the version that a node or a job has from its record on.
type Version struct {
	Name    string `json:"name"` // of the node or the job
	Job     bool   `json:"job,omitempty"`
	Version string `json:"version"`
	Next    string `json:"next,omitempty"` // "": it has been upgraded

	Index int `json:"-"` // of the record in its history
}

// Op returns the record of v.
func (v Version) Op() histories.Op {
	return histories.Op{Process: histories.World, Type: histories.Info, F: Record, Value: histories.Encode(v)}
}

// Versions are records in the order of a history.
type Versions []Version

// In returns the records of h. It returns nil for a run without the fault upgrade.
func In(h histories.History) (all Versions) {
	for i := range h.Len() {
		if h.Process(i) != histories.World || h.F(i) != Record {
			continue
		}
		if v := (Version{Index: i}); json.Unmarshal(h.Value(i), &v) == nil && v.Name != "" {
			all = append(all, v)
		}
	}
	return all
}

// At returns the record of each node and job that holds at the op with index i. A first record holds from the start of the run.
func (all Versions) At(i int) (current Versions) {
	for _, v := range all {
		if known := slices.IndexFunc(current, func(c Version) bool { return c.Name == v.Name }); known < 0 {
			current = append(current, v)
		} else if v.Index <= i {
			current[known] = v
		}
	}
	return current
}

// String returns a phrase such as "n1 on v2 (new); n2 and n3 on v1 (old)".
func (all Versions) String() string {
	var labels []string
	names := map[string][]string{}
	for _, v := range all {
		label := v.Version + " (old)"
		if v.Next == "" {
			label = v.Version + " (new)"
		}
		if names[label] == nil {
			labels = append(labels, label)
		}
		if v.Job {
			v.Name = "the job " + v.Name
		}
		names[label] = append(names[label], v.Name)
	}
	for i, label := range labels {
		labels[i] = plural.List(names[label], "and") + " on " + label
	}
	return strings.Join(labels, "; ")
}
