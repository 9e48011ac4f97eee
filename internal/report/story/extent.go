package story

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/checker/extent"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/histories/meaning"
	"github.com/torture-harness/torture/internal/histories/timeline"
)

// crashNear is the time within which a stretch of missing writes ends "just before" a crash.
const crashNear = time.Second

// losses has the words for each unit: its noun, and the fate of one and of several.
var losses = map[extent.Unit]meaning.Words{
	extent.Elements: {Noun: "acknowledged elements", One: "is missing in the end", Several: "are missing in the end"},
	extent.Enqueued: {Noun: "acknowledged elements", One: "was missing after the queue was drained", Several: "were missing after the queue was drained"},
	extent.Messages: {Noun: "acknowledged messages", One: "is missing from the polls", Several: "are missing from the polls"},
	extent.Effects:  {Noun: "acknowledged effects", One: "never arrived downstream", Several: "never arrived downstream"},
	extent.Writes:   {Noun: "acknowledged writes", One: "was undone", Several: "were undone"},
	extent.Changes:  {Noun: "acknowledged changes", One: "was skipped by a watch", Several: "were skipped by watches"},
}

// measured returns s with the whole damage of which its anomaly is a part.
func (s *scene) measured(damage *extent.Index) *scene {
	s.harm = damage.Of(s.Anomaly)
	return s
}

// withinDamage returns the index of an anomaly like anomalies[i] that does not precede its damage, or else i. A single loss
// before a tail would be a misleading example, and so would a dirty read before the first lost write. If possible, the
// example does not begin with a request of unknown outcome, since the damage counts only acknowledged writes.
func withinDamage(h histories.History, damage *extent.Index, anomalies []checker.Anomaly, i int) int {
	d := damage.Of(anomalies[i])
	edge := slices.Max[[]int]
	if d.Shape == extent.Tail {
		edge = slices.Min[[]int]
	}
	within := func(a checker.Anomaly) bool {
		return a.Kind == anomalies[i].Kind && len(a.Ops) > 0 && edge(a.Ops) >= d.From
	}
	beginsWith := func(a checker.Anomaly, t histories.Type) bool {
		return len(a.Ops) > 0 && h.Process(slices.Min(a.Ops)).Client() && h.Type(slices.Min(a.Ops)) == t
	}
	best := i
	if j := slices.IndexFunc(anomalies, within); j >= 0 && (d.Shape == extent.Tail || d.Shape == extent.Gaps && !within(anomalies[i])) {
		best = j
	}
	if d.Missing > 0 && d.Shape != extent.Unacknowledged && beginsWith(anomalies[best], histories.Info) {
		if j := slices.IndexFunc(anomalies, func(a checker.Anomaly) bool { return within(a) && beginsWith(a, histories.OK) }); j >= 0 {
			return j
		}
	}
	return best
}

// wholeDamage returns a sentence about the size and the shape of the whole damage, or "".
func (s *scene) wholeDamage() string {
	d := s.harm
	count := plural.Number(d.Missing) + " of " + plural.Number(d.Of)
	words := cmp.Or(d.Words, losses[d.Unit])
	if d.Seen > 0 || d.Backlog { // a checker's own words are for elements that never appear
		words.One, words.Several = losses[d.Unit].One, losses[d.Unit].Several
	}
	switch {
	case d.Shape == extent.Unacknowledged && d.Missing > 1:
		return fmt.Sprintf("The run has dirty reads of at least %s values, and shows no loss of an acknowledged write", plural.Number(d.Missing))
	case d.Unit == extent.Uncounted && d.Node != "":
		return fmt.Sprintf("%s contradicts other nodes or its own earlier answers, for the first time %s", s.mention(d.Node, role{}), s.at(d.To))
	case d.Unit == extent.Requests:
		return "The last request before the outage succeeded " + s.at(d.From)
	case d.Missing == 0 || d.Of < 2: // the example is all there is to say
		return ""
	case d.Unit == extent.Amount:
		where := ""
		if d.Node != "" {
			where = ", only at " + s.mention(d.Node, role{})
		}
		return fmt.Sprintf("The acknowledged increments sum up to %s, and the final reads lack at least %s of that%s", plural.Number(d.Of), plural.Number(d.Missing), where)
	case d.Shape == extent.OneNode:
		return fmt.Sprintf("In the end, %s lacks %s %s that other nodes have: %s", s.mention(d.Node, role{}), count, words.Noun, s.spread())
	case d.Unit == extent.Writes: // a later write may hide a loss
		count = "At least " + count
	}
	told := count + " " + words.Noun + " " + byNumber(d.Missing, words.One, words.Several) + ": "
	switch {
	case d.Backlog:
		return told + s.tail() + "; this may be a backlog, since it still shrank at the last read"
	case d.Shape == extent.Deletes:
		return told + byNumber(d.Missing, "a delete", "only deletes")
	case d.Shape == extent.Tail:
		return told + s.tail()
	}
	told += s.spread()
	if d.Seen == d.Missing {
		told += "; reads had returned " + byNumber(d.Missing, "it", "them") + " before"
	} else if d.Seen > 0 {
		told += "; reads had returned " + plural.Number(d.Seen) + " of them before"
	}
	if d.Later > 0 && d.Unit != extent.Writes && d.Unit != extent.Changes {
		told += "; " + byNumber(d.Later, "1 later one was", plural.Number(d.Later)+" later ones were") + " not lost"
	}
	return told
}

// soleWriterMin is the least number of missing writes for which their common node is told. Fewer often share one by chance.
const soleWriterMin = 4

// soleWriter returns a sentence that follows wholeDamage if the missing writes are those of one node, or else "".
func (s *scene) soleWriter() string {
	d := s.harm
	if d.Writer == "" || d.Missing < soleWriterMin || d.Unit == extent.Changes {
		return ""
	}
	return fmt.Sprintf(". Only writes that %s acknowledged are affected, from %s to %s",
		s.mention(d.Writer, role{}), s.time(d.Stretches[0].From), s.time(d.Stretches[len(d.Stretches)-1].To))
}

func byNumber(n int, one, several string) string {
	if n == 1 {
		return one
	}
	return several
}

// tail returns a clause about a loss that lasts to the end.
func (s *scene) tail() string {
	d := s.harm
	tail := d.Stretches[len(d.Stretches)-1]
	share, fate := "none", "ever appeared"
	if tail.Kept > 0 {
		share = "only " + plural.Number(tail.Kept)
	}
	if d.Seen > 0 {
		fate = "remained"
	}
	if d.Seen > 0 && tail.Unread > 0 {
		fate = "is known to have remained"
	}
	told := fmt.Sprintf("%s of the %s that were acknowledged from %s on %s", share, plural.Number(tail.Missing+tail.Kept+tail.Unread), s.time(tail.From), fate)
	if s.between(d.From, d.Progress) > together {
		told += "; older ones went on appearing until " + s.time(d.Progress)
	}
	if earlier := d.Missing - tail.Missing; earlier > 0 {
		told += "; " + byNumber(earlier, "1 older one is", plural.Number(earlier)+" older ones are") + " missing too"
	}
	return told
}

// spread returns a phrase about the times of the missing writes.
func (s *scene) spread() string {
	d := s.harm
	from, to := d.Stretches[0].From, d.Stretches[len(d.Stretches)-1].To
	when := "acknowledged between " + s.time(from) + " and " + s.time(to)
	if s.time(from) == s.time(to) {
		when = "acknowledged " + s.at(from)
	}
	crash := ""
	if d.Unit != extent.Changes && !slices.ContainsFunc(d.Stretches, func(st extent.Stretch) bool { return !s.crashFollows(st.To) }) {
		crash = byNumber(len(d.Stretches), ", just before a crash", ", each just before a crash")
	}
	kept := 0
	for _, st := range d.Stretches {
		kept += st.Kept
	}
	switch n := len(d.Stretches); {
	case d.Missing == 1:
		return "the one " + when + crash
	case 2*kept > d.Missing: // the stretches have too many kept writes for that word
	case n == 1:
		return "they form one stretch, " + when + crash
	case d.Missing > 2*n:
		return plural.Number(n) + " stretches, " + when + crash
	}
	return "scattered ones, " + when + crash
}

// crashFollows reports whether a node crashed soon after op i.
func (s *scene) crashFollows(i int) bool {
	n, _ := slices.BinarySearchFunc(s.outages, i, func(o outage, i int) int { return o.crash - i })
	return s.timed() && n < len(s.outages) && s.between(i, s.outages[n].crash) <= crashNear
}

// vanishes reports whether the anomaly is a dirty read whose value a later call no longer found.
func (s *scene) vanishes() bool {
	return s.harm.Shape == extent.Unacknowledged && s.harm.Dirty.Gone >= 0
}

// dirtyRead tells a value that was read although its write was never acknowledged, and that then vanished.
func dirtyRead(s *scene) []string {
	d := s.harm.Dirty
	v := value(json.RawMessage(d.Value))
	s.ops = slices.Compact(slices.Sorted(slices.Values([]int{s.begin(d.Write), d.Read, d.Gone})))
	s.first, s.last, s.nodes = s.begin(d.Write), max(s.last, d.Gone), appendSome(s.nodes, s.node(d.Write))
	read := fmt.Sprintf("A client read a value whose write was never acknowledged: %s, and %s %s found %s %s",
		s.call(d.Write), s.request(d.Read), s.party(d.Read, "on"), v, s.at(d.Read))
	gone := s.call(d.Gone)
	if s.harm.Unit != extent.Writes {
		gone = fmt.Sprintf("%s answered %s without it %s", s.actor(d.Gone), s.request(d.Gone), s.at(d.Gone))
	}
	return []string{read, "Then " + v + " vanished: " + gone}
}

// edges returns the periods at the edges of the damage, the most telling first, and a phrase for them. It
// returns none if the damage says no more about the faults than the anomaly's ops do.
// An edge is the start of a tail, an end of a stretch, an unacknowledged write, or the first contradiction between nodes. In
// an outage of all nodes it is the last success, with which the explanation then begins.
func (s *scene) edges() (edges []timeline.Period[int], phrase string) {
	d := s.harm
	around := func(i int) timeline.Period[int] { return timeline.Period[int]{From: s.begin(i), To: i} }
	switch {
	case d.Unit == extent.Requests && s.timed():
		return append(edges, around(d.From)), "that last success"
	case d.Shape == "" || !s.timed() || d.Unit == extent.Changes || d.Unit == extent.Amount:
		return nil, ""
	case s.traits().Measure == kinds.Backlog: // a backlog may have drained for a while
		return append(edges, around(max(d.From, d.Progress))), "the start of the stall"
	case d.Shape == extent.Tail && d.Progress > d.From: // the writes in between were waiting in a backlog
		return append(edges, around(d.Progress), around(d.From)), "the start of the loss"
	case d.Shape == extent.Tail:
		return append(edges, around(d.From)), "the start of the loss"
	case d.Shape == extent.Unacknowledged:
		return append(edges, timeline.Period[int]{From: d.From, To: max(d.Dirty.Read, d.Dirty.Write)}), "the unacknowledged write"
	case d.Stretches == nil:
		return append(edges, timeline.Period[int]{From: d.From, To: d.To}), "the first contradiction"
	}
	example := func(st extent.Stretch) bool {
		return slices.ContainsFunc(s.ops, func(i int) bool { return st.From <= i && i <= st.To })
	}
	stretches := slices.SortedStableFunc(slices.Values(d.Stretches), func(a, b extent.Stretch) int { return b.Missing - a.Missing })
	if i := slices.IndexFunc(stretches, example); i > 0 {
		stretches[0], stretches[i] = stretches[i], stretches[0]
	}
	for _, st := range stretches[:min(len(stretches), linesMax)] {
		edges = append(edges, around(st.To), around(st.From))
	}
	return edges, byNumber(d.Missing, "the missing write", "the missing writes")
}
