package report

import (
	"cmp"
	"crypto/sha256"
	"embed"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"html/template"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/histories/worldkind"
	"github.com/torture-harness/torture/internal/report/cast"
	"github.com/torture-harness/torture/internal/report/story"
	"github.com/torture-harness/torture/internal/report/tracker"
	"github.com/torture-harness/torture/internal/system/envsecret"
)

//go:embed page.html page.css ui/*.js measured.html matrix.html matrix.css
var assets embed.FS

var page = template.Must(template.New("page.html").Funcs(template.FuncMap{
	"seconds": seconds, "number": number, "plural": plural, "href": href, "trackerLabel": func() string { return tracker.Label },
}).ParseFS(assets, "page.html"))

const (
	anomalyOps   = 40  // maximum number of ops shown for an anomaly
	anomaliesMax = 200 // maximum number of anomalies in the page
	pageValue    = 600 // maximum size of a value in the page, in bytes
)

// script is the page's script. Its files share one scope, and the last one starts the explorer.
var script = slices.Concat([]byte(tracker.Script), asset("ui/data.js"), asset("ui/search.js"), asset("ui/state.js"), asset("ui/lanes.js"), asset("ui/panel.js"), asset("ui/input.js"))

// policy is the page's content security policy. It allows only the page's own script and
// styles, and loads nothing. So text from the system under test cannot run as a script.
var policy = fmt.Sprintf("default-src 'none'; script-src '%s'; style-src '%s'; style-src-attr 'unsafe-inline'; base-uri 'none'; form-action 'none'", digestOf(script), digestOf(styles))

// digest returns the hash of an asset, as a content security policy identifies it.
func digest(name string) string { return digestOf(asset(name)) }

func digestOf(content []byte) string {
	sum := sha256.Sum256(content)
	return "sha256-" + base64.StdEncoding.EncodeToString(sum[:])
}

// HTML writes the result of a run as a single page. The page loads no other files, and can
// be opened from disk. Its explorer has every call of the history.
func HTML(w io.Writer, in Input) error {
	return writePage(w, page, newView(in))
}

// view is the data for page.html.
type view struct {
	Title, Verdict  string
	Vacuous         bool   // Anomalies are the reasons for that verdict
	Unproven        string // why a valid verdict is no proof
	Input           Input
	Facts           [][2]string
	Troubles        [][2]string
	Outages, Stages [][]string // the cells of their tables
	Failover        failoverBlock
	Setting         string // the few facts that stand beside the title
	Why             []string
	Explanation     []story.Sentence
	RuledOut        string
	Kinds           []string
	Looked, Not     []string // subjects that the checkers examined, and those that they could not
	Anomalies       []anomalyView
	More            int           // number of anomalies that are not shown
	Permitted       []anomalyView // anomalies that the target's guarantees allow, one of each kind
	PermittedKinds  []string
	Faults          []fault
	MoreFaults      int // number of faults that are not shown
	FaultKinds      []kindCount
	Counts          []counts
	Reasons         []reason
	Drawing         drawing // of the explained anomaly
	Shrink          string  // command that shrinks an invalid simulation, or ""
	BugReport       string  // the text for a tracker, or ""
	HasNemesis      bool
	Coverage        []coverage
	Shortfalls      []shortfall // of a vacuous run
	Omissions       []string    // of the explorer
	Ops             int         // number of ops in the history
	Calls           int
	Explorer        template.JS
	Logs            []nodeLog
	Files           []string
	Stats           string
	Policy          string
	CSS             template.CSS
	JS              template.JS
	Parts           []partView
}

// setting returns a phrase such as "sim · seed 7 · bug local-reads", or the name of a checked file.
func (in Input) setting() string {
	if in.File != "" {
		return Plain(in.File, 200)
	}
	var parts []string
	for _, f := range in.facts() {
		switch f[0] {
		case "world":
			parts = append(parts, f[1])
		case "seed", "model", "bug":
			parts = append(parts, f[0]+" "+f[1])
		}
	}
	return strings.Join(parts, " · ")
}

// shrinkCommand returns the command that shrinks a simulated run. It returns "" for a run that follows a schedule, as a
// shrunk one does, and for one that the command replay does not repeat.
func (in Input) shrinkCommand() string {
	program, run, replays := strings.Cut(in.Command, " replay ")
	if !replays || !worldkind.Named(in.Manifest.World).SeedDecides() || in.Manifest.Schedule {
		return ""
	}
	return program + " shrink " + run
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
	Number               int // in the explorer, from 1
	Kind, Key, Why, File string
	Title                string           // Kind, after its common name if it has one
	Gist, Opening        string           // the beginning of Why, for one line and for the top of the page
	Anchor               string           // the id by which links address the first anomaly of its kind, or ""
	Story                []story.Sentence // the explanation of an anomaly with an Anchor, unless the page begins with it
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
	Process, Node, Type string
	F, Key, Value       string
	Error               string
	Final               bool
}

func newView(in Input) view {
	h := in.History
	cs := slices.Collect(h.Spans())
	every, services := in.faults(), in.services()
	fs := every[:min(len(every), faultsMax)]
	secrets := cmp.Or(realsystem.SecretsIn(in.Dir), envsecret.Set())
	v := view{
		Title: plain(clip(in.title(), 200)), Verdict: in.Result.Verdict.String(), Vacuous: in.Result.Verdict == checker.Vacuous, Input: in, Facts: in.facts(),
		Kinds: kindCounts(in.Result, in.Result.Anomalies), Looked: services.AnnotateAll(in.Result.Checked), Not: services.AnnotateAll(in.Result.Unchecked),
		Faults: fs, MoreFaults: len(every) - len(fs), Counts: operations(h, cs), Reasons: reasons(h, cs, 12),
		FaultKinds: faultCounts(every), Explanation: explainRun(in), RuledOut: ruledOut(in.Result),
		Ops: h.Len(), Calls: len(cs), Logs: readLogs(in.Dir, secrets), Parts: parts(in.Result), Why: services.AnnotateAll(otherReasons(in.Result)), Unproven: unproven(in.Result),
		Policy: policy, CSS: template.CSS(styles), JS: template.JS(script), Setting: in.setting(), Troubles: in.troubles(), HasNemesis: censusOf(h).nemesis,
		Outages: outageRows(in), Stages: stageRows(in.Result), Failover: failoverOf(in),
	}
	for _, model := range models(in.History) {
		v.Facts = append(v.Facts, [2]string{"fault model", model})
	}
	if in.Extended != "" {
		v.Troubles = append(v.Troubles, [2]string{"extended", in.Extended})
	}
	shown := asEvidence(in, in.Result.Anomalies)[:min(len(in.Result.Anomalies), anomaliesMax)]
	v.More = total(in.Result) - len(shown)
	for i, a := range shown {
		v.Anomalies = append(v.Anomalies, newAnomaly(in, a, i))
	}
	v.introduceKinds(shown)
	v.PermittedKinds = kindCounts(in.Result, in.Result.Permitted)
	permitted := firstOfEachKind(in.Result.Permitted)
	for i, a := range permitted {
		v.Permitted = append(v.Permitted, newAnomaly(in, a, len(shown)+i))
	}
	if in.Result.Verdict == checker.Invalid && len(shown) > 0 {
		v.Drawing = drawAnomaly(in, shown[0])
		v.Shrink, v.BugReport = in.shrinkCommand(), BugReport(in, nil, "")
		// A checked file usually gets no explanation, but a cycle is easier to read in steps than in one sentence.
		if _, isCycle := fact.Cycle.In(shown[0].Facts); isCycle && v.Explanation == nil {
			v.Explanation = explain(in, shown[:1])
		}
	} else {
		v.Coverage = coverageOf(in, cs, every)
	}
	if v.Vacuous {
		v.Shortfalls = shortfalls(in.Result)
	}
	v.Input.Advice = adviceOnPage(in.Advice)
	v.nameServices(services)
	x := explore(in, cs, every, slices.Concat(shown, permitted), secrets)
	v.Explorer, v.Omissions = template.JS(histories.Encode(x)), x.omissions(len(v.Logs) > 0)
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

// adviceOnPage returns advice in the words of the page, which must not send its reader to its own file.
func adviceOnPage(advice []string) (reworded []string) {
	for _, s := range advice {
		reworded = append(reworded, strings.ReplaceAll(s, store.ReportName+", which", "the rest of this page, which"))
	}
	return reworded
}

// newAnomaly returns the view of an anomaly. position is its index in the explorer.
func newAnomaly(in Input, a checker.Anomaly, position int) anomalyView {
	h := in.History
	v := anomalyView{Number: position + 1, Kind: plain(a.Kind), Key: plain(clip(a.Key, 200)), Why: clip(in.why(a), 8000), File: a.File, Notes: Timeouts(in, a), Minimal: in.minimalOf(a)}
	v.Title = in.kindTitle(a)
	v.Gist, v.Opening = fit(plain(v.Why), 800), clip(in.why(a), pageValue)
	for _, step := range a.Steps {
		v.Steps = append(v.Steps, plain(clip(step, 8000)))
	}
	for _, line := range a.Log {
		v.Log = append(v.Log, logLine(line))
	}
	if v.Minimal != nil && v.Minimal.File != "" {
		if file, err := filepath.Rel(in.Dir, v.Minimal.File); err == nil {
			v.MinimalLink = filepath.ToSlash(file)
		}
	}
	words, digits := wordsOf(a.Why+" "+strings.Join(a.Steps, " ")), cast.Digits(h, a.Ops)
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
			Index: index, Time: secondsTo(op.Time, digits), Process: in.label(op.Process.String()), Node: in.label(op.Node),
			Type: op.Type.String(), F: plain(clip(op.F, 60)), Key: value(op.Key, pageValue), Value: cmp.Or(value(op.Value, pageValue), nullResult(op.Type, op.F)),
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
