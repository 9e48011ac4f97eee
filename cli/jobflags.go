package cli

import (
	"errors"
	"strings"

	"github.com/spf13/cobra"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/cli/internal/jobfiles"
	"github.com/torture-harness/torture/cli/internal/output"
	"github.com/torture-harness/torture/cli/internal/spec"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/targets"
)

// jobFlags are the flags of addJobFlags, as help.Group takes them.
const jobFlags = "junit=FILE summary=FILE"

// addJobFlags adds the flags --junit and --summary to cmd, and makes cmd write these
// files when it ends. t is the target of the command, or nil if it has none. If a file
// cannot be written, cmd fails before it starts its work.
func (a *app) addJobFlags(cmd *cobra.Command, t *targets.Target) {
	output.JUnitFlag.Define(cmd.Flags(), &a.job.JUnit, "write the result as JUnit XML, for a CI system")
	output.SummaryFlag.Define(cmd.Flags(), &a.job.Summary, "write the result as Markdown; appends if the file is $"+output.EnvSummary)
	work := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if !a.job.Enabled() {
			return work(cmd, args)
		}
		if err := a.job.Begin(a.jobCommand(cmd, t)); err != nil {
			return failed(err)
		}
		return endJob(a.masked(work(cmd, args)), &a.job)
	}
}

// jobCommand describes cmd for the files of a CI system. t is its target, or nil.
func (a *app) jobCommand(cmd *cobra.Command, t *targets.Target) jobfiles.Command {
	c := jobfiles.Command{
		Name:  "torture" + strings.TrimPrefix(cmd.CommandPath(), cmd.Root().DisplayName()),
		Class: cmd.Name(), Program: a.torture(), Args: a.secrets().Args(a.args), Checks: cmd.Name() == "check", Limits: a.limits,
	}
	if t != nil {
		c.Class = jobfiles.ClassOf(*t, func(name string) string {
			if f := cmd.Flags().Lookup(name); f != nil && f.Changed {
				return f.Value.String()
			}
			return ""
		})
	}
	for _, name := range []string{"world", "seed"} {
		if f := cmd.Flags().Lookup(name); f != nil && (!f.Changed || f.Value.String() == spec.Auto) {
			c.Chooses = append(c.Chooses, name)
		}
	}
	return c
}

// endJob writes the files of a command that ended with err, and returns err. If a file cannot
// be written, it returns a failure, which outranks a verdict.
func endJob(err error, job *jobfiles.Files) error {
	verdict := verdictError(checker.Valid)
	var broken error // why the command has no verdict
	if err != nil && (errors.As(err, new(failure)) || !errors.As(err, &verdict)) {
		broken = errors.Join(err, remedy(err))
	}
	unwritten := failed(job.End(checker.Verdict(verdict), broken))
	switch {
	case unwritten == nil:
		return err
	case broken == nil:
		return unwritten // the verdict has been printed
	}
	return errors.Join(err, unwritten)
}

// addRun adds the outcome o, which may be nil, to the files of a CI system. It returns its
// arguments, so that a command can pass its result through.
func (a *app) addRun(o *conduct.Outcome, err error) (*conduct.Outcome, error) {
	if o != nil {
		a.job.AddRun(withProgram(o, a.torture()))
	}
	return o, err
}
