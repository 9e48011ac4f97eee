package tracker

import (
	"fmt"
	"strings"
	"text/tabwriter"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/nodename"
	"github.com/torture-harness/torture/internal/base/plural"
)

// A Call is a request with its answer, or an event at a node.
type Call struct {
	histories.Span
	Op   int    // the op by which the anomaly names it
	Text string // such as "write k3 5", on one line
}

// outcomes has the word for each outcome of a request.
var outcomes = map[histories.Type]string{histories.OK: "ok", histories.Fail: "failed", histories.Info: "unknown"}

// writeCalls writes a table of the calls, with a caption.
func (r Report) writeCalls(d *document) {
	if len(r.Calls) == 0 {
		return
	}
	h, services := r.History, nodename.Services(r.Manifest.Services)
	at := func(op int) string { return fmt.Sprintf("%.3fs", h.Time(op).Duration().Seconds()) }
	var table strings.Builder
	columns := tabwriter.NewWriter(&table, 0, 0, 2, ' ', 0)
	fmt.Fprintln(columns, "op\tbegan\tended\tclient\tnode\toutcome\toperation")
	unknown, final := false, false
	for _, c := range r.Calls {
		ended, client, node, outcome := "never", h.Process(c.Begin).String(), h.Node(c.Begin), outcomes[c.Outcome]
		if c.End != histories.Never {
			ended, node = at(c.End), h.Node(c.End)
		}
		if h.Process(c.Begin).Client() {
			unknown, final = unknown || c.Outcome == histories.Info, final || h.Final(c.Op)
		} else {
			ended, client, node, outcome = "-", "-", client, "event"
		}
		fmt.Fprintf(columns, "%d\t%s\t%s\t%s\t%s\t%s\t%s\n", c.Op, at(c.Begin), ended, d.line(client, nameMax), d.line(services.Label(node), nameMax), outcome, d.line(c.Text, lineMax))
	}
	columns.Flush()
	rows := strings.Split(strings.TrimSuffix(table.String(), "\n"), "\n")
	if r.MoreCalls > 0 {
		rows = append(rows, "… and "+plural.Count(r.MoreCalls, "more operation"))
	}
	caption := "“op” numbers the events of the test in their order."
	if unknown {
		caption += " A request with an unknown outcome was not acknowledged, but may have taken effect."
	}
	if final {
		caption += " A “final” request was sent at the end of the test, after all faults had ended."
	}
	d.section("Operations that show it")
	d.paragraph(caption)
	d.verbatim(rows...)
}
