package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/histories/store"
)

// good is a linearizable history of a register.
const good = `{"index":0,"time":1,"process":0,"type":"invoke","f":"write","value":1}
{"index":1,"time":2,"process":0,"type":"ok","f":"write","value":1}
{"index":2,"time":3,"process":1,"type":"invoke","f":"read","value":null}
{"index":3,"time":4,"process":1,"type":"ok","f":"read","value":1}
`

// check names the broken file of a run's directory.
func TestCheckDirectory(t *testing.T) {
	for name, want := range map[string]string{
		"nothing":       "is not the directory of a run",
		"torn manifest": "run.json",
		"no target":     `run.json: there is no target "nothing"`,
		"corrupt":       "history.jsonl:2: field type",
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			manifest := `{"version":1,"id":"x","target":"total","world":"sim","nodes":5}`
			switch name {
			case "nothing":
				manifest = ""
			case "torn manifest":
				manifest = manifest[:20]
			case "no target":
				manifest = strings.Replace(manifest, "total", "nothing", 1)
			case "corrupt":
				clitest.Put(t, filepath.Join(dir, "history.jsonl"), strings.Replace(good, `"ok"`, `"fine"`, 1))
			}
			if manifest != "" {
				clitest.Put(t, filepath.Join(dir, "run.json"), manifest)
			}
			do(t, "check", dir).Want(t, exitUsage, dir, want)
			do(t, "replay", dir, "--store", t.TempDir()).Want(t, exitUsage, dir, want)
		})
	}
}

// If a run was killed while it wrote, the last line of its history is incomplete.
func TestCheckTorn(t *testing.T) {
	runs := t.TempDir()
	do(t, "run", "total", "--world", "sim", "--seed", "1", "--nemesis", "none", "--time-limit", "10s", "--store", runs)
	dir := clitest.OnlyRun(t, runs)
	path := filepath.Join(dir, "history.jsonl")
	h := clitest.Read(t, path)
	clitest.Put(t, path, h[:len(h)-7])
	for range 2 { // whatever is judged is a part, and stays one
		do(t, "check", dir).Want(t, exitUnknown, "incomplete and was ignored", "UNKNOWN", "its result.json or the end of its history is lost")
	}
	opened, err := store.Open(dir)
	if err != nil || opened.Torn != 1 || opened.History.Len() != strings.Count(h, "\n")-1 {
		t.Errorf("opened: %+v, %v", opened, err)
	}
}

// check prints the result even if it cannot save it.
func TestCheckReadOnly(t *testing.T) {
	store := t.TempDir()
	do(t, "run", "total", "--world", "sim", "--seed", "1", "--nemesis", "none", "--store", store)
	dir := clitest.OnlyRun(t, store)
	if err := os.Remove(filepath.Join(dir, "result.json")); err != nil {
		t.Fatal(err)
	}
	clitest.Put(t, filepath.Join(dir, "result.json", "in-the-way"), "") // even root cannot replace this
	do(t, "check", dir).Want(t, exitFailed, "UNKNOWN", "its result.json or the end of its history is lost", "file exists")
}

// list shows why a directory cannot be read.
func TestListBroken(t *testing.T) {
	folder := t.TempDir()
	do(t, "run", "total", "--world", "sim", "--seed", "1", "--nemesis", "none", "--time-limit", "10s", "--store", folder)
	name := filepath.Base(clitest.OnlyRun(t, folder))
	if err := os.Remove(filepath.Join(folder, name, "result.json")); err != nil {
		t.Fatal(err)
	}
	clitest.Put(t, filepath.Join(folder, "torn", "run.json"), "{")
	clitest.Put(t, filepath.Join(folder, "empty", "file"), "")
	clitest.Put(t, filepath.Join(folder, "file"), "")
	do(t, "list", "--store", folder).Want(t, exitValid, "torn ", "empty ", "broken: ", "is not the directory of a run", name+"  not checked")
	runs := clitest.Decode[[]store.Summary](t, do(t, "list", "--store", folder, "--json"))
	if len(runs) != 3 {
		t.Errorf("runs: %+v", runs)
	}
	for _, r := range runs {
		if broken := r.Name != name; (r.Error != "") != broken {
			t.Errorf("%s: error %q", r.Name, r.Error)
		}
	}
}
