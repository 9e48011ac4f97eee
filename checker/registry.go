package checker

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Registry is a list of checkers, from which users select by name.
type Registry []Declaration

// ByName creates the checker with that name and those options. If the name or an option
// is unknown, the error lists the valid ones.
func (r Registry) ByName(name string, opts map[string]json.RawMessage) (Checker, error) {
	for _, d := range r {
		if d.Name == name && d.New.of != nil {
			return d.Make(opts)
		}
	}
	return nil, fmt.Errorf("checker %q is unknown: want one of %s", name, strings.Join(r.Names(), ", "))
}

// Names returns the names that ByName accepts, sorted.
func (r Registry) Names() (names []string) {
	for _, d := range r {
		if d.New.of != nil {
			names = append(names, d.Name)
		}
	}
	slices.Sort(names)
	return names
}

// Fields returns the names of all additional fields of ops that the checkers read,
// sorted.
func (r Registry) Fields() []string {
	fields := map[string]bool{}
	for _, d := range r {
		for _, name := range d.Fields {
			fields[name] = true
		}
	}
	return sortedKeys(fields)
}

// LooksAtRecords reports whether the named checker reads what nodes report on themselves:
// see Declaration.Records. It returns true for an unknown name.
func (r Registry) LooksAtRecords(name string) bool {
	return !slices.ContainsFunc(r, func(d Declaration) bool { return d.Name == name && !d.Records })
}

// Help returns a list of the checkers and their options for the terminal, with an
// example of flags for each.
func (r Registry) Help() string {
	var b strings.Builder
	b.WriteString("Checkers, with their options:\n")
	for _, d := range slices.SortedFunc(slices.Values(r), func(a, b Declaration) int { return cmp.Compare(a.Name, b.Name) }) {
		if d.New.of == nil {
			continue
		}
		fmt.Fprintf(&b, "  %s: %s\n", d.Name, d.Doc)
		for _, o := range d.New.options() {
			fmt.Fprintf(&b, "      %-12s %s\n", o, d.Options[o])
		}
		fmt.Fprintf(&b, "      e.g. %s\n", strings.TrimRight("--checker "+d.Name+" "+d.Example, " "))
	}
	return b.String()
}

func sortedKeys[K cmp.Ordered, V any](m map[K]V) []K { return slices.Sorted(maps.Keys(m)) }
