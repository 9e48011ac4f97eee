package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/torture-harness/torture/cli/internal/campaign"
	"github.com/torture-harness/torture/cli/internal/site"
	"github.com/torture-harness/torture/cli/internal/spec"
	"github.com/torture-harness/torture/cli/internal/terminal"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/layout"
	"github.com/torture-harness/torture/internal/base/shell"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/histories/worldkind"
	"github.com/torture-harness/torture/internal/hunt/hunts"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/report"
	"github.com/torture-harness/torture/targets"
)

func newHuntCommand(a *app) *cobra.Command {
	cmd := a.perTarget(a.catalogue(), &cobra.Command{
		Use:   "hunt TARGET",
		Short: "Run many seeds, simulated or in containers, until one breaks a guarantee",
		Long: waysIn + `Hunt performs one run for each seed, several in parallel. The seed picks the settings that you do
not pass, such as workload, load and faults. Hunt stops at the first invalid run, saves and shrinks
it, and prints the command that repeats it. --client also works with --image or --at. To test a
built-in system, name it as TARGET; torture hunt TARGET --help lists its flags.` + exitStatus + seeAlso("merge", "faults", "timing", "own-system", "kubernetes"),
		Example: examples(a.sample(),
			"hunt TARGET --bug BUG  # find a planted bug",
			"hunt TARGET --seeds 1000000 --for 10m --keep-going --junit junit.xml",
			`hunt --compose compose.yaml --client "python3 client.py" --for 8h`,
			"run TARGET --world sim --swarm --seed 17  # repeat seed 17 of a hunt"),
	}, newHuntTarget)
	acceptSettings(a, cmd, spec.Form{Command: spec.Hunt, Target: spec.OwnSystem(), Own: true}, huntTarget)
	return cmd
}

func newHuntTarget(a *app, t targets.Target) *cobra.Command {
	lines := []string{"hunt TARGET --seeds 2000", "hunt TARGET --bug BUG", "hunt TARGET --for 10m --seeds 1000000 --keep-going"}
	if t.System != nil {
		lines = []string{"hunt TARGET --seeds 20", "hunt TARGET --for 8h --keep-going --known known.txt"}
	}
	if t.Programs {
		lines = []string{"hunt --bin ./node --workload broadcast", "hunt --bin ./node --workload kafka --nemesis loss,duplicate,reorder --for 10m"}
	}
	cmd := &cobra.Command{
		Use:     t.Name,
		Short:   t.Doc,
		Long:    targetHelp("hunt", t, "faults", "timing"),
		Example: examples(t, lines...),
		Args:    cobra.NoArgs,
	}
	acceptSettings(a, cmd, spec.Form{Command: spec.Hunt, Target: t}, huntTarget)
	return cmd
}

// workersUsage describes --workers of the commands that only simulate.
const workersUsage = "number of runs in parallel, each in a process of its own; one for each core, within the CPU quota"

// huntTarget hunts in t, and prints the result.
func huntTarget(ctx context.Context, a *app, t targets.Target, s spec.Spec) (err error) {
	a.trust = conduct.OwnRun // a hunt shrinks only what it has found, also where nothing can be remembered
	env, err := a.planner().HuntEnv(t, s, a.console().warnLines)
	if err != nil {
		return err
	}
	view := newHuntView(a, t, s)
	c, err := view.plan(ctx, env)
	if err != nil {
		return err
	}
	a.planner().WarnOfHuntShortage(c, env.Warn)
	if s.Given("on") {
		err = huntInPods(ctx, a, c)
	} else {
		err = huntHere(ctx, a, c, view)
	}
	s.Search.Seeds = c.Spec.Search.Seeds
	a.suggest(a.next().AfterHunt(s, err == nil))
	return err
}

// huntHere drives a hunt on this machine, and prints the result.
func huntHere(ctx context.Context, a *app, c *campaign.Campaign, view huntView) error {
	if err := hunts.CheckWritable(a.store); err != nil {
		return failed(err)
	}
	folder, err := c.Begin()
	if err != nil {
		return failed(err)
	}
	ctx, stop := a.process.NotifyContext(ctx)
	defer stop()
	defer a.process.SetAdvice("")
	if c.Note != "" {
		a.inform(c.Note)
	}
	tally, err := c.Run(ctx, view.announce(c))
	terminal.Redraw(a.stderr, "")
	if err != nil {
		return failed(err)
	}
	result, unsaved := c.End(tally)
	if c.Examine(ctx, tally) {
		result, unsaved = c.End(tally)
	}
	if a.console().detailed() {
		a.console().printHuntVerdict(result)
		a.console().printSums(result)
	}
	if view.shrink(ctx, tally) {
		_, unsaved = c.End(tally)
	}
	page := ""
	if c.Spec.Search.Shard.Of == 0 { // merge writes the page of shards
		page = a.console().writeHuntPage(folder, result, a.limits)
	}
	err = a.printHunt(result, true)
	a.offerHuntPage(page, result)
	return errors.Join(failed(unsaved), err)
}

// offerHuntPage adds the page of a hunt, and the command that prints its detail, to the short result. page is "" if there
// is none. The result of a single find keeps the report of its run.
func (a *app) offerHuntPage(page string, r hunts.Result) {
	if a.console().brief() && page != "" && (a.result.Page == "" || r.ListsFinds()) {
		a.result.Page = report.Plain(page, 4000)
		a.result.Add(layout.Verbatim, "detail", a.next().CommandLine("merge", filepath.Dir(page), "--verbose"))
	}
}

// printShrinking ends the story of a hunt in containers. It prints the examination of the run that the story has told, or
// the command that shrinks that run.
func (con console) printShrinking(r hunts.Result) {
	told := cmp.Or(r.Shrunk, r.Run).Run
	if g, examined := r.Examined(); examined {
		e := g.Examination
		fmt.Fprintln(fitted(con.stdout), "replays "+report.Plain(e.String(), 2000))
		if e.ShrunkRun() != "" {
			fmt.Fprintf(con.stdout, "whole run: %s\n", report.Plain(g.Run, 4000))
		}
		if e.Minimal {
			return
		}
	}
	if realsystem.CheckRepeatable(told) == nil { // a shared copy cannot be replayed
		fmt.Fprintf(con.stdout, "shrink  %s shrink %s\n", con.program, shell.Path(told))
	}
}

// writeHuntPage writes the page of a hunt to the folder of its records, and returns its path, or "" after an error.
// The hunt's verdict stands without the page.
func (con console) writeHuntPage(folder string, r hunts.Result, limits store.Limits) string {
	file := filepath.Join(folder, site.HuntPageName)
	if err := site.WriteHunt(file, r, limits); err != nil {
		printError(con.stderr, "torture: the page of the hunt is not written: ", err)
		return ""
	}
	if len(r.Groups) > 0 && !con.brief() {
		con.warn("report of the hunt: %s", file)
	}
	return file
}

// printHunt prints the result of a hunt or a merge. If summed is set, the terminal has its first
// part already. The result gets the commands of this program.
func (a *app) printHunt(r hunts.Result, summed bool) error {
	last := cmp.Or(r.Shrunk, r.Run)
	r.Run, r.Shrunk = withProgram(r.Run, a.torture()), withProgram(r.Shrunk, a.torture())
	a.job.AddHunt(r)
	con := a.console()
	switch {
	case a.json:
		printJSON(a.stdout, r)
		return huntError(r.Tally)
	case con.brief() && r.ListsFinds():
		fmt.Fprint(fitted(a.stdout), r.GroupsText(), "\n\n")
	case con.detailed() && !summed:
		con.printSums(r)
	}
	if last != nil {
		said := a.printOutcome(last, true)
		if said != nil && !errors.As(said, new(verdictError)) {
			printError(a.stderr, "torture: ", said)
		}
		if con.detailed() && worldkind.Named(last.Manifest.World).Spawns {
			con.printShrinking(r)
		}
	}
	if con.brief() {
		a.result = r.Brief(a.result)
	} else {
		_, next := r.Conclusion()
		a.suggest(next)
	}
	return huntError(r.Tally)
}

// printHuntVerdict prints the verdict of a hunt, unless an error of torture takes its place.
func (con console) printHuntVerdict(r hunts.Result) {
	if r.Failed == 0 {
		sentence, _ := r.Conclusion()
		fmt.Fprintf(fitted(con.stdout), "%s  hunt: %s\n", capitals(r.Verdict), sentence)
	}
}

// printSums prints the counts and the groups of a hunt.
func (con console) printSums(r hunts.Result) {
	terminal.Redraw(con.stderr, "")
	fmt.Fprintln(fitted(con.stdout), r)
	if r.Vacuous > 0 {
		fmt.Fprintln(fitted(con.stdout), "a vacuous run did too little for a verdict. For advice, repeat it with the command that is listed above for its seed")
	}
}
