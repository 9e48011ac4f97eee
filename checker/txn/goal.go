package txn

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// goal is what a history must satisfy.
type goal struct {
	*lattice
	models     []string // by their own names
	prohibited set      // kinds of anomalies that make a history invalid
}

func newGoal(o Options) (goal, error) {
	g := goal{lattice: extended()}
	switch o.Lattice {
	case "", "extended":
	case "elle":
		g.lattice = elle()
	default:
		return g, fmt.Errorf("lattice %q is unknown: want extended or elle", o.Lattice)
	}
	for _, kind := range o.Anomalies {
		if g.implies[kind] == nil {
			return g, fmt.Errorf("anomaly %q is unknown: want one of %s", kind, strings.Join(slices.Sorted(maps.Keys(g.implies)), ", "))
		}
	}
	g.prohibited = g.implying(o.Anomalies)
	asked := o.Models
	switch {
	case o.Model != "":
		asked = append([]string{o.Model}, asked...)
	case asked == nil:
		asked = []string{"strict-serializable"}
	}
	for _, name := range asked {
		model, err := g.model(name)
		if err != nil {
			return g, err
		}
		if !slices.Contains(g.models, model) {
			g.models = append(g.models, model)
		}
		maps.Copy(g.prohibited, g.excludes[model])
	}
	// Every model presupposes that reads return written values, also one that does not imply read-uncommitted.
	// The lattice lacks this rule, so that Result.Not names read-uncommitted alone, which callers may compare.
	if len(asked) > 0 && g.extends() {
		g.prohibited["garbage-read"] = true
	}
	return g, nil
}

// Prohibited returns the kinds of anomalies that a model forbids, in sorted order. It returns an
// error that lists all models if this one is unknown.
func Prohibited(model string) ([]string, error) {
	g, err := newGoal(Options{Model: model})
	return slices.Sorted(maps.Keys(g.prohibited)), err
}

// model returns the lattice's name of a model.
func (l *lattice) model(name string) (string, error) {
	switch model := cmp.Or(aliases[name], name); {
	case l.weaker[model] != nil:
		return model, nil
	case extended().weaker[model] != nil:
		return "", fmt.Errorf("model %q is not in Elle's lattice: choose the lattice extended", name)
	}
	return "", fmt.Errorf("model %q is unknown: want one of %s", name, strings.Join(l.models, ", "))
}

// extends reports whether the goal uses the extended lattice.
func (g goal) extends() bool { return g.lattice == extended() }

// phrase returns the goal for the list of what was checked.
func (g goal) phrase(anomalies []string) string {
	parts := slices.Clone(g.models)
	for _, kind := range anomalies {
		parts = append(parts, "no "+kind)
	}
	return strings.Join(parts, " and ")
}

// untested returns the phenomenon of a model that no rule looks for by itself, or "". stronger is
// the weakest model that excludes the phenomenon and that the checker decides exactly. So a proof
// of stronger proves the model too. In Elle's lattice stronger is "".
func (g goal) untested(model string) (phenomenon, stronger string) {
	switch model {
	case "monotonic-view":
		phenomenon, stronger = "G-monotonic through more than two transactions", "consistent-view"
	case "monotonic-snapshot-read":
		phenomenon, stronger = "G-MSR", "snapshot-isolation"
	case "forward-consistent-view":
		phenomenon, stronger = "G-SIb other than G-single", "snapshot-isolation"
	case "update-serializable":
		phenomenon, stronger = "G-update other than G-single", "serializable"
	case "update-atomic":
		phenomenon, stronger = "conflicts of writers other than lost-update", "parallel-snapshot-isolation"
	case "cursor-stability", "causal-cerone", "prefix", "parallel-snapshot-isolation", "read-atomic", "monotonic-atomic-view":
		if !g.extends() {
			phenomenon = "the cycles that " + model + " forbids, which Elle's lattice lacks"
		}
	}
	if !g.extends() {
		stronger = ""
	}
	return phenomenon, stronger
}

// remedy returns the end of a sentence about untested phenomena.
func (g goal) remedy() string {
	if g.extends() {
		return ", and could not prove a stronger model instead. Choose a model that is fully supported"
	}
	return ". Choose the lattice extended"
}
