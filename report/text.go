package report

import (
	"bufio"
	"fmt"
	"io"
	"maps"
	"path"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/layout"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/run/verdict"
)

const (
	textLines  = 30  // approximate number of lines of Text, without the explanation and the lists
	opsShown   = 8   // maximum number of ops for each anomaly
	stepsShown = 16  // maximum number of steps, and of their calls, for the first anomaly
	whyLines   = 6   // maximum number of lines for the reason of an anomaly
	textValue  = 160 // maximum size of a value, in bytes
	kindsShown = 4   // maximum number of kinds of faults in the first line
	textWidth  = 110 // approximate width of a list, in bytes
	tableRows  = 30  // approximate maximum number of rows of a checker's table
)

// kindsExplained is the number of kinds of anomalies for which the text of a run usually has room to give an example.
const kindsExplained = 4

// Text writes the result of a run for a terminal, with the Explanation. It shows
// the verdict, the anomalies with the most important ops, the run's directory, and how to
// repeat the run. If torture failed before a client began an operation, it writes only the
// reason. For a file, it shows an anomaly of each kind in full, however many lines that takes.
func Text(w io.Writer, in Input) error {
	if s, ok := w.(*layout.Screen); ok {
		text{s, in}.result()
		return s.Err()
	}
	b := bufio.NewWriter(w)
	text{b, in}.result()
	return b.Flush()
}

// Worked reports whether a client began an operation in h. If none did, missing results say
// nothing about the system under test.
func Worked(h histories.History) bool {
	for i := range h.Len() {
		if h.Process(i).Client() {
			return true
		}
	}
	return false
}

type text struct {
	io.Writer
	in Input
}

// screen returns the terminal to which the command torture writes t, or nil for any other writer.
func (t text) screen() *layout.Screen {
	s, _ := t.Writer.(*layout.Screen)
	return s
}

// result writes all parts of Text.
func (t text) result() {
	if t.title(); t.in.Error != "" && !Worked(t.in.History) {
		return
	}
	t.guess()
	t.reasons()
	t.anomalies(textLines - 11)
	if !t.validRun() {
		t.permitted()
	}
	t.table()
	t.footer()
}

// validRun reports whether t is the result of a valid run, which begins with what was tested.
func (t text) validRun() bool { return t.in.Result.Verdict == checker.Valid && !t.in.ofFile() }

// paint returns s in the colour code, or s itself if the output has no colours.
func (t text) paint(code, s string) string {
	if !t.in.Colour {
		return s
	}
	return "\x1b[" + code + "m" + s + "\x1b[0m"
}

const (
	bold = "1"
	dim  = "2"
	red  = "1;31"
)

// title writes the verdict and the run's target. It adds why the verdict is no proof, or why
// torture failed.
func (t text) title() {
	r := t.in.Result
	word := strings.ToUpper(r.Verdict.String())
	line := t.paint(layout.VerdictColour(word), word) + "  " + t.paint(bold, plain(t.in.title()))
	if facts := t.in.titleFacts(); facts != "" {
		line += "  " + t.paint(dim, facts)
	}
	fmt.Fprintln(t, line)
	if why := unproven(r); why != "" {
		t.hanging("", "validity is not proven: "+plain(clip(why, 600)))
	}
	if t.in.Error != "" {
		for _, l := range strings.SplitN(t.in.Error, "\n", 4) {
			fmt.Fprintf(t, "%s %s\n", t.paint(red, "torture failed:"), plain(clip(l, 300)))
		}
	}
}

// titleFacts returns the parameters of the run that follow its title, such as "sim · seed 7".
func (in Input) titleFacts() string {
	var facts []string
	for _, f := range in.facts() {
		switch f[0] {
		case "world":
			facts = append(facts, f[1])
		case "nemesis":
			kinds := in.Manifest.Nemesis
			if in.Manifest.Schedule { // shrinking removes faults
				kinds = nil
				for _, k := range faultCounts(faults(in.History)) {
					kinds = append(kinds, k.Kind)
				}
			}
			switch n := len(kinds); {
			case n > kindsShown:
				facts = append(facts, plural(n, "kind")+" of faults")
			case n > 0:
				facts = append(facts, strings.Join(kinds, ", "))
			}
		case "seed", "model", "bug", "writeback", "trigger":
			facts = append(facts, f[0]+" "+f[1])
		}
	}
	return plain(strings.Join(facts, " · "))
}

// unproven returns the reason why r is valid without proof, or "" for any other result.
func unproven(r checker.Result) string {
	if r.Verdict != checker.Valid {
		return ""
	}
	return r.Unproven
}

// guess writes which checker was guessed, and which others fit.
func (t text) guess() {
	if t.in.Guess == "" {
		return
	}
	t.row("guessed", plain(t.in.Guess))
	t.rows("or", t.in.Others)
}

// row writes a line with a name in its first column.
func (t text) row(name, s string) {
	label := t.paint(dim, fmt.Sprintf("%-*s", layout.LabelWidth-1, name)) + " "
	if screen := t.screen(); screen != nil {
		fmt.Fprintln(t, layout.Hang(label, s, layout.LabelWidth, screen.Width))
		return
	}
	fmt.Fprintln(t, label+s)
}

// rows writes a list of phrases in as many rows as it takes. It adds the services of nodes.
func (t text) rows(name string, phrases []string) {
	width := textWidth
	if screen := t.screen(); screen != nil {
		width = min(width, screen.Width-layout.LabelWidth)
	}
	for _, line := range wrap(t.in.services().AnnotateAll(phrases), width) {
		t.row(name, plain(line))
		name = ""
	}
}

// rowEach writes each phrase in a row of its own. It adds the services of nodes.
func (t text) rowEach(name string, phrases []string) {
	for _, phrase := range t.in.services().AnnotateAll(phrases) {
		t.row(name, plain(phrase))
		name = ""
	}
}

// list writes phrases under a heading, one on each line. It adds the services of nodes.
func (t text) list(heading string, phrases []string) {
	if len(phrases) > 0 {
		fmt.Fprintln(t, t.paint(dim, heading+":"))
	}
	for _, phrase := range t.in.services().AnnotateAll(phrases) {
		fmt.Fprintln(t, "  "+plain(phrase))
	}
}

// reasons writes the reasons for the verdict that are not in an anomaly.
func (t text) reasons() {
	reasons := t.in.services().AnnotateAll(otherReasons(t.in.Result))
	for i, why := range reasons {
		if i == 5 && len(reasons) > 6 {
			fmt.Fprintf(t, "  … and %s\n", plural(len(reasons)-i, "more reason"))
			break
		}
		fmt.Fprintf(t, "  %s\n", plain(clip(why, 1500)))
	}
}

// otherReasons returns the reasons for the verdict that do not repeat an anomaly.
func otherReasons(r checker.Result) (sentences []string) {
	for _, why := range verdict.Reasons(r) {
		if !slices.ContainsFunc(r.Anomalies, func(a checker.Anomaly) bool { return a.Kind == why.Code }) {
			sentences = append(sentences, why.Why)
		}
	}
	return sentences
}

// oneOfEachKindFirst returns the anomalies in another order: first one of each kind, then
// the others.
func oneOfEachKindFirst(all []checker.Anomaly) []checker.Anomaly {
	first := firstOfEachKind(all)
	for i, a := range all {
		if slices.ContainsFunc(all[:i], func(b checker.Anomaly) bool { return b.Kind == a.Kind }) {
			first = append(first, a)
		}
	}
	return first
}

// firstOfEachKind returns the first anomaly of each kind.
func firstOfEachKind(all []checker.Anomaly) (first []checker.Anomaly) {
	for _, a := range all {
		if !slices.ContainsFunc(first, func(b checker.Anomaly) bool { return b.Kind == a.Kind }) {
			first = append(first, a)
		}
	}
	return first
}

// anomalies writes as many anomalies as fit into the given number of lines, but at least
// one.
func (t text) anomalies(lines int) {
	r := t.in.Result
	if r.Verdict == checker.Vacuous {
		t.gaps(lines)
		return
	}
	if r = withoutStats(r); len(r.Anomalies) == 0 {
		return
	}
	if n := total(r); n > 1 {
		counts := kindCounts(r, r.Anomalies)
		fmt.Fprintf(t, "%s anomalies: %s\n", number(n), plain(strings.Join(counts, ", ")))
		if len(counts) > kindsExplained && !t.in.ofFile() {
			fmt.Fprintln(t, "the help topic anomalies explains the built-in kinds")
		}
	}
	t.ruledOut()
	if sentences := explainRun(t.in); sentences != nil {
		fmt.Fprintln(t)
		t.explanation(sentences)
	}
	if t.in.ofFile() && r.Verdict == checker.Invalid {
		t.fileAnomalies(r)
		return
	}
	apart := true // an empty line separates anomalies, except similar ones that have no ops
	for i, a := range oneOfEachKindFirst(asEvidence(t.in, r.Anomalies)) {
		most := opsShown
		if i == 0 && len(a.Steps) > 0 {
			most = stepsShown
		}
		shown := min(len(a.Ops), most)
		need := 3 + shown + min(strings.Count(a.Why, "\n"), whyLines) + min(len(a.Steps), most) + len(a.Log)
		if apart = apart || shown > 0; !apart {
			need -= 2
		}
		if i > 0 && need > lines {
			fmt.Fprintf(t, "\n%s\n", t.paint(dim, fmt.Sprintf("… and %d more", total(r)-i)))
			return
		}
		lines -= need
		if apart {
			fmt.Fprintln(t)
		}
		if len(a.Steps) > 0 {
			t.evidence(a, most)
		} else {
			t.anomaly(a, i == 0 && shown > 0)
		}
		apart = shown > 0
	}
	if more := total(r) - len(r.Anomalies); more > 0 {
		fmt.Fprintf(t, "\n%s\n", t.paint(dim, fmt.Sprintf("… and %d more", more)))
	}
}

// gaps writes why too little happened in a vacuous run, in about the given number of lines. The
// result lists these reasons as its anomalies, but none is a fault of the system.
func (t text) gaps(lines int) {
	r := t.in.Result
	if len(r.Anomalies) == 0 {
		return
	}
	fmt.Fprintf(t, "\n%s\n", t.paint(bold, "too little happened for a verdict"))
	shown := oneOfEachKindFirst(r.Anomalies)[:min(len(r.Anomalies), lines)]
	for _, a := range shown {
		t.hanging("  ", plain(clip(a.Kind+": "+t.in.services().Annotate(a.Why), 600)))
	}
	if more := total(r) - len(shown); more > 0 {
		fmt.Fprintf(t, "  … and %s\n", plural(more, "more reason"))
	}
}

// permitted writes the anomalies that the target's guarantees allow: their numbers, and one
// example of each kind.
func (t text) permitted() {
	r := t.in.Result
	if len(r.Permitted) == 0 {
		return
	}
	if t.in.ofFile() && len(r.Anomalies) > 0 {
		fmt.Fprintln(t)
	}
	fmt.Fprintf(t, "permitted anomalies: %s\n", plain(strings.Join(kindCounts(r, r.Permitted), ", ")))
	for _, a := range firstOfEachKind(r.Permitted) {
		fmt.Fprintf(t, "  %s\n", plain(clip(a.Kind+": "+t.in.services().Annotate(a.Why), 300)))
	}
	if len(r.Anomalies) == 0 {
		t.ruledOut()
	}
}

// ruledOut writes which consistency models the anomalies rule out.
func (t text) ruledOut() {
	if s := ruledOut(t.in.Result); s != "" {
		t.hanging("", plain(s))
	}
}

// table writes the table of a checker that the user chose by name. Tables of other
// checkers, such as the statistics of a run, appear only in report.html.
func (t text) table() {
	table := t.in.Result.Table
	if len(table) < 2 {
		return
	}
	fmt.Fprintln(t)
	lines := &strings.Builder{}
	tw := tabwriter.NewWriter(lines, 0, 0, 2, ' ', 0)
	for i, row := range table {
		if i == tableRows+1 && len(table) > tableRows+2 {
			fmt.Fprintf(tw, "  … and %s\n", plural(len(table)-i, "more row"))
			break
		}
		for _, cell := range row {
			fmt.Fprintf(tw, "  %s\t", plain(clip(cell, textValue)))
		}
		fmt.Fprintln(tw)
	}
	tw.Flush()
	for i, line := range strings.Split(strings.TrimSuffix(lines.String(), "\n"), "\n") {
		if line = strings.TrimRight(line, " "); i == 0 {
			line = t.paint(dim, line)
		}
		fmt.Fprintln(t, line)
	}
}

// withoutStats returns r without the anomalies of the checker stats, such as too few
// operations. They do not matter if a guarantee was broken, or if nothing could be judged.
func withoutStats(r checker.Result) checker.Result {
	kinds := map[string]bool{}
	r.Anomalies = slices.DeleteFunc(slices.Clone(r.Anomalies), func(a checker.Anomaly) bool {
		gap := path.Base(a.Part) == "stats"
		kinds[a.Kind] = gap
		return gap
	})
	r.Truncated = maps.Clone(r.Truncated)
	maps.DeleteFunc(r.Truncated, func(kind string, _ int) bool { return kinds[kind] })
	return r
}

// heading writes the kind of an anomaly and its reason. A terminal also gets the kind's common name.
func (t text) heading(a checker.Anomaly) {
	kind := plain(a.Kind)
	if t.screen() != nil {
		kind = t.in.kindTitle(a)
	}
	fmt.Fprint(t, t.paint(red, kind))
	if a.Key != "" && !strings.HasPrefix(a.Why, strings.Trim(a.Key, `"`)+": ") { // else the reason begins with the key
		fmt.Fprintf(t, " %s", t.paint(bold, "key "+plain(clip(a.Key, 60))))
	}
	for i, line := range strings.SplitN(clip(t.in.why(a), 600), "\n", whyLines+1) {
		switch i {
		case 0:
			fmt.Fprintf(t, ": %s\n", plain(line))
		case whyLines:
			fmt.Fprintf(t, "  %s\n", t.paint(dim, "…"))
		default:
			fmt.Fprintf(t, "  %s\n", plain(line))
		}
	}
}

// anomaly writes one anomaly of a run with its ops. If header is true, the names of the
// columns precede the ops.
func (t text) anomaly(a checker.Anomaly, header bool) {
	t.heading(a)
	table := &strings.Builder{}
	tw := tabwriter.NewWriter(table, 0, 0, 2, ' ', 0)
	var colours []string
	if header {
		fmt.Fprintln(tw, "  op\ttime\tprocess\tnode\ttype\tcontent")
		colours = append(colours, dim)
	}
	for i, index := range a.Ops {
		if i == opsShown {
			break
		}
		if index < 0 || index >= t.in.History.Len() {
			fmt.Fprintf(tw, "  %d\tnot in this history\n", index)
			colours = append(colours, dim)
			continue
		}
		op := t.in.History.At(index)
		typ, colour := typeCell(op.Type, op.Process)
		fmt.Fprintf(tw, "  %d\t%s\t%s\t%s\t%s\t%s\n", index, seconds(op.Time), t.in.label(op.Process.String()), t.in.label(op.Node), typ, opText(op, textValue))
		colours = append(colours, colour)
	}
	tw.Flush()
	t.lines(table.String(), colours)
	if more := len(a.Ops) - opsShown; more > 0 {
		fmt.Fprintf(t, "  %s\n", t.paint(dim, fmt.Sprintf("… and %s", plural(more, "more op"))))
	}
	t.timeouts(a)
	if len(a.Log) > 0 {
		fmt.Fprintf(t, "  %s\n", t.paint(dim, "the node's log ends with:"))
	}
	for _, line := range a.Log {
		fmt.Fprintf(t, "    %s\n", logLine(line))
	}
}

// typeCell returns the type of an op for a table, and the colour of its row. A record of a node or of
// the harness is an "event": the history stores it as info, which reads as an unknown outcome.
func typeCell(typ histories.Type, p histories.Process) (name, colour string) {
	if typ == histories.Info && !p.Client() && !p.Nemesis() {
		return "event", ""
	}
	return typ.String(), typeColours[typ]
}

// logLine returns a line of a node's log in a form that is safe for a terminal.
func logLine(line string) string { return plain(strings.ReplaceAll(line, "\t", "  ")) }

var typeColours = map[histories.Type]string{histories.OK: "32", histories.Fail: "31", histories.Info: "33"}

// lines writes the lines of a table, each in its colour.
func (t text) lines(table string, colours []string) {
	for i, line := range strings.Split(strings.TrimSuffix(table, "\n"), "\n") {
		if line = strings.TrimRight(line, " "); line == "" {
			continue
		}
		if i < len(colours) && colours[i] != "" {
			line = t.paint(colours[i], line)
		}
		fmt.Fprintln(t, line)
	}
}

// opText returns the content of op, such as "write k3 5", and its error.
func opText(op histories.Op, n int) string {
	words := []string{plain(clip(op.F, n))}
	for _, w := range []string{value(op.Key, n), value(op.Value, n)} {
		if w != "" {
			words = append(words, w)
		}
	}
	if kinds.Reads(op.F) && op.Type == histories.OK && op.Value == nil {
		words = append(words, "null")
	}
	if op.Error != "" {
		words = append(words, "("+plain(clip(op.Error, n))+")")
	}
	if op.Final {
		words = append(words, "[final]")
	}
	return strings.Join(words, " ")
}
