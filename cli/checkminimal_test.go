package cli

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/all"
	"github.com/torture-harness/torture/checker/excerpt"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/short"
)

// invalidGolden is a golden history that breaks a guarantee.
type invalidGolden struct {
	path   string
	choice all.Choice
}

func invalidGoldens(t *testing.T) (goldens []invalidGolden) {
	t.Helper()
	files, err := filepath.Glob("../histories/golden/*.jsonl")
	if err != nil || len(files) == 0 {
		t.Fatalf("%d golden histories, %v", len(files), err)
	}
	names := all.Checkers().Names()
	for _, path := range files {
		var head struct {
			Checker        string
			Opts           map[string]json.RawMessage
			Valid, Verdict any
		}
		line, _, _ := strings.Cut(read(t, path), "\n")
		if json.Unmarshal([]byte(line), &head) != nil || head.Valid != false || head.Verdict != nil || !slices.Contains(names, head.Checker) {
			continue
		}
		g := invalidGolden{path, all.Choice{Checker: head.Checker}}
		for _, name := range slices.Sorted(maps.Keys(head.Opts)) {
			g.choice.Options = append(g.choice.Options, name+"="+string(head.Opts[name]))
		}
		goldens = append(goldens, g)
	}
	return goldens
}

// Each anomaly of each golden history has a minimal history, whose command finds the same
// kind, and no new one. A tenth of the commands run as such, since each takes long to start.
func TestMinimalHistoriesOfGoldens(t *testing.T) {
	short.Skip(t, "minimal histories of all golden histories")
	var warnings bytes.Buffer
	a, dir := testApp(nil), t.TempDir()
	a.stderr = &warnings
	anomalies := 0
	for _, g := range invalidGoldens(t) {
		j, err := a.readForChecker(g.path, nil, fileCheck{checker: g.choice.Checker, options: g.choice.Options, independentSet: true, read: histories.ReadOptions{Compact: true}})
		if err != nil {
			t.Fatal(err)
		}
		r := j.checker.Check(t.Context(), j.history)
		for i, m := range a.saveMinimal(t.Context(), j, r, dir) {
			kind := r.Anomalies[i].Kind
			if m.File == "" {
				if m.Why != excerpt.ErrNoOps.Error() {
					t.Errorf("%s: %s: %s", g.path, kind, m.Why)
				}
				continue
			}
			var again checker.Result
			if anomalies++; anomalies%10 == 0 {
				for _, a := range decode[fileResult](t, do(t, append(words(m.Command)[1:], "--json", "--store", dir)...)).Anomalies {
					again.Anomalies = append(again.Anomalies, a.Anomaly)
				}
			} else {
				h, _, err := store.ReadFile(m.File, histories.ReadOptions{Compact: strings.Contains(m.Command, " --compact")})
				if err != nil {
					t.Fatal(err)
				}
				again = j.checker.Check(t.Context(), h)
			}
			found, known := anomalyKinds(again.Anomalies), anomalyKinds(r.Anomalies)
			isNew := func(a checker.Anomaly) bool { // a cycle of transactions may be implied by a known kind
				return !slices.Contains(known, a.Kind) && (len(r.Not) == 0 || len(a.Steps) == 0)
			}
			if !slices.Contains(found, kind) || slices.ContainsFunc(again.Anomalies, isNew) {
				t.Errorf("%s: %s finds %v, want %s, and none but %v", g.path, m.Command, found, kind, known)
			}
		}
	}
	if anomalies < 400 {
		t.Errorf("only %d anomalies; %s", anomalies, &warnings)
	}
}

func anomalyKinds(anomalies []checker.Anomaly) (kinds []string) {
	for _, a := range anomalies {
		kinds = append(kinds, a.Kind)
	}
	return kinds
}

// staleReads returns a history of registers in which each key has a stale read. With tuples,
// the keys are in the values.
func staleReads(keys int, tuples bool) string {
	var b strings.Builder
	for key := range keys {
		for _, op := range [][3]string{{"invoke", "write", "1"}, {"ok", "write", "1"}, {"invoke", "write", "2"}, {"ok", "write", "2"}, {"invoke", "read", "null"}, {"ok", "read", "1"}} {
			value := fmt.Sprintf(`%s,"key":%d`, op[2], key)
			if tuples {
				value = fmt.Sprintf("[%d,%s]", key, op[2])
			}
			fmt.Fprintf(&b, `{"process":%d,"type":%q,"f":%q,"value":%s}`+"\n", key%5, op[0], op[1], value)
		}
	}
	return b.String()
}

// A file of the user's in the place of a minimal history stays, and the verdict too.
func TestMinimalHistoryReplacesNothing(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "history.jsonl")
	put(t, file, staleReads(1, false))
	saved := decode[fileResult](t, do(t, "check", file, "--json", "--store", dir)).Anomalies[0].Minimal.File
	for _, mine := range []string{"mine", strings.Repeat("x", len(read(t, saved)))} {
		put(t, saved, mine)
		do(t, "check", file, "--store", dir).want(t, exitInvalid, "exists with another content", "no minimal history: it could not be written")
		if got := read(t, saved); got != mine {
			t.Errorf("the file now has %q", got)
		}
	}
	if entries, err := os.ReadDir(filepath.Dir(saved)); err != nil || len(entries) != 1 {
		t.Errorf("files: %v, %v", entries, err)
	}
}

// Tuples are recognised at the beginning of a large file, and after a small one was read.
func TestGuessOfTuples(t *testing.T) {
	for _, keys := range []int{3, headBytes / 250} {
		dir := t.TempDir()
		file := filepath.Join(dir, "history.jsonl")
		put(t, file, staleReads(keys, true))
		if early := testApp(nil).beginsWithTuples(file, histories.ReadOptions{}); early != (keys > 3) {
			t.Errorf("%d keys: recognised at the beginning: %v", keys, early)
		}
		do(t, "check", file, "--store", dir).want(t, exitInvalid, "--checker linearizable --model register --independent\n", "stale-read")
		if keys > 3 {
			put(t, file, staleReads(keys, true)+`{"process":0,"type":"invoke","f":"write","value":7}`+"\n")
			do(t, "check", file, "--store", dir).want(t, exitUsage, "--independent=false")
		}
	}
}

// The output and the files of check do not depend on the number of processors.
func TestCheckIsTheSameOnAnyProcessors(t *testing.T) {
	short.Skip(t, "checks in several processes")
	dir := t.TempDir()
	registers := filepath.Join(dir, "registers.jsonl")
	put(t, registers, staleReads(8000, true)) // large enough to be read and checked in parallel
	commands := [][]string{{"check", registers}}
	seen := map[string]bool{}
	for _, g := range slices.Backward(invalidGoldens(t)) {
		if name := g.choice.Checker; !seen[name] && slices.Contains([]string{"list-append", "rw-register", "kafka", "set-full"}, name) {
			seen[name] = true
			commands = append(commands, append([]string{"check", g.path, "--compact"}, words(flagsOf(g.choice)+" --json")...))
		}
	}
	for _, args := range commands {
		var first string
		for _, processors := range []string{"1", "2", "8"} {
			folder := filepath.Join(dir, "store")
			p := start(t, self(t), []string{"GOMAXPROCS=" + processors}, append(args, "--store", folder)...)
			_ = p.Wait() // the verdict is invalid
			got := p.out.String() + p.errs.String()
			files, _ := filepath.Glob(filepath.Join(folder, "anomalies", "*"))
			if code := p.ProcessState.ExitCode(); code != exitInvalid || len(files) == 0 {
				t.Fatalf("%v: exit %d, %d files\n%s", args, code, len(files), got)
			}
			for _, file := range files {
				got += file + "\n" + read(t, file)
			}
			if err := os.RemoveAll(folder); err != nil {
				t.Fatal(err)
			}
			if first == "" {
				first = got
			} else if got != first {
				t.Errorf("%v with GOMAXPROCS=%s:\n%s\nwith 1:\n%s", args, processors, got, first)
			}
		}
	}
}
