package hunts

import (
	"cmp"
	"maps"
	"slices"
)

// A Group is a find: failures that probably show the same defect. They all have its anomaly, usually as
// their first one. The other anomalies of these seeds belong to the group too. But a new group takes no known
// anomalies, and a known group takes only those that its line lists.
type Group struct {
	Anomaly  string   `json:"anomaly"`
	Cause    string   `json:"cause,omitempty"`
	Sentence string   `json:"sentence,omitempty"` // describes the anomaly of the example
	With     []string `json:"with,omitempty"`     // sorted kinds of the other anomalies in its seeds
	Known    bool     `json:"known"`
	Entry    string   `json:"entry"`           // the line of --known that matches the group, or one that would
	Note     string   `json:"note,omitempty"`  // names the kinds in the line of a known group that may be mistyped
	Seeds    int      `json:"seeds"`           // number of seeds that showed it
	Faults   []string `json:"faults"`          // the fewest kinds of faults that showed it
	Under    []string `json:"under,omitempty"` // the kinds of faults that preceded it too often for a coincidence
	Example           // a seed that the anomaly begins, with few faults; or any that was kept

	withExamples []Example // a seed for each element of With
}

// Examples returns the example of g, and one for each element of With. A seed may occur several times.
func (g Group) Examples() []Example { return append([]Example{g.Example}, g.withExamples...) }

// A class identifies a group. entry is its line of --known, or "".
type class struct{ anomaly, cause, entry string }

// groups returns the groups of the sightings: new ones before known ones, and the most frequent first.
func (all sightings) groups(known Known, faults faultCounts) (groups []Group) {
	seen := all.sorted()
	heads, followers := map[class][]sighting{}, map[class][]sighting{}
	for _, s := range seen {
		if s.Follows == nil {
			c := class{s.Anomaly, s.Cause, known.entry(s.Symptom)}
			heads[c] = append(heads[c], s)
		}
	}
	for _, s := range seen {
		if s.Follows == nil {
			continue
		}
		own := class{s.Anomaly, s.Cause, known.entry(s.Symptom)}
		first := class{s.Follows.Anomaly, s.Follows.Cause, known.entry(*s.Follows)}
		// A known find takes only the anomalies that its line lists, and a new one takes no known anomalies.
		if first.entry == own.entry && heads[first] != nil {
			followers[first] = append(followers[first], s)
		} else {
			heads[own] = append(heads[own], s)
		}
	}
	absorb(heads, followers)
	joinExtensions(heads, followers, known)
	for c, members := range heads {
		g := groupOf(members, followers[c], faults)
		g.Known, g.Entry = c.entry != "", cmp.Or(c.entry, newEntry(g, members, known).String())
		if g.Known {
			g.Note = spellingNote(known, slices.Concat(members, followers[c]), seen)
		}
		groups = append(groups, g)
	}
	rank := map[bool]int{true: 1}
	slices.SortFunc(groups, func(a, b Group) int {
		return cmp.Or(rank[a.Known]-rank[b.Known], b.Seeds-a.Seeds, cmp.Compare(a.Entry, b.Entry), cmp.Compare(a.Anomaly, b.Anomaly), cmp.Compare(a.Cause, b.Cause))
	})
	return groups
}

// absorb lets a new group take each smaller one whose seeds all have its anomaly too. The anomalies of one defect
// often swap their order. heads has the members of each group, and followers has the other sightings of their seeds.
func absorb(heads, followers map[class][]sighting) {
	classes := newClasses(heads)
	for i, small := range classes {
		for _, large := range classes[:i] {
			var shared, others []sighting
			for _, s := range followers[small] {
				if s.Anomaly == large.anomaly && s.Cause == large.cause {
					shared = append(shared, s)
				} else {
					others = append(others, s)
				}
			}
			if heads[large] != nil && seedsOf(shared) == seedsOf(heads[small]) {
				heads[large] = append(heads[large], shared...)
				followers[large] = slices.Concat(followers[large], heads[small], others)
				delete(heads, small)
				break
			}
		}
	}
}

// joinExtensions makes one group of the new anomalies that occurred only beside the same known find. They
// are probably its rarer consequences. They need not share a seed, and the group counts those of the most frequent one.
func joinExtensions(heads, followers map[class][]sighting, known Known) {
	largest := map[int]class{} // by the index of the known entry
	for _, c := range newClasses(heads) {
		i := extendedEntry(heads[c], known)
		if i < 0 {
			continue
		}
		if large, joins := largest[i]; joins {
			followers[large] = append(followers[large], heads[c]...)
			delete(heads, c)
		} else {
			largest[i] = c
		}
	}
}

// newClasses returns the classes of the groups that are not known, the most frequent first.
func newClasses(heads map[class][]sighting) []class {
	classes := slices.DeleteFunc(slices.Collect(maps.Keys(heads)), func(c class) bool { return c.entry != "" })
	slices.SortFunc(classes, func(a, b class) int {
		return cmp.Or(seedsOf(heads[b])-seedsOf(heads[a]), cmp.Compare(a.anomaly, b.anomaly), cmp.Compare(a.cause, b.cause))
	})
	return classes
}

func seedsOf(some []sighting) (seeds int) {
	for _, s := range some {
		seeds += s.Seeds
	}
	return seeds
}

// groupOf returns the group of the members and their followers, without its entry. The likeliest examples come first in both.
func groupOf(members, followers []sighting, faults faultCounts) Group {
	example := exampleOf(members)
	g := Group{Anomaly: example.Anomaly, Cause: example.Cause, Sentence: example.Sentence, Example: example.Example}
	fewest := slices.MinFunc(members, func(a, b sighting) int { return len(a.Faults) - len(b.Faults) })
	g.Seeds, g.Faults = seedsOf(members), append([]string{}, fewest.Faults...)
	always := g.Faults
	for _, s := range members {
		always = common(always, s.Faults)
	}
	if telling := faults.telling(always, g.Seeds); len(telling) > 0 {
		g.Under = telling
	}
	for _, s := range followers {
		g.With = append(g.With, s.Anomaly)
	}
	g.With = sortedSet(g.With)
	for _, kind := range g.With {
		ofKind := slices.DeleteFunc(slices.Clone(followers), func(s sighting) bool { return s.Anomaly != kind })
		g.withExamples = append(g.withExamples, exampleOf(ofKind).Example)
	}
	return g
}

// exampleOf returns the first of the sightings whose example has a run, or else the first one.
func exampleOf(some []sighting) sighting {
	return slices.MinFunc(some, func(a, b sighting) int { return keptFirst(a.Example, b.Example) })
}

// newEntry returns an entry that matches the members of g and their followers. If it can, it extends a known
// entry, so that the anomalies stay new wherever they occur alone.
func newEntry(g Group, members []sighting, known Known) Entry {
	i := extendedEntry(members, known)
	if i < 0 {
		return Entry{Anomaly: g.Anomaly, Under: g.Under, With: g.With, Text: g.Cause}.exact()
	}
	extended := known[i]
	extended.With = sortedSet(slices.Concat(extended.With, g.With, []string{g.Anomaly}))
	if known[i].exact().Without != known[i].Without { // the user's line covers a former kind, and must go on doing so
		return extended
	}
	return extended.exact()
}

// extendedEntry returns the index of the entry whose anomaly all members follow, or -1. It returns -1 for members
// with a message too, since a line of their own is more precise.
func extendedEntry(members []sighting, known Known) int {
	entryOfFirst := func(s sighting) int {
		if s.Follows == nil || s.Cause != "" {
			return -1
		}
		return slices.IndexFunc(known, func(e Entry) bool { return e.matches(*s.Follows) })
	}
	i := entryOfFirst(members[0])
	if slices.ContainsFunc(members, func(s sighting) bool { return entryOfFirst(s) != i }) {
		return -1
	}
	return i
}

func sortedSet(names []string) []string { return slices.Compact(slices.Sorted(slices.Values(names))) }
