package kinds

import (
	"maps"
	"slices"
	"strings"
)

// commonNames has the name that engineers use for a kind, if the kind's own name does not say it. Most are
// those of Adya, "Weak Consistency", and of Berenson et al., "A Critique of ANSI SQL Isolation Levels".
var commonNames = map[string]string{
	"G0":                  "dirty write",
	"G1a":                 "aborted read",
	"G1b":                 "intermediate read",
	"G1c":                 "circular information flow",
	"G-cursor":            "lost update",
	"G-single-item":       "read skew",
	"G2-item":             "write skew",
	"G2":                  "write skew on a predicate",
	"G-SIa":               "interference",
	"G-SIb":               "missed effects",
	"non-repeatable-read": "fuzzy read",
}

// CommonName returns the name that engineers use for a kind of a checker, such as "write skew" for G2-item.
// It returns "" if the kind has no such second name.
func CommonName(checker, name string) string {
	if checker == Judge {
		return ""
	}
	return commonNames[name]
}

// Title returns the name of a kind after its common name, if it has one: "write skew (G2-item)".
func Title(checker, name string) string {
	if common := CommonName(checker, name); common != "" {
		return common + " (" + name + ")"
	}
	return name
}

// WithCommonNames returns the sorted names of the kinds that have a common name.
func WithCommonNames() []string { return slices.Sorted(maps.Keys(commonNames)) }

// ByCommonName returns the kind with that common name, or "". Hyphens may stand for spaces.
func ByCommonName(common string) string {
	for name, c := range commonNames { // no two kinds share a common name
		if strings.EqualFold(c, strings.ReplaceAll(common, "-", " ")) {
			return name
		}
	}
	return ""
}
