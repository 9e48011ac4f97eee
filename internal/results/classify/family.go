package classify

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker/all"
	"github.com/torture-harness/torture/checker/object"
	"github.com/torture-harness/torture/checker/txn"
	"github.com/torture-harness/torture/internal/results/shapes"
)

// Model is a consistency model with the checker that decides it.
type Model struct {
	Name     string
	Choice   all.Choice
	RealTime bool   // the model needs to know when each call began and ended
	Obstacle string // why the history cannot be asked for the model, or ""
}

// Family is the models that fit the operations of a history.
type Family struct {
	Models []Model // a model precedes those that it includes
	// Includes reports whether each history that satisfies the first model satisfies the second.
	// A model includes itself.
	Includes func(stronger, weaker string) bool
	Claimed  string // the model whose verdict is that of the command, or ""
	Lacks    string // related models that no checker decides for these operations, or ""
}

const linearizable = "linearizable"

// FamilyOf returns the family of the first of the checkers that has one. model is the value of
// --model, or "".
func FamilyOf(fits []all.Choice, model string) (Family, error) {
	for _, c := range fits {
		kind, _ := shapes.OptionOf(c.Options, "model")
		switch {
		case c.Checker == "list-append", c.Checker == "append", c.Checker == "rw-register":
			return transactions(c.Checker, model).claiming(model)
		case c.Checker == "key-value":
			return registers("cas-register").claiming(model)
		case c.Checker == "total-queue":
			return chain(deliveries()...).claiming(model)
		case c.Checker == linearizable && !slices.Contains(c.Options, "siblings=true"):
			kind = cmp.Or(kind, "register")
			if model == kind || kind == "queue" && model == "fifo" {
				model = linearizable
			}
			return objects(kind).claiming(model)
		}
	}
	return Family{}, fmt.Errorf("the checker %s judges one guarantee, and has no order of models: leave out --classify", fits[0].Checker)
}

// claiming returns f with the claimed model, which may have another name.
func (f Family) claiming(model string) (Family, error) {
	var names []string
	for _, m := range f.Models {
		names = append(names, m.Name)
		if f.Includes(m.Name, model) && f.Includes(model, m.Name) {
			f.Claimed = m.Name
		}
	}
	if model != "" && f.Claimed == "" {
		return f, fmt.Errorf("--model %s: the models for these operations are %s", model, strings.Join(names, ", "))
	}
	return f, nil
}

// partlyChecked are the models of transactions whose own phenomena no checker finds in full. They
// would stay undecided, so a family has them only if they are claimed.
var partlyChecked = []string{"monotonic-view", "monotonic-snapshot-read", "forward-consistent-view", "update-serializable", "update-atomic"}

func transactions(checker, claimed string) Family {
	f := Family{Includes: txn.Includes}
	for _, name := range txn.Models() {
		if !slices.Contains(partlyChecked, name) || txn.Includes(name, claimed) && txn.Includes(claimed, name) {
			f.Models = append(f.Models, Model{Name: name, Choice: choice(checker, "model="+name), RealTime: txn.Includes(name, "strong-read-uncommitted")})
		}
	}
	return f
}

// registerOrder has the models directly below each model of registers.
var registerOrder = map[string][]string{
	linearizable:    {"sequential"},
	"sequential":    {"causal", "causal-memory"},
	"causal":        {"weak-causal", "monotonic-reads"},
	"causal-memory": {"weak-causal", "pram"},
	"weak-causal":   {"read-your-writes", "monotonic-writes", "writes-follow-reads"},
	"pram":          {"read-your-writes", "monotonic-reads", "monotonic-writes"},
}

func registers(kind string) Family {
	f := Family{Models: []Model{linearizableAs(linearizable, kind)}, Includes: includesRegisters}
	for _, name := range object.KeyValueModels() {
		f.Models = append(f.Models, Model{Name: name, Choice: choice("key-value", "model="+name)})
	}
	return f
}

func isSessionGuarantee(model string) bool {
	return includesRegisters(linearizable, model) && registerOrder[model] == nil
}

func includesRegisters(stronger, weaker string) bool {
	return stronger == weaker || slices.ContainsFunc(registerOrder[stronger], func(next string) bool { return includesRegisters(next, weaker) })
}

// objects returns the family of a model of the checker linearizable.
func objects(kind string) Family {
	models := []Model{linearizableAs(linearizable, kind)}
	lacks := "sequential and causal consistency, which have checkers only for registers and transactions"
	switch kind {
	case "register", "cas-register":
		return registers(kind)
	case "multi-register":
		lacks = "the isolation levels, which need each value to be written to a key once"
	case "queue":
		models = slices.Concat(models, []Model{linearizableAs("unordered-queue", "unordered-queue")}, deliveries())
	case "counter":
		models = append(models, Model{Name: "eventual", Choice: choice("counter"), RealTime: true})
	case "set":
		models = append(models, Model{Name: "eventual", Choice: choice("set-full"), RealTime: true})
	}
	f := chain(models...)
	f.Lacks = lacks
	return f
}

// deliveries returns the models of a queue that count its elements, with the options of the workload queue.
func deliveries() []Model {
	return []Model{
		{Name: "exactly-once", Choice: choice("total-queue", "exactly-once=true", "destructive=true")},
		{Name: "at-least-once", Choice: choice("total-queue", "exactly-once=false")},
	}
}

// chain returns a family in which each model includes all later ones.
func chain(models ...Model) Family {
	place := func(name string) int { return slices.IndexFunc(models, func(m Model) bool { return m.Name == name }) }
	return Family{Models: models, Includes: func(stronger, weaker string) bool { return place(stronger) >= 0 && place(stronger) <= place(weaker) }}
}

func linearizableAs(name, kind string) Model {
	return Model{Name: name, Choice: choice(linearizable, "model="+kind), RealTime: true}
}

func choice(checker string, options ...string) all.Choice {
	return all.Choice{Checker: checker, Options: options}
}
