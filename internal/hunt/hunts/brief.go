package hunts

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/layout"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/checker/downtime"
	"github.com/torture-harness/torture/internal/targets/workload"
	"github.com/torture-harness/torture/report"
)

// Brief returns the short form of r. ofRun is that of the run which the hunt has kept, if any. It tells the find of an
// invalid hunt. Next is "" if no seed needs a closer look.
func (r Result) Brief(ofRun layout.Brief) layout.Brief {
	b := layout.Brief{Verdict: strings.ToUpper(r.Verdict.String()), Subject: "hunt", Facts: r.seedCounts()}
	add := func(rank layout.Rank, label string, texts ...string) {
		for _, text := range texts {
			b.Add(rank, label, report.Plain(text, 2000)) // a merge has read them from files
		}
	}
	sentence, next := r.Conclusion()
	switch {
	case r.Verdict == checker.Invalid && ofRun.Verdict == b.Verdict:
		b = ofRun
		add(layout.Vital, "hunt", r.seedCounts())
	case r.Verdict == checker.Invalid && len(r.Groups) > 0: // new finds come first
		g := r.Groups[0]
		b.Headline, b.Next = report.Plain(r.Settings.Heading(g), 600), report.Plain(g.Repeat, 4000)
		add(layout.Vital, "example", g.Sentence)
		if g.Examination != nil && !r.ListsFinds() {
			add(layout.Important, "replays", g.Examination.String())
		}
		b.Add(layout.Verbatim, "run", report.Plain(g.Run, 4000))
	default:
		b.Headline, b.Next = strings.TrimSuffix(sentence, ".")+".", next
	}
	if g, examined := r.Examined(); examined && ofRun.Verdict == b.Verdict && !r.ListsFinds() {
		add(layout.Important, "replays", g.Examination.String())
	}
	if r.GroupsText() != "" && !r.ListsFinds() {
		add(layout.Useful, "seen", r.Frequency(r.Groups[0]))
		b.Add(layout.Verbatim, "--known", report.Plain(r.Groups[0].Entry, 2000))
	}
	if r.Verdict != checker.Invalid {
		add(layout.Useful, "tested", report.FirstOf(workload.Shown(r.Had)))
		add(layout.Useful, "outage", r.worstOutage())
		add(layout.Vital, "untested", report.FirstOf(workload.Shown(r.Lacked)))
		add(layout.Vital, "caveat", r.caveats()...)
		add(layout.Important, "try", r.remedies()...)
	} else {
		add(layout.Vital, "caveat", report.FirstOf(r.Problems))
	}
	return b
}

// Examined returns the group whose examination is about the run that the hunt tells. ok is false if there is none.
func (r Result) Examined() (g Group, ok bool) {
	told := cmp.Or(r.Shrunk, r.Run)
	for _, g := range r.Groups {
		if told != nil && g.Examination != nil && cmp.Or(g.Examination.Run, g.Run) == told.Run {
			return g, true
		}
	}
	return g, false
}

// ListsFinds reports whether the finds need the list of GroupsText, since a Brief has room for only one line for --known.
func (r Result) ListsFinds() bool {
	single := len(r.Groups) == 1 && len(r.Groups[0].Lines()) == 1 && r.Settings.Known == nil
	return r.GroupsText() != "" && !single
}

// Conclusion returns the reason for the verdict in a sentence, and the command that repeats a seed which needs a closer look, or "".
// Both are safe to print.
func (r Result) Conclusion() (sentence, next string) {
	switch {
	case r.Verdict == checker.Valid:
		sentence = r.validSentence()
	case r.Verdict == checker.Invalid:
		sentence = "At least one run broke a guarantee"
	case r.Shortfall != nil:
		sentence = "Too little was tested: " + r.Shortfall.String()
	case r.Verdict == checker.Vacuous && !r.MostlyVacuous() && len(r.VacuousFaults) > 0:
		f := r.VacuousFaults[0]
		sentence, next = fmt.Sprintf("Too little happened in all %d seeds with %s faults, and the run of one shows what to change", f.Seeds, f.Kind), f.Example.Repeat
	case r.Verdict == checker.Vacuous:
		sentence = "Too little happened in most seeds, and the run of one shows what to change"
		if len(r.WhyVacuous) > 0 {
			next = r.WhyVacuous[0].Repeat
		}
	case len(r.Problems) > 0:
		sentence = "The hunt is incomplete: " + r.Problems[0]
	case len(r.WhyUnknown) > 0:
		seed := r.WhyUnknown[0]
		sentence, next = fmt.Sprintf("Seed %d has no verdict: %s", seed.Seed, seed.Why), seed.Repeat
	case r.Stalled != "":
		sentence, next = "The soak has stalled: "+r.Stalled, r.StalledRepeat
	case len(r.WhyFailed) > 0:
		sentence, next = fmt.Sprintf("torture failed in seed %d", r.WhyFailed[0].Seed), r.WhyFailed[0].Repeat
	case r.State == store.Interrupted:
		sentence = "The hunt was interrupted before it found a violation"
	default:
		sentence = "The hunt ended before it had judged a seed"
	}
	return report.Plain(sentence, 600), report.Plain(next, 4000) // a merge has read them from files
}

func (r Result) validSentence() string {
	s := "No run broke a guarantee"
	switch {
	case r.Warning != "":
		s = "No seed was valid, so the known finds may hide other defects"
	case r.Known > 0:
		s = "All finds are known ones"
	}
	if r.Unproven > 0 {
		s += ", but validity is not proven for " + plural.Count(r.Unproven, "seed")
	}
	if r.Settings.Soak {
		s += "; " + AcrossRounds + " go unchecked"
	}
	return s
}

// seedCounts returns a phrase such as "12 seeds: 11 valid, 1 vacuous".
func (r Result) seedCounts() string {
	var counts []string
	for _, outcome := range []struct {
		name  string
		seeds int
	}{{"valid", r.Valid}, {"invalid", r.Invalid}, {"known", r.Known}, {"vacuous", r.Vacuous}, {"unknown", r.Unknown}, {"failed", r.Failed}} {
		if outcome.seeds > 0 {
			counts = append(counts, fmt.Sprintf("%d %s", outcome.seeds, outcome.name))
		}
	}
	return strings.TrimSuffix(plural.Count(r.Seeds, "seed")+": "+strings.Join(counts, ", "), ": ")
}

// worstOutage returns a phrase about the longest outage of the hunt, or "".
func (r Result) worstOutage() string {
	if len(r.Outages) == 0 {
		return ""
	}
	kind := slices.MaxFunc(slices.Sorted(maps.Keys(r.Outages)), func(a, b string) int { return cmp.Compare(r.Outages[a].Worst, r.Outages[b].Worst) })
	return fmt.Sprintf("the longest lasted %s, in seed %d (fault: %s)", downtime.Brief(r.Outages[kind].Worst), r.Outages[kind].WorstSeed, kind)
}

// caveats returns what weakens the verdict of a hunt without a new find, beyond its Conclusion.
func (r Result) caveats() (all []string) {
	add := func(heading string, names ...string) {
		if list := strings.Join(names, ", "); list != "" {
			all = append(all, heading+": "+list)
		}
	}
	add("faults not tested", r.NeverRanText())
	add("variants that the client lacks", r.VariantsLacking...)
	add("permitted anomalies", slices.Sorted(maps.Keys(r.Permitted))...)
	add("not counted, since the machine was overloaded", slices.Sorted(maps.Keys(r.Excused))...)
	add("no part of this result, since they have no shards", r.unmerged...)
	if r.Settings.Drills {
		all = append(all, DrillCaveat)
	}
	return all
}

// remedies returns what would give the hunt a verdict, or let it test more.
func (r Result) remedies() (all []string) {
	if len(r.VacuousFaults) > 0 && !r.MostlyVacuous() {
		all = append(all, r.VacuousFaults[0].Remedy())
	}
	if r.Declare != nil {
		all = append(all, "to test more, "+r.Declare.Advice+" (x-torture."+r.Declare.Key+")")
	}
	return all
}
