package report

import (
	"encoding/json"
	"slices"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/nemesis"
)

// models returns the models of disks and clocks that the evidence of the faults in h names, each
// once, in the order of their first use.
func models(h histories.History) (all []string) {
	const most = 8
	for i := 0; i < h.Len() && len(all) < most; i++ {
		if !h.Process(i).Nemesis() || h.Type(i) == histories.Invoke {
			continue
		}
		var e struct{ Model string }
		if json.Unmarshal(h.Value(i), &e) != nil || e.Model == "" {
			continue
		}
		if model := plain(clip(e.Model, 300)); !slices.Contains(all, model) {
			all = append(all, model)
		}
	}
	return all
}

// processesOf returns the process that injects each kind of fault for which fits is true.
func processesOf(fits func(nemesis.Kind) bool) (all []histories.Process) {
	for _, k := range faultkind.Those(fits) {
		all = append(all, k.Process())
	}
	return all
}

// modelsClock reports whether the evidence of a clock fault in h names a model, as it does for a real system.
func modelsClock(h histories.History) bool {
	processes := processesOf(faultkind.Skews)
	for i := range h.Len() {
		var e struct{ Model string }
		if slices.Contains(processes, h.Process(i)) && json.Unmarshal(h.Value(i), &e) == nil && e.Model != "" {
			return true
		}
	}
	return false
}
