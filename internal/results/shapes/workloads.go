package shapes

import (
	"cmp"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker/all"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/histories/meaning"
)

// workloadOf returns the operations that a checker expects. ok is false if it declares none.
func workloadOf(c all.Choice) (w meaning.Set, ok bool) {
	declared := kinds.CheckerNamed(c.Checker)
	w = declared.Operations
	switch c.Checker {
	case "crdt":
		dataType, _ := OptionOf(c.Options, "kind")
		w = declared.ByType[cmp.Or(dataType, "g-counter")]
	case "linearizable":
		model, _ := OptionOf(c.Options, "model")
		w = declared.ByType[cmp.Or(model, "register")]
	}
	ok = w.Ops != nil
	if siblings, _ := OptionOf(c.Options, "siblings"); siblings == "true" {
		w.Ops = kinds.Siblings.Ops
	}
	if allAccounts, _ := OptionOf(c.Options, "all-accounts"); allAccounts == "false" {
		w = w.With(meaning.NullIsEmpty)
	}
	if fenced, _ := OptionOf(c.Options, "fenced"); fenced == "true" || c.Checker == "lock-holders" {
		w.Number = "token"
	}
	return w, ok
}

// OptionOf returns the value of the last option called name in a list of name=value. A JSON
// string loses its quotes.
func OptionOf(options []string, name string) (value string, ok bool) {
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
