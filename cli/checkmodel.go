package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/torture-harness/torture/checker/all"
	"github.com/torture-harness/torture/checker/linear"
	"github.com/torture-harness/torture/checker/txn"
	"github.com/torture-harness/torture/targets"
)

// addShortOptions adds the options to f for which the flags --model and --lattice are short.
func (a *app) addShortOptions(cmd *cobra.Command, f *fileCheck) error {
	if _, err := parseOptions(f.options); err != nil {
		return err
	}
	for _, name := range []string{"model", "lattice"} {
		flag := cmd.Flag(name)
		if !flag.Changed {
			continue
		}
		value := flag.Value.String()
		if value == "" {
			return fmt.Errorf("--%s is empty: name one, or leave out the flag", name)
		}
		if other, ok := optionOf(f.options, name); ok && other != value {
			return fmt.Errorf("--%s %s and --option %[1]s=%[3]s contradict each other: pass one of them", name, value, other)
		}
		if with := a.checkersWith(name); slices.Contains(a.catalogue().Checkers().Names(), f.checker) && !slices.Contains(with, f.checker) {
			return fmt.Errorf("--%s: the checker %s has no such option. These have it: %s", name, f.checker, join(with))
		}
		f.options = withOptions(f.options, []string{name + "=" + value})
	}
	if model, ok := optionOf(f.options, "model"); ok {
		return a.knownModel(f.checker, model)
	}
	return nil
}

// checkersWith returns the names of the checkers that have an option, sorted.
func (a *app) checkersWith(option string) (names []string) {
	for _, d := range a.catalogue().Checkers() {
		if d.Options[option] != "" {
			names = append(names, d.Name)
		}
	}
	slices.Sort(names)
	return names
}

// knownModel returns an error if no checker has the model, or if it belongs to another checker
// than the named one. Other mistakes are left to the checker.
func (a *app) knownModel(name, model string) error {
	accepts := func(name string) bool {
		_, err := a.makeChecker(all.Choice{Checker: name, Options: []string{"model=" + model}})
		return err == nil
	}
	with := a.checkersWith("model")
	owners := slices.DeleteFunc(slices.Clone(with), func(name string) bool { return !accepts(name) })
	switch {
	case len(owners) == 0 && name == "":
		meant := ""
		if best := targets.Closest(model, modelsOf("")); best != "" {
			meant = " Did you mean " + best + "?"
		}
		return fmt.Errorf("model %q is unknown.%s Models of transactions: %s. Models of linearizable: %s", model, meant, join(txn.Models()), join(objectModels()))
	case len(owners) > 0 && slices.Contains(with, name) && !slices.Contains(owners, name):
		return fmt.Errorf("model %s belongs to --checker %s, not to %s", model, strings.Join(owners, " or "), name)
	}
	return nil
}

// modelsOf returns the models of the named checker, or all models if the name is empty.
func modelsOf(name string) []string {
	switch name {
	case "":
		return append(txn.Models(), objectModels()...)
	case "linearizable":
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

// optionOf returns the value of the last option called name in a list of name=value. A JSON
// string loses its quotes.
func optionOf(options []string, name string) (value string, ok bool) {
	for _, o := range slices.Backward(options) {
		if value, ok := strings.CutPrefix(o, name+"="); ok {
			if len(value) > 1 && value[0] == '"' && value[len(value)-1] == '"' {
				value = value[1 : len(value)-1]
			}
			return value, true
		}
	}
	return "", false
}

// withOptions returns the options of base that more does not replace, and then more.
func withOptions(base, more []string) []string {
	return append(slices.DeleteFunc(slices.Clone(base), func(o string) bool {
		name, _, _ := strings.Cut(o, "=")
		_, replaced := optionOf(more, name)
		return replaced
	}), more...)
}
