package filecheck

import (
	"fmt"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/all"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/results/classify"
	"github.com/torture-harness/torture/internal/results/shapes"
)

// family returns the models for the history, with the user's options, and the name of its workload.
func (c *classifier) family() (f classify.Family, workload string, err error) {
	for _, name := range []string{"models", "anomalies", "lattice", "exactly-once"} {
		if value, given := shapes.OptionOf(c.f.Options, name); given && value != "extended" {
			return f, "", fmt.Errorf("--classify judges each model by itself, and by its full definition: leave out the option %s", name)
		}
	}
	model, _ := shapes.OptionOf(c.f.Options, "model")
	w, err := c.workload(model)
	if err == nil {
		f, err = classify.FamilyOf(w.Fits, model)
	}
	if err != nil {
		return f, "", fmt.Errorf("%s: %w", nameOf(c.path), err)
	}
	if err := c.handOut(withoutModel(c.f.Options), f.Models); err != nil {
		return f, "", err
	}
	for i, m := range f.Models {
		f.Models[i].Obstacle = c.obstacle(m)
	}
	if c.f.Checker == "" {
		w.Name += c.guessOptions(f.Models)
	}
	return f, w.Name, nil
}

// guessOptions adds to each model the options that Check guesses if it is asked for that model
// alone. It returns a phrase about the initial value, or "" if it has guessed none.
func (c *classifier) guessOptions(models []classify.Model) (phrase string) {
	models[0].Choice = asInRun(c.history, models[0].Choice)
	if weakest := &models[len(models)-1].Choice; weakest.Checker == "set-full" && shapes.OfRun(c.history) {
		weakest.Options = withOptions([]string{settles}, weakest.Options)
	}
	if _, given := shapes.OptionOf(c.f.Options, "init"); given || !judgesRegisters(models[0].Choice) {
		return ""
	}
	init := shapes.InitOption(c.history)
	if init == "" {
		return ""
	}
	for i, m := range models {
		if m.Choice.Checker == keyValue {
			models[i].Choice.Options = withOptions(m.Choice.Options, []string{init})
		}
	}
	return fmt.Sprintf(" that begin as %s (for linearizable as null, unless you pass%s)", strings.TrimPrefix(init, "init="), optionFlags([]string{init}))
}

// workload returns the checkers that the flags name, or else those that fit the operations.
func (c *classifier) workload(model string) (w all.Workload, err error) {
	w, err = shapes.Guess(c.history)
	ofObject := slices.Contains(objectModels(), model)
	switch {
	case c.f.Checker != "" && c.f.Checker != keyValue:
		if _, err := c.makeChecker(all.Choice{Checker: c.f.Checker}); err != nil {
			return w, err
		}
		w = all.Workload{Name: "operations of " + c.f.Checker, Fits: []all.Choice{{Checker: c.f.Checker}}}
		if ofObject {
			w.Fits[0].Options = []string{"model=" + model}
		}
	case ofObject:
		w = all.Workload{Name: "the object " + model, Fits: []all.Choice{{Checker: linearizable, Options: []string{"model=" + model}}}}
	case c.f.Checker == keyValue || suitsKeyValue(c.history, w):
		if c.runDir != "" || shapes.OfRun(c.history) {
			c.keepPlain()
		}
		if c.f.Checker == keyValue {
			w.Fits = nil
		}
		w.Name, w.Fits = "registers", append(w.Fits[:min(len(w.Fits), 1)], all.Choice{Checker: keyValue})
	case err != nil:
		return w, fmt.Errorf("%w. Pass --checker, or give the operations the names of a checker with --rename", err)
	}
	return w, nil
}

// handOut adds each option to the models whose checker has it. It returns an error if none has it,
// or if a checker refuses its value.
func (c *classifier) handOut(options []string, models []classify.Model) error {
	for _, o := range options {
		name, _, _ := strings.Cut(o, "=")
		owners, taken := c.checkersWith(name), false
		for i, m := range models {
			if slices.Contains(owners, m.Choice.Checker) {
				models[i].Choice.Options, taken = withOptions(m.Choice.Options, []string{o}), true
			}
		}
		if !taken { // the checker's own error lists its options
			last := &models[len(models)-1].Choice
			last.Options = append(last.Options, o)
		}
	}
	for _, m := range models {
		if _, err := c.makeChecker(m.Choice); err != nil {
			return err
		}
	}
	return nil
}

// obstacle returns why the history cannot be asked for a model, or "".
func (c *classifier) obstacle(m classify.Model) string {
	if why := c.untimed(m); why != "" || !judgesRegisters(m.Choice) {
		return why
	}
	// The checker key-value reads more forms than linearizable, which would misjudge them.
	if init, _ := shapes.OptionOf(m.Choice.Options, "init"); strings.HasPrefix(init, "{") {
		return "its checker takes one initial value for all keys, and the option init has one for each"
	}
	if !c.f.IndependentSet && writesPairs(c.history) {
		return "the values are pairs. If they are [key, value], pass --independent"
	}
	return ""
}

// judgesRegisters reports whether c is the checker linearizable with a model of registers.
func judgesRegisters(c all.Choice) bool {
	model, _ := shapes.OptionOf(c.Options, "model")
	return model == "register" || model == "cas-register"
}

// writesPairs reports whether the first write of h has no key, and a pair as its value.
func writesPairs(h histories.History) bool {
	for call := range h.Spans() {
		if h.F(call.Begin) == "write" {
			_, n := jsontext.Parts(h.Value(call.Begin))
			return n == 2 && h.KeyID(call.Begin) < 0
		}
	}
	return false
}

// untimed returns why the history lacks the real time that a model needs, or "".
func (c *classifier) untimed(m classify.Model) string {
	if !m.RealTime || !lacksInvocation(c.history) {
		return ""
	}
	const untimed = "the file does not say when its operations began"
	instant, given := shapes.OptionOf(m.Choice.Options, "instant")
	switch {
	case c.info.Format == "text":
		return untimed
	case !slices.Contains(c.checkersWith("instant"), m.Choice.Checker):
		if !c.instant {
			return untimed + ". If they took no time, pass --compact"
		}
	case instant != "true" && (given || m.Choice.Checker != "append"):
		return untimed + ". If they took no time, pass --option instant=true"
	}
	return ""
}

// lacksInvocation reports whether a successful call of h has no invocation.
func lacksInvocation(h histories.History) bool {
	for call := range h.Spans() {
		if call.Begin == call.End && call.Outcome == histories.OK && !slices.Contains(checker.OwnOperations, h.F(call.End)) {
			return true
		}
	}
	return false
}
