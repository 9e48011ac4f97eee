package clitest

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"

	"github.com/torture-harness/torture/cli/internal/site"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/results/conduct"
)

// MadeUp matches the passwords of these tests. Each has another suffix, which names its place.
var MadeUp = regexp.MustCompile(`MadeUp-\w*`)

// PasswordsIn returns the made-up passwords in the files at path and below it, as MatchesIn does.
func PasswordsIn(t *testing.T, path string) []string {
	t.Helper()
	return MatchesIn(t, path, MadeUp)
}

// MatchesIn returns the matches of a pattern in the files at path and below it, each with its file. It unpacks
// compressed files, and the events of a page.
func MatchesIn(t *testing.T, path string, pattern *regexp.Regexp) (found []string) {
	t.Helper()
	err := filepath.WalkDir(path, func(file string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		content := []byte(Read(t, file))
		if zip, err := gzip.NewReader(bytes.NewReader(content)); err == nil {
			content, _ = io.ReadAll(zip)
		} else if strings.HasSuffix(file, ".zst") {
			zip, _ := zstd.NewReader(bytes.NewReader(content))
			defer zip.Close()
			content, _ = io.ReadAll(zip)
		}
		if filepath.Base(file) == store.ReportName {
			content = append(content, eventsOf(t, content)...)
		}
		for _, match := range pattern.FindAll(append(content, file...), -1) {
			found = append(found, string(match)+" in "+strings.TrimPrefix(file, path))
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return slices.Compact(slices.Sorted(slices.Values(found)))
}

// eventsOf returns the unpacked events of a run's page.
func eventsOf(t *testing.T, page []byte) []byte {
	packed := regexp.MustCompile(`"events":"([^"]+)"`).FindSubmatch(page)
	if packed == nil {
		t.Fatal("the page has no events")
	}
	zip, err := gzip.NewReader(base64.NewDecoder(base64.StdEncoding, bytes.NewReader(packed[1])))
	if err != nil {
		t.Fatal(err)
	}
	events, err := io.ReadAll(zip)
	if err != nil {
		t.Fatal(err)
	}
	return events
}

// A NightlyJob is the folder in which a CI job runs a command, and then shares its store.
type NightlyJob struct {
	Program, Dir string
	Env          []string
}

// Path returns the path of a file in the job's folder.
func (j NightlyJob) Path(name string) string { return filepath.Join(j.Dir, name) }

// Run runs torture with files for a CI system, and checks that neither its output nor the upload has a password. Only the
// first command has the job's variables.
func (j NightlyJob) Run(t *testing.T, args ...string) Result {
	t.Helper()
	flags := []string{"--store", j.Path("runs"), "--junit", j.Path("ci/junit.xml"), "--summary", j.Path("ci/summary.md")}
	d := Start(t, j.Program, j.Env, slices.Concat(args[:1], flags, args[1:])...).Wait(t)
	if !Exists(j.Path("runs")) {
		t.Fatal(d)
	}
	Run(t, "share", j.Path("runs"), j.Path("ci/upload")).Want(t, ExitValid)
	if found := slices.Concat(PasswordsIn(t, j.Path("ci")), MadeUp.FindAllString(d.String(), -1)); found != nil {
		t.Errorf("the upload or the output has %q\n%s", found, d)
	}
	// Even in the original, only files of the owner have passwords.
	for _, found := range PasswordsIn(t, j.Path("runs")) {
		_, file, _ := strings.Cut(found, " in ")
		if ReadableByOthers(t, j.Path("runs"), file) {
			t.Errorf("others can read %s", found)
		}
		served := httptest.NewRecorder()
		(&site.Server{Store: j.Path("runs")}).ServeHTTP(served, httptest.NewRequest(http.MethodGet, "http://localhost/files"+file, nil))
		if refused := served.Code == http.StatusForbidden; MadeUp.Match(served.Body.Bytes()) || refused == strings.HasSuffix(file, "log") {
			t.Errorf("serve answers with %d for %s:\n%s", served.Code, found, served.Body)
		}
	}
	return d
}

// ReadableByOthers reports whether other users have access to the file name below dir, and to the folders between them.
// name begins with a slash.
func ReadableByOthers(t *testing.T, dir, name string) bool {
	for ; name != "/"; name = filepath.Dir(name) {
		info, err := os.Stat(filepath.Join(dir, name))
		if err != nil {
			t.Fatal(err)
		}
		if info.Mode().Perm()&0o077 == 0 {
			return false
		}
	}
	return true
}

// CheckCopies checks that each run of the upload has the verdict and the kinds of anomalies of its original, and cannot be replayed.
func (j NightlyJob) CheckCopies(t *testing.T, flags ...string) {
	t.Helper()
	runs, err := store.List(j.Path("ci/upload"))
	if err != nil || len(runs) == 0 {
		t.Fatalf("the upload has the runs %v: %v", runs, err)
	}
	for _, r := range runs {
		var want conduct.Outcome
		if err := store.Dir(j.Path("runs/"+r.Name)).Load(store.ResultName, &want); err != nil {
			t.Fatal(err)
		}
		got := Decode[conduct.Outcome](t, Run(t, append([]string{"check", string(r.Dir), "--json"}, flags...)...))
		if got.Verdict != want.Verdict || len(got.Result.Anomalies) != len(want.Result.Anomalies) || !slices.Equal(got.Result.Checked, want.Result.Checked) {
			t.Errorf("the copy of %s has %+v, want %+v", r.Name, got.Result, want.Result)
		}
		if !strings.HasPrefix(got.Repeat, "torture run ") || !strings.Contains(got.Repeat, fmt.Sprint("--seed ", r.Manifest.Seed)) {
			t.Errorf("the copy is repeated by %s", got.Repeat)
		}
		Run(t, "replay", string(r.Dir)).Want(t, ExitUsage, "is a shared copy")
	}
}
