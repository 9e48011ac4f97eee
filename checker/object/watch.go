package object

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sort"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/checker/internal/spread"
	"github.com/torture-harness/torture/checker/internal/witness"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/jsontext"
	"github.com/torture-harness/torture/internal/kinds"
)

// Watch returns a checker of the changes of registers, one for each key. Its operations are
//
//	write 7             → 13, the revision of the change
//	watch {"after":12}  → [{"revision":13,"value":7}, {"progress":17}]
//	read                → 7, which is judged only in the final phase
//
// Each value is written once. Revisions are whole numbers, and need not be consecutive. A watch
// returns the first changes after a revision, in order, and may stop anywhere. A progress event
// claims that the watch has returned all changes up to a revision.
//
// The verdict is Vacuous unless watches reach the last acknowledged write of each key.
// docs/reference/generated/checkers.md#watch lists the anomalies.
func Watch() checker.Checker {
	return checker.Func(func(ctx context.Context, h histories.History) checker.Result {
		f := witness.Find(declareWatch(), h)
		feeds, err := readFeeds(ctx, h, f)
		if err != nil {
			return f.Unknown(err)
		}
		var total watchTotals
		for _, feed := range feeds {
			if ctx.Err() != nil {
				return f.Unknown(ctx.Err())
			}
			f.Key = display.Name(string(feed.key))
			feed.judge(&total)
			if last, ok := feed.lastWrite(); ok {
				total.hanging = cmp.Or(total.hanging, feed.hanging(last), feed.refusing())
				total.excused = append(total.excused, feed.excused()...)
				total.unreached = cmp.Or(total.unreached, feed.unreached(last))
			}
		}
		total.conclude(f)
		return f.Result()
	})
}

func declareWatch() checker.Declaration {
	return checker.Declaration{
		Name:  "watch",
		Doc:   `watches return all changes once and in order: write v → revision, watch {"after":revision} → [event, …]`,
		Kinds: kinds.Names("watch"),
		Looks: "the changes of each watch against the writes and all other watches: order, gaps and duplicates",
		New:   checker.Plain(Watch),
	}
}

// watchTotals sums up all keys.
type watchTotals struct {
	writes, unwatched int // acknowledged writes, and those that no watch returned
	changes, progress int // events that watches returned
	// hanging and unreached say why watches fell short of the last acknowledged write of a key.
	hanging, unreached string
	excused            []string // nodes that refused the final watches of a key as compacted
}

// conclude sets the statistics of f, and says what the verdict covers.
func (c watchTotals) conclude(f *witness.Findings) {
	f.Stats["writes"], f.Stats["unwatched"], f.Stats["changes"], f.Stats["progress"] = c.writes, c.unwatched, c.changes, c.progress
	for _, node := range slices.Compact(slices.Sorted(slices.Values(c.excused))) {
		f.Skipped("final watches" + spread.At(node) + " that were refused as compacted")
	}
	if c.progress > 0 {
		f.Looked("progress events against the changes before them")
	}
	switch {
	case c.writes == 0:
		f.Vacuous("no write succeeded")
	case c.changes == 0:
		f.Vacuous("no watch returned a change")
	case c.hanging != "" || c.unreached != "":
		f.Vacuous(cmp.Or(c.hanging, c.unreached)) // a stream that hangs keeps its watcher from other keys
	default:
		f.Looked("watches up to the last acknowledged write")
	}
}

// A change is a value with its revision.
type change struct {
	revision int64
	value    string // JSON
}

// A sighting is a change with the first completion that shows it: a write or a watch.
type sighting struct {
	change
	op int
}

// A feed has the calls on one key.
type feed struct {
	*witness.Findings
	h        histories.History
	key      []byte
	writes   map[string]histories.Span // by value
	answers  []feedAnswer              // successful writes and watches, in the order of their ends
	reads    []histories.Span          // successful final reads
	finals   map[string]finalWatch     // by node
	refusals map[string][]refusal      // by node: those since its last watch that returned a change

	sightings           []sighting // of all changes that a write explains, in the order of their ops
	greatest            []sighting // for each of sightings, the one with the greatest revision so far
	byRevision          map[int64]sighting
	byValue             map[string]sighting // with the greatest revision, if a write has several
	sighted             map[change]bool
	revived, unexpected map[string]bool // values that have been reported as such
	watched             map[string]bool // values that a watch returned
}

// judge reports the anomalies of the feed, and adds its events to total.
func (d *feed) judge(total *watchTotals) {
	for _, a := range d.answers {
		for _, e := range a.events {
			if e.progress {
				total.progress++
				continue
			}
			if a.isWatch {
				total.changes++
				d.watched[e.value] = true
			}
			d.sight(sighting{e.change, a.op})
		}
	}
	revisions := slices.Sorted(maps.Keys(d.byRevision))
	for _, a := range d.answers {
		if a.isWatch {
			d.judgeOrder(a)
			d.judgeGaps(a, revisions)
		} else if total.writes++; !d.watched[a.events[0].value] {
			total.unwatched++
		}
	}
	for _, read := range d.reads {
		d.judgeRead(read)
	}
}

// judgeRead reports a final read that returned an older value than a change which was known before,
// or a value that no write explains.
func (d *feed) judgeRead(read histories.Span) {
	known, ok := d.greatestBefore(read.Begin)
	if !ok {
		return
	}
	value := jsontext.Text(d.h.Value(read.End))
	s, sighted := d.byValue[value]
	_, written := d.writes[value]
	switch {
	case !written && value != "null":
		d.report("unexpected", []int{known.op, read.End}, proof{revisions: []int64{known.revision}},
			"op %d read the value %.80s, which no client had written, after op %d had got revision %d for the value %s", read.End, value, known.op, known.revision, known.value)
	case sighted && s.revision < known.revision:
		d.report("lost-write", []int{s.op, known.op, read.End}, proof{revisions: []int64{s.revision, known.revision}},
			"op %d read the value %s of revision %d, although op %d had got revision %d for the value %s", read.End, value, s.revision, known.op, known.revision, known.value)
	case !sighted && value == "null":
		d.report("lost-write", []int{known.op, read.End}, proof{revisions: []int64{known.revision}},
			"op %d read no value, although op %d had got revision %d for the value %s", read.End, known.op, known.revision, known.value)
	}
}

// greatestBefore returns the change with the greatest revision among those sighted before an op.
func (d *feed) greatestBefore(op int) (s sighting, ok bool) {
	n := sort.Search(len(d.sightings), func(i int) bool { return d.sightings[i].op > op })
	if n == 0 {
		return s, false
	}
	return d.greatest[n-1], true
}

// sight compares a change with the writes, and with the changes that earlier answers have shown.
func (d *feed) sight(s sighting) {
	write, ok := d.explain(s)
	if !ok || d.sighted[s.change] {
		return
	}
	d.sighted[s.change] = true
	if other, taken := d.byRevision[s.revision]; taken {
		d.report("version-conflict", []int{other.op, s.op}, proof{revisions: []int64{s.revision}},
			"revision %d was given out twice: op %d got it for the value %s, and op %d for the value %s", s.revision, other.op, other.value, s.op, s.value)
	} else {
		d.byRevision[s.revision] = s
	}
	other, taken := d.byValue[s.value]
	if taken {
		d.report("applied-twice", []int{other.op, s.op}, proof{revisions: []int64{other.revision, s.revision}},
			"the value %s was written once, but op %d got revision %d for it, and op %d revision %d", s.value, other.op, other.revision, s.op, s.revision)
	}
	if !taken || s.revision > other.revision {
		d.byValue[s.value] = s
	}
	if known, ok := d.greatestBefore(write.Begin); ok && known.revision > s.revision {
		d.report("version-order", []int{known.op, s.op}, proof{revisions: []int64{known.revision, s.revision}},
			"op %d got revision %d for the value %s, whose write began after op %d had got revision %d", s.op, s.revision, s.value, known.op, known.revision)
	}
	greatest := s
	if n := len(d.greatest); n > 0 && d.greatest[n-1].revision >= s.revision {
		greatest = d.greatest[n-1]
	}
	d.sightings, d.greatest = append(d.sightings, s), append(d.greatest, greatest)
}

// explain returns the write that caused a change. If there is none, it reports the value once.
func (d *feed) explain(s sighting) (write histories.Span, ok bool) {
	write, written := d.writes[s.value]
	written = written && write.Begin < s.op
	if written && write.Outcome != histories.Fail {
		return write, true
	}
	shown := proof{revisions: []int64{s.revision}}
	switch {
	case written && !d.revived[s.value]:
		d.revived[s.value] = true
		d.report("revived", []int{write.End, s.op}, shown, "op %d returned the value %s at revision %d, although its write op %d failed", s.op, s.value, s.revision, write.End)
	case !written && !d.unexpected[s.value]:
		d.unexpected[s.value] = true
		d.report("unexpected", []int{s.op}, shown, "op %d returned the value %.80s at revision %d, which no client had written", s.op, s.value, s.revision)
	}
	return write, false
}

// judgeOrder reports the first change of each kind that is out of place in the watch a.
func (d *feed) judgeOrder(a feedAnswer) {
	returned, found := map[int64]bool{}, map[string]bool{}
	first := func(kind string, p proof, format string, args ...any) {
		if !found[kind] {
			found[kind] = true
			d.report(kind, []int{a.op}, p, format, args...)
		}
	}
	latest, progress := a.after, a.after
	for _, e := range a.events {
		r := e.revision
		switch {
		case e.progress:
			progress = max(progress, r)
			continue
		case r <= a.after:
			first("repeated-change", proof{revisions: []int64{r}}, "op %d returned the change at revision %d, but had to begin after revision %d", a.op, r, a.after)
		case returned[r]:
			first("repeated-change", proof{revisions: []int64{r}}, "op %d returned the change at revision %d twice", a.op, r)
		case r < latest:
			first("reordered-change", proof{revisions: []int64{r, latest}}, "op %d returned the change at revision %d after the one at revision %d", a.op, r, latest)
		case r <= progress:
			first("early-progress", proof{[]int64{r}, a.op}, "op %d reported progress up to revision %d, and only then returned the change at revision %d", a.op, progress, r)
		}
		returned[r], latest = true, max(latest, r)
	}
}

// judgeGaps reports the first known change that the watch a has left out before a later change, and
// the first that only a progress event has passed. revisions are those of all known changes, sorted.
func (d *feed) judgeGaps(a feedAnswer, revisions []int64) {
	returned, latest := map[int64]bool{}, a.after
	for _, e := range a.events {
		if !e.progress {
			returned[e.revision], latest = true, max(latest, e.revision)
		}
	}
	firstMissing := func(after, upTo int64) (sighting, bool) {
		for i := sort.Search(len(revisions), func(i int) bool { return revisions[i] > after }); i < len(revisions) && revisions[i] <= upTo; i++ {
			if !returned[revisions[i]] {
				return d.bestSighting(revisions[i]), true
			}
		}
		return sighting{}, false
	}
	if s, ok := firstMissing(a.after, latest); ok {
		next := latest
		for r := range returned { // the order has no effect on a minimum
			if r > s.revision {
				next = min(next, r)
			}
		}
		d.report("skipped-change", []int{s.op, a.op}, proof{revisions: []int64{s.revision, next}},
			"op %d returned the change at revision %d, but skipped the one at revision %d, which op %d %s", a.op, next, s.revision, s.op, d.verb(s))
	}
	if s, ok := firstMissing(latest, a.reach()); ok {
		d.report("early-progress", []int{s.op, a.op}, proof{[]int64{s.revision}, a.op},
			"op %d reported progress up to revision %d, but had not returned the change at revision %d, which op %d %s", a.op, a.reach(), s.revision, s.op, d.verb(s))
	}
}

// verb returns what the op of s did with its change.
func (d *feed) verb(s sighting) string {
	if d.h.F(s.op) == "write" {
		return "made"
	}
	return "returned"
}

// bestSighting returns the change at a known revision, if possible with the acknowledgement of its write.
func (d *feed) bestSighting(revision int64) sighting {
	s := d.byRevision[revision]
	if write := d.writes[s.value]; write.Outcome == histories.OK && d.answerOf(write.End).reach() == revision {
		s.op = write.End
	}
	return s
}

// answerOf returns the answer of a successful completion on the feed's key.
func (d *feed) answerOf(op int) feedAnswer {
	return d.answers[sort.Search(len(d.answers), func(i int) bool { return d.answers[i].op >= op })]
}

// lastWrite returns the acknowledged write with the greatest revision, which watches must reach. A watch
// needs a revision at which to begin, so ok is false if fewer than two writes were acknowledged.
func (d *feed) lastWrite() (last sighting, ok bool) {
	acknowledged := 0
	for _, a := range d.answers {
		if a.isWatch {
			continue
		}
		if acknowledged++; acknowledged == 1 || a.reach() >= last.revision {
			last = sighting{a.events[0].change, a.op}
		}
	}
	return last, acknowledged >= 2
}

// hanging returns a sentence about a node whose final watches ended before the last write, or "".
func (d *feed) hanging(last sighting) string {
	for _, node := range slices.Sorted(maps.Keys(d.finals)) {
		if w := d.finals[node]; w.reach < last.revision {
			return fmt.Sprintf("%sthe final watches%s ended at revision %d (op %d), but the last acknowledged write has revision %d (op %d). "+
				"Either the stream hangs, or it needs a longer --recovery", display.Object(d.Key), spread.At(node), w.reach, w.op, last.revision, last.op)
		}
	}
	return ""
}

// unreached returns a sentence about the last write if no watch returned it, or "".
func (d *feed) unreached(last sighting) string {
	if d.watched[last.value] {
		return ""
	}
	return fmt.Sprintf("%sno watch returned the last acknowledged write, which has revision %d (op %d): its loss would not show", display.Object(d.Key), last.revision, last.op)
}
