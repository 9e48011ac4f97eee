package site

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net/http"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/hunt/hunts"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/report"
)

// Sizes of the index.
const runsShown, huntsShown, groupsShown = 100, 20, 5

// A Filter selects runs. An empty field selects all.
type Filter struct{ Target, Verdict, Since, Text, Anomaly string }

type indexView struct {
	Store, Count, Error string
	Filter              Filter
	Targets, Verdicts   []string
	Kinds               []kindView // of all runs
	Runs                []runView
	Older               string // the address of the next page
	Hunts               []huntView
	MoreHunts           int
}

type runView struct {
	Started, Class, Verdict, Title, World, Seed, Faults, Page, Files string

	Kinds     []kindView
	MoreKinds int // number of kinds that are not shown
}

// matches reports whether the run called name has the anomaly and all words of a filter.
func (v runView) matches(name string, f Filter) bool {
	texts := []string{name, v.Title, v.World, v.Seed, v.Faults}
	hasAnomaly := f.Anomaly == ""
	for _, k := range v.Kinds {
		texts = append(texts, k.Title)
		hasAnomaly = hasAnomaly || k.Name == f.Anomaly
	}
	text := strings.ToLower(strings.Join(texts, " "))
	lacksWord := slices.ContainsFunc(strings.Fields(strings.ToLower(f.Text)), func(word string) bool { return !strings.Contains(text, word) })
	return hasAnomaly && !lacksWord
}

// withFewKinds returns the view with at most kindsShown kinds. The wanted kind comes first.
func (v runView) withFewKinds(wanted string) runView {
	if i := slices.IndexFunc(v.Kinds, func(k kindView) bool { return k.Name == wanted }); i > 0 {
		v.Kinds = slices.Concat(v.Kinds[i:i+1], v.Kinds[:i], v.Kinds[i+1:])
	}
	v.MoreKinds = max(0, len(v.Kinds)-kindsShown)
	v.Kinds = v.Kinds[:len(v.Kinds)-v.MoreKinds]
	return v
}

func (s *Server) newRunView(r store.Summary, kinds []kindView) runView {
	m := r.Manifest
	v := runView{
		Class: r.Verdict, Verdict: report.Plain(s.Verdict(r), 60), Title: m.Target + "/" + m.Workload, World: report.Plain(m.World, 60),
		Seed: fmt.Sprint(m.Seed), Faults: report.Plain(strings.Join(s.digestOf(r).faults, ", "), 300), Page: s.pageOf(r.Name), Files: fileLink(r.Name) + "/",
		Started: m.Started.UTC().Format(time.DateTime), Kinds: kinds,
	}
	if m.Bug != "" {
		v.Title += ", bug " + m.Bug
	}
	if isShrunk(r) {
		v.Title += ", shrunk"
	}
	if r.Error != "" {
		v.Started, v.Seed, v.Title = "", "", r.Name+": "+r.Error
	}
	v.Title = report.Plain(v.Title, 400)
	return v
}

// pageOf returns the address of the page of a run, or "" if the store lacks it.
func (s *Server) pageOf(run string) string {
	name := filepath.Base(run)
	if _, err := s.stat(name + "/" + store.ReportName); err != nil {
		return ""
	}
	return fileLink(name, store.ReportName)
}

// index serves the runs that the address selects, the newest first, and the latest hunts.
func (s *Server) index(w http.ResponseWriter, r *http.Request) {
	query := r.URL.Query()
	v := indexView{Store: report.Plain(s.Store, 400), Verdicts: s.Verdicts, Filter: Filter{query.Get("target"), query.Get("verdict"), query.Get("since"), query.Get("q"), query.Get("anomaly")}}
	all, err := s.Limits.List(s.Store)
	if errors.Is(err, fs.ErrNotExist) { // the first run may be yet to come
		err = nil
	}
	all = slices.DeleteFunc(all, func(r store.Summary) bool { return !s.isServed(r.Name) })
	targets, ofRun, byName := map[string]bool{}, map[string][]kindView{}, map[string]kindView{}
	for _, r := range all {
		targets[r.Manifest.Target] = true
		ofRun[r.Name] = s.digestOf(r).kinds
		for _, k := range ofRun[r.Name] {
			byName[k.Name] = k
		}
	}
	if wanted := v.Filter.Anomaly; wanted != "" && byName[wanted].Name == "" { // the form must show why no run is listed
		byName[wanted] = kindView{Name: wanted, Title: report.Plain(wanted, 100)}
	}
	v.Kinds = slices.SortedFunc(maps.Values(byName), func(a, b kindView) int { return strings.Compare(a.Title, b.Title) })
	delete(targets, "")
	v.Targets = slices.Sorted(maps.Keys(targets))
	chosen, wrong := s.Choose(all, v.Filter)
	if wrong != nil {
		v.Error = report.Plain(wrong.Error(), 400)
	}
	for _, r := range slices.Backward(chosen) {
		if run := s.newRunView(r, ofRun[r.Name]); run.matches(r.Name, v.Filter) {
			v.Runs = append(v.Runs, run.withFewKinds(v.Filter.Anomaly))
		}
	}
	v.Count = fmt.Sprintf("%d of %s.", len(v.Runs), plural.Count(len(all), "run"))
	skip, _ := strconv.Atoi(query.Get("skip"))
	skip = min(max(skip, 0), len(v.Runs))
	if v.Runs = v.Runs[skip:]; len(v.Runs) > runsShown {
		query.Set("skip", fmt.Sprint(skip+runsShown))
		v.Runs, v.Older = v.Runs[:runsShown], "/?"+query.Encode()
	}
	s.addHunts(&v)
	answer(w, "index", v, err)
}

// looseShards is the name of the hunt whose records are in the store itself, as those of hunt --shard are.
const looseShards = "shards"

// huntNames returns the names of the store's hunts, the latest first.
func (s *Server) huntNames() (names []string) {
	changed := map[string]time.Time{}
	entries, _ := os.ReadDir(filepath.Join(s.Store, store.HuntsName)) // a store need not have any
	for _, e := range entries {
		if info, err := s.stat(path.Join(store.HuntsName, e.Name())); err == nil && info.IsDir() {
			changed[e.Name()] = info.ModTime()
		}
	}
	entries, _ = os.ReadDir(s.Store)
	for _, e := range entries {
		if info, err := s.stat(e.Name()); err == nil && hunts.IsRecord(e.Name()) {
			changed[looseShards] = info.ModTime()
		}
	}
	names = slices.Sorted(maps.Keys(changed))
	slices.SortStableFunc(names, func(a, b string) int { return changed[b].Compare(changed[a]) })
	return names
}

// readHunt returns the view and the result of the hunt with that name. Unless anomaly is "", they have only the finds with that kind.
func (s *Server) readHunt(name, anomaly string, groups int) (huntView, hunts.Result, error) {
	folder := s.Store
	if name != looseShards {
		folder = hunts.Folder(s.Store, name)
	}
	r, err := hunts.Outline(folder)
	if err != nil {
		return huntView{}, r, err
	}
	if anomaly != "" {
		r.Groups = slices.DeleteFunc(r.Groups, func(g hunts.Group) bool { return !hasKind(g, anomaly) })
	}
	v := newHuntView(r, groups, s.pageOf)
	v.Name, v.Link = report.Plain(name, 200), "/hunt?name="+url.QueryEscape(name)
	return v, r, nil
}

// hasKind reports whether a find or one of its consequences has the kind that a kindView names.
func hasKind(g hunts.Group, name string) bool {
	return slices.ContainsFunc(append([]string{g.Anomaly}, g.With...), func(kind string) bool { return kindName(kind) == name })
}

// addHunts adds the latest hunts that have the target, the verdict and the anomaly of the filter.
func (s *Server) addHunts(v *indexView) {
	names := s.huntNames()
	for i, name := range names {
		if len(v.Hunts) == huntsShown {
			v.MoreHunts = len(names) - i
			return
		}
		h, _, err := s.readHunt(name, v.Filter.Anomaly, groupsShown)
		ofTarget := v.Filter.Target == "" || slices.Contains(strings.Fields(h.Command), v.Filter.Target)
		hasVerdict := v.Filter.Verdict == "" || v.Filter.Verdict == h.Verdict
		hasAnomaly := v.Filter.Anomaly == "" || len(h.Groups) > 0
		if err == nil && ofTarget && hasVerdict && hasAnomaly { // a hunt that has just begun has no record
			v.Hunts = append(v.Hunts, h)
		}
	}
}

// hunt serves the page of a hunt, which may still run.
func (s *Server) hunt(w http.ResponseWriter, r *http.Request) {
	name := r.URL.Query().Get("name")
	if !slices.Contains(s.huntNames(), name) {
		http.NotFound(w, r)
		return
	}
	v, result, err := s.readHunt(name, "", groupsMax)
	v.addBugReports(result, s.openRun)
	answer(w, "hunt", v, err)
}

// openRun reads a run of the store. Like the server's other reads, it follows no link.
func (s *Server) openRun(run string) (*conduct.Outcome, error) {
	name := filepath.Base(run)
	if !s.isServed(name) {
		return nil, fs.ErrNotExist
	}
	return hunts.OpenRun(filepath.Join(s.Store, name), "torture", s.Limits)
}
