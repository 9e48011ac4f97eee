package cli

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/testaid/short"
)

// A run in which torture failed stays unknown when it is checked again.
func TestCheckFailedRun(t *testing.T) {
	short.Skip(t, "repeated checks of whole runs")
	store := t.TempDir()
	do(t, "run", "total", "--world", "sim", "--seed", "1", "--nemesis", "none", "--store", store)
	dir := clitest.OnlyRun(t, store)
	result := filepath.Join(dir, "result.json")
	clitest.Put(t, result, strings.Replace(clitest.Read(t, result), `"state": "complete"`, `"state": "failed", "error": "the engine is gone"`, 1))
	for range 2 {
		do(t, "check", dir).Want(t, exitUnknown, "UNKNOWN", "torture failed before the end of the run")
		if o := clitest.Decode[conduct.Outcome](t, do(t, "check", dir, "--json")); o.Error != "the engine is gone" || o.Verdict != checker.Unknown {
			t.Errorf("%s, error %q", o.Verdict, o.Error)
		}
	}
}

// A run is unknown if its result or the end of its history is missing.
func TestCheckPart(t *testing.T) {
	short.Skip(t, "repeated checks of whole runs")
	for name, spoil := range map[string]func(dir string) error{
		"no result": func(dir string) error { return os.Remove(filepath.Join(dir, "result.json")) },
		"a torn result": func(dir string) error {
			return os.Truncate(filepath.Join(dir, "result.json"), 100)
		},
		"a result of another torture": func(dir string) error {
			return os.WriteFile(filepath.Join(dir, "result.json"), []byte(`{"version":99,"verdict":"valid","state":"complete"}`), 0o644)
		},
		"the end of the history is gone": func(dir string) error {
			path := filepath.Join(dir, "history.jsonl")
			h, err := os.ReadFile(path)
			if err != nil {
				return err
			}
			return os.Truncate(path, int64(bytes.LastIndexByte(h[:len(h)-1], '\n')+1))
		},
	} {
		store := t.TempDir()
		do(t, "run", "total", "--world", "sim", "--seed", "1", "--nemesis", "none", "--time-limit", "10s", "--store", store).Want(t, exitValid)
		dir := clitest.OnlyRun(t, store)
		if err := spoil(dir); err != nil {
			t.Fatal(err)
		}
		for range 2 {
			if d := do(t, "check", dir); d.Code != exitUnknown || !strings.Contains(d.Stdout, "the history may be incomplete") {
				t.Errorf("%s: exit %d\n%s", name, d.Code, d)
			}
		}
	}
}

// A complete run that was interrupted before its judgement gets its verdict from
// check.
func TestRecordedNotJudged(t *testing.T) {
	store := t.TempDir()
	do(t, "run", "total", "--world", "sim", "--seed", "1", "--nemesis", "none", "--time-limit", "10s", "--store", store).Want(t, exitValid)
	dir := clitest.OnlyRun(t, store)
	clitest.Put(t, filepath.Join(dir, "result.json"), `{"version":1,"state":"complete"}`)
	do(t, "list", "--store", store).Want(t, exitValid, "not checked")
	do(t, "check", dir).Want(t, exitValid, "VALID")
	clitest.Put(t, filepath.Join(dir, "result.json"), `{"version":1,"state":"failed","error":"the engine is gone"}`)
	do(t, "check", dir).Want(t, exitUnknown, "torture failed before the end of the run")
}
