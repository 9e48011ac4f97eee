// Package tracker writes a bug report in Markdown, which a user pastes into the issue tracker of the system under test.
// Its reader has never heard of torture, so it avoids torture's own terms.
//
// A report has no secrets of its run, and text from the system under test cannot act as Markdown or HTML. It has at most SizeMax bytes.
package tracker

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/nodename"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/checker/extent"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/internal/histories/timeline"
	"github.com/torture-harness/torture/internal/histories/worldkind"
	"github.com/torture-harness/torture/internal/report/story"
	"github.com/torture-harness/torture/system"
)

// A Find is the knowledge about a defect that lies outside one run. The zero Find stands for a run by itself.
type Find struct {
	// Frequency has sentences on how often the defect shows, and on the faults that it needs.
	Frequency []string
	// Command starts the test anew, without the run's directory. If it is "", the run's manifest may have one.
	Command string
}

// A Report has the parts of a bug report about one anomaly of a run.
type Report struct {
	Find
	Manifest store.Manifest
	History  histories.History
	Dir      string // the run's directory, with the declaration of a real system
	Replay   string // the command that repeats the run

	Anomaly checker.Anomaly // its Part names its checker
	Shape   extent.Shape    // of the whole damage
	Story   []story.Sentence
	Others  []string // the kinds of the run's anomalies, with their numbers

	Schedule []string // the faults and crashes until the anomaly, each with its times
	Models   []string // the models of disks and clocks behind these faults

	Calls     []Call // the calls that show the anomaly
	MoreCalls int    // the number of those that Calls lacks
}

// Markdown returns the report. Its first line is the title.
func (r Report) Markdown() string {
	var declared system.System
	if r.Manifest.System && r.Dir != "" {
		declared, _ = realsystem.Load(store.Dir(r.Dir)) // without it, the report has no images
	}
	d := &document{secrets: realsystem.SecretsIn(r.Dir)}
	if d.secrets == nil && r.Manifest.System { // without the declaration, a secret still shows by its position
		d.secrets = realsystem.Secrets(nil, r.Manifest.Args)
	}
	line := timeline.Of(r.History)
	faults := r.faultKinds(line)
	d.title(r.title(line, faults))
	d.paragraph(introduction(r.Manifest))
	r.writeStory(d)
	r.writeSchedule(d, faults)
	r.writeFrequency(d)
	r.writeCalls(d)
	r.writeLogs(d)
	d.section("Versions")
	d.items(versions(r.Manifest, declared))
	d.section("Set-up")
	d.items(settings(r.Manifest))
	d.items(workload(r.Manifest, declared, r.History))
	r.writeCommands(d)
	return d.String()
}

// WithoutRun returns the report about a defect whose run cannot be read. sentence describes its anomaly.
func WithoutRun(f Find, title, sentence string) string {
	d := &document{secrets: realsystem.Secrets(nil, nil)}
	d.title(title)
	d.paragraph(foundBy + " The files of this test run are not at hand. The command below prints all details.")
	d.section("What happened")
	d.paragraph(cmp.Or(sentence, title))
	d.section("How often it happens")
	d.items(f.Frequency)
	d.section("How to repeat it")
	d.command(f.Command)
	return d.String()
}

const foundBy = "Found with torture, a test harness that sends requests to a system, injects faults, and checks the answers."

// introduction returns the sentences that a reader needs for all others.
func introduction(m store.Manifest) string {
	first, second := "n1", "n2"
	if m.Program != nil {
		first, second = "n0", "n1"
	}
	names := first + " is the only node."
	if m.Nodes != 1 {
		names = first + ", " + second + ", … are the nodes."
	}
	return foundBy + " " + names + " Times count from the start of the test."
}

func (r Report) writeStory(d *document) {
	d.section("What happened")
	for _, s := range r.Story {
		if len(s.Steps) > 0 && slices.EqualFunc(s.Steps, r.Schedule, isClause) { // the next section has the same list
			continue
		}
		d.paragraph(s.Text)
		var steps []string
		for _, step := range s.Steps {
			if step.Time != "" {
				step.Text = "at " + step.Time + ", " + step.Text
			}
			steps = append(steps, step.Text)
		}
		d.items(steps)
	}
	if len(r.Others) > 1 {
		d.paragraph("The checks of this run reported these violations in all: " + strings.Join(r.Others, ", ") + ".")
	}
}

// remark matches a remark in brackets, such as the service that follows the first mention of a node.
var remark = regexp.MustCompile(` \([^()]*\)`)

// isClause reports whether a step of the story is that clause of the schedule, apart from remarks.
func isClause(step story.Step, clause string) bool {
	return remark.ReplaceAllString(step.Text, "") == remark.ReplaceAllString(clause, "")
}

func (r Report) writeFrequency(d *document) {
	d.section("How often it happens")
	d.items(r.Frequency)
	switch {
	case isDeterministic(r.Manifest):
		d.items([]string{"The run is simulated and deterministic, so the command below shows the violation every time."})
	case len(r.Frequency) == 0:
		d.items([]string{"This report describes one run. It does not tell how often the violation repeats, or which of the faults it needs."})
	}
}

// isDeterministic reports whether each repetition of the run m has the same history.
func isDeterministic(m store.Manifest) bool {
	return worldkind.Of(m).Repeatable || m.Explored != nil
}

// faultKinds returns the kinds of the faults that began before the anomaly's last op, in the order of their last use.
func (r Report) faultKinds(line *timeline.Timeline) (kinds []string) {
	last := -1
	for _, op := range r.Anomaly.Ops {
		last = max(last, op)
	}
	for _, f := range line.Faults {
		if !f.Failed && !line.Missed(f) && (last < 0 || f.Inject <= last || fact.AtEnd.In(r.Anomaly.Facts)) {
			kinds = append(slices.DeleteFunc(kinds, func(kind string) bool { return kind == f.Kind }), f.Kind)
		}
	}
	return kinds
}

func (r Report) writeSchedule(d *document, kinds []string) {
	if len(r.Schedule) == 0 { // the story says so
		return
	}
	d.section("Faults and crashes until then")
	var notes []string
	for _, kind := range kinds {
		if note := faultkind.Of(kind).Note; note != "" && !isDeterministic(r.Manifest) {
			notes = append(notes, note)
		}
	}
	for _, model := range r.Models {
		notes = append(notes, "The test imitates hardware by this model: "+model+".")
	}
	d.items(r.Schedule)
	d.paragraph(strings.Join(notes, " "))
}

// signs has the reason why a line of a log is quoted.
var signs = map[fact.Sign]string{
	fact.SignCrash: "the cause of its end", fact.SignError: "an error", fact.SignFrame: "a frame of the stack, in its own code", fact.SignSilence: "its last line, before a silence until the end",
}

// writeLogs writes the lines of the nodes' logs that the anomaly has.
func (r Report) writeLogs(d *document) {
	a, services := r.Anomaly, nodename.Services(r.Manifest.Services)
	quotes, _ := fact.Quotes.In(a.Facts)
	line, isLogged := fact.Logged.In(a.Facts)
	if len(quotes)+len(a.Log) == 0 && !isLogged {
		return
	}
	d.section("Log lines")
	if isLogged {
		d.paragraph(fmt.Sprintf("Line %d of the log of %s:", line.Number, services.Label(a.Key)))
		d.verbatim(line.Text)
	}
	for _, q := range quotes {
		when := ""
		if q.Time > 0 {
			when = fmt.Sprintf(", at %.3fs", q.Time.Seconds())
		}
		d.paragraph(fmt.Sprintf("Line %d of the log of %s%s (%s):", q.Number, services.Label(q.Node), when, cmp.Or(signs[q.Shows], string(q.Shows))))
		d.verbatim(q.Text)
	}
	if len(a.Log) > 0 {
		d.paragraph("The log of the node that crashed ends with:")
		d.verbatim(a.Log...)
	}
}

func (r Report) writeCommands(d *document) {
	d.section("How to repeat it")
	program, _, replays := strings.Cut(r.Replay, " replay ")
	if !replays { // a shared copy of a run cannot be replayed
		d.command(cmp.Or(r.Command, r.Replay))
		return
	}
	d.paragraph("This command repeats the run from its directory, with the same faults:")
	d.command(r.Replay)
	if anew := cmp.Or(r.Command, realsystem.RunCommand(program, r.Manifest)); anew != "" && anew != r.Replay {
		d.paragraph("Without that directory, this command starts the original test anew:")
		d.command(anew)
	}
}
