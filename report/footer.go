package report

import (
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/histories/targetkind"
)

// census is what a single pass over a history counts. It lets the footer skip the other
// passes over a long history of clients alone.
type census struct {
	outcomes [histories.Info + 1]int // calls of clients, by outcome
	calls    int
	nodes    bool // a call names its node
	nemesis  bool // a nemesis has an op
	world    bool // the harness has a record
}

func censusOf(h histories.History) (c census) {
	completed := 0
	for i := range h.Len() {
		p, typ := h.Process(i), h.Type(i)
		switch {
		case p == histories.World:
			c.world = true
		case !p.Client():
			c.nemesis = c.nemesis || p.Nemesis()
		case typ == histories.Invoke:
			c.calls++
			c.nodes = c.nodes || h.Node(i) != ""
		default:
			c.outcomes[typ]++
			if completed++; h.Pair(i) < 0 {
				c.calls++
				c.nodes = c.nodes || h.Node(i) != ""
			}
		}
	}
	c.outcomes[histories.Info] += c.calls - completed
	return c
}

// summary returns the numbers of calls by their outcome, and the length of h, from which c was taken.
func (c census) summary(h histories.History) string {
	did := fmt.Sprintf("%s: %s ok, %s fail, %s info", plural(c.calls, "operation"),
		number(c.outcomes[histories.OK]), number(c.outcomes[histories.Fail]), number(c.outcomes[histories.Info]))
	if c.outcomes[histories.Info] > 0 {
		did += " (outcome unknown)"
	}
	if n := h.Len(); n > 0 {
		did += ", in " + brief(time.Duration(h.Time(n-1)))
	}
	return did
}

// footer writes what the clients and faults did, what was checked, and where the files are.
func (t text) footer() {
	h := t.in.History
	c := censusOf(h)
	fmt.Fprintln(t)
	t.failover()
	t.rows("system", realsystem.Describe(t.in.Manifest))
	t.row("clients", c.summary(h))
	if c.nemesis {
		var parts []string
		for _, k := range faultCounts(faults(h)) {
			parts = append(parts, k.String())
		}
		if len(parts) > 0 {
			t.row("faults", strings.Join(parts, ", "))
		}
	}
	t.rowEach("outages", outageLines(t.in.Result, c.nemesis))
	t.rowEach("stages", stageLines(t.in.Result))
	t.rows("events", t.in.Reached)
	t.rows("figures", programFigures(t.in))
	checked := t.in.Result.Checked
	if t.in.Result.Verdict != checker.Valid { // the reasons for the verdict need the room
		checked = wrap(checked, textWidth)
	}
	t.list("checked", checked)
	t.list("defects tested for, and not found", t.in.Finds)
	t.list("defects not tested for, and what to try next", t.in.Misses)
	t.list("not checked", t.in.Result.Unchecked)
	if t.validRun() {
		t.permitted()
	}
	t.list("notes", t.notes(c))
	label := "try"
	for _, advice := range t.in.Advice {
		t.rows(label, []string{advice})
		label = ""
	}
	t.saved()
	if t.in.Dir != "" {
		if !t.in.ofFile() {
			t.row("run", plain(t.in.Dir))
		}
		if !t.in.Unsaved {
			t.row("report", plain(filepath.Join(t.in.Dir, store.ReportName)))
		}
	}
	if t.in.Command != "" {
		t.row("repeat", t.paint(bold, plain(t.in.Command)))
	}
}

// notes returns the circumstances of the run, each after its topic.
func (t text) notes(c census) (notes []string) {
	h, m := t.in.History, t.in.Manifest
	if rate, slow := Slow(m, h); slow {
		notes = append(notes, fmt.Sprintf("rate: clients sent %.0f operations/s, less than the --rate of %v", rate, m.Rate))
	}
	if t.in.Extended != "" {
		notes = append(notes, "extended: "+t.in.Extended)
	}
	if c.world || c.nodes {
		for _, trouble := range t.in.troubles() {
			notes = append(notes, trouble[0]+": "+trouble[1])
		}
	}
	if c.nemesis {
		if !targetkind.Of(m).KnownTolerance && !m.Schedule && strings.Contains(m.Budget, "=") { // the default has limits for quorums
			notes = append(notes, "nodes that may be down at once (--budget): "+m.Budget)
		}
		for _, model := range models(h) {
			notes = append(notes, "fault model: "+model)
		}
	}
	return notes
}

// saved writes for how many anomalies a minimal history was saved, if there are several.
func (t text) saved() {
	n, folder := 0, ""
	for _, m := range t.in.Minimal {
		if m.File != "" {
			n, folder = n+1, filepath.Dir(m.File)
		}
	}
	if n > 0 && len(t.in.Minimal) > 1 {
		t.row("saved", fmt.Sprintf("minimal histories of %s of %s anomalies in %s", number(n), number(total(t.in.Result)), plain(folder)))
	}
}

// wrap joins phrases by semicolons, and breaks them into lines of about width bytes.
func wrap(phrases []string, width int) (lines []string) {
	line := ""
	for i, p := range phrases {
		if i < len(phrases)-1 {
			p += ";"
		}
		if line != "" && len(line)+1+len(p) > width {
			lines, line = append(lines, line), ""
		}
		line = strings.TrimPrefix(line+" "+p, " ")
	}
	if line != "" {
		lines = append(lines, line)
	}
	return lines
}
