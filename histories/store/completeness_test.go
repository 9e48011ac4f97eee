package store

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"testing"

	"github.com/torture-harness/torture/histories"
)

// recordCalls records two calls in a new run, and returns it with all ops on the disk.
func recordCalls(t *testing.T) *Run {
	t.Helper()
	r, err := Create(filepath.Join(t.TempDir(), "run"), Manifest{})
	if err != nil {
		t.Fatal(err)
	}
	for _, typ := range []histories.Type{histories.Invoke, histories.OK, histories.Invoke, histories.OK} {
		if err := r.Record(histories.Op{Type: typ, F: "write", Value: histories.Encode(1)}); err != nil {
			t.Fatal(err)
		}
	}
	if err := r.Sync(); err != nil {
		t.Fatal(err)
	}
	return r
}

func contentOf(t *testing.T, path string) []byte {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

func historyIn(t *testing.T, text []byte) histories.History {
	t.Helper()
	h, info, err := Read(bytes.NewReader(text), "copy", histories.ReadOptions{})
	if err != nil || info.Completeness != h.Completeness() {
		t.Fatalf("%v; the history is %q, and its info says %q", err, h.Completeness(), info.Completeness)
	}
	return h
}

// A copy of a run's history knows how the run ended, also after conversions. Each line is an op.
func TestCompletenessOfCopies(t *testing.T) {
	for _, state := range []State{Complete, Interrupted, Disturbed, Failed} {
		r := recordCalls(t)
		during := contentOf(t, r.Path(HistoryName))
		if err := r.CloseAs(state); err != nil {
			t.Fatal(err)
		}
		after := contentOf(t, r.Path(HistoryName))
		for line := range bytes.Lines(after) {
			var op histories.Op
			if err := json.Unmarshal(line, &op); err != nil || op.F != "write" || op.Ext != nil {
				t.Errorf("%s: got %+v, %v for the line %s", state, op, err, line)
			}
		}
		for want, text := range map[histories.Completeness][]byte{histories.Unfinished: during, histories.Completeness(state): after} {
			for _, name := range []string{"h.edn", "h.json.gz", "h.jsonl"} {
				path := r.Path(name)
				if err := WriteFile(path, historyIn(t, text)); err != nil {
					t.Fatal(err)
				}
				text = contentOf(t, path)
				if h := historyIn(t, text); h.Completeness() != want || h.Len() != 4 {
					t.Errorf("%s as %s: got %d ops, %q; want 4, %q", state, name, h.Len(), h.Completeness(), want)
				}
			}
		}
	}
}

// No beginning of a file passes for the whole, unless it has all ops.
func TestCompletenessOfPrefixes(t *testing.T) {
	r := recordCalls(t)
	if err := r.Close(); err != nil {
		t.Fatal(err)
	}
	whole := historyIn(t, contentOf(t, r.Path(HistoryName)))
	for suffix, write := range writers {
		var b bytes.Buffer
		if err := write(&b, whole); err != nil {
			t.Fatal(err)
		}
		for n := range b.Len() + 1 {
			want := histories.Truncated
			h := historyIn(t, b.Bytes()[:n])
			switch h.Len() {
			case 0:
				want = histories.Unmarked
			case whole.Len():
				want = histories.Complete
			}
			if h.Completeness() != want {
				t.Fatalf("%d bytes of %s: got %q, want %q", n, suffix, h.Completeness(), want)
			}
		}
	}
}

// In a run's directory, result.json and the mark must both say that the history is complete.
func TestCompletenessInDirectory(t *testing.T) {
	for _, c := range []struct {
		mark, result string
		want         histories.Completeness
	}{
		{``, `{"state":"complete","ops":1}`, histories.Complete},
		{``, `{"state":"complete","ops":2}`, histories.Truncated},
		{``, `{"state":"interrupted"}`, "interrupted"},
		{``, ``, "killed"},
		{`,"torture/ops":1`, ``, "killed"},
		{`,"torture/ops":1`, `{"state":"complete"}`, histories.Complete},
		{`,"torture/ops":2`, `{"state":"complete"}`, histories.Truncated},
		{`,"torture/ops":"unfinished"`, `{"state":"complete"}`, histories.Unfinished},
	} {
		d := Dir(t.TempDir())
		for name, text := range map[string]string{ManifestName: `{"version":4}`, ResultName: c.result, HistoryName: `{"process":0,"type":"invoke"` + c.mark + "}\n"} {
			if text == "" {
				continue
			}
			if err := os.WriteFile(d.Path(name), []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		o, err := Open(string(d))
		if err != nil || o.History.Completeness() != c.want {
			t.Fatalf("%+v: opened %+v, %v", c, o, err)
		}
		if h, _, err := ReadFile(d.Path(HistoryName), histories.ReadOptions{Bare: true}); err != nil || h.Completeness() != c.want {
			t.Errorf("%+v: the file is %q, %v", c, h.Completeness(), err)
		}
	}
}
