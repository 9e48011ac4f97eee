package cli

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/torture-harness/torture/cli/internal/spec"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/internal/histories/targetkind"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/report"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets"
)

func newTargetsCommand(a *app) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "targets",
		Short: "List the built-in systems; to describe one, use targets show NAME",
		Long: `Targets lists the algorithms and real systems that torture can run. The list of --json has no real
systems. For recorded runs, use torture list.`,
		Example: examples(a.sample(), "targets", "targets show TARGET  # its guarantees, workloads, faults, flags and planted bugs"),
		Args:    cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			if a.json {
				var list []targetView
				for _, t := range a.targets {
					list = append(list, viewTarget(t))
				}
				printJSON(a.stdout, list)
				return nil
			}
			w := newTable(fitted(a.stdout))
			for _, t := range a.targets {
				fmt.Fprintf(w, "%s\t%s\n", t.Name, t.Doc)
			}
			if len(a.systems) > 0 {
				fmt.Fprintln(w, "\nreal systems, in containers only:")
			}
			for _, t := range a.systems {
				fmt.Fprintf(w, "%s\t%s\n", t.Name, t.Doc)
			}
			return w.Flush()
		},
	}
	show := &cobra.Command{
		Use:     "show NAME",
		Short:   "Show a target's roles, workloads, guarantees, flags and planted bugs",
		Example: examples(a.sample(), "targets show TARGET", "targets show TARGET --json"),
		Args:    oneArgument("NAME"),
		RunE: func(_ *cobra.Command, args []string) error {
			t, err := a.catalogue().Named(args[0])
			if err != nil {
				return err
			}
			if a.json {
				printJSON(a.stdout, viewTarget(t))
				return nil
			}
			a.console().showTarget(fitted(a.stdout), t)
			return nil
		},
		ValidArgsFunction: cobra.FixedCompletions(a.catalogue().Names(), cobra.ShellCompDirectiveNoFileComp),
	}
	cmd.AddCommand(show)
	return cmd
}

// targetView is a target as JSON. It leaves out the target's functions.
type targetView struct {
	Name   string     `json:"name"`
	Doc    string     `json:"doc"`
	Source string     `json:"source"`
	Nodes  int        `json:"nodes"` // default of --nodes
	Roles  []roleView `json:"roles"`
	Faults []string   `json:"faults"`
	// ByName are further kinds of faults, which --nemesis all leaves out.
	ByName []string `json:"by-name,omitempty"`
	// Writebacks are the models of the disks for which the promises hold; nil: all.
	Writebacks []string `json:"writebacks,omitempty"`
	// BriefRestart is the longest restart that does not count against the budget, ns.
	BriefRestart time.Duration   `json:"brief-restart,omitempty"`
	Admin        []nemesis.Admin `json:"admin,omitempty"`
	Flags        []targets.Flag  `json:"flags,omitempty"`
	// Configurations lists the default flags, and each set that differs from them in one
	// flag, such as "--reads=index".
	Configurations []string          `json:"configurations"`
	Workloads      []workloadView    `json:"workloads"`
	Promises       []targets.Promise `json:"promises"`
	Permits        []targets.Permit  `json:"permits,omitempty"`
	Serves         []targets.Service `json:"serves,omitempty"`
	Bugs           []targets.Bug     `json:"bugs"`
	Uses           []useView         `json:"uses,omitempty"`
	Exploration    explorationView   `json:"exploration"`
	Measures       []measureView     `json:"measures,omitempty"`
}

// useView is a reason for or against the use of a target, as JSON. Finding is the latest
// measurement that confirms or refutes the reason, or nil.
type useView struct {
	targets.Use
	Finding *targets.Finding `json:"finding,omitempty"`
}

type measureView struct {
	Name    string `json:"name"`
	Claim   string `json:"claim"`
	Against string `json:"against"`
}

type roleView struct {
	Name  string            `json:"name"`
	Doc   string            `json:"doc"`
	Count int               `json:"count"`
	Grows bool              `json:"grows,omitempty"`
	Min   int               `json:"min,omitempty"`
	Plays []string          `json:"plays,omitempty"`
	When  map[string]string `json:"when,omitempty"`
}

type workloadView struct {
	Name   string         `json:"name"`
	Doc    string         `json:"doc"`
	MinOps targets.MinOps `json:"min-ops"`
}

func viewTarget(t targets.Target) targetView {
	v := targetView{
		Name: t.Name, Doc: t.Doc, Source: t.Source, Nodes: t.With(t.Defaults()).Size(), Flags: t.Flags,
		Promises: append([]targets.Promise{}, t.Promises...), Permits: t.Permits, Serves: t.Serves, Bugs: append([]targets.Bug{}, t.Bugs...),
		Faults: append([]string{}, texts(t.Faults)...), BriefRestart: t.BriefRestart, Admin: t.Admin, Configurations: t.Configurations(),
	}
	v.Exploration, v.ByName, v.Writebacks = viewExploration(t), texts(byName(t)), texts(t.Writebacks)
	for _, u := range t.Uses {
		v.Uses = append(v.Uses, useView{u, t.Found(u.Measure)})
	}
	for _, m := range t.Measures {
		v.Measures = append(v.Measures, measureView{m.Name, m.Claim, m.Against})
	}
	for _, r := range t.Nodes {
		v.Roles = append(v.Roles, roleView{r.Name, r.Doc, r.Count, r.Grows, r.Min, r.Plays, r.When})
	}
	for _, w := range t.Workloads {
		v.Workloads = append(v.Workloads, workloadView{w.Name, w.Doc, w.MinOps.OrDefault()})
	}
	return v
}

func (con console) showTarget(out io.Writer, t targets.Target) {
	fmt.Fprintf(out, "%s: %s\nafter %s; %d nodes\n", t.Name, t.Doc, t.Source, t.With(t.Defaults()).Size())
	var rows [][2]string
	section := func(title string) { // prints the rows, and begins anew
		if len(rows) == 0 {
			return
		}
		fmt.Fprintf(out, "\n%s\n", title)
		printDescriptions(out, rows)
		rows = nil
	}
	for _, u := range t.Uses {
		shown := "not measured"
		if f := t.Found(u.Measure); f != nil {
			shown = report.Conclusion(f)
		} else if u.Measure != "" {
			shown = fmt.Sprintf("not measured yet: see %s bench %s %s", con.program, t.Name, u.Measure)
		}
		rows = append(rows, [2]string{u.When, shown})
	}
	section("WHEN TO USE IT")
	for _, r := range t.Nodes {
		about := fmt.Sprintf("%s: %s", plural.Count(r.Count, "node"), r.Doc)
		if r.Grows {
			about += "; with --nodes, all nodes without another role"
		}
		if r.Min > 0 {
			about += fmt.Sprintf(", at least %d", r.Min)
		}
		if len(r.Plays) > 0 {
			about += "; plays " + join(r.Plays)
		}
		about += spec.When(r.When)
		rows = append(rows, [2]string{r.Name, about})
	}
	section("ROLES (--aim)")
	for _, w := range t.Workloads {
		rows = append(rows, [2]string{w.Name, fmt.Sprintf("%s; vacuous below %d operations, in containers %d", w.Doc, w.MinOps.OrDefault().Sim, w.MinOps.OrDefault().Containers)})
	}
	section("WORKLOADS (--workload)")
	fmt.Fprintln(out, "  So many operations must succeed in the whole run, and while each kind of fault is in force.")
	for _, p := range t.Promises {
		rows = append(rows, [2]string{p.Workload, fmt.Sprintf("%s; %s", p.Guarantee, strings.TrimSpace(spec.When(p.When)+" "+under(p.Under, t.Offered())))})
	}
	section("PROMISES")
	if slices.ContainsFunc(t.Offered(), faultkind.NeedsFiles) {
		models := t.Writebacks
		if models == nil {
			models = system.Writebacks
		}
		fmt.Fprintf(out, "  Promises under power hold with --writeback %s. Those under disk hold for all its shapes.\n", join(models))
	}
	for _, s := range t.Serves {
		rows = append(rows, [2]string{s.Doc, strings.TrimSpace(spec.When(s.When))})
	}
	section("SERVED WHILE OTHER NODES ARE OUT OF SERVICE")
	for _, p := range t.Permits {
		doc := p.Doc
		if only := strings.TrimLeft(spec.When(p.When)+after(p.Under), " ,"); only != "" {
			doc += " Only " + only + "."
		}
		rows = append(rows, [2]string{p.Anomaly, doc})
	}
	section("PERMITS")
	for _, b := range t.Bugs {
		rows = append(rows, [2]string{b.Name, fmt.Sprintf("%s Found by %s.", b.Doc, strings.Join(b.Anomalies, ", "))})
	}
	section("BUGS (--bug)")
	con.showExploration(out, t)
	for _, f := range t.Findings {
		rows = append(rows, [2]string{t.Name + "/" + f.Name, f.Doc})
	}
	section("FINDINGS (" + con.program + " reproduce)")
	for _, f := range t.Flags {
		drawn := ""
		if f.Drawn {
			drawn = "; hunts pick " + join(f.Values)
		}
		rows = append(rows, [2]string{"--" + f.Name, fmt.Sprintf("%s: %s (default %s%s)", f.Doc, f.Takes(), cmp.Or(f.Default, "none"), drawn)})
	}
	section("FLAGS")
	for _, m := range t.Measures {
		claim := m.Claim
		if f := t.Found(m.Name); f != nil && !f.Holds {
			claim = "Refuted claim: " + claim
		}
		rows = append(rows, [2]string{m.Name, claim})
	}
	section("MEASURES (" + con.program + " bench " + t.Name + ")")
	if len(t.Faults) > 0 {
		fmt.Fprintf(out, "\nFAULTS (--nemesis)\n  %s\n", join(t.Faults))
	}
	if kinds := byName(t); len(kinds) > 0 {
		fmt.Fprintf(out, "  Only by name, and not in all: %s\n", join(kinds))
	}
	if t.BriefRestart > 0 {
		fmt.Fprintf(out, "  Restarts of up to %s do not count against --budget: they may strike all nodes at once.\n", t.BriefRestart)
	}
	for _, a := range t.Admin {
		kind, until := nemesis.Maintenance, ""
		if a.Leaves {
			kind = nemesis.Membership
		}
		if a.Undo != "" {
			until = ", until " + a.Undo
		}
		rows = append(rows, [2]string{a.F, fmt.Sprintf("%s%s (--nemesis %s)", a.Doc, until, kind)})
	}
	section("ADMINISTRATION")
}

// byName returns the kinds of faults that t is offered, and that --nemesis all leaves out.
func byName(t targets.Target) []nemesis.Kind {
	return slices.DeleteFunc(t.Offered(), func(k nemesis.Kind) bool { return slices.Contains(t.Faults, k) })
}

// under returns the faults that a guarantee covers, as "under kill, pause". If fewer
// faults are excluded than covered, it names those: "under all faults except clock". It omits
// a kind that is promised with another one, as upgrade is with stop.
func under(promised, offered []nemesis.Kind) string {
	excepted := slices.DeleteFunc(slices.Clone(offered), func(k nemesis.Kind) bool {
		return slices.Contains(promised, k) || faultkind.Of(k).PromisedWith != ""
	})
	switch {
	case len(excepted) == 0:
		return "under all faults"
	case len(promised) == 0:
		return "without faults"
	case len(excepted) < len(promised):
		return "under all faults except " + join(excepted)
	}
	return "under " + join(promised)
}

// after returns ", after a fault of kill, pause" for an anomaly that a target may show only
// after one of these faults. It returns "" if faults is empty.
func after(faults []nemesis.Kind) string {
	if len(faults) == 0 {
		return ""
	}
	return ", after a fault of " + join(faults)
}

// texts returns list as strings.
func texts[S ~string](list []S) (all []string) {
	for _, s := range list {
		all = append(all, string(s))
	}
	return all
}

func join[S ~string](list []S) string { return strings.Join(texts(list), ", ") }

// uncoveredFaults returns the kinds of faults in a run under which its target guarantees
// nothing.
func uncoveredFaults(m store.Manifest, all targets.Catalogue) (kinds []string) {
	t, err := all.Named(m.Target)
	t.Faults = t.Offered()
	for _, k := range m.Nemesis {
		withKind := run.Place{Kinds: []nemesis.Kind{nemesis.Kind(k)}}
		if err == nil && targetkind.Of(m).Promises && len(withKind.Promised(t, m)) == 0 {
			kinds = append(kinds, k)
		}
	}
	return kinds
}
