// Package classic has the checkers of Jepsen's classic workloads.
package classic

import "github.com/torture-harness/torture/checker"

// Declarations returns the declarations of this package's checkers.
func Declarations() []checker.Declaration {
	return nil
}
