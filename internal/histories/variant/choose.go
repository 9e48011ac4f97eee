package variant

import (
	"math/rand/v2"
	"slices"
)

// None is the value of --variants that keeps a hunt from drawing any.
const None = "none"

// Named returns the variant of this name, or the zero Variant.
func Named(name string) Variant {
	for _, v := range All {
		if v.Name == name {
			return v
		}
	}
	return Variant{}
}

// Conflict returns the first of others that cannot be combined with v, or "".
func (v Variant) Conflict(others []string) string {
	for _, other := range others {
		if slices.Contains(v.Excludes, other) || slices.Contains(Named(other).Excludes, v.Name) {
			return other
		}
	}
	return ""
}

// Names returns the variants that a workload offers, in the order of the table.
func Names[T any](offered map[string]T) (names []string) {
	for _, v := range All {
		if _, ok := offered[v.Name]; ok {
			names = append(names, v.Name)
		}
	}
	return names
}

// Draw returns a random combination of the variants that a workload offers. It may be empty.
func Draw[T any](r *rand.Rand, offered map[string]T) (names []string) {
	for _, name := range Names(offered) {
		if v := Named(name); r.Float64() < v.Share && v.Conflict(names) == "" {
			names = append(names, name)
		}
	}
	return names
}
