//go:build unix

package cli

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
	"github.com/torture-harness/torture/internal/testaid/stranger/strangertest"
	"github.com/torture-harness/torture/run/conduct"
)

// madeUp matches the passwords of these tests. Each has another suffix, which names its place.
var madeUp = regexp.MustCompile(`MadeUp-\w*`)

// passwordsIn returns the made-up passwords in the files at path and below it, each with its file. It unpacks
// compressed files, and the events of a page.
func passwordsIn(t *testing.T, path string) (found []string) {
	t.Helper()
	err := filepath.WalkDir(path, func(file string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		content := []byte(read(t, file))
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
		for _, password := range madeUp.FindAll(append(content, file...), -1) {
			found = append(found, string(password)+" in "+strings.TrimPrefix(file, path))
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

// A nightlyJob is the folder in which a CI job runs a command, and then shares its store.
type nightlyJob struct {
	program, dir string
	env          []string
}

func (j nightlyJob) path(name string) string { return filepath.Join(j.dir, name) }

// run runs torture with files for a CI system, and checks that neither its output nor the upload has a password. Only the
// first command has the job's variables.
func (j nightlyJob) run(t *testing.T, args ...string) done {
	t.Helper()
	flags := []string{"--store", j.path("runs"), "--junit", j.path("ci/junit.xml"), "--summary", j.path("ci/summary.md")}
	d := start(t, j.program, j.env, slices.Concat(args[:1], flags, args[1:])...).wait(t)
	if !exists(j.path("runs")) {
		t.Fatal(d)
	}
	do(t, "share", j.path("runs"), j.path("ci/upload")).want(t, exitValid)
	if found := slices.Concat(passwordsIn(t, j.path("ci")), madeUp.FindAllString(d.String(), -1)); found != nil {
		t.Errorf("the upload or the output has %q\n%s", found, d)
	}
	// Even in the original, only files of the owner have passwords.
	for _, found := range passwordsIn(t, j.path("runs")) {
		_, file, _ := strings.Cut(found, " in ")
		if readableByOthers(t, j.path("runs"), file) {
			t.Errorf("others can read %s", found)
		}
		served := httptest.NewRecorder()
		(&site.Server{Store: j.path("runs")}).ServeHTTP(served, httptest.NewRequest(http.MethodGet, "http://localhost/files"+file, nil))
		if refused := served.Code == http.StatusForbidden; madeUp.Match(served.Body.Bytes()) || refused == strings.HasSuffix(file, "log") {
			t.Errorf("serve answers with %d for %s:\n%s", served.Code, found, served.Body)
		}
	}
	return d
}

func readableByOthers(t *testing.T, dir, name string) bool {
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

// checkCopies checks that each run of the upload has the verdict and the kinds of anomalies of its original, and cannot be replayed.
func (j nightlyJob) checkCopies(t *testing.T, flags ...string) {
	t.Helper()
	runs, err := store.List(j.path("ci/upload"))
	if err != nil || len(runs) == 0 {
		t.Fatalf("the upload has the runs %v: %v", runs, err)
	}
	for _, r := range runs {
		var want conduct.Outcome
		if err := store.Dir(j.path("runs/"+r.Name)).Load(store.ResultName, &want); err != nil {
			t.Fatal(err)
		}
		got := decode[conduct.Outcome](t, do(t, append([]string{"check", string(r.Dir), "--json"}, flags...)...))
		if got.Verdict != want.Verdict || len(got.Result.Anomalies) != len(want.Result.Anomalies) || !slices.Equal(got.Result.Checked, want.Result.Checked) {
			t.Errorf("the copy of %s has %+v, want %+v", r.Name, got.Result, want.Result)
		}
		if !strings.HasPrefix(got.Repeat, "torture run ") || !strings.Contains(got.Repeat, fmt.Sprint("--seed ", r.Manifest.Seed)) {
			t.Errorf("the copy is repeated by %s", got.Repeat)
		}
		do(t, "replay", string(r.Dir)).want(t, exitUsage, "is a shared copy")
	}
}

// The many shells of these clients would slow down the runs of parallel tests.
func TestSecretsOfPrograms(t *testing.T) {
	depot := strangertest.DepotExecutable(t)
	// Each program tells all that it knows. Some requests fail with a password in their error.
	const tell = `PW=MadeUp-assigned; echo "$PW $DB_PASSWORD" db://app:MadeUp-url@db >&2; : MadeUp-expanded; ` +
		`: curl -u 'bob:$MadeUp-dollar' -u amy:MadeUp-user; printf %.9s "$DB_PASSWORD" >&2; sleep 0.02; echo "${DB_PASSWORD#?????????}" >&2; `
	client := tell + depot + ` client | while read -r l; do case $((i += 1)) in 9) echo '{"type":"info","error":"login '$DB_PASSWORD'"}';; *) echo "$l";; esac; done`
	judge := tell + `cat >/dev/null; echo '{"kind":"odd","ops":[1],"why":"it is '$PW'"}'; echo '{"verdict":"invalid"}'`
	for name, c := range map[string]struct {
		command, defect string
		flags           []string
		code            int
		says            string
	}{
		"valid":         {"run", "", nil, exitValid, "login ***"},
		"soak":          {"hunt", "dropped-adds", []string{"--seeds", "1", "--steady", "--client", client + " # --config=testdata/passwords.env MadeUp-file"}, exitInvalid, "lost"},
		"invalid":       {"run", "dropped-adds", nil, exitInvalid, "lost"},
		"judged":        {"run", "", []string{"--judge", judge}, exitInvalid, "it is ***"},
		"failed client": {"run", "", []string{"--client", tell + "read x; echo {}; read x; exit 3"}, exitFailed, "*** *** db://app:***@db"},
		"failed judge":  {"run", "", []string{"--judge", tell + "exit 3"}, exitFailed, "PW=***;"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			j := nightlyJob{self(t), t.TempDir(), []string{"DB_PASSWORD=MadeUp-inherited", "API_TOKEN=MadeUp-expanded"}}
			args := []string{c.command, "--at", depotAt(t, depot, c.defect).address, "--client", client, "--workload", "set", "--time-limit", "1s", "--rate", "300"}
			d := j.run(t, append(args, c.flags...)...)
			if d.code != c.code {
				t.Fatalf("exit code %d, want %d\n%s", d.code, c.code, d)
			}
			original := onlyRun(t, j.path("runs"))
			if said := d.String() + read(t, original, store.HistoryName); !strings.Contains(said, c.says) {
				t.Errorf("want %q in the history or in\n%s", c.says, d)
			}
			switch name {
			case "judged":
				j.checkCopies(t, "--judge", judge)
			case "soak":
				folders, _ := filepath.Glob(j.path("ci/upload/.hunts/*"))
				merged := do(t, append([]string{"merge"}, folders...)...)
				merged.want(t, exitInvalid, "torture run --at")
				if strings.Contains(merged.String(), " replay ") {
					t.Errorf("the merge of the copy advises a replay:\n%s", merged)
				}
				j.checkCopies(t)
			case "failed judge":
			default:
				j.checkCopies(t)
			}
			if name == "valid" {
				do(t, "replay", original, "--store", t.TempDir()).want(t, exitValid, "PW=***;")
			}
		})
	}
}

// The copy is masked even if the file with the password is gone by then.
func TestSharePasswordFile(t *testing.T) {
	t.Parallel()
	j, file := nightlyJob{dir: t.TempDir()}, write(t, "word", "MadeUp-content\n")
	d := depotAt(t, strangertest.DepotExecutable(t), "")
	client := fmt.Sprintf(`tell() { cat "$2" >&2; }; tell --password-file %s; exec %s`, file, d.client)
	d.run(t, "--workload", "set", "--store", j.path("runs"), "--client", client).want(t, exitValid)
	if err := os.Remove(file); err != nil || passwordsIn(t, filepath.Join(onlyRun(t, j.path("runs")), "nodes")) == nil {
		t.Fatalf("no log of the original has the password: %v", err)
	}
	do(t, "share", j.path("runs"), j.path("upload")).want(t, exitValid)
	if found := passwordsIn(t, j.path("upload")); found != nil {
		t.Errorf("the upload has %q", found)
	}
}

// Earlier revisions wrote passwords to all files of a run.
func TestShareOlderRun(t *testing.T) {
	t.Parallel()
	j := nightlyJob{dir: t.TempDir()}
	d := depotAt(t, strangertest.DepotExecutable(t), "dropped-adds")
	d.run(t, "--workload", "set", "--store", j.path("runs"), "--client", "PW=MadeUp-old "+d.client).want(t, exitInvalid)
	original := onlyRun(t, j.path("runs"))
	for name, change := range map[string][2]string{
		store.ManifestName: {"PW=***", "PW=MadeUp-old"}, store.ResultName: {"PW=***", "PW=MadeUp-old"}, store.LogName: {"PW=***", "PW=MadeUp-old"},
		store.ReportName: {"</h1>", "MadeUp-old</h1>"}, store.HistoryName: {`"type":"ok"`, `"type":"ok","error":"MadeUp-old"`},
	} {
		before := read(t, original, name)
		after := strings.Replace(before, change[0], change[1], 1)
		if err := os.WriteFile(filepath.Join(original, name), []byte(after), 0o644); err != nil || after == before {
			t.Fatalf("%s is unchanged: %v", name, err)
		}
	}
	const lookalike = `{"process":1,"type":"fail","f":"put","value":{"settings":{"token":"data"},"args":["PW=data"]},"error":"MadeUp-old"}`
	inRun := filepath.Base(original) + "/"
	for name, content := range map[string]string{
		".hunts/old/shard-1-of-1-old.json": `{"settings": {"command": "--client 'PW=MadeUp-hunt ./client'"}}`,
		".hunts/old/index.html":            "MadeUp-hunt",
		".hunts/old/notes":                 "MadeUp-other",
		"anomalies/lost-1.jsonl":           lookalike,
		inRun + "judge.log":                "MadeUp-setting",
		inRun + store.ManifestName:         strings.Replace(read(t, original, store.ManifestName), "{", `{"settings": {"DB_PASSWORD": "MadeUp-setting", "PW": "short"},`, 1),
	} {
		if err := store.Dir(j.path("runs")).SaveFile(name, []byte(content)); err != nil {
			t.Fatal(err)
		}
	}
	do(t, "share", j.path("runs"), j.path("ci/upload")).want(t, exitValid, "1 run and 1 hunt", "index.html is left out")
	if got := read(t, j.path("ci/upload/anomalies/lost-1.jsonl")); got != strings.Replace(lookalike, "MadeUp-old", "***", 1) {
		t.Errorf("the copy of a minimal history has %s", got)
	}
	if manifest := read(t, j.path("ci/upload"), inRun+store.ManifestName); !strings.Contains(manifest, `"PW":"***"`) {
		t.Errorf("the copy has a short secret in\n%s", manifest)
	}
	if readableByOthers(t, j.path("ci/upload"), "/"+inRun+"judge.log") != readableByOthers(t, j.path("ci/upload"), "/"+inRun+store.HistoryName) {
		t.Errorf("the masked log of the judge has other permissions than the history")
	}
	if found := passwordsIn(t, j.path("ci")); found != nil {
		t.Errorf("the upload has %q", found)
	}
	if page := read(t, onlyRun(t, j.path("ci/upload")), store.ReportName); !strings.Contains(page, "lost") {
		t.Errorf("the page lacks the anomaly")
	}
	j.checkCopies(t)
}

// A link to a run is copied, as list shows it. Any other link gets a warning.
func TestShareLinks(t *testing.T) {
	t.Parallel()
	elsewhere, runs, upload := t.TempDir(), t.TempDir(), filepath.Join(t.TempDir(), "upload")
	do(t, "share", runs, upload).want(t, exitValid, "has no run")
	if exists(upload) {
		t.Error("the copy of nothing has left a folder")
	}
	do(t, "run", "raft", "--world", "sim", "--store", elsewhere).want(t, exitValid)
	for name, to := range map[string]string{"linked": onlyRun(t, elsewhere), "cycle": runs, ".broken": "absent"} {
		if err := os.Symlink(to, filepath.Join(runs, name)); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Symlink("absent", filepath.Join(onlyRun(t, elsewhere), "inner")); err != nil {
		t.Fatal(err)
	}
	do(t, "share", runs, upload).want(t, exitValid, "1 run", "cycle is left out", "broken is left out", "inner is left out")
	do(t, "check", onlyRun(t, upload)).want(t, exitValid)
}

// The stored runs of released revisions keep their verdicts in a copy.
func TestShareReleasedRuns(t *testing.T) {
	t.Parallel()
	manifests, _ := filepath.Glob("testdata/*/*/" + store.ManifestName)
	shared := 0
	for _, manifest := range manifests {
		original, copied := filepath.Dir(manifest), filepath.Join(t.TempDir(), "copy")
		if !exists(filepath.Join(original, store.SystemName)) || strings.Contains(read(t, original, store.SystemName), `"judge"`) {
			continue
		}
		want, err := store.Dir(original).ReadResult(store.Limits{})
		if err != nil {
			t.Fatal(err)
		}
		do(t, "share", original, copied).want(t, exitValid, "1 run")
		if got := decode[conduct.Outcome](t, do(t, "check", copied, "--json")); got.Verdict.String() != want.Verdict || exists(filepath.Join(copied, store.SystemName)) {
			t.Errorf("the copy of %s is %s, want %s and no %s", original, got.Verdict, want.Verdict, store.SystemName)
		}
		shared++
	}
	if shared < 5 {
		t.Errorf("only %d runs were shared", shared)
	}
}

// Compose takes the text after a $ for the name of a variable, and warns that it is not set.
func TestPasswordWithDollar(t *testing.T) {
	t.Parallel()
	file := write(t, "compose.yaml", "services:\n  db: {image: db, expose: [1], env_file: db.env, environment: {PW: '${GIVEN:-x$Hidden1}'}}\n")
	for name, content := range map[string]string{".env": "ROOT_PASSWORD=x$Hidden2\n", "db.env": "A=1\nDB_PASSWORD=x$Hidden3\n"} {
		if err := os.WriteFile(filepath.Join(filepath.Dir(file), name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	d := apart(t, "run", "--compose", file, "--client", "true", "--dry-run")
	d.want(t, exitValid, "compose.yaml:2: the value of PW has a $", ".env:1: the value of ROOT_PASSWORD has a $", "db.env:2: the value of DB_PASSWORD has a $")
	if strings.Contains(d.String(), "Hidden") || d.errors != "" {
		t.Error(d)
	}
}

// A mistake in a command line or a compose file may be quoted with its secret.
func TestSecretsInMistakes(t *testing.T) {
	compose := func(service string) string {
		return write(t, "compose.yaml", "services:\n  db:\n    image: db\n    ports: [1]\n    "+service+"\n")
	}
	withVariables := compose("")
	if err := os.WriteFile(filepath.Join(filepath.Dir(withVariables), ".env"), []byte(`PW="MadeUp-unclosed`), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, args := range [][]string{
		{"--compose", withVariables},
		{"--at", "postgres://app:MadeUp-at@db:5432"},
		{"--at", "app:MadeUp-login@db:5432"},
		{"--at", "db:5432", "--password=MadeUp-flag"},
		{"--at", "db:5432", "PW=MadeUp-argument"},
		{"--compose", compose("environment: {DB_PASSWORD: 'MadeUp-${dollar'}")},
		{"--compose", compose("environment: ['DB_PASSWORD=MadeUp-${dollar']")},
		{"--compose", compose(`command: server --password "MadeUp-unclosed`)},
	} {
		junit := filepath.Join(t.TempDir(), "junit.xml")
		d := do(t, append([]string{"run", "--client", "true", "--junit", junit, "--store", t.TempDir()}, args...)...)
		if found := slices.Concat(passwordsIn(t, filepath.Dir(junit)), madeUp.FindAllString(d.String(), -1)); d.code != exitUsage || found != nil {
			t.Errorf("%q: exit code %d, and the passwords %q\n%s", args, d.code, found, d)
		}
	}
}
