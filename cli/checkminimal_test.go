package cli

import (
	"bytes"
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/all"
	"github.com/torture-harness/torture/checker/excerpt"
	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/results/filecheck"
	"github.com/torture-harness/torture/internal/results/filecheck/filechecktest"
	"github.com/torture-harness/torture/internal/testaid/short"
)

// invalidGolden is a golden history that breaks a guarantee.
type invalidGolden struct {
	path   string
	choice all.Choice
	opts   map[string]json.RawMessage // choice.Options, parsed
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
		line, _, _ := strings.Cut(clitest.Read(t, path), "\n")
		if json.Unmarshal([]byte(line), &head) != nil || head.Valid != false || head.Verdict != nil || !slices.Contains(names, head.Checker) {
			continue
		}
		g := invalidGolden{path, all.Choice{Checker: head.Checker}, head.Opts}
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
	a.stderr, a.store = &warnings, dir
	judge := a.fileJudge()
	anomalies := 0
	for _, g := range invalidGoldens(t) {
		pairsAreValues := g.choice.Checker != "key-value"
		o, err := judge.Check(t.Context(), g.path, nil, filecheck.Options{Checker: g.choice.Checker, Options: g.choice.Options, IndependentSet: pairsAreValues, Read: histories.ReadOptions{Compact: true}})
		if err != nil {
			t.Fatal(err)
		}
		c, err := judge.Checkers.ByName(g.choice.Checker, g.opts)
		if err != nil {
			t.Fatal(err)
		}
		r := o.Input.Result
		for i, m := range o.Input.Minimal {
			kind := r.Anomalies[i].Kind
			if m.File == "" {
				if m.Why != excerpt.ErrNoOps.Error() {
					t.Errorf("%s: %s: %s", g.path, kind, m.Why)
				}
				continue
			}
			var again checker.Result
			if anomalies++; anomalies%10 == 0 {
				for _, a := range clitest.Decode[filecheck.Result](t, do(t, append(words(m.Command)[1:], "--json", "--store", dir)...)).Anomalies {
					again.Anomalies = append(again.Anomalies, a.Anomaly)
				}
			} else {
				h, _, err := store.ReadFile(m.File, histories.ReadOptions{Compact: strings.Contains(m.Command, " --compact")})
				if err != nil {
					t.Fatal(err)
				}
				again = c.Check(t.Context(), h)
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

// The output and the files of check do not depend on the number of processors.
func TestCheckIsTheSameOnAnyProcessors(t *testing.T) {
	short.Skip(t, "checks in several processes")
	dir := t.TempDir()
	registers := filepath.Join(dir, "registers.jsonl")
	clitest.Put(t, registers, filechecktest.StaleReads(8000, true)) // large enough to be read and checked in parallel
	commands := [][]string{{"check", registers}}
	seen := map[string]bool{}
	for _, g := range slices.Backward(invalidGoldens(t)) {
		if name := g.choice.Checker; !seen[name] && slices.Contains([]string{"list-append", "rw-register", "kafka", "set-full"}, name) {
			seen[name] = true
			args := []string{"check", g.path, "--compact", "--json", "--checker", name}
			for _, option := range g.choice.Options {
				args = append(args, "--option", option)
			}
			commands = append(commands, args)
		}
	}
	for _, args := range commands {
		var first string
		for _, processors := range []string{"1", "2", "8"} {
			folder := filepath.Join(dir, "store")
			p := clitest.Start(t, clitest.Self(t), []string{"GOMAXPROCS=" + processors}, append(args, "--store", folder)...)
			_ = p.Cmd.Wait() // the verdict is invalid
			got := p.Out.String() + p.Errs.String()
			files, _ := filepath.Glob(filepath.Join(folder, "anomalies", "*"))
			if code := p.ProcessState.ExitCode(); code != exitInvalid || len(files) == 0 {
				t.Fatalf("%v: exit %d, %d files\n%s", args, code, len(files), got)
			}
			for _, file := range files {
				got += file + "\n" + clitest.Read(t, file)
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
