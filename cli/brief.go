package cli

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/cli/internal/suggest"
	"github.com/torture-harness/torture/internal/base/layout"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/report"
)

// brief reports whether results take the short form. Scripts and logs get the detail. Some CI systems give a job a terminal.
func (con console) brief() bool {
	return columnsOf(con.stdout) > 0 && !con.json && !con.verbose && os.Getenv("CI") == ""
}

// detailed reports whether results are text with all details.
func (con console) detailed() bool { return !con.json && !con.brief() }

// printBrief ends a command on a terminal: with its short result, or after the detail with the next command.
// err is the error of the command. If it is more than a verdict, its remedy takes the place of that command.
func (a *app) printBrief(err error) {
	columns := columnsOf(a.stdout)
	if columns == 0 || a.json {
		return
	}
	if errors.As(err, new(failure)) || err != nil && !errors.As(err, new(verdictError)) {
		a.result.Next = ""
	}
	fmt.Fprint(a.stdout, a.result.Text(columns))
}

// note adds text to the result that was printed last: to a short one as a row with that label, and to the detail as a line after lead.
func (a *app) note(label, lead, text string) {
	text = report.Plain(text, 4000)
	if a.console().brief() {
		a.result.Add(layout.Vital, label, text)
	} else {
		fmt.Fprintln(fitted(a.stdout), lead+text)
	}
}

// capitals returns a verdict as results print it.
func capitals(v checker.Verdict) string { return strings.ToUpper(v.String()) }

// replaysBrief returns the short result of the command replay, whose verdict is v. worst is that of
// its worst replay, and hits of its done replays were invalid. lastPage is the report of the last one, and again is the command line.
func replaysBrief(worst layout.Brief, lastPage string, v checker.Verdict, hits, done int, again string) layout.Brief {
	if worst.Verdict != capitals(v) {
		return layout.Brief{Verdict: capitals(v), Subject: plural.Count(done, "replay"), Headline: "The replays were cut short.", Page: lastPage, Next: again}
	}
	if done > 1 {
		worst.Add(layout.Vital, "replays", fmt.Sprintf("%d of %d were invalid", hits, done))
	}
	return worst
}

// suggest makes command the next one of the result, unless that has one.
func (a *app) suggest(command string) { a.result.Next = cmp.Or(a.result.Next, command) }

// next returns the source of the commands that results suggest.
func (a *app) next() suggest.Program { return suggest.Program(a.torture()) }
