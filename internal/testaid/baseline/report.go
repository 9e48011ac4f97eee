package main

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
)

// A comparison is the outcome of a case with both builds.
type comparison struct {
	testCase
	baseVerdict string
	differences []difference // the most important first
}

// valuesShown is the number of removed values, and of added ones, that a field shows without -all.
const valuesShown = 4

// report prints the cases that differ, the most important first, and then the totals. It reports whether
// at most the wording differs.
func report(w io.Writer, comparisons []comparison, program string, all bool) (same bool) {
	differing := slices.DeleteFunc(slices.Clone(comparisons), func(c comparison) bool { return len(c.differences) == 0 })
	slices.SortStableFunc(differing, func(a, b comparison) int { return cmp.Compare(a.differences[0].rank, b.differences[0].rank) })
	var byRank [ofWording + 1]int
	for _, c := range differing {
		top := c.differences[0].rank
		byRank[top]++
		if top == ofWording && !all {
			continue
		}
		fmt.Fprintf(w, "\n%s: %s\n", strings.ToUpper(top.String()), c.name)
		for _, d := range c.differences {
			// Details mostly follow from a more important difference.
			if all || d.rank <= max(top, ofClaims) || d.path == "stderr" {
				printDifference(w, d, all)
			}
		}
		fmt.Fprintf(w, "  repeat: %s\n", c.command(program))
	}

	fmt.Fprintln(w)
	printVerdicts(w, comparisons)
	fmt.Fprintf(w, "%d cases: %d the same", len(comparisons), len(comparisons)-len(differing))
	for r, n := range byRank {
		if n > 0 {
			fmt.Fprintf(w, ", %d differ in %s", n, rank(r))
		}
	}
	fmt.Fprintln(w)
	return byRank[ofWording] == len(differing)
}

func printDifference(w io.Writer, d difference, all bool) {
	if len(d.removed)+len(d.added) == 0 {
		fmt.Fprintf(w, "    %s: another order\n", d.path)
	}
	for side, values := range [][]string{d.removed, d.added} {
		sign := "-+"[side]
		for i, value := range values {
			if i == valuesShown && !all {
				fmt.Fprintf(w, "  %c %s: and %d more\n", sign, d.path, len(values)-i)
				break
			}
			fmt.Fprintf(w, "  %c %s: %s\n", sign, d.path, value)
		}
	}
}

// printVerdicts prints the base's verdicts for each group of cases. They show how much the comparison
// covers: two builds that reject a command line also agree.
func printVerdicts(w io.Writer, comparisons []comparison) {
	groups := map[string]map[string]int{}
	for _, c := range comparisons {
		group, _, _ := strings.Cut(c.name, "/")
		if groups[group] == nil {
			groups[group] = map[string]int{}
		}
		groups[group][c.baseVerdict]++
	}
	for _, group := range slices.Sorted(maps.Keys(groups)) {
		var counts []string
		for _, verdict := range slices.Sorted(maps.Keys(groups[group])) {
			counts = append(counts, fmt.Sprintf("%d %s", groups[group][verdict], verdict))
		}
		fmt.Fprintf(w, "%-8s in the base: %s\n", group, strings.Join(counts, ", "))
	}
}
