package docs

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/sim/programs"
)

func writeCheckers(_ *testing.T, p *page) {
	p.intro("Checkers and their options", `This page lists the checkers. 'torture check FILE --checker NAME' selects one. Pass an option as
'--option NAME=VALUE'. In the operations, an arrow precedes the result. Anomalies are listed with the most severe first.
[Checkers](../checkers.md) explains how a history is judged.`)
	known := append(catalogue(), programs.Target()).Checkers()
	slices.SortFunc(known, func(a, b checker.Declaration) int { return strings.Compare(a.Name, b.Name) })
	var names []string
	for _, d := range known {
		names = append(names, d.Name)
	}
	p.text("%s.", links("", names...))
	for _, d := range known {
		property, operations, _ := strings.Cut(d.Doc, ": ")
		p.text("## %s\n\n%s", d.Name, sentence(property))
		if operations != "" {
			p.text("Operations: %s.", inline(operations))
		}
		if !slices.Contains(known.Names(), d.Name) {
			p.text("Only a run has this checker, so `--checker` cannot select it.")
		} else if d.Example != "" {
			p.listing("sh", "torture check FILE --checker "+d.Name+" "+d.Example)
		}
		var options []row
		for _, name := range slices.Sorted(maps.Keys(d.Options)) {
			options = append(options, row{code(name), inline(d.Options[name])})
		}
		p.tableOnce(d.Name, table{row{"Option", "Meaning"}, options})
		if len(d.Kinds) > 0 {
			p.text("Anomalies: %s.", links("anomalies.md", d.Kinds...))
		}
	}
	p.text("## Further checkers of runs\n\nThe result of a run may name these checkers too. `--checker` cannot select them.")
	p.text("### judge\n\nThis checker is [your program](../clients.md#your-own-workload), which `--judge` names.")
	p.text("### read-back\n\nThis checker makes a run vacuous unless a final read has succeeded for every written key.")
	p.text("### service\n\nThis checker requires that the system as a whole [serves requests again](../recovery.md) after the faults. " +
		"It repeats that share of the verdict of [recovery](#recovery), which reports the anomalies.")
}

func writeAnomalies(_ *testing.T, p *page) {
	p.intro("Anomalies", `This page lists every anomaly in alphabetical order, with the rule that it breaks. A rule describes the correct
behavior. The list below a rule names the checkers that report the anomaly, with notes on when they do.
Some names have different rules in different checkers. 'torture help anomalies NAME' prints the rules too, and
[the list of checkers](checkers.md) has the anomalies of each checker.`)
	uses := map[string][]kindUse{} // by anomaly
	for _, name := range kinds.Checkers() {
		if name == "append" { // another name of list-append
			continue
		}
		for _, k := range kinds.Of(name) {
			uses[k.Name] = append(uses[k.Name], kindUse{k, name})
		}
	}
	alphabetical := func(a, b string) int { return strings.Compare(anchor(a)+" "+a, anchor(b)+" "+b) }
	for _, name := range slices.SortedFunc(maps.Keys(uses), alphabetical) {
		p.text("## %s", name)
		if common := kinds.CommonName("", name); common != "" {
			p.text("Common name: %s.", common)
		}
		written := map[string]bool{}
		for _, use := range uses[name] {
			if !written[use.Rule] {
				writeRule(p, use.Rule, uses[name])
				written[use.Rule] = true
			}
		}
	}
}

// A kindUse is a kind of anomaly with a checker that reports it.
type kindUse struct {
	kinds.Kind
	checker string
}

// writeRule adds a rule, and the checkers of uses that have this rule, with their notes.
func writeRule(p *page, rule string, uses []kindUse) {
	var rows []row
	for _, use := range uses {
		if use.Rule == rule {
			rows = append(rows, row{links("checkers.md", use.checker), use.Note})
		}
	}
	var items []string
	for _, r := range merged(rows, 0, ", ") {
		items = append(items, strings.TrimSuffix("* "+r[0]+": "+r[1], ": "))
	}
	p.text("%s.\n\n%s", capital(rule), strings.Join(items, "\n"))
}
