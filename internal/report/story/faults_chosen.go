package story

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/checker/extent"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/histories/timeline"
)

// A choice has the disturbances that an explanation tells.
type choice struct {
	heading string        // says which they are, and why
	told    []disturbance // in the order of time
	later   []disturbance // those after the anomaly, if the run has so few that all are told
}

// chooseFaults returns the disturbances to tell. It returns none if none precedes the anomaly.
// It takes all of a run with at most faultsMax faults, unless their crashes make more than linesMax. Otherwise it takes up
// to four at the edges of the damage, or without edges those near the anomaly. A failed start has those since its node last worked.
func (s *scene) chooseFaults() (c choice) {
	if len(s.ops) == 0 && len(s.nodes) == 0 || s.h.Len() == 0 {
		return c
	}
	whole := *s
	whole.unending = true
	earlier, all := slices.Concat(s.injected(), s.crashes()), slices.Concat(whole.injected(), whole.crashes())
	edges, edge := s.edges()
	sinceWork := s.beforeFailedStart(earlier)
	until := "up to " + s.time(s.last)
	if len(s.ops) == 0 || len(earlier) == len(all) {
		until = "in the run"
	}
	switch injections := len(s.line.Faults); {
	case len(earlier) == 0:
	case len(all) <= faultsMax || injections > 0 && injections <= faultsMax && len(all) <= linesMax: // a fault may cause several outages
		c.heading, c.told = "All "+nouns(all)+" of the run", earlier
		if len(all) == 1 && all[0].exits == 0 && s.links() == "" {
			c.heading = "The only fault of the run"
		}
		c.later = slices.DeleteFunc(all, func(d disturbance) bool { return s.matters(d.from) })
	case sinceWork != nil:
		c.told = sinceWork
		c.heading = byNumber(len(c.told), "This fault has", "These faults have") + " struck " + clip(s.node(s.last), 40) + " since it last worked"
	case edges != nil:
		c.told = s.atEdges(all, edges)
		c.heading = nearestHeading(len(c.told), edge, all, "in the run")
	default:
		c.told, c.heading = s.nearAnomaly(earlier), "All "+nouns(earlier)+" "+until
		if len(c.told) < len(earlier) {
			c.heading = nearestHeading(len(c.told), "the anomaly", earlier, until)
		}
	}
	for _, some := range [][]disturbance{c.told, c.later} {
		slices.SortStableFunc(some, func(a, b disturbance) int { return cmp.Compare(a.from, b.from) })
	}
	return c
}

// beforeFailedStart returns the disturbances at the node of a failed start, from the crash that ended its work on.
// It returns nil for any other anomaly, and if there are more than linesMax.
func (s *scene) beforeFailedStart(all []disturbance) []disturbance {
	if s.traits().Crash != kinds.Exit || len(s.ops) != 1 {
		return nil
	}
	node := s.node(s.last)
	crashes := s.line.BeforeStart(node, s.last)
	if crashes == nil {
		return nil
	}
	told := slices.DeleteFunc(slices.Clone(all), func(d disturbance) bool { return d.to < crashes[0].From || !slices.Contains(d.nodes, node) })
	if len(told) == 0 || len(told) > linesMax {
		return nil
	}
	return told
}

func nearestHeading(told int, what string, all []disturbance, until string) string {
	faults, exits := census(all)
	counts := appendSome(appendSome(nil, optional(faults > 0, plural.Count(faults, "fault"))), optional(exits > 0, plural.Count(exits, "unplanned exit")))
	return fmt.Sprintf("Of %s %s, %s nearest to %s", list(counts), until, byNumber(told, "this one is", "these are"), what)
}

// census returns the number of injected faults among the disturbances, and that of the crashes that torture did not inject.
func census(all []disturbance) (faults, exits int) {
	for _, d := range all {
		if exits += d.exits; d.exits == 0 {
			faults++
		}
	}
	return faults, exits
}

// nouns returns the words for the disturbances, without their numbers.
func nouns(all []disturbance) string {
	faults, exits := census(all)
	return list(appendSome(appendSome(nil, optional(faults > 0, "faults")), optional(exits > 0, "unplanned exits")))
}

// atEdges returns the disturbances that are nearest to the edges of the damage. The crash that explains a
// forgetting comes first, and then one that closely follows the missing writes. Each edge gets its nearest one before any gets a second.
// A disturbance that is much farther away than the nearest of all is left out.
func (s *scene) atEdges(all []disturbance, edges []timeline.Period[int]) (told []disturbance) {
	distance := func(d disturbance, edge timeline.Period[int]) time.Duration {
		near := max(0, s.between(edge.To, d.from), s.between(min(d.to, s.h.Len()-1), edge.From))
		if d.to < edge.From && s.harm.Shape != extent.Tail && s.harm.Unit != extent.Requests { // a system may hang after a fault is over
			near = 2*near + time.Second
		}
		if d.mild {
			near = 2*near + time.Second
		}
		if s.harm.Node != "" && !slices.Contains(d.nodes, s.harm.Node) {
			near = 2*near + time.Second
		}
		return near
	}
	ranked, least := make([][]disturbance, len(edges)), distance(all[0], edges[0])
	for i, edge := range edges {
		ranked[i] = slices.SortedStableFunc(slices.Values(all), func(a, b disturbance) int { return cmp.Compare(distance(a, edge), distance(b, edge)) })
		least = min(least, distance(ranked[i][0], edge))
	}
	tell := func(d disturbance) {
		if len(told) <= faultsMax && !slices.ContainsFunc(told, func(o disturbance) bool { return o.from == d.from }) {
			told = append(told, d)
		}
	}
	if d, ok := s.forgetting(all, edges[0]); ok {
		tell(d)
	}
	if end := edges[0].To; s.harm.Stretches != nil && s.crashFollows(end) { // the writes may have been lost at another node
		if i := slices.IndexFunc(all, func(d disturbance) bool { return d.crash && d.from >= end }); i >= 0 {
			tell(all[i])
		}
	}
	for rank := range min(len(all), faultsMax) {
		for i, edge := range edges {
			if d := ranked[i][rank]; distance(d, edge) <= 2*least+time.Second {
				tell(d)
			}
		}
	}
	return told
}

// forgetting returns the crash that best explains why a node went back on its answers, however far from the edge
// it is. For writes that had taken effect, that is the next crash. For a contradiction, it is the last one before.
func (s *scene) forgetting(all []disturbance, edge timeline.Period[int]) (best disturbance, ok bool) {
	d := s.harm
	undone := d.Shape == extent.Gaps && (d.Seen > 0 || d.Unit == extent.Writes)
	for _, crash := range all {
		switch {
		case !crash.crash || d.Node != "" && !slices.Contains(crash.nodes, d.Node):
		case undone && edge.From < crash.from && crash.from < s.last:
			return crash, true
		case d.Unit == extent.Uncounted && crash.from < edge.To:
			best, ok = crash, true
		}
	}
	return best, ok
}

// nearAnomaly returns those of the disturbances that are nearest to the ops of the anomaly.
func (s *scene) nearAnomaly(all []disturbance) []disturbance {
	slices.SortStableFunc(all, func(a, b disturbance) int { return cmp.Compare(s.distance(a), s.distance(b)) })
	told := s.nearest(slices.Clone(all))
	// A near fault must not hide another kind that has struck a node of the anomaly. Most partitions touch all nodes,
	// so one that has cut off such a node counts as another kind.
	cutsOff := func(d disturbance) bool { return s.atNode(disturbance{nodes: d.cutOff}) }
	for _, d := range all {
		sameKind := func(other disturbance) bool {
			return other.kind == d.kind && s.struck(other) && (cutsOff(other) || !cutsOff(d))
		}
		if len(told) < linesMax && s.struck(d) && !slices.ContainsFunc(told, sameKind) {
			told = append(told, d)
		}
	}
	return told
}

// struck reports whether d has hit a node of the anomaly. A mild fault counts only while the anomaly's ops go on.
func (s *scene) struck(d disturbance) bool {
	return s.atNode(d) && (!d.mild || d.to >= s.first)
}

func (s *scene) atNode(d disturbance) bool {
	return slices.ContainsFunc(d.nodes, func(n string) bool { return slices.Contains(s.nodes, n) })
}

// nearest returns the first few of the disturbances, which are sorted by their distance. Runs of real systems are seldom shrunk, so a severe fault
// during the anomaly displaces those that were over before it.
// For a real system, two faults suffice if the anomaly has several ops and ends in the final phase.
func (s *scene) nearest(all []disturbance) []disturbance {
	over := func(d disturbance) bool { return d.to < s.first }
	if s.Foreign && slices.ContainsFunc(all, func(d disturbance) bool { return !over(d) && !d.mild }) {
		all = slices.DeleteFunc(all, func(d disturbance) bool { return over(d) && !d.lasting })
	}
	most := faultsMax
	if s.Foreign && len(s.ops) > 1 && s.h.Final(s.last) { // the whole run precedes a final read
		most--
	}
	if len(all) <= most+1 {
		return all
	}
	return all[:most]
}

// distance ranks d: the less, the more a reader wants to know of it. It is the time to the
// nearest op of the anomaly, with penalties.
func (s *scene) distance(d disturbance) time.Duration {
	gap := func(i int) time.Duration {
		return max(0, s.between(i, d.from), s.between(min(d.to, s.h.Len()-1), s.begin(i)))
	}
	near := gap(s.last)
	if len(s.ops) > 0 && s.h.Final(s.last) { // the time of a final read says nothing
		near = gap(s.ops[0])
	}
	for _, i := range s.ops {
		if !s.h.Final(i) && s.h.Time(i) > 0 {
			near = min(near, gap(i))
		}
	}
	if d.to < s.first {
		near = 2*near + time.Second
	}
	if d.lasting {
		near /= 3
	}
	if d.mild {
		near = 2*near + time.Second
	}
	if !s.atNode(d) {
		near = 2*near + 2*time.Second
	}
	return near
}
