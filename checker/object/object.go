// Package object has checkers of single objects: sets, counters and registers. They
// judge weaker guarantees than linearizability: that no update is lost, that a session
// never reads older versions than before, or that reads are only a little behind writes.
// Watch judges the streams of their changes. KeyValue judges several registers together, under
// sequential or causal consistency.
package object

import (
	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/keyvalue"
)

// Declarations returns the declarations of this package's checkers.
func Declarations() []checker.Declaration {
	return []checker.Declaration{
		declareSet(), declareSetFull(), declareJobs(), declareCounter(), declareSession(), declareStaleness(), declareWatch(), keyvalue.Declaration(),
	}
}
