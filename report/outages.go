package report

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/internal/checker/downtime"
)

// outagesShown is the number of outages that the terminal shows.
const outagesShown = 4

// outageLines returns the longest outages in the order of their starts, and the number of the others.
// If a valid run had faults but no outage, a line says so. Another run may have had no service at all.
func outageLines(r checker.Result, hadFaults bool) (lines []string) {
	all, measured := downtime.OutagesIn(r.Stats)
	if len(all) == 0 && measured && hadFaults && r.Verdict == checker.Valid {
		return []string{fmt.Sprintf("none of %v or more", downtime.Shortest)}
	}
	longest := slices.SortedStableFunc(slices.Values(all), func(a, b downtime.Outage) int { return cmp.Compare(b.Duration, a.Duration) })
	longest = longest[:min(len(all), outagesShown)]
	slices.SortStableFunc(longest, func(a, b downtime.Outage) int { return cmp.Compare(a.From, b.From) })
	for _, o := range longest {
		lines = append(lines, fmt.Sprintf("%s: %s from %s on, %s: %s", o.Subject(), o.Length(), downtime.Brief(o.From.Duration()), o.Cause(), o.Outcomes(2)))
	}
	if more := len(all) - len(longest); more > 0 {
		lines = append(lines, "and "+plural(more, "shorter one"))
	}
	return lines
}

// stageLines returns a line about the failures in each stage of a deployment.
func stageLines(r checker.Result) (lines []string) {
	for _, stage := range downtime.StagesIn(r) {
		lines = append(lines, stage.String())
	}
	return lines
}

// outageRows returns the cells of the page's table of outages.
func outageRows(in Input) (rows [][]string) {
	all, _ := downtime.OutagesIn(in.Result.Stats)
	services := in.services()
	for _, o := range all {
		rows = append(rows, []string{plain(o.Subject()), seconds(o.From), o.Length(), plain(services.Annotate(o.Cause())), plain(o.Outcomes(len(o.Errors)))})
	}
	return rows
}

// stageRows returns the cells of the page's table of the stages of a deployment.
func stageRows(r checker.Result) (rows [][]string) {
	for _, s := range downtime.StagesIn(r) {
		rows = append(rows, []string{s.Name, number(s.Requests), number(s.Failed), plain(s.Causes(len(s.Errors))), plain(s.Disturbed.Causes(len(s.Disturbed.Errors)))})
	}
	return rows
}
