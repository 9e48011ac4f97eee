package workload

import (
	"maps"
	"slices"
	"strings"
)

// Files says how torture check treats a history file that a run of a workload has recorded.
type Files struct {
	// Checker is the checker that judges the file, followed by its options, between spaces. The options for the run's model
	// come from the checker's Models. Checker is empty if the choice depends on the history; package filecheck then makes it.
	Checker string
	// Model is the default of the checker's own option model, if the run's model goes there.
	Model string
	// Guesses has the checkers, or models of linearizable, that the operations of its histories suggest, between spaces.
	Guesses string
	// Second means that another workload with the same guess is assumed if the run's manifest is missing.
	Second bool
	// Weaker and Stricter say what the user must pass if the run had such a guarantee instead of the default.
	// Each is empty if there is no such guarantee.
	Weaker, Stricter string
}

// itsModel is the usual value of Files.Weaker and Files.Stricter.
const itsModel = "its --model"

// Guessed returns the workloads whose Files.Guesses has guess. The first is the one to assume without a manifest.
func Guessed(guess string) []string {
	var first, second []string
	for _, name := range slices.Sorted(maps.Keys(workloads)) {
		switch f := workloads[name].Files; {
		case !slices.Contains(strings.Fields(f.Guesses), guess):
		case f.Second:
			second = append(second, name)
		default:
			first = append(first, name)
		}
	}
	return append(first, second...)
}
