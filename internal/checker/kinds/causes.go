package kinds

import (
	"slices"
	"strings"
)

// A Cause is what a call must do, so that a correct system shows a kind of anomaly if the checker skips that call.
type Cause uint8

// The causes.
const (
	AnyUpdate Cause = iota
	Addition        // it stores a value: the anomaly is one too many
	Removal         // it removes a value: the anomaly is a missing one
	Restart         // it makes the object begin anew: the anomaly is an order that further updates cannot mend
	NoUpdate        // the anomaly lies within the answers to one call or one watch
)

// Causes has the kinds of a checker by their cause, between spaces, and without the suffixes -process and
// -realtime. Any update may explain another kind, such as a wrong sum or a wrong value of a register.
type Causes map[Cause]string

// Of returns the cause of the named kind.
func (c Causes) Of(name string) Cause {
	name = strings.TrimSuffix(strings.TrimSuffix(name, "-process"), "-realtime")
	for cause := Addition; cause <= NoUpdate; cause++ {
		if slices.Contains(strings.Fields(c[cause]), name) {
			return cause
		}
	}
	return AnyUpdate
}

var (
	ofElements = Causes{
		Addition: "applied-twice revived unexpected duplicated two-consumers dequeue-from-nowhere aborted-read phantom",
		Removal:  "lost stale some-lost missing-predecessor non-monotonic-read",
	}
	ofVersions = Causes{
		Addition: "aborted-read unexpected",
		Restart:  "id-reused version-conflict version-order stale-read read-your-writes monotonic-reads monotonic-writes writes-follow-reads",
	}
	ofTokens       = Causes{Restart: "stale-token-accepted token-reused token-not-monotonic token-order"}
	ofTransactions = Causes{
		Addition: "garbage-read G1a duplicate-elements dirty-update ThinAirRead AbortedRead aborted-read",
		Removal: "G-single-item G-nonadjacent-item G2-item G-cursor G-SIa G-SIb lost-update lost-append long-fork prefix-cycle " +
			"fractured-read causality-violation RC-violation RA-violation CC-violation",
		Restart:  "G0 G1b G1c CyclicCO IntermediateRead incompatible-order",
		NoUpdate: "future-read FutureRead",
	}
	ofWatches = Causes{
		Addition: "revived applied-twice",
		Restart:  "version-conflict version-order skipped-change early-progress",
		NoUpdate: "reordered-change repeated-change",
	}
	ofLogs = Causes{
		Addition: "duplicate garbage-read G1a",
		Removal:  "lost-write unseen poll-skip nonmonotonic-poll int-poll-skip",
		Restart:  "inconsistent-offsets nonmonotonic-send G1c",
		NoUpdate: "precommitted-read int-nonmonotonic-poll int-nonmonotonic-send",
	}
)
