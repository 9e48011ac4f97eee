package object

import (
	"context"
	"math"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/option"
	"github.com/torture-harness/torture/checker/internal/spread"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/kinds"
)

// SessionOptions says which guarantees sessions have, and what a session is.
type SessionOptions struct {
	// Guarantees are the names of the promised guarantees: read-your-writes,
	// monotonic-reads, monotonic-writes, writes-follow-reads. An empty list means all of
	// them.
	Guarantees []string `json:"guarantees"`
	// PerNode means that a session consists of the operations of one client at one node,
	// until that node restarts. Otherwise it consists of all operations of the client.
	PerNode bool `json:"per-node,omitempty"`
}

// guarantee is an index in the list guarantees. The first two guarantees are about what
// reads return, the last two about when writes take effect. In each pair the first
// protects the session's earlier writes, the second what the session has read.
type guarantee int

const (
	readYourWrites guarantee = iota
	monotonicReads
	monotonicWrites
	writesFollowReads
)

// guarantees are the names of the session guarantees.
var guarantees = []string{"read-your-writes", "monotonic-reads", "monotonic-writes", "writes-follow-reads"}

// Session returns a checker of session guarantees, which protect a client that changes
// between replicas. They are defined by Terry et al., "Session guarantees for weakly
// consistent replicated data", 1994.
//
//	read-your-writes     a read returns the session's last write, or a newer one
//	monotonic-reads      a read returns the version last read by the session, or a newer one
//	monotonic-writes     a write takes effect after earlier writes of its session
//	writes-follow-reads  a write takes effect after the writes that its session has read
//	version-conflict     two writes have the same version, or a version was read before its
//	                     write began
//	id-reused            two values have the same version
//	applied-twice        a value has two versions, and another value one between them, although
//	                     one call wrote it
//
// monotonic-writes and writes-follow-reads also bind the readers of a write: a session
// that has read it must see everything that came before it, for all keys.
//
// Each successful read and write must name the version that it read or wrote, as a whole
// number. It is in the field version or idx, or the value is [key, value, version]. Only
// a read of null needs no version: it means that the key was never written. Other
// operations with a version count as writes.
//
// A violation of a guarantee that was not promised is permitted. Such violations are
// found only within one session and key.
//
// A write of unknown outcome took effect if its value was read with a version that no
// other known write has.
func Session(o SessionOptions) checker.Checker {
	return checker.Func(func(ctx context.Context, h histories.History) checker.Result {
		s := sessions{Findings: checker.Find(declareSession()), h: h}
		for _, name := range o.Guarantees {
			if err := option.OneOf("guarantee", name, guarantees); err != nil {
				return s.Unknown(err)
			}
		}
		for g, name := range guarantees {
			if s.promised[g] = len(o.Guarantees) == 0 || slices.Contains(o.Guarantees, name); !s.promised[g] {
				s.Permit(name)
			}
		}
		if err := s.read(o.PerNode); err != nil {
			return s.Unknown(err)
		}
		s.values.Check(s.Findings, h, s.name, -1)
		if err := s.judge(ctx); err != nil {
			return s.Unknown(err)
		}
		s.shape().Stalled(h).Report(s)
		s.Vacuous(spread.Reads("read").Unserved(h))
		s.conclude()
		return s.Result()
	})
}

func declareSession() checker.Declaration {
	return checker.Declaration{
		Name:    "session",
		Doc:     "session guarantees, such as read-your-writes; every answer must name the version it read or wrote",
		Kinds:   kinds.Names("session"),
		Looks:   "session guarantees, by the versions that clients read and wrote",
		Records: true,
		Fields:  []string{"version", "idx"},
		New:     checker.Bind(Session),
		Options: map[string]string{
			"guarantees": "a list of read-your-writes, monotonic-reads, monotonic-writes, writes-follow-reads (default all)",
			"per-node":   "true if a session is what a client does at one node, until that node restarts",
		},
		Example: `--option guarantees='["read-your-writes","monotonic-reads"]'`,
	}
}

// conclude reports which guarantees could not be tested, and whether too little happened
// in the history for a verdict.
func (s *sessions) conclude() {
	reads, tested := 0, false
	for _, a := range s.answers[:s.count] {
		if !a.write {
			reads++
		}
	}
	for g, name := range guarantees {
		if s.promised[g] && !s.tested[g] {
			s.Skipped(name + ": no answer could have broken it")
		}
		tested = tested || s.promised[g] && s.tested[g]
	}
	if !s.promised[monotonicReads] && (s.promised[monotonicWrites] || s.promised[writesFollowReads]) {
		s.Skipped("the order in which a client reads the writes of others: without monotonic-reads, each read may be of another replica")
	}
	s.Stats["sessions"], s.Stats["reads"], s.Stats["writes"] = len(s.all), reads, s.count-reads
	switch {
	case reads == 0:
		s.Vacuous("no read succeeded")
	case reads == s.count:
		s.Vacuous("no write succeeded")
	case !tested:
		s.Vacuous("no client used a key again after it had learned a version of it")
	}
}

// nothing is the version of a key that was never written.
const nothing = math.MinInt64
