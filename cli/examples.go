package cli

import (
	"slices"
	"strings"

	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/targets"
)

// sample returns the target that stands in the examples of the help: raft, or else this program's
// first one that the simulator can run. Its name is "" if there is none.
func (a *app) sample() targets.Target {
	if len(a.targets) == 0 {
		return targets.Target{}
	}
	return a.targets[max(0, slices.Index(a.targets.Names(), "raft"))]
}

// examples returns lines as the examples of a command, for the target t. Each line is a command
// without the word torture, and may end with "  # " and a comment. TARGET, BUG, FAULTS and
// MEASURE stand for t's name, its first bug, two of its faults, and its first
// measure. A line is left out if t lacks one of those that it has.
func examples(t targets.Target, lines ...string) string {
	first := func(names []string, n int) string { return strings.Join(names[:min(n, len(names))], ",") }
	faults := first(texts(t.Faults), 2)
	if slices.Contains(t.Faults, nemesis.Partition) && slices.Contains(t.Faults, nemesis.Kill) {
		faults = "partition,kill"
	}
	for _, word := range [][2]string{
		{"BUG", first(t.BugNames(), 1)}, {"FAULTS", faults},
		{"MEASURE", first(t.MeasureNames(), 1)}, {"TARGET", t.Name},
	} {
		var kept []string
		for _, line := range lines {
			if word[1] != "" || !strings.Contains(line, word[0]) {
				kept = append(kept, strings.ReplaceAll(line, word[0], word[1]))
			}
		}
		lines = kept
	}
	if len(lines) == 0 {
		return ""
	}
	return "  torture " + strings.Join(lines, "\n  torture ")
}

// killLeader returns the example of run that crashes only leaders, or nil if t has no such fault or
// no leader.
func killLeader(t targets.Target) []string {
	if t.Primary == "" || !slices.Contains(t.Faults, nemesis.Kill) {
		return nil
	}
	return []string{"run TARGET --nemesis kill --aim primaries  # crash only the leader"}
}

// recordExample is the first example of a command that needs a run. It records one in the folder demo.
const recordExample = "run TARGET --world sim --store demo  # a run to try"
