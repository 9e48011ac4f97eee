package filecheck

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/all"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/shell"
	"github.com/torture-harness/torture/internal/results/shapes"
	"github.com/torture-harness/torture/system"
)

// RestOfRun is the phrase for what the checkers of a run judge, beyond one checker of its history.
const RestOfRun = "the run's other checks, of the records of nodes, crashes, recovery and faults"

// runDirOf returns the directory of the run whose history is the file at path, or "".
func runDirOf(path string) string {
	if dir := filepath.Dir(path); strings.TrimSuffix(filepath.Base(path), ".zst") == store.HistoryName && IsRun(dir) {
		return dir
	}
	return ""
}

// restOfRun returns what a check of h judges less than the run that recorded it, or nil if no run
// did. dir is the directory of the run, or "" if it is unknown.
func restOfRun(h histories.History, dir string) []string {
	if dir == "" && !shapes.OfRun(h) {
		return nil
	}
	return []string{RestOfRun + ", which need its directory"}
}

// storedVerdict returns the verdict in the result of the run in dir. ok is false if there is none.
func (judge *Judge) storedVerdict(dir string) (v checker.Verdict, ok bool) {
	head, err := store.Dir(dir).ReadResult(judge.Limits)
	ok = dir != "" && err == nil && v.UnmarshalText([]byte(head.Verdict)) == nil
	return v, ok
}

// otherVerdict returns a phrase with the verdict of the run in dir, or nil if that is v or unknown.
func (judge *Judge) otherVerdict(dir string, v checker.Verdict) []string {
	stored, ok := judge.storedVerdict(dir)
	if !ok || stored == v {
		return nil
	}
	return []string{fmt.Sprintf("the run's own verdict, which is %s: see %s check %s", strings.ToUpper(stored.String()), judge.Program, shell.Path(dir))}
}

// asInRun returns c with the option by which a run judges a refused cas, if h is the history of a
// run and has one. An option of the user prevails.
func asInRun(h histories.History, c all.Choice) all.Choice {
	if judgesRegisters(c) && shapes.OfRun(h) && refusedCas(h, string(system.Mismatch)) >= 0 {
		if _, given := shapes.OptionOf(c.Options, "mismatch"); !given {
			c.Options = append(slices.Clone(c.Options), "mismatch="+string(system.Mismatch))
		}
	}
	return c
}

// refusedCas returns the first cas that found another value than it expected, or -1. mismatch is the
// value of that option of the checker linearizable.
func refusedCas(h histories.History, mismatch string) int {
	anyError := mismatch == "true" || mismatch == "*"
	for call := range h.Spans() {
		if call.Outcome == histories.Fail && h.F(call.Begin) == "cas" && (anyError || mismatch != "" && h.Error(call.End) == mismatch) {
			return call.End
		}
	}
	return -1
}
