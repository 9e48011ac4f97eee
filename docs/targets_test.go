package docs

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/internal/sim/programs"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/targets"
)

func writeTargets(_ *testing.T, p *page) {
	p.intro("Targets, their flags and planted bugs", `This page lists the declarations of the [built-in targets](../simulator.md#built-in-targets) and the [shipped systems](../examples.md#shipped-systems).
'torture targets show NAME' prints them too.

* '--aim' and '--budget' accept the roles. '--nodes' changes the number of nodes in the role that is marked as variable.
* A brief restart does not count against the node budget, so all nodes may restart at once.
* A permitted anomaly is listed in the report, and leaves the run valid.
* '--bug NAME' plants a bug. 'torture selftest' verifies that each bug is found, by one of the listed anomalies.`)
	all := append(catalogue(), programs.Target())
	var names []string
	for _, t := range all {
		names = append(names, t.Name)
	}
	p.text("%s.", links("", names...))
	for _, t := range all {
		p.text("## %s\n\n%s\n\nSource: %s", t.Name, inline(t.Doc), t.Source)
		writeRoles(p, t)
		writeFlags(p, t)
		writeGuarantees(p, t)
		writeFaults(p, t)
		writeBugs(p, t)
	}
}

func writeRoles(p *page, t targets.Target) {
	var rows []row
	for _, r := range t.Nodes {
		count := fmt.Sprint(r.Count)
		if r.Grows && r.Min > 0 {
			count += fmt.Sprintf(" (variable, at least %d)", r.Min)
		} else if r.Grows {
			count += " (variable)"
		}
		rows = append(rows, row{code(r.Name), count, inline(r.Doc), code(r.Plays...), flagsOf(t, r.When)})
	}
	p.text("The default cluster has %d nodes.", t.With(t.Defaults()).Size())
	p.table(row{"Role", "Nodes", "Task", "Roles during a run", "Only with"}, rows)
}

func writeFlags(p *page, t targets.Target) {
	var rows []row
	for _, f := range t.Flags {
		values := f.Takes()
		if f.Type == "enum" || f.Type == "bool" {
			values = code(f.Values...)
		}
		rows = append(rows, row{code("--" + f.Name), values, code(cmp.Or(f.Default, "none")), inline(f.Doc)})
	}
	p.table(row{"Flag", "Values", "Default", "Meaning"}, rows)
}

func writeGuarantees(p *page, t targets.Target) {
	var workloads, promises, services, permits []row
	for _, w := range t.Workloads {
		workloads = append(workloads, row{code(w.Name), inline(w.Doc)})
	}
	for _, g := range t.Promises {
		promises = append(promises, row{inline(g.Guarantee), code(g.Workload), flagsOf(t, g.When), covered(g.Under, slices.DeleteFunc(t.Offered(), followsStop))})
	}
	for _, s := range t.Serves {
		services = append(services, row{inline(s.Doc), flagsOf(t, s.When)})
	}
	for _, a := range t.Permits {
		permits = append(permits, row{links("anomalies.md", a.Anomaly), inline(a.Doc), flagsOf(t, a.When), code(a.Under...)})
	}
	p.text("### Workloads and guarantees of %s", t.Name)
	p.tableOnce(t.Name, table{row{"Workload", "Description"}, workloads})
	p.table(row{"Guarantee", "Workloads", "Only with", "Under faults"}, merged(merged(promises, 1, ", "), 2, " or "))
	p.table(row{"Requests that are served while other nodes are out of service", "Only with"}, merged(services, 1, " or "))
	p.table(row{"Permitted anomaly", "Reason", "Only with", "Only after one of these faults"}, merged(permits, 2, " or "))
}

func writeFaults(p *page, t targets.Target) {
	p.text("### Faults of %s\n\n`--nemesis` accepts %s.", t.Name, code(t.Offered()...))
	if byName := without(t.Offered(), t.Faults); len(byName) > 0 {
		p.text("`--nemesis all` leaves out %s.", code(byName...))
	}
	if t.Writebacks != nil {
		p.text("Under `power`, the guarantees hold only with these values of `--writeback`: %s.", code(t.Writebacks...))
	}
	if t.BriefRestart > 0 {
		p.text("Brief restarts last up to %s.", t.BriefRestart)
	}
	var rows []row
	for _, a := range t.Admin {
		kind := nemesis.Maintenance
		if a.Leaves {
			kind = nemesis.Membership
		}
		rows = append(rows, row{code(a.F), code(kind), inline(a.Doc), code(strings.Fields(a.Undo)...)})
	}
	p.table(row{"Administrative operation", "Fault", "Effect", "Undone by"}, rows)
}

func writeBugs(p *page, t targets.Target) {
	if len(t.Bugs) == 0 {
		return
	}
	var rows []row
	for _, b := range t.Bugs {
		shownIn := code(b.Workload)
		if len(b.Flags) > 0 {
			shownIn += " with " + flagsOf(t, b.Flags)
		}
		rows = append(rows, row{code(b.Name), inline(b.Doc), shownIn, links("anomalies.md", b.Anomalies...)})
	}
	p.text("### Planted bugs of %s", t.Name)
	p.table(row{"Bug", "Defect", "Workload", "Found by"}, rows)
}

// flagsOf returns stored flags of t as a user writes them, or "" if there are none.
func flagsOf(t targets.Target, stored map[string]string) string {
	if len(stored) == 0 {
		return ""
	}
	var words []string
	flags := stored
	for _, name := range slices.Sorted(maps.Keys(flags)) {
		separator := " "
		if flags[name] == "true" || flags[name] == "false" {
			separator = "="
		}
		words = append(words, "--"+name+separator+flags[name])
	}
	return code(strings.Join(words, " "))
}

// covered names the faults under which a guarantee holds, or the exceptions if these are fewer.
func covered(under, offered []nemesis.Kind) string {
	switch exceptions := without(offered, under); {
	case len(exceptions) == 0:
		return "all"
	case len(exceptions) < len(under):
		return "all except " + code(exceptions...)
	}
	return cmp.Or(code(under...), "none")
}

func without(all, some []nemesis.Kind) []nemesis.Kind {
	return slices.DeleteFunc(slices.Clone(all), func(k nemesis.Kind) bool { return slices.Contains(some, k) })
}

// followsStop reports whether a guarantee covers faults of kind k whenever it covers stop.
func followsStop(k nemesis.Kind) bool { return k == nemesis.Upgrade }
