package cli

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/all"
	"github.com/torture-harness/torture/cli/terminal"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/report"
)

// fileCheck holds the flags of check that apply to a history in a file.
type fileCheck struct {
	checker        string   // "": guess it
	options        []string // each as name=value, with those for which --model and --lattice are short
	read           histories.ReadOptions
	independentSet bool   // --independent was given, as true or false
	order          string // in which order to judge the ops: orderFile, orderTime or orderBoth
	reportDir      string // folder for the report; "": no report
}

// Values of --order, for a file whose times contradict the order of its lines.
const (
	orderBoth = "both"
	orderFile = "file"
	orderTime = "time"
)

// readFile reads a history from the file at path, or from stdin if path is "-". It
// prints a warning for each oddity of the file, such as an incomplete last line.
func (a *app) readFile(path string, stdin io.Reader, o histories.ReadOptions) (h histories.History, info store.ReadInfo, err error) {
	if path == "-" {
		path = "standard input"
		h, info, err = a.limits.Read(stdin, path, o)
	} else {
		h, info, err = a.limits.ReadFile(path, o)
	}
	if uninvoked(err) && !o.Compact {
		err = fmt.Errorf("%w. If the file has only completions, without invocations, pass --compact", err)
	}
	if err != nil {
		return h, info, err
	}
	say := func(format string, args ...any) {
		a.warn("%s: "+format, append([]any{path}, args...)...)
	}
	if info.Torn > 0 {
		say("the last line is incomplete and was ignored")
	}
	if info.NotUTF8 > 0 {
		say("line %d is not valid UTF-8, so different strings may count as equal. Convert the file, for example with iconv -f WINDOWS-1252 -t UTF-8", info.NotUTF8)
	}
	if info.IndexBack > 0 {
		say("the index decreases in line %d, so it seems to number the ops of each process separately. The order of the file is used instead", info.IndexBack)
	}
	if info.Timed > 0 {
		say("%s with a call time and a return time: each is read as an invocation and a completion. Op numbers below count invocations and completions in the order of time, from 0", count(info.Timed, "record"))
	}
	if info.Endless > 0 {
		say("%s with the largest possible number as end time, which stands for an operation without an end: the outcome counts as unknown", count(info.Endless, "op"))
	}
	if info.Renumbered > 0 {
		say("the index of %s differs from the position in the file. Op numbers below are positions, from 0", count(info.Renumbered, "op"))
	}
	if info.Seconds {
		say("some times have fractions, so all times are read as seconds")
	}
	return h, info, nil
}

// uninvoked reports whether err is about a completion without an invocation.
func uninvoked(err error) bool {
	var bad *histories.Malformed
	return errors.As(err, &bad) && bad.Other.Type == 0 && bad.Op.Type != histories.Invoke
}

// checkFile judges a history from the file at path, or from stdin if path is "-". It
// prints the result, and returns a verdictError unless the history is valid.
func (a *app) checkFile(ctx context.Context, path string, stdin io.Reader, f fileCheck) error {
	read := a.readForChecker
	if f.checker == "" {
		read = a.readAndGuess
	}
	j, err := read(path, stdin, f)
	if err != nil {
		return err
	}
	var r checker.Result
	switch {
	case f.order == orderTime:
		if j.history, err = histories.ByTime(j.history); err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
		r = j.checker.Check(ctx, j.history)
	case f.order == orderBoth && j.info.Backwards.Ops > 0:
		r = a.checkBothOrders(ctx, path, j.checker, j.history, j.info.Backwards)
	default:
		r = j.checker.Check(ctx, j.history)
	}
	if j.info.Torn > 0 {
		j.skipped = append(j.skipped, "ops after the last complete one: the file ends in the middle of an op")
	}
	r.Unchecked = slices.Concat(r.Unchecked, j.skipped)
	in := report.Input{History: j.history, Result: r, Dir: f.reportDir}
	if r.Verdict == checker.Invalid && j.choice.Checker != "" {
		in.Minimal = a.saveMinimal(ctx, j, r, cmp.Or(f.reportDir, a.store))
	}
	return a.printResult(in, j.guess)
}

// fileJob is the history of a file, with the checker that is to judge it.
type fileJob struct {
	history histories.History
	info    store.ReadInfo
	checker checker.Checker
	choice  all.Choice // name and options of the checker; empty for the checkers of a run
	guess   *guess     // nil if the user chose the checker
	skipped []string   // parts of the file that the checker does not see
}

// readForChecker reads a file for the checker that --checker names.
func (a *app) readForChecker(path string, stdin io.Reader, f fileCheck) (j fileJob, err error) {
	j.choice = all.Choice{Checker: f.checker, Options: f.options}
	if j.checker, err = a.makeChecker(j.choice); err != nil {
		return j, err
	}
	o, known := f.read, a.catalogue().Checkers()
	if f.reportDir == "" { // a report needs all records of the nodes, the checker only some
		o.Fields, o.Bare = known.Fields(), !known.LooksAtRecords(f.checker)
	}
	if j.history, j.info, err = a.readFile(path, stdin, o); err != nil {
		return j, err
	}
	if j.info.Tuples && !f.independentSet {
		return j, fmt.Errorf("%s: all values are [key value] pairs. Pass --independent if each key is an object of its own, else --independent=false", path)
	}
	return j, nil
}

// makeChecker creates a checker by its name and options.
func (a *app) makeChecker(c all.Choice) (checker.Checker, error) {
	opts, err := parseOptions(c.Options)
	if err != nil {
		return nil, err
	}
	return a.catalogue().Checkers().ByName(c.Checker, opts)
}

// checkBothOrders judges a history whose times contradict the order of its lines.
// Either can be wrong: some recorders write an operation only when it ends, and clocks
// of several machines differ. If both orders give the same verdict, that is the
// result. Otherwise the result is unknown.
func (a *app) checkBothOrders(ctx context.Context, path string, c checker.Checker, h histories.History, back histories.Backwards) checker.Result {
	r := c.Check(ctx, h)
	warn := func(what string) {
		a.warn("%s: the times of %s contradict the order of the file, by up to %v, first in line %d; %s",
			path, count(back.Ops, "op"), back.By, back.Line, what)
	}
	timed, err := histories.ByTime(h)
	if err != nil {
		warn("the order of the file was judged, since the order of the times is no history (" + err.Error() + ")")
		return r
	}
	other := c.Check(ctx, timed)
	if other.Verdict == r.Verdict {
		warn("the verdict is the same in both orders")
		return r
	}
	warn("the verdict depends on the order")
	return checker.Result{Checker: r.Checker, Why: fmt.Sprintf("the times contradict the order of the file. In the order of the file the verdict is %s, in the order of the times %s. Choose the right order with --order file or --order time",
		verdictWithReason(r), verdictWithReason(other))}
}

// verdictWithReason returns the verdict of r, followed by its first reason in
// parentheses if it has one.
func verdictWithReason(r checker.Result) string {
	why := r.Why
	if len(r.Anomalies) > 0 {
		why = r.Anomalies[0].Why
	}
	if why == "" {
		return r.Verdict.String()
	}
	return fmt.Sprintf("%s (%s)", r.Verdict, why)
}

// fileResult is the result for a file, as --json prints it and result.json keeps it.
type fileResult struct {
	checker.Result
	Anomalies []fileAnomaly `json:"anomalies,omitempty"` // in place of those in Result
	Guess     *guess        `json:"guess,omitempty"`
}

// fileAnomaly is an anomaly with what the command adds to it.
type fileAnomaly struct {
	checker.Anomaly
	Notes   []string        `json:"notes,omitempty"` // see report.Timeouts
	Minimal *report.Minimal `json:"minimal,omitempty"`
}

func newFileResult(in report.Input, g *guess) fileResult {
	r := fileResult{Result: in.Result, Guess: g}
	for i, anomaly := range in.Result.Anomalies {
		a := fileAnomaly{Anomaly: anomaly, Notes: report.Timeouts(in, anomaly)}
		if in.Dir == "" {
			a.File = "" // the drawing is not saved
		}
		if i < len(in.Minimal) {
			a.Minimal = &in.Minimal[i]
		}
		r.Anomalies = append(r.Anomalies, a)
	}
	return r
}

// printResult prints the result of a checker for the history of a file, and returns a
// verdictError unless it is valid. If in.Dir is not empty, it writes the report there. g is
// nil unless the checker was guessed.
func (a *app) printResult(in report.Input, g *guess) error {
	if g != nil {
		in.Guess, in.Others = g.Workload+": "+g.Flags, g.Others
	}
	r := newFileResult(in, g)
	a.job.addResult(in, "")
	if in.Dir != "" {
		if err := saveReport(in, r); err != nil {
			return failed(err)
		}
	}
	if a.json {
		printJSON(a.stdout, r)
	} else {
		in.Colour = terminal.Is(a.stdout)
		if err := report.Text(a.stdout, in); err != nil {
			return failed(err)
		}
		if in.Dir == "" && r.Verdict == checker.Invalid {
			fmt.Fprintln(a.stdout, "report  none: pass --report DIR for a page with the timeline and drawings")
		}
	}
	return errorOf(r.Verdict)
}

// saveReport writes result.json, report.html and the drawings of the checkers to the
// folder in.Dir.
func saveReport(in report.Input, r fileResult) error {
	d := store.Dir(in.Dir)
	for name, content := range in.Result.Files {
		if err := d.SaveFile(name, content); err != nil {
			return err
		}
	}
	if err := d.Save(store.ResultName, r); err != nil {
		return err
	}
	var page bytes.Buffer
	if err := report.HTML(&page, in); err != nil {
		return err
	}
	return d.SaveFile(store.ReportName, page.Bytes())
}

// historyIn returns the path of the history in dir, which must be the directory of a
// single run in Jepsen's store. If dir contains several runs, the error names one of them.
func historyIn(dir string) (path string, err error) {
	if path := jepsenHistory(dir); path != "" {
		return path, nil
	}
	for _, name := range []string{"latest", "current"} {
		if inner := filepath.Join(dir, name); jepsenHistory(inner) != "" {
			return "", fmt.Errorf("%s contains several Jepsen runs: pass one of them, such as %s", dir, inner)
		}
	}
	if _, err := os.Stat(filepath.Join(dir, "test.jepsen")); err == nil {
		return "", fmt.Errorf("%s is a Jepsen run without its history.edn, and torture does not read test.jepsen. Have Jepsen write history.edn", dir)
	}
	return "", fmt.Errorf("%s is not the directory of a run: it has neither run.json (torture) nor history.edn (Jepsen)", dir)
}

// jepsenHistory returns the path of history.edn in dir, compressed or not, or "" if
// there is none.
func jepsenHistory(dir string) string {
	for _, name := range []string{"history.edn", "history.edn.gz", "history.edn.zst"} {
		path := filepath.Join(dir, name)
		if info, err := os.Lstat(path); err == nil && info.Mode().IsRegular() {
			return path
		}
	}
	return ""
}

// isRun reports whether dir has a run.json, as each run of torture does.
func isRun(dir string) bool {
	_, err := os.Stat(store.Dir(dir).Path(store.ManifestName))
	return !errors.Is(err, fs.ErrNotExist)
}
