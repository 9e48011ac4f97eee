package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/torture-harness/torture/cli/internal/planner"
	"github.com/torture-harness/torture/cli/internal/spec"
	"github.com/torture-harness/torture/internal/blackbox/compose"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/report"
)

// dryRun checks the files and flags of run or hunt, and prints what it has understood. It contacts no
// engine, starts no program, and writes no file.
func (a *app) dryRun(ctx context.Context, form spec.Form, s spec.Spec) error {
	t, project := form.Target, compose.Project{}
	var err error
	if form.Own {
		var declared realsystem.Declaration
		if declared, project, err = s.Understand(ctx, nil); err == nil {
			s, t = s.For(declared)
			a.ofSettings = s.Secrets()
		}
	}
	var d planner.DryRun
	if err == nil {
		d, err = a.planner().DryRun(t, s, project)
	}
	table := a.console()
	if err == nil && !a.json {
		table.stderr = a.stdout // the table is the result
	}
	for _, line := range spec.Lines(project) {
		table.warn("%s", line)
	}
	switch {
	case err != nil:
		return err
	case a.json:
		d.Notes = slices.Concat(project.Notes, project.Advice, d.Notes)
		printJSON(a.stdout, d)
	default:
		for _, line := range d.Lines() {
			fmt.Fprintln(fitted(a.stdout), report.Plain(line, 4000))
		}
	}
	return nil
}

// refuseResultFiles returns an error if a dry run is asked for the files of a CI system, which would report a pass.
func refuseResultFiles(s spec.Spec) error {
	if s.DryRun && (s.Given("junit") || s.Given("summary")) {
		return errors.New("--dry-run has no verdict for --junit or --summary. Leave them out")
	}
	return nil
}
