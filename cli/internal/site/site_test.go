package site

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/hunt"
	"github.com/torture-harness/torture/internal/hunt/hunts"
	"github.com/torture-harness/torture/internal/testaid/browser"
	"github.com/torture-harness/torture/report"
)

const markup = `<img src=x onerror="alert(1)">`

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// serve serves a store with two runs and a hunt, whose texts have markup. The folder around it has a secret.
func serve(t *testing.T) (address, runs string) {
	outside := t.TempDir()
	runs = filepath.Join(outside, "runs")
	anomalies := [][]checker.Anomaly{
		{{Kind: markup}, {Kind: "stale-read"}, {Kind: "stale-read"}, {Kind: "few-operations", Part: "stats"}},
		{{Kind: "stale-read-late"}, {Kind: "lost"}, {Kind: "revived"}, {Kind: "G2-item"}},
	}
	for i, name := range []string{"first #1", "second"} {
		m := store.Manifest{Version: store.ManifestVersion, ID: name, Target: []string{markup, "raft"}[i], Seed: uint64(70 + i), Nemesis: []string{"kill"}}
		r, err := store.Create(filepath.Join(runs, name), m)
		check(t, err)
		check(t, r.CloseAs(store.Complete))
		var page strings.Builder
		check(t, report.HTML(&page, report.Input{Manifest: m}))
		check(t, r.Dir.SaveFile(store.ReportName, []byte(page.String())))
		check(t, r.Dir.Save(store.ResultName, map[string]any{"verdict": checker.Invalid, "result": checker.Result{Anomalies: anomalies[i]}}))
		check(t, r.Dir.SaveFile("nodes/n1/log", []byte("<html>"+markup)))
	}
	recorder, err := hunts.Begin(hunts.Settings{Command: "raft " + markup, Seeds: 1, KeepGoing: true}, hunts.Shard{}, runs)
	check(t, err)
	found := hunt.Seed{Verdict: checker.Invalid, Run: filepath.Join(runs, "first #1"), Symptoms: []hunt.Symptom{{Anomaly: "node-panic", Cause: markup}}}
	recorder.Judged(found)
	result, err := recorder.End(&hunt.Tally{State: store.Complete, Verdict: checker.Invalid, Seeds: 1, Invalid: 1, Found: []hunt.Seed{found}}, hunts.Coverage{})
	check(t, err)
	check(t, WriteHunt(filepath.Join(recorder.Dir(), HuntPageName), result, store.Limits{}))

	check(t, os.WriteFile(filepath.Join(outside, "secret"), []byte("secret"), 0o666))
	check(t, store.Dir(runs).SaveFile("other/secret", []byte("secret")))
	check(t, os.Symlink(filepath.Join(outside, "secret"), filepath.Join(runs, "second", "linked")))
	check(t, os.Symlink("../..", filepath.Join(runs, "second", "up")))
	elsewhere, err := store.Create(filepath.Join(outside, "run"), store.Manifest{Version: store.ManifestVersion, Target: "secret"})
	check(t, err)
	check(t, elsewhere.CloseAs(store.Complete))
	check(t, os.Symlink(string(elsewhere.Dir), filepath.Join(runs, "third")))

	server := httptest.NewServer(&Server{Store: runs, Verdict: func(r store.Summary) string { return r.Verdict }, Choose: func(all []store.Summary, f Filter) ([]store.Summary, error) {
		return slices.DeleteFunc(slices.Clone(all), func(r store.Summary) bool { return f.Target != "" && r.Manifest.Target != f.Target }), nil
	}})
	t.Cleanup(server.Close)
	return server.URL, runs
}

// listing returns the names, sizes and times of all files below dir.
func listing(t *testing.T, dir string) (text string) {
	check(t, filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		info, _ := e.Info()
		text += fmt.Sprintln(path, info.Size(), info.ModTime())
		return err
	}))
	return text
}

func TestServesOnlyTheStore(t *testing.T) {
	address, runs := serve(t)
	before := listing(t, runs)
	for _, c := range []struct {
		method, host, path string
		status             int
	}{
		{"GET", "", "/", 200}, {"GET", "localhost:1", "/files/second/", 200}, {"GET", "", "/files/second/nodes/n1/log", 200},
		{"GET", "", "/files/../secret", 404}, {"GET", "", "/files/second/%2e%2e/%2e%2e/secret", 404}, {"GET", "", "/files/" + filepath.Dir(runs) + "/secret", 404},
		{"GET", "", "/files/second/linked", 404}, {"GET", "", "/files/second/up/secret", 404}, {"GET", "", "/files/third/run.json", 404},
		{"GET", "", "/files/other/secret", 404}, {"GET", "", "/files/", 404}, {"GET", "", "/hunt?name=../..", 404},
		{"GET", "rebound.test", "/", 403}, {"DELETE", "", "/files/second/", 405}, {"PUT", "", "/files/second/run.json", 405},
	} {
		request, err := http.NewRequest(c.method, address+c.path, nil)
		check(t, err)
		request.Host = c.host
		answer, err := http.DefaultClient.Do(request)
		check(t, err)
		body, _ := io.ReadAll(answer.Body)
		answer.Body.Close()
		if answer.StatusCode != c.status || strings.Contains(string(body), "secret") {
			t.Errorf("%s %s: %s: %s", c.method, c.path, answer.Status, body)
		}
	}
	if listing(t, runs) != before {
		t.Error("the store has changed")
	}
}

func TestBrowser(t *testing.T) {
	b := browser.Start(t)
	address, runs := serve(t)
	follow := func(selector string) { b.Navigate(func() { b.Click(`document.querySelector(%q)`, selector) }) }
	showsMarkup := func() {
		t.Helper()
		if !browser.Eval[bool](b, `document.body.innerText.includes(%q) && !document.querySelector("img")`, markup) {
			t.Errorf("%s does not show the markup as text", browser.Eval[string](b, `location.href`))
		}
		if errors := slices.DeleteFunc(b.Errors, func(e string) bool { return strings.Contains(e, "favicon") }); len(errors) > 0 {
			t.Errorf("errors: %q", errors)
		}
		b.Errors = nil
	}
	for width, theme := range map[int]string{1280: "light", 390: "dark"} {
		b.Screen(width, 800, theme)
		b.Open(address)
		flaws := b.Flaws()
		showsMarkup()
		follow("#hunts h2 a")
		if showsMarkup(); len(flaws)+len(b.Flaws()) > 0 {
			t.Errorf("%d px: %q", width, append(flaws, b.Flaws()...))
		}
	}

	b.Click(`document.querySelector(".tracker button")`) // Flaws has opened its block
	b.Await(`document.querySelector(".tracker button").textContent === "Copied"`)

	// The page of a run works in its sandbox, and cannot read the store.
	follow(".groups a")
	b.Await(`byId("count").textContent`)
	if hash := browser.Eval[string](b, `location.hash`); hash != "#kind-node-panic" {
		t.Errorf("the link of the find leads to %q", hash)
	}
	b.Click(`document.querySelector("button[value='0']")`)
	b.Await(`location.hash.startsWith("#t=")`)
	showsMarkup()
	if browser.Eval[bool](b, `origin !== "null" || fetch("/").then(() => true, () => false)`) {
		t.Error("a stored page can read the store")
	}

	b.Open(address)
	b.Click(`document.querySelector("[name=q]")`)
	b.Navigate(func() { b.Press("7", "0", "Enter") })
	b.Await(`document.querySelectorAll("#runs tbody tr").length === 1 && location.search.includes("q=70")`)
	follow("#runs td:last-child a")
	follow(`a[href$="log"]`)
	showsMarkup()

	// The static page still finds its runs after the store has moved.
	check(t, os.Rename(runs, runs+"-artifact"))
	static, _ := filepath.Glob(runs + "-artifact/" + store.HuntsName + "/*/" + HuntPageName)
	b.Open("file://" + static[0])
	showsMarkup()
	follow(".groups a")
	b.Await(`document.getElementById("explorer")`)
}

// column returns the texts of a column in the table of runs, separated by bars.
func column(b *browser.Browser, heading string) string {
	return browser.Eval[string](b, `(i => [...document.querySelectorAll("#runs tbody tr")].map(row => row.cells[i].textContent).join("|"))(
		[...document.querySelectorAll("#runs th")].findIndex(th => th.textContent === %q))`, heading)
}

func TestAnomaliesOfRuns(t *testing.T) {
	b := browser.Start(t)
	address, _ := serve(t)
	b.Screen(1280, 800, "light")
	for query, want := range map[string]string{
		"":                   "stale-read-late, lost, revived, and 1 more|" + markup + ", stale-read",
		"anomaly=stale-read": "stale-read, " + markup,
		"anomaly=G2-item":    "write skew (G2-item), stale-read-late, lost, and 1 more",
		"q=write+skew":       "stale-read-late, lost, revived, and 1 more",
		"anomaly=absent":     "",
	} {
		b.Open(address + "/?" + query)
		if got := column(b, "anomalies"); got != want {
			t.Errorf("%s: %q, want %q", query, got, want)
		}
	}

	b.Open(address)
	b.Navigate(func() { b.Click(`document.querySelector(".kinds a[href$=lost]")`) })
	if got := column(b, "seed") + " " + browser.Eval[string](b, `document.forms[0].anomaly.value`); got != "71 lost" {
		t.Errorf("the link of an anomaly shows %q", got)
	}
	browser.Eval[string](b, `document.forms[0].anomaly.value = %q`, markup)
	b.Navigate(func() { b.Click(`document.querySelector("form button")`) })
	if got := column(b, "seed"); got != "70" {
		t.Errorf("the form selects the seeds %q", got)
	}
}

func TestHuntsAreFilteredByAnomaly(t *testing.T) {
	address, runs := serve(t)
	recorder, err := hunts.Begin(hunts.Settings{Command: "chain", Seeds: 2, KeepGoing: true}, hunts.Shard{}, runs)
	check(t, err)
	lost := hunt.Symptom{Anomaly: "lost"}
	recorder.Judged(hunt.Seed{Seed: 0, Verdict: checker.Invalid, Symptoms: []hunt.Symptom{lost, {Anomaly: "stale-read", Follows: &lost}}})
	recorder.Judged(hunt.Seed{Seed: 1, Verdict: checker.Invalid, Symptoms: []hunt.Symptom{{Anomaly: "revived"}}})
	_, err = recorder.End(&hunt.Tally{State: store.Complete, Verdict: checker.Invalid, Seeds: 2, Invalid: 2}, hunts.Coverage{})
	check(t, err)
	for anomaly, want := range map[string][]string{
		"":           {"hunt raft", "node-panic", "hunt chain", "lost with stale-read", "revived"},
		"node-panic": {"hunt raft", "node-panic"},
		"stale-read": {"hunt chain", "lost with stale-read"},
		"G2-item":    nil,
	} {
		response, err := http.Get(address + "/?anomaly=" + anomaly)
		check(t, err)
		page, err := io.ReadAll(response.Body)
		check(t, errors.Join(err, response.Body.Close()))
		_, section, _ := strings.Cut(string(page), `<div id="hunts">`)
		got := slices.DeleteFunc([]string{"hunt raft", "node-panic", "hunt chain", "lost with stale-read", "revived"}, func(text string) bool { return !strings.Contains(section, text) })
		if !slices.Equal(got, want) {
			t.Errorf("anomaly %q: the hunts have %q, want %q", anomaly, got, want)
		}
	}
}

func TestEarliestKindComesFirst(t *testing.T) {
	run := store.Summary{Verdict: "invalid", Dir: store.Dir(t.TempDir())}
	check(t, run.Dir.SaveFile(store.ResultName, []byte(`{"result":{"anomalies":[{"kind":"c"},{"kind":"b","ops":[1,9]},{"kind":"a","ops":[5]}]}}`)))
	if got := kindsOf(run); len(got) != 3 || got[0].Name+got[1].Name+got[2].Name != "abc" {
		t.Errorf("got %v", got)
	}
}

func TestFaultsOfShrunkRun(t *testing.T) {
	run := store.Summary{Name: "a-shrunk", Dir: store.Dir(t.TempDir()), Manifest: store.Manifest{Nemesis: []string{"kill", "pause"}}}
	const read = `{"time":"1s","process":0,"f":"read"}` + "\n"
	const kill = `{"time":"2s","process":"nemesis/kill","f":"inject","value":{"id":"kill-1","kind":"kill","targets":["n1"]}}` + "\n"
	for schedule, want := range map[string]string{read: "", read + kill: "kill"} {
		check(t, run.Dir.SaveFile(store.ScheduleName, []byte(schedule)))
		if got := strings.Join(new(Server).faultsOf(run), " "); got != want {
			t.Errorf("faults %q, want %q", got, want)
		}
	}
}

func TestPagesLinkBack(t *testing.T) {
	b := browser.Start(t)
	address, runs := serve(t)
	b.Screen(1280, 800, "light")
	follow := func(text string) {
		b.Navigate(func() { b.Click(`[...document.links].find(a => a.textContent === %q)`, text) })
	}
	hunts, err := os.ReadDir(filepath.Join(runs, store.HuntsName))
	check(t, err)
	const report = "/files/first%20%231/" + store.ReportName
	for _, page := range []string{report, "/files/second/", "/hunt?name=" + hunts[0].Name(), fileLink(store.HuntsName, hunts[0].Name(), HuntPageName)} {
		b.Open(address + page)
		follow("all runs")
		if got := column(b, "seed"); got != "71|70" {
			t.Errorf("%s leads to the seeds %q", page, got)
		}
	}
	b.Open(address + report)
	follow("files")
	b.Await(`document.querySelector("h1").textContent === "first #1"`)
}
