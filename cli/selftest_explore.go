package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/torture-harness/torture/cli/internal/terminal"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/run/explore"
	"github.com/torture-harness/torture/targets"
)

// checkExploring returns an error if selftest has flags for seeds together with those for exploring.
func checkExploring(cmd *cobra.Command, exploring bool, limit time.Duration) error {
	for _, name := range []string{"first", "within", "clients-only"} {
		if exploring && cmd.Flags().Changed(name) {
			return fmt.Errorf("--explore and --%s: an exploration has no seeds. Pass only one of the two flags", name)
		}
	}
	if !exploring && cmd.Flags().Changed("for") {
		return errors.New("--for limits an exploration. Add --explore, or limit the seeds with --within")
	}
	if limit <= 0 {
		return fmt.Errorf("--for %v: want more than 0", limit)
	}
	return nil
}

// selftestByExploring explores the planted bugs of some targets, each for at most limit.
func (a *app) selftestByExploring(ctx context.Context, chosen targets.Catalogue, limit time.Duration, workers int) error {
	next := func(t targets.Target, b targets.Bug) { terminal.Redraw(a.stderr, t.Name+" "+b.Name) }
	s := explore.Verify(ctx, chosen, limit, workers, next)
	terminal.Redraw(a.stderr, "")
	var text strings.Builder
	printExploredSelftest(&text, s, a.torture())
	if a.job.AddExploredSelftest(s, text.String()); a.json {
		printJSON(a.stdout, s)
	} else {
		fmt.Fprint(fitted(a.stdout), text.String())
	}
	for _, p := range s.Bugs {
		if p.Error != "" {
			return failed(fmt.Errorf("%s %s: %s", p.Target, p.Bug, p.Error))
		}
	}
	return errorOf(s.Verdict)
}

func printExploredSelftest(out io.Writer, s *explore.Selftest, program string) {
	w := tabwriter.NewWriter(out, 0, 4, 2, ' ', 0)
	fmt.Fprintln(w, "TARGET\tBUG\tFOUND\tEVENTS\tSTATES\tANOMALIES")
	var events []int
	beyond := 0
	for _, p := range s.Bugs {
		switch {
		case p.Found:
			events = append(events, p.Events)
			healed := map[bool]string{true: ", healed"}[p.Healed]
			fmt.Fprintf(w, "%s\t%s\tyes\t%d%s\t%d\t%s\n", p.Target, p.Bug, p.Events, healed, p.States, strings.Join(p.Kinds, " "))
		case p.Beyond != "":
			beyond++
			fmt.Fprintf(w, "%s\t%s\tbeyond\t\t\t%s\n", p.Target, p.Bug, p.Beyond)
		case !p.Tried:
			fmt.Fprintf(w, "%s\t%s\tinterrupted\t\t\t\n", p.Target, p.Bug)
		default:
			fmt.Fprintf(w, "%s\t%s\tno\t%d\t%d\t%s\n", p.Target, p.Bug, p.Events, p.States, p.Error+others(p.Kinds))
		}
	}
	w.Flush()
	for _, why := range s.Refused {
		fmt.Fprintln(out, why)
	}
	if i := slices.IndexFunc(s.Bugs, func(p explore.Power) bool { return p.Found }); i >= 0 {
		fmt.Fprintf(out, "to see the first bug: %s explore %s --bug %s\n", program, s.Bugs[i].Target, s.Bugs[i].Bug)
	}
	fmt.Fprintf(out, "%d of %s found", len(events), plural.Count(len(s.Bugs), "planted bug"))
	if slices.Sort(events); len(events) > 0 {
		fmt.Fprintf(out, ", with a median of %s", plural.Count(events[len(events)/2], "event"))
	}
	if beyond > 0 {
		fmt.Fprintf(out, "; %d not tried, as declared beyond a search", beyond)
	}
	fmt.Fprintln(out)
}

// others returns the anomalies that a search has found in place of a bug's own, or "".
func others(kinds []string) string {
	if len(kinds) == 0 {
		return ""
	}
	return "others: " + strings.Join(kinds, " ")
}
