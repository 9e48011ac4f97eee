// Package jobfiles writes the result of a command to the files of a CI system: JUnit XML and
// a summary in Markdown. Its messages name the flags --junit and --summary.
package jobfiles

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/results/tracker"
	"github.com/torture-harness/torture/report"
)

// EnvSummary is the environment variable with the path of a file to which all commands of
// a GitHub Actions step append their summaries.
const EnvSummary = "GITHUB_STEP_SUMMARY"

// Files collects the result of one command. The command calls Check and Begin, then one of the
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

// Check returns an error if a path is a folder, or if both paths are the same.
func (j *Files) Check() error {
	for _, f := range []struct{ flag, path string }{{"--junit", j.JUnit}, {"--summary", j.Summary}} {
		if info, err := os.Stat(f.path); err == nil && info.IsDir() {
			return fmt.Errorf("%s %s: this is a folder. Name a file in it", f.flag, f.path)
		}
	}
	if j.JUnit != "" && filepath.Clean(j.JUnit) == filepath.Clean(j.Summary) {
		return fmt.Errorf("--junit and --summary name the same file, %s. Name two files", j.JUnit)
	}
	return nil
}

// Begin fails if a file cannot be written, so that c need not start its work. It removes the old
// files, and writes a JUnit file that reports an unfinished command. That file remains if the
// process is killed before End.
func (j *Files) Begin(c Command) error {
	j.command, j.job = c, report.Job{Name: c.Name, Class: c.Class, Began: time.Now()}
	for _, path := range []string{j.JUnit, j.Summary} {
		if path != "" && replaceable(path) && !shared(path) {
			remove(path)
		}
	}
	if j.Summary != "" {
		if err := trySummary(j.Summary); err != nil {
			return fmt.Errorf("--summary: %w", err)
		}
	}
	if j.JUnit == "" || !replaceable(j.JUnit) {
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
		j.job.Failure = failure.Error()
	} else if j.job.Verdict = verdict; verdict == checker.Unknown {
		j.job.Why = cmp.Or(j.job.Why, "the command was interrupted")
	}
	var unwritten []error
	if j.JUnit != "" {
		unwritten = append(unwritten, j.writeJUnit(j.job))
	}
	if j.Summary != "" {
		if err := writeSummary(j.Summary, append(report.Summary(j.job), j.reports.String()...)); err != nil {
			unwritten = append(unwritten, fmt.Errorf("--summary: %w", err))
		}
	}
	return errors.Join(unwritten...)
}

// writeJUnit replaces the content of the JUnit file.
func (j *Files) writeJUnit(job report.Job) error {
	if err := replaceFile(j.JUnit, report.JUnit(job)); err != nil {
		return fmt.Errorf("--junit: %w", err)
	}
	return nil
}
