package tally

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/histories"
)

// Away is the total time for which a node was unavailable to clients.
type Away struct {
	Node string
	For  time.Duration
}

// awayPeriod is the length of the periods into which Aways divides a history. In each of
// them, a node counts as available or unavailable as a whole.
const awayPeriod = 2 * time.Second

// Aways returns the nodes that were unavailable for some time, the longest first. A node
// is unavailable in each period of 2 s in which it answered less than half of the
// operations that began. An error from the node itself counts as an answer.
func Aways(h histories.History) []Away {
	balance := map[asked]int{} // answered operations minus unanswered ones
	for c := range h.Spans() {
		at := asked{h.Node(c.Begin), h.Time(c.Begin) / histories.Time(awayPeriod)}
		if c.Outcome == histories.OK || c.Outcome == histories.Fail && received(h, c) {
			balance[at]++
		} else {
			balance[at]--
		}
	}
	total := map[string]time.Duration{}
	for at, n := range balance {
		if n < 0 && at.node != "" {
			total[at.node] += awayPeriod
		}
	}
	var all []Away
	for node, d := range total {
		if end := h.Time(h.Len() - 1).Duration(); end > 0 { // an imported history may have no times
			d = min(d, end) // the total includes all of the last period, even if the history ends within it
		}
		all = append(all, Away{node, d})
	}
	slices.SortFunc(all, func(a, b Away) int { return cmp.Or(cmp.Compare(b.For, a.For), strings.Compare(a.Node, b.Node)) })
	return all
}

// received reports whether a node may have received the failed operation c.
func received(h histories.History, c histories.Span) bool {
	return !strings.HasPrefix(h.Error(c.End), histories.NotReceived)
}

// asked is a node in one period.
type asked struct {
	node string
	span histories.Time
}

// Exits returns, by node, how often it ended without a fault and was restarted by its own policy.
func Exits(h histories.History) map[string]int {
	times := map[string]int{}
	for i := range h.Len() {
		if h.Process(i).Client() || h.F(i) != histories.CrashRecord {
			continue
		}
		if c, err := histories.Decode[histories.Crash](h.At(i)); err == nil && c.Kind == histories.CrashSupervised {
			times[h.Process(i).String()]++
		}
	}
	return times
}
