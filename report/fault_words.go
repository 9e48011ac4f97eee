package report

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/timeline"
)

// faultWords returns a text for each op that injects or cures a fault. The explorer shows it in place of the op's JSON.
func faultWords(h histories.History) map[int]string {
	words := map[int]string{}
	for _, iv := range timeline.Of(h).Faults {
		words[iv.Inject] = iv.ID + faultSettings(iv.Value)
		if end := h.Pair(iv.Inject); end >= 0 && iv.Verified {
			words[end] = iv.ID + " was verified"
		} else if end >= 0 {
			words[end] = iv.ID + " was not verified"
		}
		if iv.Cure >= 0 {
			words[iv.Cure] = iv.ID
		}
		if iv.Over >= 0 && iv.CuredWell {
			words[iv.Over] = iv.ID + " is over"
		} else if iv.Over >= 0 {
			words[iv.Over] = "the end of " + iv.ID + " was not verified"
		}
	}
	return words
}

// faultSettings returns the targets and the parameters of an encoded fault, such as " at n1: offset 3s; shape jump".
func faultSettings(encoded json.RawMessage) (text string) {
	var f struct {
		Targets []string
		Params  map[string]json.RawMessage
	}
	_ = json.Unmarshal(encoded, &f) // a malformed fault has no settings
	if len(f.Targets) > 0 {
		text = " at " + strings.Join(f.Targets, ", ")
	}
	var settings []string
	for _, name := range slices.Sorted(maps.Keys(f.Params)) {
		var unheard map[string][]string
		if name != "drop" || json.Unmarshal(f.Params[name], &unheard) != nil {
			settings = append(settings, name+" "+value(f.Params[name], pageValue))
			continue
		}
		for _, node := range slices.SortedFunc(maps.Keys(unheard), natural) {
			settings = append(settings, node+" cannot hear "+strings.Join(unheard[node], ", "))
		}
	}
	if len(settings) > 0 {
		text += ": " + strings.Join(settings, "; ")
	}
	return text
}
