package keyvalue

import (
	"slices"

	"github.com/torture-harness/torture/checker/internal/option"
)

// Names of the models.
const (
	sequential        = "sequential"
	causal            = "causal"
	causalMemory      = "causal-memory"
	weakCausal        = "weak-causal"
	pram              = "pram"
	readYourWrites    = "read-your-writes"
	monotonicReads    = "monotonic-reads"
	monotonicWrites   = "monotonic-writes"
	writesFollowReads = "writes-follow-reads"
)

// model is a consistency model.
type model struct {
	name    string
	title   string   // name in a sentence
	implies []string // the next weaker models
}

// models has each model before those that it implies.
var models = []model{
	{sequential, "sequential consistency", []string{causal, causalMemory}},
	{causal, "causal consistency (CCv)", []string{weakCausal, monotonicReads}},
	{causalMemory, "causal memory", []string{weakCausal, pram}},
	{weakCausal, "weak causal consistency", []string{readYourWrites, monotonicWrites, writesFollowReads}},
	{pram, "PRAM", []string{readYourWrites, monotonicReads, monotonicWrites}},
	{readYourWrites, "read your writes", nil},
	{monotonicReads, "monotonic reads", nil},
	{monotonicWrites, "monotonic writes", nil},
	{writesFollowReads, "writes follow reads", nil},
}

// guarantees are the four session guarantees.
var guarantees = []string{readYourWrites, monotonicReads, monotonicWrites, writesFollowReads}

// judges has the functions that decide the models. A function runs once if at least one of its
// models is wanted. sequential comes last, since it builds on what the others have reported.
var judges = []struct {
	models []string
	judge  func(*check)
}{
	{[]string{causal, weakCausal}, (*check).judgeCausal},
	{[]string{causalMemory}, (*check).judgeCausalMemory},
	{append([]string{pram}, guarantees...), (*check).judgeGuarantees},
	{[]string{sequential}, (*check).judgeSequential},
}

// Models returns the names of the models. A model precedes those that it implies.
func Models() []string {
	names := make([]string, len(models))
	for i, m := range models {
		names[i] = m.name
	}
	return names
}

// wantedBy returns the models that the options name, in the order of Models.
func wantedBy(o Options) ([]string, error) {
	named := slices.Clone([]string(o.Models))
	if o.Model != "" {
		named = append(named, o.Model)
	}
	if len(named) == 0 {
		return []string{causal}, nil
	}
	for _, name := range named {
		if err := option.OneOf("model", name, Models()); err != nil {
			return nil, err
		}
	}
	return slices.DeleteFunc(Models(), func(name string) bool { return !slices.Contains(named, name) }), nil
}

func modelNamed(name string) model {
	return models[slices.IndexFunc(models, func(m model) bool { return m.name == name })]
}

// stronger reports whether the model a implies another model b.
func stronger(a, b string) bool {
	return slices.ContainsFunc(modelNamed(a).implies, func(next string) bool { return next == b || stronger(next, b) })
}

// ruledOut returns the weakest of the broken models, and the models that imply one of them.
func ruledOut(broken []string) (weakest, others []string) {
	for _, name := range slices.Backward(Models()) {
		switch {
		case slices.ContainsFunc(broken, func(b string) bool { return stronger(name, b) }):
			others = append(others, name)
		case slices.Contains(broken, name):
			weakest = append(weakest, name)
		}
	}
	return weakest, others
}
