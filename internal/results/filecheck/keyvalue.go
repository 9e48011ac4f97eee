package filecheck

import (
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker/all"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/results/shapes"
)

// keyValue is the checker of causal and sequential consistency, and of the session guarantees. No
// guess leads to it, unless the user names one of its models.
const keyValue = "key-value"

// keyValueModel returns the model or the list of models that the options name, if the checker
// key-value has them. Otherwise it returns "".
func (judge *Judge) keyValueModel(options []string) string {
	for _, name := range []string{"model", "models"} {
		value, given := shapes.OptionOf(options, name)
		if !given {
			continue
		}
		if _, err := judge.makeChecker(all.Choice{Checker: keyValue, Options: []string{name + "=" + value}}); err == nil {
			return value
		}
	}
	return ""
}

// suitsKeyValue reports whether the checker key-value should judge h, whose guessed workload is w.
// If no workload fits, reads or writes suffice: the guard then names the other operations.
func suitsKeyValue(h histories.History, w all.Workload) bool {
	ofRegisters := func(c all.Choice) bool {
		model, _ := shapes.OptionOf(c.Options, "model")
		return model == "register" || model == "cas-register" || c.Checker == "causal-register"
	}
	if len(w.Fits) > 0 { // in a run, reads of lists are those of registers with siblings
		return ofRegisters(w.Fits[0]) || w.Records && slices.ContainsFunc(w.Fits, ofRegisters)
	}
	for call := range h.Spans() {
		if f := h.F(call.Begin); f == "read" || f == "write" || f == "read-init" {
			return true
		}
	}
	return false
}

// keyValueWorkload returns the workload of h for the checker key-value. It adds the initial value
// that h shows, unless the options have one.
func keyValueWorkload(h histories.History, options []string) all.Workload {
	name := "registers"
	if _, given := shapes.OptionOf(options, "init"); !given {
		if init := shapes.InitOption(h); init != "" {
			name += " that begin as " + strings.TrimPrefix(init, "init=")
			options = withOptions(options, []string{init})
		}
	}
	return all.Workload{Name: name, Fits: []all.Choice{{Checker: keyValue, Options: options}}}
}

// mismatch is the error for a model that does not fit the operations. No rename helps.
type mismatch struct {
	model    string
	subject  string // what the model is about
	workload all.Workload
}

func (m mismatch) Error() string {
	text := fmt.Sprintf("%s is a model of %s, but the operations are those of %s, which %s judges", m.model, m.subject, m.workload.Name, flagsOf(m.workload.Fits[0]))
	if meant := otherNames[m.model]; meant != "" && judgesRegisters(m.workload.Fits[0]) {
		text += ". Did you mean " + meant + "?"
	}
	return text
}

// readAnyForm is readTuples, and returns f with the flags that stand for the way in which it read.
// The models of key-value ignore real time. So for them, a file without any invocation needs no
// --compact, provided that it can be read twice.
func (judge *Judge) readAnyForm(path string, stdin io.Reader, f Options) (job, Options, error) {
	j, independent, err := judge.readTuples(path, stdin, f)
	ignoresTime := f.Checker == keyValue || judge.keyValueModel(f.Options) != ""
	if uninvoked(err) && !f.Read.Compact && ignoresTime && isRegularFile(path) {
		compact := f
		compact.Read.Compact = true
		if other, compact, err := judge.readAnyForm(path, nil, compact); err != nil || !hasInvocations(other.history) {
			return other, compact, err
		}
	}
	f.Read.Independent = independent
	return j, f, err
}

func isRegularFile(path string) bool {
	info, err := os.Stat(path)
	return path != "-" && err == nil && info.Mode().IsRegular()
}

func hasInvocations(h histories.History) bool {
	for call := range h.Spans() {
		if call.Begin != call.End {
			return true
		}
	}
	return false
}
