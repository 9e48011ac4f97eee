// Package filecheck judges a history in a file, for the command torture check. It reads the
// file, guesses the checker unless the user names one, and saves a minimal history of each
// anomaly. Its messages name the flags of that command. It prints nothing itself.
package filecheck

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/all"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/results/shapes"
	"github.com/torture-harness/torture/internal/run/verdict"
	"github.com/torture-harness/torture/report"
	"github.com/torture-harness/torture/system"
)

// Judge reads and judges files. All its fields must be set.
type Judge struct {
	Checkers checker.Registry
	Hidden   checker.Registry // the built-in checkers whose names a user has taken in Checkers; usually empty
	Limits   store.Limits
	Program  string // words with which printed commands begin, such as "./torture"
	Store    string // folder for minimal histories, unless there is a report
	// Warn receives a message about each oddity of a file, such as an incomplete last line.
	Warn func(format string, args ...any)
	// OpenRun returns the history and the checkers of torture's run in dir. ok is false if the
	// run cannot be opened, or was cut short.
	OpenRun func(dir string) (h histories.History, c checker.Checker, ok bool)
}

// Options say how to judge one file.
type Options struct {
	Checker        string          // "": guess it
	Options        []string        // of the checker, each as name=value
	Program        *system.Program // judges in place of a checker; nil: none
	Read           histories.ReadOptions
	Renames        shapes.Renames
	Unquote        bool   // numbers that clients recorded as text are numbers
	IndependentSet bool   // --independent was given, as true or false
	Order          string // in which order to judge the ops: OrderFile, OrderTime or OrderBoth
	Classify       bool   // the options are for Classify, which verifies the model itself
	ReportDir      string // folder for the report; "": no report
}

// Values of --order, for a file whose times contradict the order of its lines.
const (
	OrderBoth = "both"
	OrderFile = "file"
	OrderTime = "time"
)

// Check judges the history in the file at path, or in stdin if path is "-". It saves a minimal
// history of each anomaly. An error means that the file or the options are wrong, or is a
// ProgramError.
func (judge *Judge) Check(ctx context.Context, path string, stdin io.Reader, f Options) (Outcome, error) {
	judge = judge.suited(f)
	j, r, err := judge.judgeFile(ctx, path, stdin, f)
	if err != nil {
		return Outcome{}, err
	}
	in := report.Input{History: j.history, Result: r, Dir: f.ReportDir, File: shownName(path)}
	if r.Verdict == checker.Invalid && j.choice.Checker != "" {
		in.Minimal = judge.saveMinimal(ctx, j, r, cmp.Or(f.ReportDir, judge.Store))
	}
	return newOutcome(in, j.guess), nil
}

// suited returns the Judge for these options. A guess knows only what the built-in checkers expect,
// so it gets them back unless the options name a checker.
func (judge *Judge) suited(f Options) *Judge {
	if f.Checker != "" {
		return judge
	}
	guessing := *judge
	visible := slices.DeleteFunc(slices.Clone(judge.Checkers), func(d checker.Declaration) bool { return judge.hides(d.Name) })
	guessing.Checkers, guessing.Hidden = append(visible, judge.Hidden...), nil
	return &guessing
}

// hides reports whether name is that of a user's checker, and of a built-in one.
func (judge *Judge) hides(name string) bool {
	return slices.ContainsFunc(judge.Hidden, func(d checker.Declaration) bool { return d.Name == name })
}

// shownName returns the name under which a page shows the history at path. It is "" for stdin.
func shownName(path string) string {
	if path == "-" {
		return ""
	}
	return path
}

// judgeFile is Check without the minimal histories.
func (judge *Judge) judgeFile(ctx context.Context, path string, stdin io.Reader, f Options) (j job, r checker.Result, err error) {
	read := judge.readForChecker
	var programFailed error
	switch {
	case f.Program != nil:
		read = func(path string, stdin io.Reader, f Options) (job, error) {
			return judge.readForProgram(path, stdin, f, &programFailed)
		}
	case f.Checker == "":
		read = judge.readAndGuess
	}
	j, err = read(path, stdin, f)
	if err == nil {
		err = refuseRealTime(path, j)
	}
	if err != nil {
		return j, r, err
	}
	if err := j.sort(path, f.Order); err != nil {
		return j, r, err
	}
	r = judge.verdict(ctx, path, j, f.Order)
	if programFailed != nil {
		return j, r, ProgramError{programFailed}
	}
	r.Unchecked = slices.Concat(j.origin.caveat(r.Verdict), r.Unchecked, j.unseen(f))
	byRunCheckers := j.choice.Checker == "" && f.Program == nil
	if !byRunCheckers {
		r.Unchecked = append(r.Unchecked, restOfRun(j.history, runDirOf(path))...)
	}
	r.Unchecked = append(r.Unchecked, judge.otherVerdict(runDirOf(path), r.Verdict)...)
	return j, r, nil
}

// job is the history of a file, with the checker that is to judge it.
type job struct {
	history histories.History
	info    store.ReadInfo
	checker checker.Checker // a shapes.Guard, except for the checkers of a run
	choice  all.Choice      // name and options of the checker; empty for the checkers of a run
	guess   *Guess          // nil if the user chose the checker
	origin  *origin         // nil if no run recorded the history, or if the user stated the guarantee
	skipped []string        // parts of the file that the checker does not see
}

// sort puts the history in the order of its times, if that is the order to judge.
func (j *job) sort(path, order string) (err error) {
	if order != OrderTime {
		return nil
	}
	if j.history, err = histories.ByTime(j.history); err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	return nil
}

// verdict returns the result of j's checker. It allows for a doubtful order and for missing ops.
func (judge *Judge) verdict(ctx context.Context, path string, j job, order string) checker.Result {
	var r checker.Result
	switch {
	case order == OrderTime:
		r = checkByTime(ctx, j.checker, j.history)
	case order == OrderBoth && j.info.Backwards.Ops > 0:
		r = judge.checkBothOrders(ctx, path, j.checker, j.history, j.info.Backwards)
	case order == OrderBoth && j.info.Completeness == histories.Unmarked: // torture's own files have the true order
		r = checkInFileOrder(ctx, j.checker, j.history)
	default:
		r = j.checker.Check(ctx, j.history)
	}
	c := verdict.Circumstances{File: true, ReadsRecords: judge.Checkers.LooksAtRecords(j.choice.Checker), Program: judge.Program}
	completeness := j.info.Completeness
	if j.info.Torn > 0 && !completeness.Incomplete() { // another tool's file has no marker to say so
		completeness = histories.Truncated
		c.Cut = "the file ends in the middle of an op. To judge the ops before it alone, remove that one"
	}
	return verdict.Decide(r, j.history.WithCompleteness(completeness), c)
}

// unseen returns the parts of the file that the checker does not see.
func (j job) unseen(f Options) []string {
	parts := slices.Clone(j.skipped)
	for _, rename := range f.Renames {
		if rename.New == "" {
			parts = append(parts, rename.Old+", which --rename leaves out")
		}
	}
	return parts
}

// readForChecker reads a file for the checker that --checker names.
func (judge *Judge) readForChecker(path string, stdin io.Reader, f Options) (j job, err error) {
	j.choice = all.Choice{Checker: f.Checker, Options: f.Options}
	if j.checker, err = judge.guarded(j.choice, f); err != nil {
		return j, err
	}
	f.Read.Bare = f.ReportDir == "" && !judge.Checkers.LooksAtRecords(f.Checker) // a report needs all records
	if f.Checker == keyValue && !judge.hides(keyValue) {
		// That checker takes pairs for keys and values, so the user need not say so.
		read, _, err := judge.readAnyForm(path, stdin, f)
		j.history, j.info = read.history, read.info
		return j, err
	}
	if j.history, j.info, err = judge.readRenamed(path, stdin, f); err != nil {
		return j, err
	}
	if j.info.Tuples && !f.IndependentSet {
		return j, fmt.Errorf("%s: all values are [key value] pairs. Pass --independent if each key is an object of its own, else --independent=false", path)
	}
	return j, nil
}

// guarded creates a checker that gives a verdict only on operations that it understands.
func (judge *Judge) guarded(c all.Choice, f Options) (checker.Checker, error) {
	_, err := judge.makeChecker(c)
	flags := func(c all.Choice) string { return flagsOf(c) + f.readFlags() }
	return shapes.Guard{Choice: c, Foreign: judge.hides(c.Checker), Make: judge.makeChecker, Flags: flags, NoTuples: f.IndependentSet && !f.Read.Independent}, err
}

// readFlags returns the flags with which the file is read, each after a space.
func (f Options) readFlags() (flags string) {
	if f.Read.Independent {
		flags += " --independent"
	} else if f.IndependentSet {
		flags += " --independent=false"
	}
	if f.Unquote {
		flags += " --unquote"
	}
	if f.Read.Compact {
		flags += " --compact"
	}
	if len(f.Renames) > 0 {
		flags += " " + f.Renames.String()
	}
	return flags
}

// makeChecker creates a checker by its name and options.
func (judge *Judge) makeChecker(c all.Choice) (checker.Checker, error) {
	opts, err := parseOptions(c.Options)
	if err != nil {
		return nil, err
	}
	return judge.Checkers.ByName(c.Checker, opts)
}
