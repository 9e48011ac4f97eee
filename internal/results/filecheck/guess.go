package filecheck

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/all"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/shell"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/results/shapes"
)

// Guess says which checker was chosen for a file without --checker.
type Guess struct {
	Workload string   `json:"workload"`
	Flags    string   `json:"flags"`            // flags that stand for the guess
	Others   []string `json:"others,omitempty"` // flags of other checkers that fit the operations
}

// headBytes is how much of a file is read beforehand, to see whether its values are tuples.
const headBytes = 256 << 10

// readAndGuess reads a file, and chooses the checker by its operations.
func (judge *Judge) readAndGuess(path string, stdin io.Reader, f Options) (job, error) {
	j, f, err := judge.readAnyForm(path, stdin, f)
	if err != nil {
		return j, err
	}
	name, runDir := nameOf(path), runDirOf(path)
	ofRun := judge.Program + " check " + shell.Path(runDir)
	if !namesGuarantee(f.Options) {
		j.origin = originOf(j.history, runDir)
	}
	w, err := judge.chooseAsRun(j.history, j.origin, f.Options)
	if errors.As(err, new(mismatch)) {
		return j, fmt.Errorf("%s: %w", name, err)
	} else if err != nil {
		if runDir != "" && len(f.Options) == 0 && len(f.Renames) == 0 && judge.takeRunCheckers(&j, runDir) {
			j.guess, j.origin = &Guess{Workload: "the workload that run.json names", Flags: ofRun}, nil
			return j, nil
		}
		if j.history.Len() == 0 {
			return j, errEmpty(path)
		}
		if why := shapes.OneSided(j.history); why != "" {
			j.origin, j.checker = nil, checker.Func(func(context.Context, histories.History) checker.Result {
				return checker.Result{Checker: "no-workload", Verdict: checker.Vacuous, Why: why + ". --checker judges these calls all the same"}
			})
			return j, nil
		}
		advice := "Pass --checker, or give the operations the names of a checker with --rename"
		if restOfRun(j.history, runDir) != nil {
			advice = "A run has recorded this history: pass its directory, which names its checkers. Or pass --checker"
		} else if renames := shapes.RenamesToGuess(j.history); renames != nil {
			f.Renames = slices.Concat(f.Renames, renames)
			advice += fmt.Sprintf(", for example: %s check %s%s", judge.Program, shell.Path(path), f.readFlags()+optionFlags(f.Options))
		} else if h, changed := shapes.Unquoted(j.history); changed {
			if _, err := shapes.Guess(h); err == nil {
				advice = `If texts such as "7" stand for numbers, add --unquote. Otherwise name a checker with --checker`
			}
		}
		return j, fmt.Errorf("%s: %w. %s. Checkers: %s", name, err, advice, strings.Join(judge.Checkers.Names(), ", "))
	}
	j.choice = asInRun(j.history, w.Fits[0])
	j.guess = &Guess{Workload: w.Name, Flags: flagsOf(j.choice) + f.readFlags()}
	for _, c := range w.Fits[1:] {
		j.guess.Others = append(j.guess.Others, flagsOf(c)+f.readFlags())
	}
	if runDir != "" {
		j.guess.Others = append(j.guess.Others, ofRun+", for the guarantees of the run's own target")
	}
	if w.Records && !judge.Checkers.LooksAtRecords(j.choice.Checker) && restOfRun(j.history, runDir) == nil {
		j.skipped = append(j.skipped, "the records of nodes, which checkers such as raft judge")
	}
	if j.checker, err = judge.guarded(j.choice, f); err != nil {
		return j, fmt.Errorf("%s: guessed %s: %w. To choose another checker, pass --checker", name, w.Name, err)
	}
	return j, nil
}

// readTuples reads a file for any checker. Unless the user gave --independent, it recognises
// Jepsen's [key value] tuples. independent reports whether the values were split.
//
// Values count as tuples if all are pairs, and some call is invoked with [key nil] or [key transaction].
func (judge *Judge) readTuples(path string, stdin io.Reader, f Options) (j job, independent bool, err error) {
	early := !f.IndependentSet && len(f.Renames) == 0 && judge.beginsWithTuples(path, f.Read)
	f.Read.Independent = f.Read.Independent || early
	j.history, j.info, err = judge.readRenamed(path, stdin, f)
	switch {
	case uninvoked(err) && f.Checker == "":
		err = fmt.Errorf("%w. The workload is then guessed, unless --checker names it", err)
	case err != nil && early:
		err = fmt.Errorf("%w. The file was read with --independent, since it begins with [key value] pairs; --independent=false turns that off", err)
	case err == nil && j.info.Tuples && !f.IndependentSet:
		j.history, _, err = shapes.Renames{}.Apply(j.history, true)
		f.Read.Independent = true
	}
	return j, f.Read.Independent, err
}

// takeRunCheckers gives j the history and the checkers of the run in dir, and reports whether
// that is possible. It is not for a run that was cut short, whose history is never valid.
func (judge *Judge) takeRunCheckers(j *job, dir string) bool {
	h, c, ok := judge.OpenRun(dir)
	if !ok {
		return false
	}
	j.history, j.info, j.checker = h, store.ReadInfo{}, c
	j.skipped = append(j.skipped, "the logs of nodes")
	return true
}

// choose returns the workload of h, with the checkers that this program has. The first of
// them is the best that has the user's options, and includes them.
func (judge *Judge) choose(h histories.History, options []string) (all.Workload, error) {
	w, err := shapes.Guess(h)
	model, _ := shapes.OptionOf(options, "model")
	if slices.Contains(objectModels(), model) { // that is a choice, whatever the operations suggest
		w.Fits = slices.DeleteFunc(w.Fits, func(c all.Choice) bool { return slices.Equal(c.Options, []string{"model=" + model}) })
		w.Name, w.Fits = "a linearizable "+model, slices.Insert(w.Fits, 0, all.Choice{Checker: linearizable, Options: options})
		return w, nil
	}
	if judge.keyValueModel(options) != "" && suitsKeyValue(h, w) {
		return keyValueWorkload(h, options), nil
	}
	if err != nil {
		return w, err
	}
	known := judge.Checkers.Names()
	w.Fits = slices.DeleteFunc(w.Fits, func(c all.Choice) bool { return !slices.Contains(known, c.Checker) })
	if len(w.Fits) == 0 {
		return w, fmt.Errorf("this program has no checker for %s", w.Name)
	}
	if c, ok := modelChoice(w.Fits[0].Checker, model); ok {
		w.Fits, options = []all.Choice{c}, withoutModel(options)
	} else if slices.Contains(queueModels, model) {
		if !slices.ContainsFunc(w.Fits, func(c all.Choice) bool { return c.Checker == "total-queue" }) {
			return w, mismatch{model, "queues", w}
		}
		w.Fits, options = slices.Insert(w.Fits, 0, queueChoice(model)), withoutModel(options)
	}
	if model == linearizable {
		objects := slices.DeleteFunc(slices.Clone(w.Fits), func(c all.Choice) bool { return c.Checker != linearizable })
		if len(objects) == 0 {
			return w, mismatch{model, "objects such as registers and queues", w}
		}
		w.Fits, options = objects, withoutModel(options)
	}
	best := slices.IndexFunc(w.Fits, func(c all.Choice) bool {
		_, err := judge.makeChecker(all.Choice{Checker: c.Checker, Options: withOptions(c.Options, options)})
		return err == nil
	})
	if best < 0 {
		if err := judge.misplacedModel(options, w); err != nil {
			return w, err
		}
	}
	best = max(best, 0) // if none has the options, the error of the first one says why
	chosen := w.Fits[best]
	chosen.Options = withOptions(chosen.Options, options)
	others := slices.DeleteFunc(slices.Delete(w.Fits, best, best+1), func(c all.Choice) bool { return flagsOf(c) == flagsOf(chosen) })
	w.Fits = slices.Insert(others, 0, chosen)
	return w, nil
}

// misplacedModel returns a mismatch if the options name a model of other operations than those of w.
func (judge *Judge) misplacedModel(options []string, w all.Workload) error {
	model, _ := shapes.OptionOf(options, "model")
	ofRegisters := judge.keyValueModel(options)
	ofTransactions := model != "" && (ofRegisters == "" || judge.hasModel("rw-register", model))
	switch {
	case ofTransactions && strings.HasPrefix(w.Name, "transactions"):
	case ofTransactions && ofRegisters != "":
		return mismatch{model, "transactions, and of single reads and writes", w}
	case ofTransactions:
		return mismatch{model, "transactions", w}
	case ofRegisters != "":
		return mismatch{ofRegisters, "single reads and writes", w}
	}
	return nil
}

// flagsOf returns the flags that select a checker with its options, quoted for a shell.
func flagsOf(c all.Choice) string {
	return "--checker " + conduct.Quoted(c.Checker) + optionFlags(c.Options)
}

// optionFlags returns the flags that stand for the options of a checker, each after a space.
func optionFlags(options []string) (flags string) {
	for _, o := range options {
		name, value, _ := strings.Cut(o, "=")
		if slices.Contains(ShortOptions, name) {
			flags += " --" + name + " " + conduct.Quoted(value)
		} else {
			flags += " --option " + conduct.Quoted(o)
		}
	}
	return flags
}

// beginsWithTuples reports whether the values at the beginning of a file are Jepsen's [key
// value] tuples. It is false for a pipe, which cannot be read twice, and for a large
// compressed file.
func (judge *Judge) beginsWithTuples(path string, o histories.ReadOptions) bool {
	if info, err := os.Stat(path); path == "-" || err != nil || !info.Mode().IsRegular() || info.Size() <= headBytes {
		return false
	}
	file, err := os.Open(path)
	if err != nil {
		return false
	}
	defer file.Close()
	_, info, err := judge.Limits.Read(io.LimitReader(file, headBytes), path, o)
	return err == nil && info.Tuples
}
