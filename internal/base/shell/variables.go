package shell

import (
	"maps"
	"slices"
)

// Assignments returns a word NAME=value for each variable, sorted by name.
func Assignments(variables map[string]string) (words []string) {
	for _, name := range slices.Sorted(maps.Keys(variables)) {
		words = append(words, name+"="+Word(variables[name]))
	}
	return words
}
