package run

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker/txn"
	"github.com/torture-harness/torture/internal/targets/registers"
	"github.com/torture-harness/torture/targets"
)

// chooseModel sets the consistency model of the manifest and the parameters to the user's choice,
// or else to the workload's default. The rest of the trial must be valid.
func (tr *Trial) chooseModel() error {
	m := &tr.Manifest
	if tr.Workload.Model == nil {
		if m.Model == "" {
			return nil
		}
		return fmt.Errorf("--model %s: the workload %s has a fixed guarantee. %s", m.Model, m.Workload, tr.modelAdvice())
	}
	m.Model = cmp.Or(m.Model, tr.Workload.Model(tr.params))
	tr.params.Model = m.Model
	if own := tr.Workload.Models; own != nil {
		if m.Model != "" && !slices.Contains(own, m.Model) {
			return fmt.Errorf("--model %s: the workload %s has the models %s", m.Model, m.Workload, strings.Join(own, ", "))
		}
	} else if _, err := txn.Prohibited(m.Model); err != nil {
		return fmt.Errorf("--model: %w", err)
	}
	if holdsRegistersTo(tr.Workload, m.Model) && !registers.Judges(tr.Workload.Checker(tr.params), m.Model) {
		return fmt.Errorf("--model %s: target %s has replaced the checker of the workload %s by one that ignores the model. Leave the flag out", m.Model, m.Target, m.Workload)
	}
	return nil
}

// takesModel reports whether w has a model of this name.
func takesModel(w targets.Workload, model string) bool {
	if w.Models != nil {
		return slices.Contains(w.Models, model)
	}
	_, err := txn.Prohibited(model)
	return w.Model != nil && err == nil
}

// holdsRegistersTo reports whether model replaces the target's own guarantee for the registers of w.
func holdsRegistersTo(w targets.Workload, model string) bool {
	return model != "" && registers.Offered(w.Models)
}

// modelAdvice returns a sentence about the target's workloads that take a model.
func (tr *Trial) modelAdvice() string {
	var names []string
	for _, w := range tr.Target.Workloads {
		if w.Model != nil {
			names = append(names, w.Name)
		}
	}
	if names == nil {
		return "Leave the flag out: no workload of " + tr.Target.Name + " takes a model"
	}
	return "Leave the flag out, or pass a --workload that takes a model: " + strings.Join(names, ", ")
}
