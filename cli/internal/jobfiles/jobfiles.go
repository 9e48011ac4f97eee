// Package jobfiles writes the result of a command to the files of a CI system: JUnit XML and
// a summary in Markdown. Its messages name the flags --junit and --summary. Both files omit the
// commands of a drill and their output.
package jobfiles

import (
	"cmp"
	"errors"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/cli/internal/output"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/nemesis/drill"
	"github.com/torture-harness/torture/internal/report/tracker"
	"github.com/torture-harness/torture/report"
)

// Files collects the result of one command. The command calls Begin, then one of the
// methods Add…, and last End. Without a file to write, the methods Add… do nothing.
type Files struct {
	JUnit, Summary string // paths; "": the file is not wanted

	command Command
	job     report.Job
	reports tracker.Summary // the bug reports that end the summary
}

// Command describes the command whose result is reported.
type Command struct {
	Name    string   // such as "torture hunt raft"
	Class   string   // JUnit class of its test cases
	Program string   // words with which printed commands begin, such as "./torture"
	Args    []string // command line without the program
	// Checks is set if the command judges a recorded history, and starts no run.
	Checks bool
	// Chooses has those of the flags "world" and "seed" whose values the command chooses itself.
	// A command line that repeats the run must add them.
	Chooses []string
	Limits  store.Limits // for the runs of a hunt's finds
}

// Enabled reports whether there is a file to write.
func (j *Files) Enabled() bool { return j.JUnit != "" || j.Summary != "" }

// SetClass replaces the JUnit class, for a command that learns it after Begin.
func (j *Files) SetClass(class string) { j.job.Class = class }

// Begin fails if a file cannot be written, so that c need not start its work. It writes a JUnit file
// that reports an unfinished command. That file remains if the process is killed before End.
// output.Check must have accepted the paths.
func (j *Files) Begin(c Command) error {
	j.command, j.job = c, report.Job{Name: c.Name, Class: c.Class, Began: time.Now()}
	if j.Summary != "" {
		err := output.SummaryFlag.File(j.Summary).Try()
		if err != nil {
			return err
		}
	}
	if j.JUnit == "" || !output.JUnitFlag.File(j.JUnit).Replaces() {
		return nil // a second document in a pipe could not replace the first
	}
	lost := j.job
	lost.Failure = "the command did not finish: it was killed, crashed, or is still running"
	return j.writeJUnit(lost)
}

// End writes the files of a command that has reached a verdict or, if failure is not nil, has
// failed. It returns an error for each file that cannot be written.
func (j *Files) End(verdict checker.Verdict, failure error) error {
	j.job.Took = time.Since(j.job.Began)
	if failure != nil {
		j.job.Failure = drill.OmitInError(failure.Error())
	} else if j.job.Verdict = verdict; verdict == checker.Unknown {
		j.job.Why = cmp.Or(j.job.Why, "the command was interrupted")
	}
	var unwritten []error
	if j.JUnit != "" {
		unwritten = append(unwritten, j.writeJUnit(j.job))
	}
	if j.Summary != "" {
		unwritten = append(unwritten, output.SummaryFlag.File(j.Summary).Write(append(report.Summary(j.job), j.reports.String()...)))
	}
	return errors.Join(unwritten...)
}

// writeJUnit replaces the content of the JUnit file.
func (j *Files) writeJUnit(job report.Job) error {
	return output.JUnitFlag.File(j.JUnit).Write(report.JUnit(job))
}
