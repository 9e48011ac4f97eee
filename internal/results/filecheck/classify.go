package filecheck

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/results/classify"
	"github.com/torture-harness/torture/internal/results/shapes"
	"github.com/torture-harness/torture/internal/targets/registers"
)

// Classify finds the strongest models that the history in the file at path satisfies, or in stdin
// if path is "-". It saves a counterexample to each of the weakest violated models. An error means
// that the file or the options are wrong.
func (judge *Judge) Classify(ctx context.Context, path string, stdin io.Reader, f Options) (classify.Answer, error) {
	c := classifier{Judge: *judge.suited(f), path: path, runDir: runDirOf(path), instant: f.Read.Compact}
	anyForm := f
	anyForm.Checker = keyValue // most models ignore real time, so the file needs no invocations
	var err error
	if c.job, c.f, err = judge.readAnyForm(path, stdin, anyForm); err != nil {
		return classify.Answer{}, err
	}
	c.f.Checker = f.Checker
	if c.history.Len() == 0 && f.Checker == "" {
		return classify.Answer{}, errEmpty(path)
	}
	if err := c.sort(path, f.Order); err != nil {
		return classify.Answer{}, err
	}
	return c.answer(ctx)
}

// ClassifyRun is Classify for h, the history of the run in dir. ofRegisters reports whether the
// run has the workload register. ClassifyRun writes nothing to dir.
func (judge *Judge) ClassifyRun(ctx context.Context, dir string, h histories.History, ofRegisters bool, f Options) (classify.Answer, error) {
	if len(f.Renames) > 0 {
		var err error
		if h, _, err = f.Renames.Apply(h, false); err != nil {
			return classify.Answer{}, fmt.Errorf("%s: %w", dir, err)
		}
	}
	if f.Unquote {
		h, _ = shapes.Unquoted(h)
	}
	c := classifier{Judge: *judge.suited(f), path: dir, runDir: dir, f: f, job: job{history: h}}
	c.info.Completeness = h.Completeness()
	if ofRegisters {
		c.keepPlain()
	} else if _, err := shapes.Guess(h); err != nil && f.Checker == "" {
		return classify.Answer{}, fmt.Errorf("%s: the workload of this run has no order of models, so leave out --classify: %w", dir, err)
	}
	return c.answer(ctx)
}

// MaySatisfyWeaker reports whether a history of registers is not linearizable, and the user has
// named no model.
func (o Outcome) MaySatisfyWeaker() bool {
	r := o.Result
	return r.Verdict == checker.Invalid && r.Checker == "linearizable" && r.Guess != nil && strings.HasPrefix(r.Guess.Workload, "registers")
}

// classifier classifies one history. Its job has no checker: jobFor adds that of a model.
type classifier struct {
	Judge
	job
	path    string
	f       Options
	instant bool   // the user has said that calls without an invocation took no time
	runDir  string // the directory of the run that recorded the history, or ""
}

// keepPlain reduces the history of a run of registers to the reads and writes of single values, as
// a run with a model does.
func (c *classifier) keepPlain() {
	plain, leftOut := registers.Plain(c.history)
	c.history = plain.WithCompleteness(c.history.Completeness())
	if leftOut > 0 {
		c.skipped = append(c.skipped, registers.LeftOut)
	}
}

func (c *classifier) answer(ctx context.Context) (classify.Answer, error) {
	family, workload, err := c.family()
	if err != nil {
		return classify.Answer{}, err
	}
	c.Warn = once(c.Warn) // each model's check would repeat a warning about the order
	a := classify.Answer{History: c.history, File: shownName(c.path), Workload: workload, Skipped: c.unseen(c.f), ReportDir: c.f.ReportDir}
	a.Classification = classify.Search(ctx, family, func(m classify.Model) checker.Result {
		return c.unlessMismatched(m, c.verdict(ctx, c.path, c.jobFor(m), c.f.Order))
	})
	a.Skipped = slices.Concat(a.Skipped, restOfRun(c.history, c.runDir), c.otherVerdict(c.runDir, a.Verdict()))
	for _, s := range a.WeakestViolated() {
		a.Counterexamples = append(a.Counterexamples, c.counterexample(ctx, s))
	}
	return a, nil
}

// unlessMismatched returns r, the result of a model's checker, unless it is valid only for the calls
// that succeeded, and the user has declared failed ones to be observations. The verdict is then Unknown.
func (c *classifier) unlessMismatched(m classify.Model, r checker.Result) checker.Result {
	mismatch, given := shapes.OptionOf(c.f.Options, "mismatch")
	if !given || m.Choice.Checker != keyValue || r.Verdict != checker.Valid {
		return r
	}
	op := refusedCas(c.history, mismatch)
	if op < 0 {
		return r
	}
	return checker.Result{Why: fmt.Sprintf("with the option mismatch, a failed cas such as op %d is an observation, which only linearizable judges. Leave out the option to judge the other calls", op)}
}

// once returns a function that passes each message on to warn, but not a second time.
func once(warn func(format string, args ...any)) func(format string, args ...any) {
	said := map[string]bool{}
	return func(format string, args ...any) {
		if message := fmt.Sprintf(format, args...); !said[message] {
			said[message] = true
			warn("%s", message)
		}
	}
}

func (c *classifier) jobFor(m classify.Model) job {
	j := c.job
	j.choice = m.Choice
	j.checker, _ = c.guarded(m.Choice, c.f) // family has verified the options
	return j
}

// counterexample saves the smallest counterexample to a violated model that had its own check.
func (c *classifier) counterexample(ctx context.Context, s classify.Standing) classify.Counterexample {
	j := c.jobFor(s.Model)
	guard, _ := j.checker.(shapes.Guard)
	guard.Brief = true
	a := classify.Smallest(ctx, guard, c.history, s.Result)
	alone := s.Result // the excerpt may also have the other kinds of anomalies
	alone.Anomalies, alone.Permitted = []checker.Anomaly{a}, slices.Concat(alone.Anomalies, alone.Permitted)
	saved := c.saveMinimal(ctx, j, alone, cmp.Or(c.f.ReportDir, c.Store))
	if c.f.ReportDir == "" {
		a.File = "" // the drawing is not saved
	} else if a.File != "" {
		a.File = s.Name + "-" + a.File
	}
	return classify.Counterexample{Model: s.Name, Anomaly: a, Minimal: saved[0]}
}

// SaveClassification writes result.json, report.html and the drawings of the counterexamples to the
// folder Options.ReportDir. Without such a folder it does nothing.
func SaveClassification(a classify.Answer) error { return saveReport(a.Page(), a.Document()) }
