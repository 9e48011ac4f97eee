// Package findings lists the published defects of real systems, and reproduces them.
package findings

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/cli/internal/spec"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/histories/worldkind"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/targets"
)

// A Finding is a published defect with its system.
type Finding struct {
	ID     string `json:"id"` // such as etcd/stale-reads
	System string `json:"system"`
	targets.Published

	target targets.Target
}

// Of returns the findings of the systems, and their IDs.
func Of(systems targets.Catalogue) (all []Finding, ids []string) {
	all = []Finding{}
	for _, t := range systems {
		for _, p := range t.Findings {
			id := t.Name + "/" + p.Name
			all, ids = append(all, Finding{id, t.Name, p, t}), append(ids, id)
		}
	}
	return all, ids
}

// manifest returns the settings of a run of f. changed are flags that replace those of f.
func (f Finding) manifest(seed uint64, changed map[string]string) store.Manifest {
	flags := f.target.FlagsOf("", f.Flags)
	maps.Copy(flags, changed)
	var faults []string
	for _, k := range f.Under {
		faults = append(faults, string(k))
	}
	return store.Manifest{
		World: worldkind.ForImages().Name, Seed: seed, Workload: f.Workload, Model: f.Model, Flags: flags, Nemesis: faults, Aim: f.Aim, Budget: f.Budget,
		Nodes: f.Nodes, Clients: f.Clients, Rate: f.Rate, Interval: f.Interval, TimeLimit: f.TimeLimit, Recovery: f.Recovery,
	}
}

// Reproduction is the result of torture reproduce.
type Reproduction struct {
	Finding    string    `json:"finding"`
	Reproduced bool      `json:"reproduced"`
	Runs       []attempt `json:"runs"`
	Controls   []attempt `json:"controls"`
}

// attempt is one run of a finding or of its control.
type attempt struct {
	Run     string          `json:"run"`
	Verdict checker.Verdict `json:"verdict"`
	Seen    bool            `json:"seen"` // the run has an anomaly of the finding
}

// A Runner performs one run of t with the settings m. title tells the user which run it is.
type Runner func(title string, t targets.Target, m store.Manifest) (*conduct.Outcome, error)

// Reproduce runs f and its control, both times times. If times is 0, it runs f until the anomaly
// appears, and then the control once.
func (f Finding) Reproduce(times int, perform Runner) (Reproduction, error) {
	r := Reproduction{Finding: f.ID, Controls: []attempt{}}
	for range cmp.Or(times, f.Tries, 1) {
		seed := spec.NewSeed()
		o, err := perform(f.ID, f.target, f.manifest(seed, nil))
		if err != nil {
			return r, err
		}
		tried := f.attemptOf(o)
		if r.Runs = append(r.Runs, tried); !tried.Seen && times == 0 {
			continue
		}
		if o, err = perform("control"+spec.When(f.Control), f.target, f.manifest(seed, f.Control)); err != nil {
			return r, err
		}
		if r.Controls = append(r.Controls, f.attemptOf(o)); times == 0 {
			break
		}
	}
	return r, nil
}

func (f Finding) attemptOf(o *conduct.Outcome) attempt {
	seen := slices.ContainsFunc(o.Result.Anomalies, func(x checker.Anomaly) bool { return slices.Contains(f.Anomalies, x.Kind) })
	return attempt{o.Run, o.Verdict, seen}
}

// Conclude returns Valid if the finding is reproduced, and a line that says why or why not.
func (r Reproduction) Conclude() (verdict checker.Verdict, summary string) {
	verdict, seen, valid := checker.Valid, 0, 0
	for _, run := range r.Runs {
		if run.Seen {
			seen++
		}
	}
	for _, control := range r.Controls {
		if verdict = checker.Worse(verdict, control.Verdict); control.Verdict == checker.Valid {
			valid++
		}
	}
	if seen == 0 {
		verdict = checker.Invalid
	}
	summary = fmt.Sprintf("REPRODUCED  %s: the anomaly appeared in %d of %s", r.Finding, seen, plural.Count(len(r.Runs), "run"))
	if len(r.Controls) > 0 {
		summary += fmt.Sprintf("; the control was valid in %d of %d", valid, len(r.Controls))
	}
	if verdict != checker.Valid {
		summary = "NOT " + summary
	}
	return verdict, summary
}
