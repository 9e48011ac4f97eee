// Package all lists the checkers of this module.
package all

import (
	"slices"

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
