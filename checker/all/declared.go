package all

import (
	"slices"

	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/histories/meaning"
)

// shapesOf has the shapes that each form allows, except for meaning.AnyForm.
var shapesOf = map[meaning.Form]shape{meaning.Scalar: scalar, meaning.List: lists, meaning.Object: mapping}

// guessDeclared recognises the workloads whose checkers describe their files by a kinds.Guess.
func guessDeclared(s sample) Workload {
	for _, name := range kinds.Checkers() {
		c := kinds.CheckerNamed(name)
		if c.Guess.Phrase == "" || !s.suits(c.Operations) {
			continue
		}
		fits := []string{name}
		for _, options := range c.Guess.Alternatives {
			fits = append(fits, name+" "+options)
		}
		return workload(c.Guess.Phrase, fits...)
	}
	return Workload{}
}

// suits reports whether the history has the first of the expected operations, no unexpected one, and values of their forms.
// An operation with a form of arguments must have some argument. Answers may be missing, since all calls may have failed.
func (s sample) suits(expected meaning.Set) bool {
	return s.has(expected.Ops[0].Name) && !slices.ContainsFunc(s.names(), func(f string) bool {
		o := expected.Named(f)
		return o.Name == "" ||
			o.Asks != meaning.AnyForm && !s.of(f).asked.is(shapesOf[o.Asks]) ||
			o.Answers != meaning.AnyForm && !s.of(f).answered.only(shapesOf[o.Answers])
	})
}
