package filecheck

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker/all"
	"github.com/torture-harness/torture/checker/linear"
	"github.com/torture-harness/torture/checker/object"
	"github.com/torture-harness/torture/checker/txn"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/results/shapes"
	"github.com/torture-harness/torture/targets"
)

// ShortOptions are the options of checkers that have a flag of the same name.
var ShortOptions = []string{"model", "lattice"}

// AddShortOptions adds the options to f for which flags such as --model are short. short has
// the values of those flags that the user gave, by name. Afterwards f has each option once: lists
// add up, and otherwise the last value wins. It returns an error for a malformed or contradictory
// option, and for an unknown model.
func (judge *Judge) AddShortOptions(f *Options, short map[string]string) error {
	if _, err := parseOptions(f.Options); err != nil {
		return err
	}
	judge = judge.suited(*f)
	f.Options = judge.merged(f.Checker, f.Options)
	for _, name := range ShortOptions {
		value, given := short[name]
		if !given {
			continue
		}
		if value == "" {
			return fmt.Errorf("--%s is empty: name one, or leave out the flag", name)
		}
		if other, ok := shapes.OptionOf(f.Options, name); ok && other != value {
			return fmt.Errorf("--%s %s and --option %[1]s=%[3]s contradict each other: pass one of them", name, value, other)
		}
		if with := judge.checkersWith(name); slices.Contains(judge.Checkers.Names(), f.Checker) && !slices.Contains(with, f.Checker) {
			return fmt.Errorf("--%s: the checker %s has no such option. These have it: %s", name, f.Checker, strings.Join(with, ", "))
		}
		f.Options = withOptions(f.Options, []string{name + "=" + value})
	}
	model, given := shapes.OptionOf(f.Options, "model")
	switch {
	case !given || f.Classify || judge.hides(f.Checker):
		return nil
	case f.Checker == "" && (model == linearizable || slices.Contains(guessedModels(), model)):
		return nil // the guess finds the checker
	case model == linearizable && f.Checker == linearizable:
		f.Options = withoutModel(f.Options)
		return nil
	}
	return judge.knownModel(f.Checker, model)
}

// TakesList reports whether an option of the named checker is a list. If the name is empty, it
// reports whether that of any checker is.
func (judge *Judge) TakesList(checker, option string) bool {
	return slices.ContainsFunc(judge.checkersWith(option), func(name string) bool {
		_, err := judge.makeChecker(all.Choice{Checker: name, Options: []string{option + "={}"}})
		var refused *json.UnmarshalTypeError // it has the type of the option
		return (checker == "" || checker == name) && errors.As(err, &refused) && refused.Type.Kind() == reflect.Slice
	})
}

// merged returns well-formed options of a checker with one value for each name.
func (judge *Judge) merged(checker string, options []string) (once []string) {
	for _, o := range options {
		name, value, _ := strings.Cut(o, "=")
		i := slices.IndexFunc(once, func(earlier string) bool { return strings.HasPrefix(earlier, name+"=") })
		switch {
		case i < 0:
			once = append(once, o)
		case judge.TakesList(checker, name):
			once[i] = name + "=" + joinLists(once[i][len(name)+1:], value)
		default:
			once[i] = o
		}
	}
	return once
}

// joinLists returns the elements of two lists, each once. A list is a JSON array, or names with
// commas. The result has the latter form if both have it.
func joinLists(a, b string) string {
	var elements, names []string
	for _, list := range []string{a, b} {
		value := optionValue(list)
		add := func(element []byte) (added bool) {
			if added = !slices.Contains(elements, jsontext.Text(element)); added {
				elements = append(elements, jsontext.Text(element))
			}
			return added
		}
		var text string
		if json.Unmarshal(value, &text) != nil && !jsontext.Elements([]byte(jsontext.Text(value)), func(e []byte) { add(e) }) {
			add(value) // the checker says what is wrong with it
		}
		for _, name := range strings.FieldsFunc(text, func(r rune) bool { return r == ',' || r == ' ' }) {
			if add(histories.Encode(name)) {
				names = append(names, name)
			}
		}
	}
	if !json.Valid([]byte(a)) && !json.Valid([]byte(b)) {
		return strings.Join(names, ",")
	}
	return "[" + strings.Join(elements, ",") + "]"
}

// linearizable names a checker, whose option model is a kind of object. It is also a value of
// --model, as in torture run, and then asks for that checker.
const linearizable = "linearizable"

// withoutModel returns the options other than model.
func withoutModel(options []string) []string {
	return slices.DeleteFunc(slices.Clone(options), func(o string) bool { return strings.HasPrefix(o, "model=") })
}

// checkersWith returns the names of the checkers that have an option, sorted.
func (judge *Judge) checkersWith(option string) (names []string) {
	for _, d := range judge.Checkers {
		if d.Options[option] != "" {
			names = append(names, d.Name)
		}
	}
	slices.Sort(names)
	return names
}

// otherNames has the model for a name from the literature or from another tool, in lower case.
var otherNames = map[string]string{
	"fifo-queue": "queue", // of Knossos
	"sc":         "sequential", "sequential-consistency": "sequential",
	"ccv": "causal", "causal+": "causal", "causal-convergence": "causal", "causal-consistency": "causal",
	"cm": "causal-memory", "cc": "weak-causal", "fifo": "pram",
	"ryw": "read-your-writes", "mr": "monotonic-reads", "mw": "monotonic-writes", "wfr": "writes-follow-reads",
}

// hasModel reports whether the named checker accepts a model.
func (judge *Judge) hasModel(name, model string) bool {
	_, err := judge.makeChecker(all.Choice{Checker: name, Options: []string{"model=" + model}})
	return err == nil
}

// knownModel returns an error if no checker has the model, or if it belongs to another checker
// than the named one. Other mistakes are left to the checker.
func (judge *Judge) knownModel(name, model string) error {
	with := judge.checkersWith("model")
	owners := slices.DeleteFunc(slices.Clone(with), func(name string) bool { return !judge.hasModel(name, model) })
	switch {
	case len(owners) == 0 && name == "":
		meant := ""
		if best := cmp.Or(otherNames[strings.ToLower(model)], targets.Closest(strings.ToLower(model), ModelsOf(""))); best != "" {
			meant = " Did you mean " + best + "?"
		}
		return fmt.Errorf("model %q is unknown.%s Models of transactions: %s. Models of reads and writes: %s. Models of linearizable: %s",
			model, meant, strings.Join(txn.Models(), ", "), strings.Join(object.KeyValueModels(), ", "), strings.Join(objectModels(), ", "))
	case len(owners) > 0 && slices.Contains(with, name) && !slices.Contains(owners, name):
		return fmt.Errorf("model %s belongs to --checker %s, not to %s", model, strings.Join(owners, " or "), name)
	}
	return nil
}

// guessedModels returns the models that stand for options of a checker, which the guess of a file selects.
func guessedModels() []string {
	return slices.Concat(queueModels, slices.DeleteFunc(kinds.Models(), func(model string) bool { return slices.Contains(queueModels, model) }))
}

// ModelsOf returns the models of the named checker, or all models if the name is empty.
func ModelsOf(name string) []string {
	switch name {
	case "":
		return slices.Concat(txn.Models(), []string{linearizable}, object.KeyValueModels(), objectModels(), guessedModels())
	case keyValue:
		return object.KeyValueModels()
	case linearizable:
		return objectModels()
	}
	return txn.Models()
}

// objectModels returns the models of the checker linearizable.
func objectModels() (names []string) {
	for _, m := range linear.Models() {
		names = append(names, m.Name)
	}
	return names
}

// withOptions returns the options of base that more does not replace, and then more.
func withOptions(base, more []string) []string {
	return append(slices.DeleteFunc(slices.Clone(base), func(o string) bool {
		name, _, _ := strings.Cut(o, "=")
		_, replaced := shapes.OptionOf(more, name)
		return replaced
	}), more...)
}

// parseOptions parses the values of --option, name=value.
func parseOptions(options []string) (map[string]json.RawMessage, error) {
	opts := map[string]json.RawMessage{}
	for _, o := range options {
		name, value, ok := strings.Cut(o, "=")
		if !ok || name == "" {
			return nil, fmt.Errorf("--option %s: want name=value", o)
		}
		opts[name] = optionValue(value)
	}
	return opts, nil
}

// optionValue returns the value of an option as JSON. Text that is not valid JSON becomes a string.
func optionValue(text string) json.RawMessage {
	if json.Valid([]byte(text)) {
		return json.RawMessage(text)
	}
	return histories.Encode(text)
}
