package filecheck

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/all"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/results/filecheck/filechecktest"
	"github.com/torture-harness/torture/report"
)

// bench is a Judge with a temporary folder for files and minimal histories.
type bench struct {
	Judge
	t        *testing.T
	warnings strings.Builder
}

func newBench(t *testing.T) *bench {
	b := &bench{t: t}
	b.Judge = Judge{
		Checkers: all.Checkers(), Program: "torture", Store: t.TempDir(),
		Warn: func(format string, args ...any) { fmt.Fprintf(&b.warnings, format+"\n", args...) },
	}
	return b
}

// put writes a file, and returns its path. A relative name is in the folder of b.
func (b *bench) put(name, content string) string {
	b.t.Helper()
	if !filepath.IsAbs(name) {
		name = filepath.Join(b.Store, name)
	}
	if err := os.WriteFile(name, []byte(content), 0o644); err != nil {
		b.t.Fatal(err)
	}
	return name
}

// invalid checks a file that must be invalid. The report or a warning must contain each of words.
func (b *bench) invalid(path string, o Options, words ...string) Outcome {
	b.t.Helper()
	b.warnings.Reset()
	got, err := b.Check(b.t.Context(), path, nil, o)
	if err != nil || got.Result.Verdict != checker.Invalid {
		b.t.Fatalf("%s: %v, %v", path, got.Result.Verdict, err)
	}
	if err := report.Text(&b.warnings, got.Input); err != nil {
		b.t.Fatal(err)
	}
	for _, w := range words {
		if !strings.Contains(b.warnings.String(), w) {
			b.t.Errorf("%s: the output lacks %q:\n%s", path, w, &b.warnings)
		}
	}
	return got
}

// Check reads histories in other encodings than UTF-8.
func TestCheckEncodings(t *testing.T) {
	const stale = `{:process 0, :type :invoke, :f :write, :value 1}
{:process 0, :type :ok, :f :write, :value 1}
{:process 1, :type :invoke, :f :read, :value nil}
{:process 1, :type :ok, :f :read, :value 2}
`
	for _, test := range []struct{ name, file, content, want string }{
		{"UTF-16", "h.edn", "\xff\xfe" + strings.Join(strings.Split(stale, ""), "\x00") + "\x00", "read 2"},
		{"a code page in JSON", "h.jsonl", `{"process":0,"type":"invoke","f":"write","value":"` + "\xe9" + `"}
{"process":0,"type":"ok","f":"write"}
{"process":1,"type":"invoke","f":"read"}
{"process":1,"type":"ok","f":"read","value":"` + "\xe8" + `"}
`, "INVALID"},
	} {
		t.Run(test.name, func(t *testing.T) {
			b := newBench(t)
			b.invalid(b.put(test.file, test.content), Options{Checker: "linearizable"}, test.want)
		})
	}
}

// A file of the user's in the place of a minimal history stays, and the verdict too.
func TestMinimalHistoryReplacesNothing(t *testing.T) {
	b := newBench(t)
	file := b.put("history.jsonl", filechecktest.StaleReads(1, false))
	saved := b.invalid(file, Options{}).Result.Anomalies[0].Minimal.File
	minimal, err := os.ReadFile(saved)
	if err != nil {
		t.Fatal(err)
	}
	for _, mine := range []string{"mine", strings.Repeat("x", len(minimal))} {
		b.put(saved, mine)
		b.invalid(file, Options{}, "exists with another content", "no minimal history: it could not be written")
		if got, err := os.ReadFile(saved); string(got) != mine {
			t.Errorf("the file now has %q, %v", got, err)
		}
	}
	if entries, err := os.ReadDir(filepath.Dir(saved)); err != nil || len(entries) != 1 {
		t.Errorf("files: %v, %v", entries, err)
	}
}

// Tuples are recognised at the beginning of a large file, and after a small one was read.
func TestGuessOfTuples(t *testing.T) {
	for _, keys := range []int{3, headBytes / 250} {
		b, history := newBench(t), filechecktest.StaleReads(keys, true)
		file := b.put("history.jsonl", history)
		if early := b.beginsWithTuples(file, histories.ReadOptions{}); early != (keys > 3) {
			t.Errorf("%d keys: recognised at the beginning: %v", keys, early)
		}
		b.invalid(file, Options{}, "--checker linearizable --model register --independent\n", "stale-read")
		if keys > 3 {
			b.put(file, history+`{"process":0,"type":"invoke","f":"write","value":7}`+"\n")
			if _, err := b.Check(t.Context(), file, nil, Options{}); err == nil || !strings.Contains(err.Error(), "--independent=false") {
				t.Errorf("a value that is no tuple: %v", err)
			}
		}
	}
}
