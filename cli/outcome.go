package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/cli/internal/interimcheck"
	"github.com/torture-harness/torture/cli/internal/spec"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/histories/targetkind"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/targets/registers"
	"github.com/torture-harness/torture/node"
	"github.com/torture-harness/torture/report"
	"github.com/torture-harness/torture/targets"
)

// conductor returns the Conductor that executes and judges the runs of this command.
func (a *app) conductor() *conduct.Conductor {
	return &conduct.Conductor{
		Targets: a.catalogue(), Places: places(a.containers), Sabotage: a.sabotage,
		Store: a.store, Args: a.args, Program: a.torture(), Limits: a.limits, Logger: a.runLogger, Say: a.inform, Terse: a.console().brief(), Leaves: a.process.SetAdvice, Watch: a.console().watch,
		Exit: func() { a.process.Exit(exitFailed) }, Hang: a.hangLimit, Handler: a.handlerLimit, Trust: a.trust,
	}
}

// conduct executes the run tr and judges it. If same is not nil, the new history is
// compared with that one. There can be an outcome beside an error.
func (a *app) conduct(ctx context.Context, tr *run.Trial, same *conduct.Identity) (*conduct.Outcome, error) {
	c := a.conductor()
	defer a.accompany(c, tr)()
	o, err := c.Do(ctx, tr, same)
	a.removeData(ctx, tr, o)
	return o, commandError(err)
}

// accompany shows the progress of the run tr until stop is called, and checks a long run meanwhile. c must
// conduct the run.
func (a *app) accompany(c *conduct.Conductor, tr *run.Trial) (stop func()) {
	violation, done := interimcheck.Attach(c, tr, spec.Size(a.limits.Record))
	stopProgress := a.console().follow(c, tr, violation)
	return func() {
		stopProgress()
		done()
	}
}

// commandError turns the error of a Conductor into the error of a command. An
// interrupted run is unknown, and every other error is a failure.
func commandError(err error) error {
	if err == conduct.ErrNotJudged || err == conduct.ErrInterrupted {
		return verdictError(checker.Unknown)
	}
	return failed(err)
}

// printOutcomeOr prints the outcome o unless it is nil. It returns err, or else the error
// for the verdict of o.
func (a *app) printOutcomeOr(o *conduct.Outcome, err error) error {
	if o == nil {
		return err
	}
	failing := errors.As(err, new(failure)) // in this command, not when the run was recorded
	if failing && !a.json && !report.Worked(o.History) {
		return err // nothing else is known
	}
	said := a.printOutcome(o, failing)
	if err != nil {
		return err
	}
	return said
}

// printOutcome prints an outcome and returns the error for its verdict, or nil if it is
// valid. reported means that the error of the run is on stderr already.
func (a *app) printOutcome(o *conduct.Outcome, reported bool) error {
	o = withProgram(o, a.torture())
	if a.json {
		printJSON(a.stdout, o)
		return errorOf(o.Verdict)
	}
	in := o.Input()
	if reported {
		in.Error = ""
	}
	if !a.console().brief() {
		for _, line := range o.Transcript {
			fmt.Fprintln(fitted(a.stdout), report.Plain(line, 2000))
		}
	}
	if err := a.printReport(in); err != nil {
		return failed(err)
	}
	a.result.Next = a.next().AfterOutcome(o)
	if o.Repeats != nil && o.State != store.Failed { // else that is the error
		a.note("replay", "note: ", o.Repeats.Note())
	}
	for _, caveat := range a.caveats(o) {
		a.note("caveat", "note: ", caveat)
	}
	return errorOf(o.Verdict)
}

// caveats returns what limits the verdict of o, beyond what its report says.
func (a *app) caveats(o *conduct.Outcome) (all []string) {
	m := o.Manifest
	if cut := o.Cut(); cut != "" && o.Verdict == checker.Invalid { // else it is the reason
		all = append(all, cut)
	}
	if e := m.Explored; e != nil && len(e.Forbidden) > 0 {
		all = append(all, "the exploration has forbidden "+join(e.Forbidden)+", even where the target permits it")
	}
	if kinds := uncoveredFaults(m, a.catalogue()); len(kinds) > 0 {
		all = append(all, fmt.Sprintf("the guarantees of %s do not cover %s, but were checked all the same: see %s targets show %[1]s", m.Target, join(kinds), a.torture()))
	}
	if o.Verdict == checker.Invalid && replacesGuarantee(m, a.catalogue()) {
		all = append(all, fmt.Sprintf("the run was held to --model %s. For the guarantees of %s itself, see %s targets show %[2]s", m.Model, m.Target, a.torture()))
	}
	return all
}

// printReport prints the result of a run or a file in detail, or else makes it the command's short result.
func (a *app) printReport(in report.Input) error {
	if a.console().brief() {
		a.result = report.Brief(in)
		return nil
	}
	if screen := a.console().screen(); screen != nil {
		in.Colour = true
		return report.Text(screen, in)
	}
	return report.Text(a.stdout, in)
}

// replacesGuarantee reports whether a run holds the registers of a named target to another model
// than the target's own. Correct nodes may violate such a model.
func replacesGuarantee(m store.Manifest, all targets.Catalogue) bool {
	t, err := all.Named(m.Target)
	i := slices.Index(t.WorkloadNames(), m.Workload)
	if err != nil || i < 0 || !targetkind.Of(m).Promises || m.Model == "" {
		return false
	}
	w, p := t.Workloads[i], targets.Params{Options: node.Options{Flags: m.Flags}}
	return registers.Offered(w.Models) && w.Model != nil && w.Model(p) != m.Model
}

// withProgram returns a copy of o whose commands begin with program instead of the word
// torture, so that the user can paste them. In a run's directory they begin with torture,
// since another user may read them there.
func withProgram(o *conduct.Outcome, program string) *conduct.Outcome {
	if o == nil {
		return nil
	}
	command := func(s string) string {
		if rest, ok := strings.CutPrefix(s, "torture "); ok {
			return program + " " + rest
		}
		return s
	}
	shown := *o
	shown.Repeat, shown.Advice = command(o.Repeat), nil
	for _, s := range o.Advice {
		shown.Advice = append(shown.Advice, command(s))
	}
	return &shown
}

func printJSON(w io.Writer, v any) { fmt.Fprintln(w, string(histories.Encode(v))) }
