package jobfiles

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/torture-harness/torture/internal/base/nodename"
	"github.com/torture-harness/torture/internal/histories/worldkind"
	"github.com/torture-harness/torture/internal/nemesis/drill"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/report"
)

// AddRun adds the result of run, or of check for a run's directory. The commands in o must begin
// with Command.Program.
func (j *Files) AddRun(o *conduct.Outcome) {
	if !j.Enabled() {
		return
	}
	m := o.Manifest
	if j.command.Checks { // its command line does not name the target
		j.job.Class = m.Target + "." + m.Workload
	}
	j.addHistory(public(o.Input()), o.Cut())
	j.job.Advice = o.Advice
	anew := ""
	if n := len(j.job.Repeat); n > 1 && !j.command.Checks {
		anew = j.job.Repeat[n-1]
	}
	j.addBugReport(o, anew)
	j.job.Counts = append([][2]string{{"world", m.World}, {"seed", fmt.Sprint(m.Seed)}, {"faults", cmp.Or(strings.Join(m.Nemesis, ", "), "none")}}, j.job.Counts...)
}

// public returns in without the commands of a drill and their output. Each text of a run is made from its result.
func public(in report.Input) report.Input {
	in.Manifest, in.History = drill.OmitInManifest(in.Manifest), drill.OmitInHistory(in.History)
	if in.Manifest.Drill != nil {
		in.Command, in.Error = drill.OmitInCommandLine(in.Command), drill.OmitInError(in.Error)
	}
	return in
}

// addBugReport adds the text for a tracker to the summary, if the run o is invalid. The command anew
// starts the test without the run's directory, or is "".
func (j *Files) addBugReport(o *conduct.Outcome, anew string) {
	if j.Summary != "" {
		j.reports.Add("", nil, func() string { return report.BugReport(o.Input(), nil, anew) })
	}
}

// AddResult adds the result of check for a file.
func (j *Files) AddResult(in report.Input) {
	if j.Enabled() {
		j.addHistory(public(in), "")
	}
}

// repeatCommands returns the commands that repeat a run or a check. The first one needs
// the run's directory. The second is the present command line with the run's seed. A run
// in containers has only the first, since its seed does not decide everything.
func (j *Files) repeatCommands(in report.Input) (commands []string) {
	if in.Command != "" {
		commands = append(commands, in.Command)
	}
	m := in.Manifest
	if !worldkind.Named(m.World).SeedDecides() && !j.command.Checks {
		return commands
	}
	words := []string{j.command.Program}
	for i := 0; i < len(j.command.Args); i++ {
		switch name, _, joined := strings.Cut(j.command.Args[i], "="); {
		case name != "--junit" && name != "--summary":
			words = append(words, conduct.Quoted(j.command.Args[i]))
		case !joined:
			i++ // skip the file's name
		}
	}
	for _, f := range [][2]string{{"world", m.World}, {"seed", fmt.Sprint(m.Seed)}} {
		if slices.Contains(j.command.Chooses, f[0]) {
			words = append(words, "--"+f[0], f[1])
		}
	}
	return append(commands, strings.Join(words, " "))
}

// addHistory adds the result of the checkers for a history. If the run ended early,
// incomplete is the reason, else "".
func (j *Files) addHistory(in report.Input, incomplete string) {
	j.job.Cases = report.Cases(j.job.Class, in, incomplete)
	j.job.Why = nodename.Services(in.Manifest.Services).Annotate(in.Result.Why)
	j.job.Story, j.job.Output, j.job.Repeat = report.Story(in), reportText(in), j.repeatCommands(in)
	j.job.Unproven = in.Result.Unproven
	details := ""
	if in.Manifest.Target != "" { // otherwise in.Dir is the folder of --report
		details = fmt.Sprintf("run: %s\n", in.Dir)
	}
	for _, command := range j.job.Repeat {
		details += fmt.Sprintf("repeat: %s\n", command)
	}
	for i, c := range j.job.Cases {
		if c.Status == report.Broken {
			j.job.Cases[i].Text = details + "\n" + c.Text
		}
	}
	j.job.Counts = [][2]string{{"events", fmt.Sprint(in.History.Len())}, {"anomalies", fmt.Sprint(len(in.Result.Anomalies))}}
}

// reportText returns the text that a command prints about a run, without colours.
func reportText(in report.Input) string {
	in.Colour = false
	var b bytes.Buffer
	if err := report.Text(&b, in); err != nil {
		return err.Error()
	}
	return b.String()
}
