package report

import (
	"maps"
	"slices"
	"strings"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/corruption"
)

// damages returns a sentence about the nodes whose files were corrupted, and about their refusals to
// run, or "".
func damages(h histories.History) string {
	accounts := corruption.Read(h)
	var parts []string
	for _, node := range slices.SortedFunc(maps.Keys(accounts), natural) {
		a := accounts[node]
		part := clip(node, 60) + " had " + plural(len(a.Cases), "file") + " corrupted"
		if a.Restored > 0 {
			part += ", refused to start with " + number(a.Restored) + " and got its undamaged files back"
		}
		if a.Down {
			part += ", and stayed down in the end"
		}
		parts = append(parts, part)
	}
	if len(parts) == 0 {
		return ""
	}
	return strings.Join(parts, "; ") + ": a damaged node may exit or decline requests, but must not serve wrong data"
}
