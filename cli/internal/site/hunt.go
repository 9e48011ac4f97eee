// Package site shows the runs and the hunts of a store in a browser. Its pages have no script.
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

	"github.com/torture-harness/torture/cli/internal/hunts"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/report"
)

var (
	//go:embed site.html
	templates string
	//go:embed site.css
	style string
)

var pages = template.Must(template.New("").Funcs(template.FuncMap{
	"style": func() template.CSS { return template.CSS(style) },
	"policy": func() string {
		sum := sha256.Sum256([]byte(style))
		return fmt.Sprintf("default-src 'none'; style-src 'sha256-%s'; base-uri 'none'; form-action 'self'", base64.StdEncoding.EncodeToString(sum[:]))
	},
}).Parse(templates))

func render(name string, data any) ([]byte, error) {
	var page bytes.Buffer
	err := pages.ExecuteTemplate(&page, name, data)
	return page.Bytes(), err
}

// HuntPageName is the name of the page in the folder of a hunt.
const HuntPageName = "index.html"

// groupsMax is the number of groups in the page of a hunt.
const groupsMax = 500

type huntView struct {
	Name, Link       string
	Verdict, Command string
	Counts, Seeds    string // the first line about the seeds, and all lines
	Groups           []groupView
	More             int
	Absent           []string
	Shrunk           string
}

type groupView struct {
	Status, Entry, Sentence, Frequency string
	Seed                               uint64
	Link, Repeat                       string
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
	for _, g := range r.Groups[:len(r.Groups)-v.More] {
		view := groupView{Status: r.Status(g), Entry: report.Plain(g.Entry, 600), Frequency: report.Plain(r.Frequency(g), 600), Seed: g.Seed, Repeat: report.Plain(g.Repeat, 2000)}
		view.Sentence = report.Plain(g.Sentence, 600)
		if g.Run != "" {
			view.Link = pageOf(g.Run)
		}
		if view.Link != "" {
			view.Link += "#" + url.PathEscape("kind-"+g.Anomaly)
		}
		v.Groups = append(v.Groups, view)
	}
	for _, entry := range r.Absent {
		v.Absent = append(v.Absent, report.Plain(entry, 600))
	}
	if r.Shrunk != nil {
		v.Shrunk = pageOf(r.Shrunk.Run)
	}
	r.Groups, r.Absent = nil, nil
	for line := range strings.Lines(r.String()) {
		v.Seeds += report.Plain(strings.TrimSuffix(line, "\n"), 2000) + "\n"
	}
	v.Counts, _, _ = strings.Cut(v.Seeds, "\n")
	return v
}

// WriteHunt writes the page of a hunt to a file. Its links to runs are relative, so it can move with their store.
func WriteHunt(file string, r hunts.Result) error {
	dir := filepath.Dir(file)
	page, err := render("hunt", newHuntView(r, groupsMax, func(run string) string { return link(dir, filepath.Join(run, store.ReportName)) }))
	if err != nil {
		return err
	}
	if err := os.MkdirAll(dir, 0o777); err != nil {
		return err
	}
	return store.Dir(dir).SaveFile(filepath.Base(file), page)
}
