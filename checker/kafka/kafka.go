// Package kafka has the checker of logs with offsets, such as Kafka.
package kafka

import "github.com/torture-harness/torture/checker"

// Declarations returns the declarations of this package's checkers.
func Declarations() []checker.Declaration {
	return nil
}
