package report

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/layout"
	"github.com/torture-harness/torture/internal/checker/downtime"
)

// Brief returns the short form of Text, which says each thing once. Each caveat that weakens the verdict is a vital
// line. The caller sets the next command.
func Brief(in Input) layout.Brief {
	b := briefing{Brief: layout.Brief{Verdict: strings.ToUpper(in.Result.Verdict.String()), Subject: plain(in.title()), Facts: in.titleFacts()}, in: in}
	b.add(layout.Vital, "guessed", in.Guess)
	switch in.Result.Verdict {
	case checker.Valid:
		b.coverage()
	case checker.Invalid:
		b.violation()
	default:
		b.reasons()
	}
	b.caveats()
	if in.Dir != "" && !in.Unsaved {
		b.Page = plain(filepath.Join(in.Dir, store.ReportName))
	}
	return b.Brief
}

// A briefing builds the Brief of in.
type briefing struct {
	layout.Brief
	in Input
}

// add is like Brief.Add for texts that may come from the system under test.
func (b *briefing) add(rank layout.Rank, label string, texts ...string) {
	for _, text := range texts {
		b.Add(rank, label, oneLine(text))
	}
}

// oneLine returns a text of any origin as a part of one line.
func oneLine(text string) string { return Plain(strings.Join(strings.Fields(text), " "), 2000) }

// FirstOf returns the first of some phrases, followed by the number of the others. It returns "" if there is none.
func FirstOf(phrases []string) string {
	if len(phrases) < 2 {
		return strings.Join(phrases, "")
	}
	return fmt.Sprintf("%s; and %d more (--verbose)", phrases[0], len(phrases)-1)
}

// uncheckedShown is the number of unchecked properties for which a screen has room.
const uncheckedShown = 6

// coverage adds what a valid run has tested, and what it has not.
func (b *briefing) coverage() {
	in, services := b.in, b.in.services()
	b.add(layout.Vital, "checked", services.Annotate(FirstOf(in.Result.Checked)))
	b.activity(layout.Vital)
	b.stages()
	b.add(layout.Useful, "figures", strings.Join(programFigures(in), "; "))
	b.add(layout.Vital, "untested", services.Annotate(FirstOf(in.Misses)))
	unchecked := in.Result.Unchecked
	if len(unchecked) > uncheckedShown {
		unchecked = append(slices.Clone(unchecked[:uncheckedShown-1]), FirstOf(unchecked[uncheckedShown-1:]))
	}
	for _, phrase := range services.AnnotateAll(unchecked) {
		b.add(layout.Vital, "caveat", "not checked: "+phrase)
	}
	if r := in.Result; len(r.Permitted) > 0 {
		b.add(layout.Vital, "caveat", "permitted anomalies: "+strings.Join(kindCounts(r, r.Permitted), ", "))
	}
	if why := unproven(in.Result); why != "" {
		b.add(layout.Vital, "caveat", "validity is not proven: "+why)
	}
	if table := in.Result.Table; len(table) > 1 {
		b.add(layout.Vital, "table", plural(len(table)-1, "row")+" (--verbose)")
	}
}

// reasons adds why a run has no verdict, and how to get one.
func (b *briefing) reasons() {
	r, services := b.in.Result, b.in.services()
	b.Headline = "There is no verdict:"
	if r.Verdict == checker.Vacuous {
		b.Headline = "Too little happened:"
	}
	var reasons []string
	for _, a := range firstOfEachKind(r.Anomalies) {
		reasons = append(reasons, b.in.why(a))
	}
	if r.Verdict == checker.Vacuous {
		reasons = append(reasons, services.AnnotateAll(otherReasons(r))...)
	} else {
		reasons = append(services.AnnotateAll(otherReasons(r)), reasons...)
	}
	if len(reasons) == 0 {
		reasons = []string{"the checker names no reason"}
	}
	b.Headline += " " + oneLine(reasons[0])
	b.add(layout.Important, "also", reasons[1:]...)
	b.activity(layout.Useful)
	for i, advice := range b.in.Advice {
		b.add(rankOf(i), "try", services.Annotate(advice))
	}
}

// rankOf returns the rank of element i of a list, of which only the first must be shown.
func rankOf(i int) layout.Rank {
	if i == 0 {
		return layout.Vital
	}
	return layout.Useful
}

// activity adds what the clients and the faults did, and the longest outage.
func (b *briefing) activity(rank layout.Rank) {
	c := censusOf(b.in.History)
	b.add(rank, "load", c.summary(b.in.History))
	told := b.failover(rank)
	if c.nemesis && b.in.Manifest.Drill == nil {
		b.add(rank, "faults", faultSummary(faultCounts(faults(b.in.History))))
	}
	if all, _ := downtime.OutagesIn(b.in.Result.Stats); len(all) > 0 && !told {
		o := slices.MaxFunc(all, func(a, b downtime.Outage) int { return cmp.Compare(a.Duration, b.Duration) })
		b.add(rank, "outage", fmt.Sprintf("the longest, of %s, lasted %s, %s", o.Subject(), o.Length(), b.in.services().Annotate(o.Cause())))
	}
}

// stages adds the failed requests in each stage of a deployment.
func (b *briefing) stages() {
	var counts []string
	for _, s := range downtime.StagesIn(b.in.Result) {
		counts = append(counts, fmt.Sprintf("%s %s of %s", s.Name, number(s.Failed), number(s.Requests)))
	}
	if counts != nil {
		b.add(layout.Important, "stages", "failed requests: "+strings.Join(counts, "; "))
	}
}

// faultSummary returns the numbers of a few kinds of faults, or the sums of many.
func faultSummary(counts []kindCount) string {
	var sum kindCount
	var each []string
	for _, k := range counts {
		sum.Count, sum.Verified, sum.Hidden = sum.Count+k.Count, sum.Verified+k.Verified, sum.Hidden+k.Hidden
		each = append(each, k.String())
	}
	if len(counts) <= kindsShown {
		return strings.Join(each, ", ")
	}
	return fmt.Sprintf("%s of %d kinds%s", number(sum.Count), len(counts), sum.unverified())
}

// failover adds the failoverBlock, and reports whether the run has one. The lost writes are vital.
// Of the other rows, only the first of each label has the given rank.
func (b *briefing) failover(rank layout.Rank) bool {
	block, label := failoverOf(b.in), ""
	for i, row := range block.Rows {
		text := row[1]
		if i == 0 {
			text += " (times in UTC)"
		}
		label = cmp.Or(row[0], label)
		switch {
		case row[0] == "":
			b.Add(rank+1, label, text)
		case label == lostLabel:
			b.Add(layout.Vital, label, text)
		default:
			b.Add(rank, label, text)
		}
	}
	return block.Rows != nil
}

// caveats adds the circumstances that weaken any verdict.
func (b *briefing) caveats() {
	b.add(layout.Vital, "error", b.in.Error)
	if c := censusOf(b.in.History); c.world || c.nodes {
		for _, trouble := range b.in.troubles() {
			b.add(layout.Vital, "caveat", trouble[0]+": "+trouble[1])
		}
	}
}
