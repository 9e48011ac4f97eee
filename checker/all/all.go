// Package all lists the checkers of this module.
package all

import (
	"fmt"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/classic"
	"github.com/torture-harness/torture/checker/health"
	"github.com/torture-harness/torture/checker/kafka"
	"github.com/torture-harness/torture/checker/linear"
	"github.com/torture-harness/torture/checker/lock"
	"github.com/torture-harness/torture/checker/object"
	"github.com/torture-harness/torture/checker/pattern"
	"github.com/torture-harness/torture/checker/txn"
)

// Checkers returns the declarations of all checkers.
func Checkers() checker.Registry {
	return slices.Concat(linear.Declarations(), txn.Declarations(), object.Declarations(), classic.Declarations(), kafka.Declarations(),
		lock.Declarations(), pattern.Declarations(), health.Declarations())
}

// Help returns the help text of the command torture check: the checkers in known with
// their options, and the models of the checker linearizable.
func Help(known checker.Registry) string {
	var b strings.Builder
	b.WriteString(known.Help() + "\nModels of linearizable:\n")
	for _, m := range linear.Models() {
		fmt.Fprintf(&b, "  %s: %s\n      e.g. %s\n", m.Name, m.Doc, strings.TrimRight("--checker linearizable --option model="+m.Name+" "+m.Example, " "))
	}
	return b.String()
}
