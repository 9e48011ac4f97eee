package linear

import (
	"fmt"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/node"
)

// NamedModel is a model that users select by name for the checker linearizable.
type NamedModel struct {
	Name    string
	Doc     string // operations of the model, for the help text
	Example string // example of further flags after --option model=NAME
	checker func(Options, RegisterOptions) (checker.Checker, error)
}

// Models returns the models that the checker linearizable accepts by name, sorted.
func Models() []NamedModel {
	return []NamedModel{
		declareCASRegister(), declareCounter(), declareFetchAndAdd(), declareLog(), declareMultiRegister(), declareMutex(), declareOwnerMutex(),
		declarePriorityQueue(), declareQueue(), declareReentrantMutex(), declareRegister(), declareSemaphore(1), declareSet(), declareStack(),
		declareUnorderedQueue(),
	}
}

// registerByName creates the checker for a register. Only this model supports all
// RegisterOptions.
func registerByName(o Options, r RegisterOptions) (checker.Checker, error) {
	return Linearizable(Register(r), o), nil
}

// modelByName returns a function that creates the checker for a model other than the
// register.
func modelByName[S comparable, C any](model func() Model[S, C]) func(Options, RegisterOptions) (checker.Checker, error) {
	return func(o Options, r RegisterOptions) (checker.Checker, error) {
		m, err := configured(model(), r)
		if err != nil {
			return nil, err
		}
		return Linearizable(m, o), nil
	}
}

// configured returns a model other than the register with a user's options. Of
// RegisterOptions these models support only Init.
func configured[S comparable, C any](m Model[S, C], r RegisterOptions) (Model[S, C], error) {
	switch {
	case r.Mismatch != "":
		return m, fmt.Errorf("model %s has no option mismatch: only registers have it", m.Name)
	case r.Siblings:
		return m, fmt.Errorf("model %s has no option siblings: only registers have it", m.Name)
	case r.Init == nil:
		return m, nil
	}
	other, err := m.withInit(r.Init)
	if err != nil {
		return m, fmt.Errorf("model %s: %w", m.Name, err)
	}
	return other, nil
}

// optionsByName are the options of the checker linearizable, as --option accepts them.
type optionsByName struct {
	Model   string `json:"model"`
	Permits *int   `json:"permits"`
	Options
	RegisterOptions
}

// linearizableByName creates the checker linearizable from options that a user wrote.
func linearizableByName(o optionsByName) (checker.Checker, error) {
	if o.Model == "" {
		o.Model = "register"
	}
	all := Models()
	i := slices.IndexFunc(all, func(m NamedModel) bool { return m.Name == o.Model })
	if i < 0 {
		var names []string
		for _, m := range all {
			names = append(names, m.Name)
		}
		return nil, fmt.Errorf("model %q is unknown: want one of %s", o.Model, strings.Join(names, ", "))
	}
	if o.Permits != nil {
		switch {
		case o.Model != "semaphore":
			return nil, fmt.Errorf("model %s has no option permits: only the semaphore has it", o.Model)
		case *o.Permits < 1:
			return nil, fmt.Errorf("option permits %d: want at least 1", *o.Permits)
		}
		all[i] = declareSemaphore(*o.Permits)
	}
	if o.Init != nil {
		var err error
		if o.Init, err = node.Canon(o.Init); err != nil {
			return nil, fmt.Errorf("option init: %w", err)
		}
	}
	o.advise = true
	o.noInit = o.Init == nil
	return all[i].checker(o.Options, o.RegisterOptions)
}
