package planner

import (
	"fmt"
	"strings"

	"github.com/torture-harness/torture/cli/internal/campaign"
	"github.com/torture-harness/torture/cli/internal/capacity"
	"github.com/torture-harness/torture/cli/internal/help"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/run"
)

// warnOfRunShortage calls warn if the run tr is likely to exhaust the memory or the disk.
func (p Planner) warnOfRunShortage(tr *run.Trial, warn func(string)) {
	shortages := capacity.Shortages(tr, 1, p.Conductor.Store)
	if len(shortages) == 0 {
		return
	}
	soak := "hunt"
	if tr.Place.External {
		soak = "hunt --at"
	}
	warn(fmt.Sprintf("warning: the run may have %s, or test in short runs: use %s %s, and replace --time-limit by --for %s",
		p.shortageText(shortages, ""), p.Conductor.Program, soak, help.Short(tr.Manifest.TimeLimit.String())))
}

// WarnOfHuntShortage calls warn if the runs that c performs at once are likely to exhaust the memory or the disk.
// A hunt that chooses their number itself counts as one run. Pods do not use this machine.
func (p Planner) WarnOfHuntShortage(c *campaign.Campaign, warn func(string)) {
	search := c.Spec.Search
	atOnce := max(1, min(search.Workers, search.Share().Seeds))
	shortages := capacity.Shortages(c.Trial, atOnce, p.Conductor.Store)
	if len(shortages) == 0 || c.Spec.Given("on") {
		return
	}
	runs, fewer := "each run", ""
	if atOnce > 1 {
		runs, fewer = fmt.Sprintf("each of %d runs at once", atOnce), " or --workers"
	}
	warn(fmt.Sprintf("warning: %s may have %s, or replace --time-limit by --for. --time-limit is the length of each run, and --for that of the hunt",
		runs, p.shortageText(shortages, fewer)))
}

// shortageText returns the middle of a warning: the number of operations, their needs, and the first remedies.
// alsoLower follows "Lower --rate".
func (p Planner) shortageText(shortages []capacity.Shortage, alsoLower string) string {
	sentences, fits := []string{roughCount(shortages[0].Operations) + " operations"}, shortages[0].Fits
	for _, s := range shortages {
		lack := fmt.Sprintf("Their check needs about %s of memory, but %s are available", plural.Bytes(s.Needs), plural.Bytes(s.Free))
		if s.Disk {
			lack = fmt.Sprintf("Their history needs about %s, but the disk of %s has %s free", plural.Bytes(s.Needs), p.Conductor.Store, plural.Bytes(s.Free))
		}
		sentences, fits = append(sentences, lack), min(fits, s.Fits)
	}
	remedies := "Lower --rate" + alsoLower
	if fits > 0 {
		remedies += ", pass --time-limit " + help.Short(fits.String())
	}
	return strings.Join(append(sentences, remedies), ". ")
}

// roughCount returns a number such as "950", "28.8 million" or "720 million".
func roughCount(n int64) string {
	x, unit := float64(n), ""
	for _, larger := range []string{" thousand", " million", " billion", " trillion"} {
		if x >= 999.5 {
			x, unit = x/1000, larger
		}
	}
	return fmt.Sprintf("%.3g%s", x, unit)
}
