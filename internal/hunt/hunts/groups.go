package hunts

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/symptom"
	"github.com/torture-harness/torture/internal/hunt"
)

// A Group is a find: failures that probably show the same defect. They all have its symptom, usually as
// their first one. The other anomalies of these seeds belong to the group too. But a new group takes neither known
// anomalies nor crashes, and a known group takes only those that its line lists.
type Group struct {
	Anomaly  string   `json:"anomaly"`
	Shape    string   `json:"shape,omitempty"`
	Service  string   `json:"service,omitempty"`
	Cause    string   `json:"cause,omitempty"`
	Sentence string   `json:"sentence,omitempty"` // describes the anomaly of the example
	With     []string `json:"with,omitempty"`     // sorted kinds of the other anomalies in its seeds
	Known    bool     `json:"known"`              // --known lists the find
	Entry    string   `json:"entry"`              // the line of --known that matches the group, or those that would; see Lines
	Note     string   `json:"note,omitempty"`     // names the kinds in the line of a known group that may be mistyped
	Seeds    int      `json:"seeds"`              // number of seeds that showed it
	Faults   []string `json:"faults"`             // the fewest kinds of faults that showed it
	Under    []string `json:"under,omitempty"`    // the kinds of faults that preceded it too often for a coincidence
	Example           // a seed that the anomaly begins, with few faults; or any that was kept

	// Standstill is true if the symptom makes its seeds unknown, and not invalid. Cause is then the path of a checker.
	Standstill bool `json:"standstill,omitempty"`

	// Examination is nil unless a hunt in containers has replayed the find.
	Examination *Examination `json:"examination,omitempty"`

	withExamples []Example // a seed for each element of With
}

// Examples returns the example of g, and one for each element of With. A seed may occur several times.
func (g Group) Examples() []Example { return append([]Example{g.Example}, g.withExamples...) }

// Lines returns the lines of g.Entry. A new loss of writes may have several, each for other kinds of faults.
func (g Group) Lines() []string { return strings.Split(g.Entry, "\n") }

// AnomalyIn returns the anomaly of g among those of a run with the history h. ok is false if the run has none of its kind
// and cause. A result has room for only some of its run's messages.
func (g Group) AnomalyIn(h histories.History, anomalies []checker.Anomaly) (a checker.Anomaly, ok bool) {
	if found := symptom.In(h, anomalies).With(g.Key()); found != nil {
		return found[0], true
	}
	if i := slices.IndexFunc(anomalies, func(a checker.Anomaly) bool { return a.Kind == g.Anomaly }); i >= 0 && g.Cause == "" {
		return anomalies[i], true
	}
	return a, false
}

// Key returns the symptom that all seeds of g have.
func (g Group) Key() symptom.Key {
	return symptom.Key{Story: symptom.Story(g.Anomaly, g.Shape), Shape: g.Shape, Service: g.Service, Cause: g.Cause}
}

// A class identifies a group. entry is its line of --known, or "".
type class struct {
	symptom.Key
	entry string
}

// KeyOf returns the part of s by which a hunt groups its seeds.
func KeyOf(s hunt.Symptom) symptom.Key {
	return Group{Anomaly: s.Anomaly, Shape: s.Shape, Service: s.Service, Cause: s.Cause}.Key()
}

func classOf(s hunt.Symptom, known Known) class { return class{KeyOf(s), known.entry(s)} }

// groups returns the groups of the sightings: new ones before known ones, violations before standstills,
// and the most frequent first.
func (all sightings) groups(known Known, faults faultCounts) (groups []Group) {
	seen := all.sorted()
	heads, followers := map[class][]sighting{}, map[class][]sighting{}
	leads := func(s sighting) bool {
		own := classOf(s.Symptom, known)
		return s.Follows == nil || standsAlone(s.Symptom) && own.entry == "" && own != classOf(*s.Follows, known)
	}
	for _, s := range seen {
		if leads(s) {
			c := classOf(s.Symptom, known)
			heads[c] = append(heads[c], s)
		}
	}
	for _, s := range seen {
		if leads(s) {
			continue
		}
		// A known find takes only the anomalies that its line lists, and a new one takes no known anomalies.
		if own, first := classOf(s.Symptom, known), classOf(*s.Follows, known); first.entry == own.entry && heads[first] != nil {
			followers[first] = append(followers[first], s)
		} else {
			heads[own] = append(heads[own], s)
		}
	}
	absorb(heads, followers)
	separate(heads, followers)
	joinExtensions(heads, followers, known)
	for c, members := range heads {
		// If another checker has told the same story, the line of a new find covers that without listing it.
		retold := func(s sighting) bool { return c.entry == "" && classOf(s.Symptom, known) == c }
		g := groupOf(members, slices.DeleteFunc(slices.Clone(followers[c]), retold), faults)
		if g.Known, g.Entry = c.entry != "", c.entry; g.Known {
			g.Note = spellingNote(known, slices.Concat(members, followers[c]), seen)
		} else {
			own := slices.DeleteFunc(slices.Concat(members, followers[c]), func(s sighting) bool { return !retold(s) })
			g.Entry = newEntry(g, members, known, seen).byFaults(own, faults)
		}
		groups = append(groups, g)
	}
	rank := map[bool]int{true: 1}
	slices.SortFunc(groups, func(a, b Group) int {
		return cmp.Or(rank[a.Known]-rank[b.Known], rank[a.Standstill]-rank[b.Standstill], b.Seeds-a.Seeds,
			cmp.Compare(a.Entry, b.Entry), cmp.Compare(a.Anomaly, b.Anomaly), a.Key().Compare(b.Key()))
	})
	return groups
}

// standsAlone reports whether s is no mere consequence, even after another symptom. That is true of a crash, and of
// damage in another shape than that of the symptom before it.
func standsAlone(s hunt.Symptom) bool {
	return s.Crash || s.Follows != nil && twoShapes(s.Shape, s.Follows.Shape)
}

// twoShapes reports whether a and b are different shapes. "" is none.
func twoShapes(a, b string) bool { return a != "" && b != "" && a != b }

// absorb lets a new group take each smaller one whose seeds all have its anomaly too. The anomalies of one defect
// often swap their order. A crash keeps its group, and so does a group with damage in another shape than that of the larger one.
// heads has the members of each group, and followers has the other sightings of their seeds.
func absorb(heads, followers map[class][]sighting) {
	classes := newClasses(heads)
	for i, small := range classes {
		if heads[small][0].Crash {
			continue
		}
		for _, large := range classes[:i] {
			var shared, others []sighting
			for _, s := range followers[small] {
				if classOf(s.Symptom, nil) == large {
					shared = append(shared, s)
				} else {
					others = append(others, s)
				}
			}
			secondShape := slices.ContainsFunc(others, func(s sighting) bool { return twoShapes(s.Shape, large.Shape) })
			if heads[large] != nil && !secondShape && seedsOf(shared) == seedsOf(heads[small]) {
				heads[large] = append(heads[large], shared...)
				followers[large] = slices.Concat(followers[large], heads[small], others)
				delete(heads, small)
				break
			}
		}
	}
}

// separate moves a follower to the new group of its own symptom, if there is one and the symptom is distinctive. A run
// may show two defects, and the line of one must not hide the other. A symptom is distinctive if it has a shape,
// or if it has followed a crash in this run and occurs without one in others.
func separate(heads, followers map[class][]sighting) {
	for _, c := range newClasses(heads) {
		var stay []sighting
		for _, s := range followers[c] {
			own := classOf(s.Symptom, nil)
			if own != c && heads[own] != nil && (s.Shape != "" || heads[c][0].Crash) {
				heads[own] = append(heads[own], s)
			} else {
				stay = append(stay, s)
			}
		}
		followers[c] = stay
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
		return cmp.Or(seedsOf(heads[b])-seedsOf(heads[a]), a.Compare(b.Key))
	})
	return classes
}

// seedsOf returns the number of seeds of some sightings of one class. A seed has only one first symptom, but may
// have later ones of several kinds. Of these, only the most frequent kind counts.
func seedsOf(some []sighting) int {
	first, later, most := 0, map[string]int{}, 0
	for _, s := range some {
		if s.Follows == nil {
			first += s.Seeds
		} else {
			later[s.Anomaly] += s.Seeds
			most = max(most, later[s.Anomaly])
		}
	}
	return first + most
}

// groupOf returns the group of the members and their followers, without its entry. The likeliest examples come first in both.
func groupOf(members, followers []sighting, faults faultCounts) Group {
	example := exampleOf(members)
	g := Group{Anomaly: example.Anomaly, Shape: example.Shape, Service: example.Service, Cause: example.Cause, Sentence: example.Sentence, Example: example.Example}
	g.Standstill = example.Standstill
	fewest := slices.MinFunc(members, func(a, b sighting) int { return len(a.Faults) - len(b.Faults) })
	g.Seeds, g.Faults = seedsOf(members), append([]string{}, fewest.Faults...)
	always := g.Faults
	for _, s := range members {
		always, g.Examination = common(always, s.Faults), moreTelling(g.Examination, s.Examination)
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
// entry, so that the anomalies stay new wherever they occur alone. seen are the sightings of the whole hunt.
func newEntry(g Group, members []sighting, known Known, seen []sighting) Entry {
	i := extendedEntry(members, known)
	if i < 0 {
		e := Entry{Anomaly: g.Anomaly, Shape: g.Shape, Service: g.Service, Under: g.Under, With: g.With, Text: g.Cause}
		if e.Shape == "" && slices.ContainsFunc(seen, func(s sighting) bool { return s.Shape != "" && s.Anomaly == g.Anomaly }) {
			e.Shape = otherShape
		}
		return e
	}
	extended := known[i]
	extended.With = sortedSet(slices.Concat(extended.With, g.With, []string{g.Anomaly}))
	return extended
}

// extendedEntry returns the index of the entry whose anomaly all members follow, or -1. It returns -1 for members
// that have a message or stand alone too, since a line of their own is more precise.
func extendedEntry(members []sighting, known Known) int {
	entryOfFirst := func(s sighting) int {
		if s.Follows == nil || s.Cause != "" || standsAlone(s.Symptom) {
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
