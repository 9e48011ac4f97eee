package cli

import (
	"cmp"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/torture-harness/torture/cli/internal/findings"
	"github.com/torture-harness/torture/cli/internal/spec"
	"github.com/torture-harness/torture/internal/base/plural"
)

func newFindingsCommand(a *app) *cobra.Command {
	return &cobra.Command{
		Use:   "findings",
		Short: "List the published defects of real systems that reproduce can show",
		Long: `Findings lists published defects of real systems, each with its source, its faults and how often it
appears. torture reproduce NAME runs one.`,
		Example: examples(a.sample(), "findings", "findings --json"),
		Args:    cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			all, _ := findings.Of(a.systems)
			switch {
			case a.json:
				printJSON(a.stdout, all)
				return nil
			case len(all) == 0:
				fmt.Fprintln(a.stdout, "no target of this program has findings")
				return nil
			}
			out := fitted(a.stdout)
			for _, f := range all {
				fmt.Fprintf(out, "%s: %s\n", f.ID, f.Doc)
				workload := f.Workload
				if f.Model != "" {
					workload += ", judged as " + f.Model
				}
				for _, row := range [][2]string{
					{"system", f.System + " " + f.Version + spec.When(f.Flags)},
					{"source", f.Source},
					{"workload", workload},
					{"faults", cmp.Or(join(f.Under), "none")},
					{"anomaly", join(f.Anomalies)},
					{"frequency", fmt.Sprintf("%d of %s", f.Seen, plural.Count(f.Runs, "run"))},
					{"control", "valid" + spec.When(f.Control)},
				} {
					fmt.Fprintf(out, "  %-10s %s\n", row[0], row[1])
				}
				fmt.Fprintln(out)
			}
			fmt.Fprintf(out, "%s reproduce NAME runs a finding and its control.\n", a.torture())
			return nil
		},
	}
}
