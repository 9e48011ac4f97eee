// Package site shows the runs and the hunts of a store in a browser. The only script of its pages copies a bug report.
package site

import (
	"bytes"
	"crypto/sha256"
	_ "embed"
	"encoding/base64"
	"fmt"
	"html/template"
	"net/url"
	"os"
	"path/filepath"
	"strings"

	"github.com/torture-harness/torture/cli/internal/output"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/hunt/hunts"
	"github.com/torture-harness/torture/internal/report/tracker"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/report"
)

var (
	//go:embed site.html
	templates string
	//go:embed site.css
	style string
)

var pages = template.Must(template.New("").Funcs(template.FuncMap{
	"style":        func() template.CSS { return template.CSS(style) },
	"script":       func() template.JS { return template.JS(tracker.Script) },
	"trackerLabel": func() string { return tracker.Label },
	"policy": func() string {
		return fmt.Sprintf("default-src 'none'; script-src %s; style-src %s; base-uri 'none'; form-action 'self'", hashOf(tracker.Script), hashOf(style))
	},
}).Parse(templates))

// hashOf returns the source by which a content security policy allows a script or a style.
func hashOf(content string) string {
	sum := sha256.Sum256([]byte(content))
	return "'sha256-" + base64.StdEncoding.EncodeToString(sum[:]) + "'"
}

func render(name string, data any) ([]byte, error) {
	var page bytes.Buffer
	err := pages.ExecuteTemplate(&page, name, data)
	return page.Bytes(), err
}

// HuntPageName is the name of the page in the folder of a hunt.
const HuntPageName = "index.html"

// groupsMax is the number of groups in the page of a hunt.
const groupsMax = 500

// bugReportsMax is the number of groups with a bug report in that page. Each report reads a history.
const bugReportsMax = 50

type huntView struct {
	Name, Link       string
	Verdict, Command string
	Target           string // the beginning of Command
	Counts, Seeds    string // the first line about the seeds, and all lines
	Groups           []groupView
	More             int
	Absent           []string
}

type groupView struct {
	Status, Heading     string
	Sentence, Frequency string
	Lines               []string // for --known
	Seed                uint64
	Link, Repeat        string
	Examination, Shrunk string // the results of replays, and the address of the smallest run
	BugReport           string
}

// link returns the address of a file, relative to the folder from. It returns "" if there is no such file.
func link(from, file string) string {
	from, _ = filepath.Abs(from) // on an error, Rel fails too
	file, _ = filepath.Abs(file)
	relative, err := filepath.Rel(from, file)
	if _, missing := os.Stat(file); err != nil || missing != nil {
		return ""
	}
	return "./" + (&url.URL{Path: filepath.ToSlash(relative)}).EscapedPath()
}

// newHuntView returns the view of a hunt with at most that many groups. pageOf returns the address of a
// run's page, or "".
func newHuntView(r hunts.Result, groups int, pageOf func(run string) string) huntView {
	v := huntView{Verdict: r.Verdict.String(), Command: report.Plain(r.Settings.Command, 400), More: max(0, len(r.Groups)-groups)}
	v.Target, _, _ = strings.Cut(v.Command, " --")
	v.Target = report.Plain(v.Target, 80)
	for _, g := range r.Groups[:len(r.Groups)-v.More] {
		view := groupView{Status: r.Status(g), Frequency: report.Plain(r.Frequency(g), 600), Seed: g.Seed, Repeat: report.Plain(g.Repeat, 2000)}
		view.Heading, view.Sentence = report.Plain(r.Settings.Heading(g), 600), report.Plain(g.Sentence, 600)
		for _, line := range g.Lines() {
			view.Lines = append(view.Lines, report.Plain(line, 600))
		}
		view.Link, view.Shrunk = anomalyLink(g, g.Run, pageOf), anomalyLink(g, r.SmallRun(g), pageOf)
		if g.Examination != nil {
			view.Examination = report.Plain(g.Examination.String(), 1000)
		}
		v.Groups = append(v.Groups, view)
	}
	for _, entry := range r.Absent {
		v.Absent = append(v.Absent, report.Plain(entry, 600))
	}
	r.Groups, r.Absent = nil, nil
	for line := range strings.Lines(r.String()) {
		v.Seeds += report.Plain(strings.TrimSuffix(line, "\n"), 2000) + "\n"
	}
	v.Counts, _, _ = strings.Cut(v.Seeds, "\n")
	return v
}

// anomalyLink returns the address of the anomaly of g in the page of a run, or "" if there is no such page.
func anomalyLink(g hunts.Group, run string, pageOf func(run string) string) string {
	if run == "" {
		return ""
	}
	page := pageOf(run)
	if page == "" {
		return ""
	}
	return page + "#" + url.PathEscape("kind-"+g.Anomaly)
}

// addBugReports gives the first groups of v their texts for a tracker. v is the view of r, and open reads a run.
func (v huntView) addBugReports(r hunts.Result, open func(run string) (*conduct.Outcome, error)) {
	for i := range min(len(v.Groups), bugReportsMax) {
		v.Groups[i].BugReport = r.BugReport(r.Groups[i], "torture", open)
	}
}

// WriteHunt writes the page of a hunt to a file. Its links to runs are relative, so it can move with their store.
func WriteHunt(file string, r hunts.Result, limits store.Limits) error {
	dir := filepath.Dir(file)
	v := newHuntView(r, groupsMax, func(run string) string { return link(dir, filepath.Join(run, store.ReportName)) })
	v.addBugReports(r, func(run string) (*conduct.Outcome, error) { return hunts.OpenRun(run, "torture", limits) })
	page, err := render("hunt", v)
	if err != nil {
		return err
	}
	return output.File{Source: "the page of the hunt", Path: file, Kind: output.Page}.Write(page)
}
