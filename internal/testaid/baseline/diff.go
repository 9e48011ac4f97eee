package main

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
)

// A rank is the importance of a difference. The most important one is the least.
type rank int

const (
	ofVerdict rank = iota
	ofAnomalies
	ofHistory
	ofClaims
	ofDetails
	ofWording // the only rank that does not fail the comparison
)

func (r rank) String() string {
	return [...]string{"verdict", "anomalies", "history", "claims", "details", "wording"}[r]
}

// ranks gives a field the rank of the first row that matches its path. A field that no row matches is a
// detail, so that a difference in a field of a later revision fails the comparison too.
var ranks = []struct {
	rank rank
	path *regexp.Regexp
}{
	{ofVerdict, regexp.MustCompile(`^(exit|verdict|state)$`)},
	{ofAnomalies, regexp.MustCompile(`^(anomalies|permitted kinds|excused|truncated\..*|not|also-not)$`)},
	{ofHistory, regexp.MustCompile(`^(history|ops|known)$`)},
	{ofClaims, regexp.MustCompile(`^(checked|unchecked|advice|finds|misses|exposed|unpromised|(parts\.)+verdict)$`)},
	{ofWording, regexp.MustCompile(`^(stderr|error|explanation|extended|(parts\.)*(why|unproven)|(anomalies|permitted)\.(why|steps|notes))$`)},
}

// caveats are sentences whose presence is a claim.
var caveats = []string{"unproven", "extended", "explanation"}

// A difference has the values of a field that only one of two results has. If it has none, their order differs.
type difference struct {
	rank           rank
	path           string
	removed, added []string
}

// differences returns the differences between two results, the most important first.
func differences(base, next result) (all []difference) {
	was, is := base.fields(), next.fields()
	paths := maps.Clone(was)
	maps.Copy(paths, is)
	for path := range paths {
		if !slices.Equal(was[path], is[path]) {
			d := difference{path: path, removed: without(was[path], is[path]), added: without(is[path], was[path])}
			d.rank = rankOf(d, len(was[path]) == 0, len(is[path]) == 0)
			all = append(all, d)
		}
	}
	slices.SortFunc(all, func(a, b difference) int { return cmp.Or(cmp.Compare(a.rank, b.rank), cmp.Compare(a.path, b.path)) })
	return all
}

// rankOf returns the rank of d, whose field may be new or gone.
func rankOf(d difference, isNew, isGone bool) rank {
	r := ofDetails
	for _, row := range ranks {
		if row.path.MatchString(d.path) {
			r = row.rank
			break
		}
	}
	switch {
	case (isNew || isGone) && slices.Contains(caveats, d.path):
		return ofClaims
	case isNew && r == ofDetails: // a release may add fields
		return ofWording
	case len(d.removed)+len(d.added) == 0 && r != ofDetails: // the order may matter in a detail, such as a table
		return ofWording
	}
	return r
}

// without returns values less others, as multisets.
func without(values, others []string) (rest []string) {
	count := map[string]int{}
	for _, v := range others {
		count[v]++
	}
	for _, v := range values {
		if count[v]--; count[v] < 0 {
			rest = append(rest, v)
		}
	}
	return rest
}
