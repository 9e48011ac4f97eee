package docs

import (
	"cmp"
	"fmt"
	"testing"

	"github.com/torture-harness/torture/internal/base/plural"
	systems "github.com/torture-harness/torture/internal/blackbox/shipped/all"
)

func writeFindings(_ *testing.T, p *page) {
	p.intro("Findings", `A finding is a published defect or documented weakness of a [shipped system](../examples.md#shipped-systems). This page lists them, as
'torture findings' does. 'torture reproduce NAME' runs a finding and its control. The control is the same run with one
flag changed, and must be valid.`)
	for _, system := range systems.Systems() {
		p.text("## %s", system.Name)
		for _, f := range system.Findings {
			workload := code(f.Workload)
			if f.Model != "" {
				workload += ", judged as " + code(f.Model)
			}
			p.text("### %s/%s\n\n%s\nSource: <%s>", system.Name, f.Name, inline(f.Doc), f.Source)
			p.table(row{"Version", "Flags", "Workload", "Faults", "Anomalies", "Seen in", "Control"}, []row{{
				f.Version, flagsOf(system, f.Flags), workload, cmp.Or(code(f.Under...), "none"), links("anomalies.md", f.Anomalies...),
				fmt.Sprintf("%d of %s", f.Seen, plural.Count(f.Runs, "run")), flagsOf(system, f.Control),
			}})
		}
	}
}
