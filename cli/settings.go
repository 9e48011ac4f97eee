package cli

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/spf13/cobra"

	"github.com/torture-harness/torture/cli/internal/help"
	"github.com/torture-harness/torture/cli/internal/spec"
	"github.com/torture-harness/torture/targets"
)

// A specParser turns the command line of run or hunt into a spec.Spec.
type specParser struct {
	cmd   *cobra.Command
	flags []spec.Flag
	modes targetFlags
	bound spec.Spec // the flags write into it
}

// work does the command run or hunt for a target.
type work func(context.Context, *app, targets.Target, spec.Spec) error

// acceptSettings gives cmd the flags of a form, and makes it call do with their values. With form.Own,
// cmd takes a compose file, an image or addresses in place of a target.
func acceptSettings(a *app, cmd *cobra.Command, form spec.Form, do work) *specParser {
	p := &specParser{cmd: cmd, flags: form.Flags(), bound: form.New()}
	if form.Own {
		cmd.Args = p.systemOr(cmd.Args)
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		s, err := p.settings(args)
		if err != nil {
			return err
		}
		if form.Target.Programs {
			if s, err = forProgram(s, form.Target); err != nil {
				return err
			}
		}
		if s.DryRun {
			return a.dryRun(cmd.Context(), form, s)
		}
		t := form.Target
		if form.Own {
			declared, err := s.Declare(cmd.Context(), func(line string) { a.warn("%s", line) }, a.inform)
			if err != nil {
				return err
			}
			a.job.SetClass(declared.System.Name)
			s, t = s.For(declared)
		}
		a.ofSettings = s.Secrets()
		a.ofSettings.MaskInLogs()
		a.warnOfRepeats()
		return do(cmd.Context(), a, t, s)
	}
	cmd.PreRunE = func(_ *cobra.Command, args []string) error { // before the files of a CI system are begun
		s, err := p.settings(args)
		return cmp.Or(err, refuseResultFiles(s))
	}
	for _, f := range p.flags {
		if !f.Common() {
			p.define(f)
		}
	}
	a.addContainerFlags(cmd)
	a.addLimitFlags(cmd)
	a.addJobFlags(cmd, &form.Target)
	p.modes = a.addTargetFlags(cmd, form.Target)
	p.flags = slices.DeleteFunc(p.flags, func(f spec.Flag) bool { return slices.Contains(p.modes, cmd.Flags().Lookup(f.Name)) }) // the target hides them
	if form.Own {
		a.offerProgramFlag(cmd)
	}
	p.arrangeHelp(form)
	return p
}

func (p *specParser) define(f spec.Flag) {
	flag := f.Define(&p.bound)
	p.cmd.Flags().AddFlag(flag)
	if f.General != "" {
		help.General(flag, f.General)
	}
	if f.List {
		completeList(p.cmd, f.Name, f.Choices...)
	} else if f.Choices != nil {
		complete(p.cmd, f.Name, f.Choices...)
	}
}

// essentialsOfTarget is the number of a target's own flags that -h shows. They are its first ones.
const essentialsOfTarget = 5

// arrangeHelp groups the flags, and selects those that -h shows.
func (p *specParser) arrangeHelp(form spec.Form) {
	p.cmd.SetHelpFunc(showHelpOrEssentials)
	for _, f := range form.Target.Flags[:min(len(form.Target.Flags), essentialsOfTarget)] {
		help.Essential(p.cmd, f.Name)
	}
	for _, name := range form.MainFlags() {
		if i := slices.IndexFunc(p.flags, func(f spec.Flag) bool { return f.Name == name }); i >= 0 {
			help.Group(p.cmd, "Main flags", name+"="+p.flags[i].Value)
		}
	}
	help.Group(p.cmd, "Flags of "+form.Target.Name, ownFlags(form.Target))
	for _, f := range p.flags {
		help.Group(p.cmd, f.Group, f.Name+"="+f.Value)
		if f.Essential() {
			help.Essential(p.cmd, f.Name)
		}
	}
}

// settings returns the values of the parsed flags. args are the other arguments.
func (p *specParser) settings(args []string) (spec.Spec, error) {
	s := p.bound
	for _, f := range p.flags {
		flag := p.cmd.Flag(f.Name)
		if f.Common() {
			if err := f.Set(&s, flag.Value.String()); err != nil {
				return s, err
			}
		}
		if givenToCommand(flag) {
			s = s.Giving(f.Name)
		}
	}
	s.Modes, s.System.Command = p.modes.given(), args
	s.System.Compose = slices.DeleteFunc(slices.Clone(s.System.Compose), func(path string) bool { return path == "" })
	return s, nil
}

// systemOr returns a check of the flags that name a user's system. Without such flags it calls needsTarget.
func (p *specParser) systemOr(needsTarget cobra.PositionalArgs) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		s, err := p.settings(args)
		if err != nil {
			return err
		}
		namesNodes := s.Given("at") || len(s.System.Compose) > 0 || s.System.Image != ""
		namesOnlyClient := s.System.Client != "" && len(args) == 0
		if !namesNodes && !namesOnlyClient {
			return needsTarget(cmd, args)
		}
		return s.CheckSystem(cmd.Root().DisplayName(), cmd.ArgsLenAtDash() == 0)
	}
}

// requirePositive fails if the user gave one of the named flags a value of 0 or less.
func requirePositive(cmd *cobra.Command, names ...string) error {
	var errs []error
	for _, name := range names {
		if f := cmd.Flag(name); f.Changed {
			errs = append(errs, spec.CheckPositive(name, f.Value.String()))
		}
	}
	return errors.Join(errs...)
}
