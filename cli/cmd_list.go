package cli

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/torture-harness/torture/cli/internal/help"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/report"
)

// selection holds the flags that select and sort runs of a store. Empty fields select
// all runs.
type selection struct {
	target, verdict, since, sort string
}

const (
	verdictWords = "valid, invalid, unknown, vacuous, interrupted, failed, killed, unchecked, broken"
	sortWords    = "time, size, target, verdict"
)

// selectionFlags are the flags of add, as help.Group takes them.
const selectionFlags = "target verdict=VERDICTS since=WHEN"

func (s *selection) add(cmd *cobra.Command, targets []string) {
	fs := cmd.Flags()
	fs.StringVar(&s.target, "target", "", "only runs of this target")
	fs.StringVar(&s.verdict, "verdict", "", "only runs with one of these verdicts, comma-separated: "+verdictWords)
	fs.StringVar(&s.since, "since", "", "only runs started since a day (2006-01-02), a time (2006-01-02T15:04), or within a duration (90m, 24h)")
	complete(cmd, "target", targets...)
	completeList(cmd, "verdict", strings.Split(verdictWords, ", ")...)
}

// verdictText returns the verdict of a run, and how the run ended unless it was
// complete: "unknown (interrupted)".
func verdictText(r store.Summary) string {
	switch {
	case r.Error != "":
		return "broken"
	case r.Verdict == "":
		return "not checked"
	case r.State != store.Complete:
		return r.Verdict + " (" + string(r.State) + ")"
	}
	return r.Verdict
}

// choose returns the selected runs, sorted by s.sort. A duration in s.since counts back
// from now.
func (s *selection) choose(runs []store.Summary, now time.Time) ([]store.Summary, error) {
	var since time.Time
	if s.since != "" {
		var err error
		if since, err = parseSince(s.since, now); err != nil {
			return nil, err
		}
	}
	var wanted []string
	if s.verdict != "" {
		wanted = strings.Split(s.verdict, ",")
		for _, w := range wanted {
			if !slices.Contains(strings.Split(verdictWords, ", "), w) {
				return nil, fmt.Errorf("--verdict %s: want some of %s", s.verdict, verdictWords)
			}
		}
	}
	chosen := []store.Summary{}
	for _, r := range runs {
		words := []string{r.Verdict, string(r.State)}
		switch {
		case r.Error != "":
			words = []string{"broken"}
		case r.Verdict == "":
			words = []string{"unchecked"}
		}
		switch {
		case s.target != "" && r.Manifest.Target != s.target:
		case r.Manifest.Started.Before(since):
		case wanted != nil && !slices.ContainsFunc(words, func(w string) bool { return slices.Contains(wanted, w) }):
		default:
			chosen = append(chosen, r)
		}
	}
	var by func(a, b store.Summary) int
	switch s.sort {
	case "", "time":
		by = func(a, b store.Summary) int { return a.Manifest.Started.Compare(b.Manifest.Started) }
	case "size":
		by = func(a, b store.Summary) int { return cmp.Compare(a.Size, b.Size) }
	case "target":
		by = func(a, b store.Summary) int { return cmp.Compare(a.Manifest.Target, b.Manifest.Target) }
	case "verdict":
		by = func(a, b store.Summary) int { return cmp.Compare(verdictText(a), verdictText(b)) }
	default:
		return nil, fmt.Errorf("--sort %s: want one of %s", s.sort, sortWords)
	}
	slices.SortStableFunc(chosen, by)
	return chosen, nil
}

func parseSince(s string, now time.Time) (time.Time, error) {
	if d, err := time.ParseDuration(s); err == nil && d >= 0 {
		return now.Add(-d), nil
	}
	for _, layout := range []string{time.RFC3339, "2006-01-02T15:04:05", "2006-01-02T15:04", "2006-01-02"} {
		if t, err := time.ParseInLocation(layout, s, now.Location()); err == nil {
			return t, nil
		}
	}
	return time.Time{}, fmt.Errorf("--since %s: want a day (2006-01-02), a time (2006-01-02T15:04) or a duration (90m, 24h)", s)
}

// runs returns all runs in the store, and those that s selects. A store that does not
// exist yet has none.
func (a *app) runs(s selection) (all, chosen []store.Summary, err error) {
	all, err = a.limits.List(a.store)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, nil, err
	}
	chosen, err = s.choose(all, time.Now())
	return all, chosen, err
}

func newListCommand(a *app) *cobra.Command {
	var s selection
	cmd := &cobra.Command{
		Use:   "list",
		Short: "List your recorded runs, with their verdicts",
		Long: `List prints the runs in the folder of --store. A run that broke a guarantee has the verdict invalid.
The verdict failed means that torture itself failed. For the algorithms and systems that can be run,
use torture targets.` + seeAlso("run-files", "prune"),
		Example: examples(a.sample(),
			"list",
			"list --target TARGET --verdict invalid --since 24h  # the failing runs of a day",
			"list --sort size"),
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			all, runs, err := a.runs(s)
			if err != nil {
				return err
			}
			if a.json {
				printJSON(a.stdout, runs)
				return nil
			}
			switch {
			case len(all) == 0:
				there := ""
				if cmd.Flags().Changed("store") {
					there = " --store " + conduct.Quoted(a.store)
				}
				fmt.Fprintf(fitted(a.stdout), "no runs in %s yet: %s run %s%s makes one\n", a.store, a.torture(), a.catalogue()[0].Name, there)
				return nil
			case len(runs) == 0:
				fmt.Fprintf(fitted(a.stdout), "none of the %s in %s matches these flags\n", plural.Count(len(all), "run"), a.store)
				return nil
			}
			return printRuns(a.stdout, runs, s.sort)
		},
	}
	s.add(cmd, a.catalogue().Names())
	a.addRecordFlag(cmd)
	cmd.Flags().StringVar(&s.sort, "sort", "time", "order: "+sortWords)
	complete(cmd, "sort", strings.Split(sortWords, ", ")...)
	help.Group(cmd, "Flags", selectionFlags+" sort=KEY")
	return cmd
}

// printRuns prints the table of list, whose runs are in the order of the value of --sort.
func printRuns(out io.Writer, runs []store.Summary, order string) error {
	rows := [][]string{{"RUN", "VERDICT", "TARGET", "WORLD", "SEED", "BUG", "STARTED", "SIZE"}}
	var size int64
	for _, r := range runs {
		if m := r.Manifest; r.Error == "" {
			size += r.Size
			rows = append(rows, []string{
				tableField(r.Name), tableField(verdictText(r)), tableField(m.Target) + "/" + tableField(m.Workload), tableField(m.World),
				fmt.Sprint(m.Seed), tableField(m.Bug), m.Started.Local().Format(time.DateTime), plural.Bytes(r.Size),
			})
		}
	}
	if columns := columnsOf(out); columns > 0 {
		dropColumns(rows, columns, strings.ToUpper(order))
	}
	w := newTable(fitted(out))
	printNext := func() {
		fmt.Fprintln(w, strings.Join(rows[0], "\t"))
		rows = rows[1:]
	}
	printNext()
	for _, r := range runs {
		if r.Error != "" {
			fmt.Fprintf(w, "%s\tbroken: %s\n", tableField(r.Name), report.Plain(r.Error, 500))
		} else {
			printNext()
		}
	}
	if err := w.Flush(); err != nil {
		return err
	}
	fmt.Fprintf(out, "%s, %s\n", plural.Count(len(runs), "run"), plural.Bytes(size))
	return nil
}

// dropColumns removes columns from the table of list until it fits into width, but not the column keep.
// The first to go are those that a run's name repeats.
func dropColumns(rows [][]string, width int, keep string) {
	for _, name := range []string{"STARTED", "WORLD", "SEED", "SIZE", "TARGET", "BUG"} {
		if name == keep || tableWidth(rows) <= width {
			continue
		}
		column := slices.Index(rows[0], name)
		for i, row := range rows {
			rows[i] = slices.Delete(row, column, column+1)
		}
	}
}

// tableField returns text from a run's files in a form that is safe in a table.
func tableField(s string) string { return report.Plain(s, 200) }
