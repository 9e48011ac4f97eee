package report

import (
	"crypto/sha256"
	"embed"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"html/template"
	"io"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/report/story"
)

//go:embed page.html page.css page.js measured.html matrix.html matrix.css
var assets embed.FS

var page = template.Must(template.New("page.html").Funcs(template.FuncMap{
	"seconds": seconds, "number": number, "plural": plural, "href": href,
}).ParseFS(assets, "page.html"))

const (
	paletteSize  = 13  // number of colours for faults in page.css
	anomalyOps   = 40  // maximum number of ops shown for an anomaly
	anomaliesMax = 200 // maximum number of anomalies in the page
	pageValue    = 600 // maximum size of a value in the page, in bytes
)

// policy is the page's content security policy. It allows only the page's own script and
// styles, and loads nothing. So text from the system under test cannot run as a script.
var policy = fmt.Sprintf("default-src 'none'; script-src '%s'; style-src '%s'; style-src-attr 'unsafe-inline'; base-uri 'none'; form-action 'none'", digest("page.js"), digest("page.css"))

// digest returns the hash of an asset, as a content security policy identifies it.
func digest(name string) string {
	sum := sha256.Sum256(asset(name))
	return "sha256-" + base64.StdEncoding.EncodeToString(sum[:])
}

// HTML writes the result of a run as a single page. The page loads no other files, and can
// be opened from disk. For long histories, its timeline shows only some of the calls, and
// says so.
func HTML(w io.Writer, in Input) error {
	return writePage(w, page, newView(in))
}

// view is the data for page.html.
type view struct {
	Title, Verdict string
	Vacuous        bool   // Anomalies are the reasons for that verdict
	Unproven       string // why a valid verdict is no proof
	Input          Input
	Facts          [][2]string
	Why            []string
	Explanation    []story.Sentence
	RuledOut       string
	Kinds          []string
	Looked, Not    []string // subjects that the checkers examined, and those that they could not
	Anomalies      []anomalyView
	More           int           // number of anomalies that are not shown
	Permitted      []anomalyView // anomalies that the target's guarantees allow, one of each kind
	PermittedKinds []string
	Faults         []fault
	MoreFaults     int // number of faults that are not shown
	FaultKinds     []kindCount
	Counts         []counts
	Reasons        []reason
	Latency, Rate  template.HTML
	Ops            int // number of ops in the history
	Calls, Drawn   int
	Timeline       template.JS
	Logs           []nodeLog
	Files          []string
	Stats          string
	Policy         string
	CSS            template.CSS
	JS             template.JS
	Parts          []partView
}

// partView is the result of one checker, with the number of its anomalies.
type partView struct {
	checker.Result
	Found int
}

func parts(r checker.Result) (views []partView) {
	for _, p := range r.Parts {
		v := partView{Result: p}
		for _, a := range r.Anomalies {
			if a.Part == p.Checker || strings.HasPrefix(a.Part, p.Checker+"/") {
				v.Found++
			}
		}
		views = append(views, v)
	}
	return views
}

type anomalyView struct {
	Kind, Key, Why, File string
	Ops                  []opView
	More                 int
	Steps, Notes, Log    []string
	Minimal              *Minimal
	MinimalLink          string // path of the minimal history, from the page's folder
}

type opView struct {
	Index               int
	Missing             bool
	Time                string
	Micros              int64 // time in microseconds, as in the timeline
	Process, Node, Type string
	F, Key, Value       string
	Error               string
	Final               bool
}

func newView(in Input) view {
	h := in.History
	cs := slices.Collect(h.Spans())
	every := faults(h)
	fs := every[:min(len(every), faultsMax)]
	v := view{
		Title: plain(clip(in.title(), 200)), Verdict: in.Result.Verdict.String(), Vacuous: in.Result.Verdict == checker.Vacuous, Input: in, Facts: in.facts(),
		Kinds: kindCounts(in.Result, in.Result.Anomalies), Looked: in.Result.Checked, Not: in.Result.Unchecked, Faults: fs, MoreFaults: len(every) - len(fs), Counts: operations(h, cs), Reasons: reasons(h, cs, 12),
		Latency: latencies(h, cs, fs), Rate: rates(h, cs, fs),
		FaultKinds: faultCounts(every), Explanation: explainRun(in), RuledOut: ruledOut(in.Result),
		Ops: h.Len(), Calls: len(cs), Logs: readLogs(in.Dir), Parts: parts(in.Result), Why: otherReasons(in.Result), Unproven: unproven(in.Result),
		Policy: policy, CSS: template.CSS(asset("page.css")), JS: template.JS(asset("page.js")),
	}
	for _, model := range models(in.History) {
		v.Facts = append(v.Facts, [2]string{"fault model", model})
	}
	v.Facts = append(v.Facts, in.troubles()...)
	if in.Extended != "" {
		v.Facts = append(v.Facts, [2]string{"longer", in.Extended})
	}
	shown := asEvidence(in, in.Result.Anomalies)[:min(len(in.Result.Anomalies), anomaliesMax)]
	v.More = total(in.Result) - len(shown)
	for _, a := range shown {
		v.Anomalies = append(v.Anomalies, newAnomaly(in, a))
	}
	v.PermittedKinds = kindCounts(in.Result, in.Result.Permitted)
	for _, a := range firstOfEachKind(in.Result.Permitted) {
		v.Permitted = append(v.Permitted, newAnomaly(in, a))
	}
	drawn := sample(h, cs, shown)
	v.Drawn = len(drawn)
	v.Timeline = template.JS(histories.Encode(draw(h, drawn, fs, in.Manifest.Clients)))
	for name := range in.Result.Files {
		v.Files = append(v.Files, name)
	}
	slices.Sort(v.Files)
	if len(in.Result.Stats) > 0 {
		if b, err := json.MarshalIndent(in.Result.Stats, "", "  "); err == nil { // an error means that there is nothing to show
			v.Stats = string(b)
		}
	}
	return v
}

func newAnomaly(in Input, a checker.Anomaly) anomalyView {
	h := in.History
	v := anomalyView{Kind: plain(a.Kind), Key: plain(clip(a.Key, 200)), Why: clip(whyOf(h, a), 8000), File: a.File, Notes: Timeouts(in, a), Minimal: in.minimalOf(a)}
	for _, step := range a.Steps {
		v.Steps = append(v.Steps, plain(clip(step, 8000)))
	}
	for _, line := range a.Log {
		v.Log = append(v.Log, logLine(line))
	}
	if v.Minimal != nil && v.Minimal.File != "" {
		if path, err := filepath.Rel(in.Dir, v.Minimal.File); err == nil {
			v.MinimalLink = filepath.ToSlash(path)
		}
	}
	words := wordsOf(a.Why + " " + strings.Join(a.Steps, " "))
	for i, index := range a.Ops {
		if i == max(anomalyOps, len(a.Steps)+1) {
			v.More = len(a.Ops) - i
			break
		}
		if index < 0 || index >= h.Len() {
			v.Ops = append(v.Ops, opView{Index: index, Missing: true})
			continue
		}
		op := h.At(index)
		if len(op.Value) > pageValue {
			op.Value = shortened(op.Value, words)
		}
		v.Ops = append(v.Ops, opView{
			Index: index, Time: seconds(op.Time), Micros: micros(op.Time), Process: plain(clip(op.Process.String(), 60)), Node: plain(clip(op.Node, 60)),
			Type: op.Type.String(), F: plain(clip(op.F, 60)), Key: value(op.Key, pageValue), Value: value(op.Value, pageValue),
			Error: plain(clip(op.Error, pageValue)), Final: op.Final,
		})
	}
	return v
}

// asset returns the content of an embedded file.
func asset(name string) []byte {
	b, err := assets.ReadFile(name)
	if err != nil {
		panic(err) // cannot happen, since the file is part of the program
	}
	return b
}

// nodeLog is the end of a node's log.
type nodeLog struct {
	Node, Text string
	Cut        bool // the log has more text before
}

const (
	logLines = 200
	logBytes = 64 << 10
)

// readLogs returns the ends of the nodes' logs in a run's directory. If a log cannot be
// read, its text is the error.
func readLogs(dir string) []nodeLog {
	if dir == "" {
		return nil
	}
	d := store.Dir(dir)
	nodes, err := d.Nodes()
	if err != nil {
		return nil // there are no nodes, or they cannot be listed
	}
	var logs []nodeLog
	for _, n := range nodes {
		text, cut, err := tail(d, n)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			text = "this log cannot be read: " + err.Error()
		}
		logs = append(logs, nodeLog{plain(n), text, cut})
	}
	slices.SortFunc(logs, func(a, b nodeLog) int { return natural(a.Node, b.Node) })
	return logs
}

// tail returns the last logLines lines of a node's log, or fewer if they exceed logBytes
// bytes. cut reports whether there is more text before.
func tail(d store.Dir, node string) (text string, cut bool, err error) {
	f, err := d.OpenNode(node, store.NodeLogName)
	if err != nil {
		return "", false, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return "", false, err
	}
	start := max(0, info.Size()-logBytes)
	b, err := io.ReadAll(io.NewSectionReader(f, start, logBytes))
	if err != nil {
		return "", false, err
	}
	lines := strings.Split(strings.TrimSuffix(string(b), "\n"), "\n")
	if start > 0 && len(lines) > 1 {
		lines = lines[1:] // this line may be incomplete
	}
	if n := len(lines) - logLines; n > 0 {
		lines, start = lines[n:], 1
	}
	for i, l := range lines {
		lines[i] = plain(clip(strings.TrimSuffix(l, "\r"), 2000))
	}
	return strings.Join(lines, "\n"), start > 0, nil
}
