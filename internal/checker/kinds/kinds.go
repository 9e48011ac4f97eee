// Package kinds declares the kinds of anomalies that this module's checkers report, and the kinds of
// operations that they expect. The table in checkers.go has a row for each checker. Verdicts, explanations,
// hunts and the check of files ask these declarations, and so need no list of names.
//
// A kind that one checker reports is declared in the list of that checker. A kind that several
// report is a variable in shared.go, which their lists use.
package kinds

import (
	"slices"
	"strings"
)

// Judge is the name of a user's judge program among the checkers. Its kinds are its own, even if one
// has the name of a kind of this package.
const Judge = "judge"

// Kind is a kind of anomaly, as one checker reports it.
type Kind struct {
	// Name is the value of Anomaly.Kind. Stored runs have it, so it never changes.
	Name string
	// Rule is the guarantee that the anomaly breaks: one sentence, without a capital or a period.
	Rule string
	// Note has further sentences for the documents, such as when the checker permits the anomaly.
	Note string
	Traits

	specific bool // Rule holds only for the checkers that list the kind in this form
}

// kind declares a kind of anomaly.
func kind(name, rule string) Kind { return Kind{Name: name, Rule: rule} }

// narrow declares a kind whose name is an everyday word, and whose rule is narrower than that word.
// A checker of another module may mean something else by the name, and so does not get the rule.
func narrow(name, rule string) Kind { return Kind{Name: name, Rule: rule, specific: true} }

// note returns k with the note of one checker.
func (k Kind) note(text string) Kind {
	k.Note = text
	return k
}

// reword returns k for a checker to which the general rule does not apply, with that checker's rule.
func (k Kind) reword(rule string) Kind {
	k.Rule, k.specific = rule, true
	return k
}

// Of returns the kinds that a checker reports, most severe first. It returns nil for a checker of
// another module. The caller must not change the slice.
func Of(checker string) []Kind { return checkers[checker].Kinds }

// Names returns the names of Of(checker) in a new slice, for Declaration.Kinds.
func Names(checker string) []string {
	names := make([]string, len(Of(checker)))
	for i, k := range Of(checker) {
		names[i] = k.Name
	}
	return names
}

// Declared reports whether a checker of this module reports the named kind. The name may have a suffix, as for Rule.
func Declared(name string) bool {
	return slices.ContainsFunc(Checkers(), func(checker string) bool { return Rule(checker, name) != "" })
}

// Rule returns the rule that an anomaly of the named kind breaks, or "" if the kind is unknown.
// The name may have a suffix after a colon, as never-ok:cas has. If the checker is unknown or
// lacks the kind, the result is the general rule of that name, if there is one.
func Rule(checker, name string) string {
	name, _, _ = strings.Cut(name, ":")
	list := Of(checker)
	if i := slices.IndexFunc(list, func(k Kind) bool { return k.Name == name }); i >= 0 {
		return list[i].Rule
	}
	return index.rules[name]
}
