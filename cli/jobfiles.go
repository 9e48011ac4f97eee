package cli

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/report"
	"github.com/torture-harness/torture/targets"
)

// envSummary is the environment variable with the path of a file to which all commands of
// a GitHub Actions step append their summaries.
const envSummary = "GITHUB_STEP_SUMMARY"

// jobFiles writes a command's result to files for a CI system: --junit and --summary. The
// methods addRun, addHunt and addSelftest return their argument unchanged, so that a
// command can pass its result through them.
type jobFiles struct {
	junit, summary string // values of the flags; "": not given
	cmd            *cobra.Command
	args           []string // command line without the program's name
	torture        string   // how the user started torture, see app.torture
	job            report.Job
}

// addJobFlags adds the flags --junit and --summary to cmd, and makes cmd write these
// files when it ends. t is the target of the command, or nil if it has none.
//
// If a file cannot be written, cmd fails before it starts its work. It also writes a
// JUnit file that reports an error at the start. That file remains if the process is
// killed.
func (a *app) addJobFlags(cmd *cobra.Command, t *targets.Target) {
	j := &a.job
	cmd.Flags().StringVar(&j.junit, "junit", "", "write the result to this file as JUnit XML: a test case for each guarantee or planted bug")
	cmd.Flags().StringVar(&j.summary, "summary", "", "write the result to this file as Markdown; appended if $"+envSummary+" names the file")
	work := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if j.junit == "" && j.summary == "" {
			return work(cmd, args)
		}
		j.cmd, j.args, j.torture = cmd, a.args, a.torture()
		j.job = report.Job{Name: "torture" + strings.TrimPrefix(cmd.CommandPath(), cmd.Root().DisplayName()), Class: cmd.Name(), Began: time.Now()}
		if t != nil {
			j.job.Class = classOf(cmd.Flags(), *t)
		}
		if err := j.begin(); err != nil {
			return err
		}
		return j.end(work(cmd, args))
	}
}

// classOf returns the JUnit class of the test cases of a target, such as
// "raft.register[reads=lease]". It consists of the target, the workload, and those of
// --bug, --world and the target's own flags that the user gave. Settings drawn from a
// seed are left out, so that the class is the same every night.
func classOf(fs *pflag.FlagSet, t targets.Target) string {
	text := func(name string) string {
		if f := fs.Lookup(name); f != nil && f.Changed {
			return f.Value.String()
		}
		return ""
	}
	names, values := []string{"bug", "world"}, map[string]string{"bug": text("bug"), "world": text("world")}
	for _, f := range t.Flags {
		names, values[spelled(f).Name] = append(names, f.Name), text(spelled(f).Name)
	}
	values = t.Stored(values) // a renamed flag does not rename the class
	var given []string
	for _, name := range names {
		if value := values[name]; value != "" && value != auto {
			given = append(given, name+"="+strings.ReplaceAll(value, ".", "_")) // a dot would end Jenkins' package
		}
	}
	class := t.Name + "." + t.WorkloadOf(text("workload"), text("bug"))
	if len(given) > 0 {
		class += "[" + strings.Join(given, ",") + "]"
	}
	return class
}

// begin fails if a file cannot be written. It writes a JUnit file that reports an
// unfinished command. The method end replaces this file.
func (j *jobFiles) begin() error {
	for _, f := range []struct{ flag, path string }{{"--junit", j.junit}, {"--summary", j.summary}} {
		if info, err := os.Stat(f.path); err == nil && info.IsDir() {
			return fmt.Errorf("%s %s: this is a folder. Name a file in it", f.flag, f.path)
		}
	}
	if j.junit != "" && filepath.Clean(j.junit) == filepath.Clean(j.summary) {
		return fmt.Errorf("--junit and --summary name the same file, %s. Name two files", j.junit)
	}
	if j.summary != "" {
		if err := trySummary(j.summary); err != nil {
			return failed(fmt.Errorf("--summary: %w", err))
		}
	}
	if j.junit == "" || !replaceable(j.junit) {
		return nil // a second document in a pipe could not replace the first
	}
	lost := j.job
	lost.Failure = "the command did not finish: it was killed, crashed, or is still running"
	return j.writeJUnit(lost)
}

// end writes the files of a command that ended with err, and returns err. If a file cannot
// be written, it returns a failure, which outranks a verdict.
func (j *jobFiles) end(err error) error {
	j.job.Took = time.Since(j.job.Began)
	var v verdictError
	var ours failure
	switch {
	case err == nil:
		j.job.Verdict = checker.Valid
	case !errors.As(err, &ours) && errors.As(err, &v):
		j.job.Verdict = checker.Verdict(v)
	default:
		j.job.Failure = errors.Join(err, remedy(err)).Error()
	}
	if j.job.Verdict == checker.Unknown && j.job.Failure == "" {
		j.job.Why = cmp.Or(j.job.Why, "the command was interrupted")
	}
	var unwritten []error
	if j.junit != "" {
		unwritten = append(unwritten, j.writeJUnit(j.job))
	}
	if j.summary != "" {
		if err := writeSummary(j.summary, report.Summary(j.job)); err != nil {
			unwritten = append(unwritten, failed(fmt.Errorf("--summary: %w", err)))
		}
	}
	lost := errors.Join(unwritten...)
	switch {
	case lost == nil:
		return err
	case err == nil || errors.As(err, &v) && !errors.As(err, &ours):
		return lost // the verdict has been printed
	}
	return errors.Join(err, lost)
}

// writeJUnit replaces the content of the JUnit file.
func (j *jobFiles) writeJUnit(job report.Job) error {
	if err := replaceFile(j.junit, report.JUnit(job)); err != nil {
		return failed(fmt.Errorf("--junit: %w", err))
	}
	return nil
}
