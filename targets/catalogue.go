package targets

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/all"
)

// Catalogue is a list of targets that can be selected by name.
type Catalogue []Target

// Names returns the names of the targets, in the order of the catalogue.
func (c Catalogue) Names() (names []string) {
	for _, t := range c {
		names = append(names, t.Name)
	}
	return names
}

// Unambiguous returns c without the built-in targets and workloads whose names a user has taken.
// A user's program thus keeps its meaning if a later release adds a target or a workload of the same name.
func (c Catalogue) Unambiguous() (visible Catalogue) {
	for _, t := range c {
		hides := func(other Target) bool { return other.Name == t.Name && !other.Builtin }
		if !t.Builtin || !slices.ContainsFunc(c, hides) {
			visible = append(visible, t.withoutHiddenWorkloads())
		}
	}
	return visible
}

// withoutHiddenWorkloads returns t without the built-in workloads whose names another one has, and without their promises.
// If that removes the default, the workload of its name becomes the default.
func (t Target) withoutHiddenWorkloads() Target {
	for _, own := range t.Workloads {
		if own.Builtin() || !slices.ContainsFunc(t.Workloads, func(w Workload) bool { return w.Name == own.Name && w.Builtin() }) {
			continue
		}
		i := slices.Index(t.WorkloadNames(), own.Name)
		others := slices.DeleteFunc(slices.Clone(t.Workloads), func(w Workload) bool { return w.Name == own.Name })
		t.Workloads = slices.Insert(others, i, own)
		t.Promises = slices.DeleteFunc(slices.Clone(t.Promises), func(p Promise) bool { return p.Workload == own.Name && p.offeredFor == own.Name })
	}
	return t
}

// Checkers returns the checkers that come with torture, followed by those that the targets define.
// The checker of a user's target takes the place of a built-in one with its name. Among users' checkers, the first one wins.
func (c Catalogue) Checkers() checker.Registry {
	known, ofUser := all.Checkers(), map[string]bool{}
	for _, t := range c {
		for _, own := range t.Checkers {
			switch i := slices.IndexFunc(known, func(d checker.Declaration) bool { return d.Name == own.Name }); {
			case i < 0:
				known = append(known, own)
			case !t.Builtin && !ofUser[own.Name]:
				known[i] = own
			}
			ofUser[own.Name] = ofUser[own.Name] || !t.Builtin
		}
	}
	return known
}

// Named returns the target with that name among those of Unambiguous. Its error lists the names that exist, and suggests
// the closest one.
func (c Catalogue) Named(name string) (Target, error) {
	c = c.Unambiguous()
	names := c.Names()
	if i := slices.Index(names, name); i >= 0 {
		return c[i], nil
	}
	meant := ""
	if best := Closest(name, names); best != "" {
		meant = fmt.Sprintf(": did you mean %s?", best)
	}
	return Target{}, fmt.Errorf("there is no target %q%s (there are %s)", name, meant, strings.Join(names, ", "))
}

// Closest returns the element of names that a user most likely meant by s, or "". That is
// the name with the fewest different letters. It must begin with s, or at most a third of
// its letters may differ. One different letter is always accepted.
func Closest(s string, names []string) string {
	if len(names) == 0 {
		return ""
	}
	best := slices.MinFunc(names, func(a, b string) int { return cmp.Compare(edits(s, a), edits(s, b)) })
	if edits(s, best) > max(1, len(best)/3) && !strings.HasPrefix(best, s) || s == "" {
		return ""
	}
	return best
}

// edits returns the Levenshtein distance of a and b: the least number of letters to insert,
// delete or replace.
func edits(a, b string) int {
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		diagonal := row[0]
		row[0] = i + 1
		for j := range len(b) {
			change := diagonal
			if a[i] != b[j] {
				change++
			}
			diagonal = row[j+1]
			row[j+1] = min(change, row[j]+1, row[j+1]+1)
		}
	}
	return row[len(b)]
}
