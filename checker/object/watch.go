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
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/checker/reason"
	"github.com/torture-harness/torture/internal/checker/refusal"
	"github.com/torture-harness/torture/internal/histories/catchup"
)

// Watch returns a checker of the changes of registers, one for each key. Its operations are
//
//	write 7             → 13, the revision of the change
//	watch {"after":12}  → [{"revision":13,"value":7}, {"progress":17}]
//	read                → 7, which is judged only in the final phase
//	delete              → 14; its event is {"revision":14,"value":null}
//	compact-before 14   lets the system discard the changes before that revision
//
// Each value is written once. Revisions are whole numbers, and need not be consecutive. A watch
// returns the first changes after a revision, in order, and may stop anywhere. A progress event
// claims that the watch has returned all changes up to a revision.
//
// The watch {"after":12,"prefix":"k"} follows all keys with that prefix, and each of its changes has a
// "key". If a history has such a watch or a compaction, all keys share one sequence of revisions.
//
// The verdict is Vacuous unless watches reach the last acknowledged write of each key. It is Unknown if
// the final watches of a node stop short of that write, although all faults have ended.
// docs/reference/generated/checkers.md#watch lists the anomalies.
//
// A change is known if its write was acknowledged, or if any watch returned it. No watch may skip a known
// change. A delete of unknown outcome explains one event of null, or else a final read of null.
//
// The anomalies match the guarantees in etcd's tests/robustness/validate/watch.go:
//
//	ordered       reordered-change
//	unique        repeated-change
//	reliable      skipped-change
//	resumable     skipped-change or repeated-change at the start of a watch
//	bookmarkable  early-progress
//	atomic        not checked, because each write changes one key
func Watch() checker.Checker {
	return checker.Func(func(ctx context.Context, h histories.History) checker.Result {
		f := witness.Find(ctx, declareWatch(), h)
		feeds, err := readFeeds(ctx, h, f)
		if err != nil {
			return f.Unknown(err)
		}
		total := watchTotals{times: spread.TimelineOf(h)}
		for _, feed := range feeds {
			if ctx.Err() != nil {
				return f.Unknown(ctx.Err())
			}
			feed.judge(&total)
		}
		if !spread.Reads("watch").Answered(h) { // no stream was seen, so none is seen to hang
			total.hanging = spread.Finding{}
		}
		total.conclude(f)
		f.Undecided(reason.Independent(f.Stats, cmp.Or(refusal.Absent(h), refusal.Judge(h, compacted, "no compaction can have discarded their changes", total.retained))))
		return f.Result()
	})
}

func declareWatch() checker.Declaration {
	return checker.Declaration{
		Name:   "watch",
		Doc:    `watches return all changes once and in order: write v → revision, watch {"after":revision} → [event, …]`,
		Kinds:  kinds.Names("watch"),
		Looks:  "whether each watch agrees with the writes and with other watches: order, gaps and duplicates",
		New:    checker.Plain(Watch),
		Fields: []string{catchup.Overdue},
	}
}

// watchTotals sums up all keys.
type watchTotals struct {
	times             spread.Timeline
	writes, unwatched int // acknowledged writes, and those that no watch returned
	changes, progress int // events that watches returned
	// hanging and unreached say why watches fell short of the last acknowledged write of a key.
	hanging   spread.Finding
	unreached string
	excused   []string // nodes that refused the final watches of a key as compacted
	discarded bool     // a client compacted the last change of a key, which no watch had returned
	sawDelete bool     // a watch returned a delete
	shared    bool     // the revisions of several keys were compared

	retained []histories.Span // see feed.retained
}

// conclude sets the statistics of f, and says what the verdict covers.
func (c watchTotals) conclude(f *witness.Findings) {
	f.Stats["writes"], f.Stats["unwatched"], f.Stats["changes"], f.Stats["progress"] = c.writes, c.unwatched, c.changes, c.progress
	for _, node := range slices.Compact(slices.Sorted(slices.Values(c.excused))) {
		f.Skipped("final watches" + spread.At(node) + " that were refused as compacted")
	}
	if c.discarded {
		f.Skipped("watches of a key's last change, which a client had compacted")
	}
	if c.sawDelete {
		f.Looked("events of deletes")
	}
	if c.shared {
		f.Looked("one order of revisions across all keys")
	}
	if c.progress > 0 {
		f.Looked("whether a watch delivers all earlier changes before a progress event")
	}
	c.hanging.Report(f)
	switch {
	case c.writes == 0:
		f.Vacuous("no write succeeded")
	case c.changes == 0:
		f.Vacuous("no watch returned a change")
	case c.hanging.Why != "": // a stream that hangs keeps its watcher from other keys
	case c.unreached != "":
		f.Vacuous(c.unreached)
	default:
		f.Looked("watches up to the last acknowledged write")
	}
}

// judge reports the anomalies of the feed, and adds its events to total.
func (d *feed) judge(total *watchTotals) {
	for _, a := range d.answers {
		for i := range a.events {
			e := &a.events[i]
			switch {
			case e.progress:
				total.progress++
				continue
			case a.isWatch:
				total.changes++
				e.value = e.key.identify(sighting{e.change, a.op})
				e.key.watched[e.value] = true
				total.sawDelete = total.sawDelete || e.isDelete()
			default:
				e.key.acknowledge(sighting{e.change, a.op})
			}
			d.sight(sighting{e.change, a.op})
		}
	}
	for _, k := range d.keys {
		k.revisions = slices.Sorted(maps.Keys(k.byRevision))
	}
	for _, a := range d.answers {
		if a.isWatch {
			d.judgeOrder(a)
			d.judgeGaps(a)
			continue
		}
		total.writes++
		if e := a.events[0]; !e.key.watched[e.value] {
			total.unwatched++
		}
	}
	for _, k := range d.keys {
		for _, read := range k.reads {
			d.judgeRead(k, read, total.times)
		}
		total.addReach(k)
	}
	total.retained = append(total.retained, d.retained()...)
	total.shared = total.shared || len(d.keys) > 1
}

// judgeRead reports a final read that returned an older value than a change which was known before,
// or a value that no write explains. Of a node's reads with the marks of package catchup, only the last must be up to date,
// and an overdue one that is the last before a test request.
func (d *feed) judgeRead(k *watchedKey, read histories.Span, times spread.Timeline) {
	known, ok := k.greatestBefore(read.Begin)
	if !ok {
		return
	}
	value := jsontext.Text(d.h.Value(read.End))
	if _, written := k.writes[value]; !written && value != "null" {
		d.report("unexpected", []int{known.op, read.End}, about(known.change),
			"op %d read the value %.80s, which no client had written, after op %d had got revision %d for %s", read.End, value, known.op, known.revision, known.what())
		return
	}
	if !k.predates(value, known) {
		return
	}
	isLast, late := true, ""
	for _, later := range k.reads {
		if later.Begin > read.End && d.h.Node(later.Begin) == d.h.Node(read.Begin) && catchup.Marked(d.h, later.Begin) {
			afterTests := times.TestsBefore(later.Begin) > times.TestsBefore(read.Begin)
			if isLast = isLast && afterTests && catchup.IsOverdue(d.h, read.Begin); late == "" && !k.predates(jsontext.Text(d.h.Value(later.End)), known) {
				late = cameLate(d.h, read.End, later.End)
			}
		}
	}
	switch s, sighted := k.byValue[value]; {
	case catchup.Marked(d.h, read.Begin) && !isLast:
	case catchup.Provisional(d.h, read.Begin):
		d.Undecided(reason.Independent(d.Stats,
			fmt.Sprintf("%sop %d read an older value than that of revision %d%s", display.Object(k.name()), read.End, known.revision, catchup.Advice("--timeout"))))
	case sighted:
		d.report("lost-write", []int{s.op, known.op, read.End}, about(known.change, s.revision),
			"op %d read the value %s of revision %d, although op %d had got revision %d for %s%s", read.End, value, s.revision, known.op, known.revision, known.what(), late)
	default:
		d.report("lost-write", []int{known.op, read.End}, about(known.change),
			"op %d read no value, although op %d had got revision %d for the value %s%s", read.End, known.op, known.revision, known.value, late)
	}
}

// predates reports whether the key had a value only before the change known.
func (k *watchedKey) predates(value string, known sighting) bool {
	s, sighted := k.byValue[value]
	if value == "null" && k.mayBeDeletedSince(known.revision) {
		return false
	}
	return sighted && s.revision < known.revision || !sighted && value == "null"
}

// sight compares a change with the writes, and with the changes that earlier answers have shown.
func (d *feed) sight(s sighting) {
	write, ok := d.explain(s)
	if !ok || d.sighted[s.change] {
		return
	}
	d.sighted[s.change] = true
	if other, taken := d.byRevision[s.revision]; taken {
		d.report("version-conflict", []int{other.op, s.op}, about(s.change),
			"revision %d was given out twice: op %d got it for %s, and op %d for %s", s.revision, other.op, other.what(), s.op, s.what())
	}
	other, taken := s.key.byValue[s.value]
	if taken {
		d.report("applied-twice", []int{other.op, s.op}, about(s.change, other.revision),
			"the value %s was written once, but op %d got revision %d for it, and op %d revision %d", s.value, other.op, other.revision, s.op, s.revision)
	}
	if !taken || s.revision > other.revision {
		s.key.byValue[s.value] = s
	}
	presumed := s.isDelete() && write.Outcome != histories.OK // another call may have caused it
	if known, ok := d.greatestBefore(write.Begin); ok && known.revision > s.revision && !presumed {
		d.report("version-order", []int{known.op, s.op}, about(s.change, known.revision),
			"op %d got revision %d for %s, whose write began after op %d had got revision %d", s.op, s.revision, s.what(), known.op, known.revision)
	}
	d.add(s)
	s.key.add(s)
}

// explain returns the call that caused a change. If there is none, it reports the value once.
func (d *feed) explain(s sighting) (write histories.Span, ok bool) {
	k := s.key
	write, written := k.writes[s.value]
	written = written && write.Begin < s.op
	if written && write.Outcome != histories.Fail {
		return write, true
	}
	switch {
	case written && !k.revived[s.value]:
		k.revived[s.value] = true
		d.report("revived", []int{write.End, s.op}, about(s.change), "op %d returned the value %s at revision %d, although its write op %d failed", s.op, s.value, s.revision, write.End)
	case written, k.unexpected[s.value]:
	case s.value == "null" || s.isDelete():
		k.unexpected[s.value] = true
		p := about(s.change)
		p.besides = k.presumed
		d.report("unexpected", []int{s.op}, p, "op %d returned a delete at revision %d, which no request of a client explains", s.op, s.revision)
	default:
		k.unexpected[s.value] = true
		d.report("unexpected", []int{s.op}, about(s.change), "op %d returned the value %.80s at revision %d, which no client had written", s.op, s.value, s.revision)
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
			first("repeated-change", about(e.change), "op %d returned the change at revision %d, but had to begin after revision %d", a.op, r, a.after)
		case returned[r]:
			first("repeated-change", about(e.change), "op %d returned the change at revision %d twice", a.op, r)
		case r < latest:
			first("reordered-change", about(e.change, latest), "op %d returned the change at revision %d after the one at revision %d", a.op, r, latest)
		case r <= progress:
			first("early-progress", proof{subject: e.change, progressOf: a.op}, "op %d reported progress up to revision %d, and only then returned the change at revision %d", a.op, progress, r)
		}
		returned[r], latest = true, max(latest, r)
	}
}

// judgeGaps reports the first known change that the watch a has left out before a later change, and
// the first that only a progress event has passed.
func (d *feed) judgeGaps(a feedAnswer) {
	returned, latest := map[int64]bool{}, a.after
	for _, e := range a.events {
		if !e.progress {
			returned[e.revision], latest = true, max(latest, e.revision)
		}
	}
	firstMissing := func(after, upTo int64) (first sighting, ok bool) {
		for _, k := range a.keys {
			revisions := k.revisions
			for i := sort.Search(len(revisions), func(i int) bool { return revisions[i] > after }); i < len(revisions) && revisions[i] <= upTo; i++ {
				if !returned[revisions[i]] {
					first, ok, upTo = d.bestSighting(k.byRevision[revisions[i]]), true, revisions[i]
				}
			}
		}
		return first, ok
	}
	if s, ok := firstMissing(a.after, latest); ok {
		next := latest
		for r := range returned { // the order has no effect on a minimum
			if r > s.revision {
				next = min(next, r)
			}
		}
		skipped := "one"
		if s.isDelete() {
			skipped = "delete"
		}
		d.report("skipped-change", []int{s.op, a.op}, about(s.change, next),
			"op %d returned the change at revision %d, but skipped the %s at revision %d, which op %d %s", a.op, next, skipped, s.revision, s.op, d.verb(s))
	}
	if s, ok := firstMissing(latest, a.reach()); ok {
		d.report("early-progress", []int{s.op, a.op}, proof{subject: s.change, progressOf: a.op},
			"op %d reported progress up to revision %d, but had not returned the change at revision %d, which op %d %s", a.op, a.reach(), s.revision, s.op, d.verb(s))
	}
}

// verb returns what the op of s did with its change.
func (d *feed) verb(s sighting) string {
	if d.h.F(s.op) != "watch" {
		return "made"
	}
	return "returned"
}

// bestSighting returns the change of s, if possible with the acknowledgement of its write.
func (d *feed) bestSighting(s sighting) sighting {
	if write := s.key.writes[s.value]; write.Outcome == histories.OK && d.answerOf(write.End).reach() == s.revision {
		s.op = write.End
	}
	return s
}

// answerOf returns the answer of an op, or one without events if the op is not among d.answers.
func (d *feed) answerOf(op int) feedAnswer {
	i, found := slices.BinarySearchFunc(d.answers, op, func(a feedAnswer, op int) int { return a.op - op })
	if !found {
		return feedAnswer{}
	}
	return d.answers[i]
}

// acknowledge counts a successful write or delete.
func (k *watchedKey) acknowledge(s sighting) {
	k.acknowledged++
	if k.acknowledged == 1 || s.revision >= k.last.revision {
		k.last = s
	}
}

// addReach notes whether the watches of k have reached its last acknowledged change.
func (c *watchTotals) addReach(k *watchedKey) {
	if k.acknowledged < 2 { // a watch needs a revision at which to begin
		return
	}
	c.hanging = spread.Gravest(c.hanging, k.hanging(c.times), c.times.AtEnd(k.refusing()))
	c.excused = append(c.excused, k.excused()...)
	switch {
	case k.watched[k.last.value]:
	case k.feed.mayHaveDiscarded(k.last.revision, k.feed.h.Len()):
		c.discarded = true
	case c.unreached == "":
		c.unreached = fmt.Sprintf("%sno watch returned the last acknowledged write, which has revision %d (op %d): its loss would not show",
			display.Object(k.name()), k.last.revision, k.last.op)
	}
}

// hanging returns a finding about a node whose final watches ended before the last write. Its stream stands still if the
// last of them followed that write, and got no further.
func (k *watchedKey) hanging(times spread.Timeline) (gravest spread.Finding) {
	for _, node := range slices.Sorted(maps.Keys(k.finals)) {
		w := k.finals[node]
		if w.reach >= k.last.revision {
			continue
		}
		first, _ := slices.BinarySearch(k.revisions, w.reach+1)
		why := fmt.Sprintf("%sthe final watches%s ended at revision %d (op %d), and lack %s: the last acknowledged write has revision %d (op %d). ",
			display.Object(k.name()), spread.At(node), w.reach, w.op, plural.Count(len(k.revisions)-first, "change"), k.last.revision, k.last.op)
		switch {
		case w.op < k.last.op:
			gravest = spread.Gravest(gravest, spread.TooLittle(why+"No watch followed it there"))
		case w.advanced:
			gravest = spread.Gravest(gravest, times.CatchingUp(why+"The stream was still catching up: raise --recovery or lower --rate"))
		default:
			gravest = spread.Gravest(gravest, times.AtEnd(why+"Either the stream hangs, or it needs a longer --recovery"))
		}
	}
	return gravest
}
