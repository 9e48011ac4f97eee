package cli

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/cli/internal/suggest"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/layout"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/hunt"
	"github.com/torture-harness/torture/internal/hunt/hunts"
	"github.com/torture-harness/torture/report"
)

// printConclusion prints the last lines of a command on a terminal.
func (a *app) printConclusion() {
	if columns := columnsOf(a.stdout); columns > 0 && !a.json {
		fmt.Fprint(a.stdout, a.conclusion.Text(columns))
	}
}

// capitals returns a verdict as results print it.
func capitals(v checker.Verdict) string { return strings.ToUpper(v.String()) }

// replaysConclusion returns the conclusion of the command replay, whose verdict is v. worst is that of
// its worst replay, and hits of its done replays were invalid. again is its command line.
func replaysConclusion(worst layout.Conclusion, v checker.Verdict, hits, done int, again string) layout.Conclusion {
	if worst.Verdict != capitals(v) {
		return layout.Conclusion{Verdict: capitals(v), Subject: plural.Count(done, "replay"), Sentence: "The replays were cut short", Next: again}
	}
	if done > 1 {
		worst.Subject += fmt.Sprintf(": %d of %d replays were invalid", hits, done)
	}
	return worst
}

const brokenGuarantee = "At least one run broke a guarantee"

// huntConclusion returns the conclusion of a hunt or a merge. ofRun is that of the run that it has
// printed, if any. Next is "" if no seed needs a closer look.
func huntConclusion(r hunts.Result, ofRun layout.Conclusion) layout.Conclusion {
	c := layout.Conclusion{Verdict: capitals(r.Verdict), Subject: seedCounts(r.Tally)}
	switch {
	case r.Verdict == checker.Valid:
		c.Sentence = validHuntSentence(r)
	case r.Verdict == checker.Invalid && ofRun.Verdict == c.Verdict:
		c.Sentence, c.Next = ofRun.Sentence, ofRun.Next
	case r.Verdict == checker.Invalid && len(r.Groups) > 0: // new finds come first
		g := r.Groups[0]
		c.Sentence, c.Next = cmp.Or(g.Sentence, fmt.Sprintf("Seed %d has shown %s", g.Seed, g.Anomaly)), g.Repeat
	case r.Verdict == checker.Invalid:
		c.Sentence = brokenGuarantee
	case r.Shortfall != nil:
		c.Sentence = "Too little was tested: " + r.Shortfall.String()
	case r.Verdict == checker.Vacuous && !r.MostlyVacuous() && len(r.VacuousFaults) > 0:
		f := r.VacuousFaults[0]
		c.Sentence, c.Next = fmt.Sprintf("Too little happened in all %d seeds with %s faults, and the run of one shows what to change", f.Seeds, f.Kind), f.Example.Repeat
	case r.Verdict == checker.Vacuous:
		c.Sentence = "Too little happened in most seeds, and the run of one shows what to change"
		if len(r.WhyVacuous) > 0 {
			c.Next = r.WhyVacuous[0].Repeat
		}
	case len(r.Problems) > 0:
		c.Sentence = "The hunt is incomplete: " + r.Problems[0]
	case len(r.WhyUnknown) > 0:
		seed := r.WhyUnknown[0]
		c.Sentence, c.Next = fmt.Sprintf("Seed %d has no verdict: %s", seed.Seed, seed.Why), seed.Repeat
	case r.Stalled != "":
		c.Sentence, c.Next = "The soak has stalled: "+r.Stalled, r.StalledRepeat
	case r.State == store.Interrupted:
		c.Sentence = "The hunt was interrupted before it found a violation"
	default:
		c.Sentence = "The hunt ended before it had judged a seed"
	}
	if r.Verdict == checker.Invalid && r.Settings.KeepGoing {
		c.Subject += "; " + plural.Count(r.New(), "new find")
	}
	c.Sentence, c.Next = report.Plain(c.Sentence, 600), report.Plain(c.Next, 4000) // a merge has read them from files
	return c
}

// seedCounts returns a phrase such as "12 seeds: 11 valid, 1 vacuous".
func seedCounts(t *hunt.Tally) string {
	var counts []string
	for _, outcome := range []struct {
		name  string
		seeds int
	}{{"valid", t.Valid}, {"invalid", t.Invalid}, {"known", t.Known}, {"vacuous", t.Vacuous}, {"unknown", t.Unknown}, {"failed", t.Failed}} {
		if outcome.seeds > 0 {
			counts = append(counts, fmt.Sprintf("%d %s", outcome.seeds, outcome.name))
		}
	}
	return strings.TrimSuffix(plural.Count(t.Seeds, "seed")+": "+join(counts), ": ")
}

func validHuntSentence(r hunts.Result) string {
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
		s += "; " + hunts.AcrossRounds + " go unchecked"
	}
	return s
}

// suggest makes command the next one of the conclusion, unless that has one.
func (a *app) suggest(command string) { a.conclusion.Next = cmp.Or(a.conclusion.Next, command) }

// next returns the source of the commands that conclusions suggest.
func (a *app) next() suggest.Program { return suggest.Program(a.torture()) }
