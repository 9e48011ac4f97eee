package shapes

import (
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// cause is what a skipped call must do, so that a correct system shows a kind of anomaly.
type cause uint8

const (
	anyUpdate cause = iota
	addition        // it stores a value: the anomaly is one too many
	removal         // it removes a value: the anomaly is a missing one
	restart         // it makes the object begin anew: the anomaly is an order that further updates cannot mend
	noUpdate        // the anomaly lies within the answers to one call or one watch
)

var (
	ofElements = map[cause]string{
		addition: "applied-twice revived unexpected duplicated two-consumers dequeue-from-nowhere aborted-read phantom",
		removal:  "lost stale some-lost missing-predecessor non-monotonic-read",
	}
	ofVersions = map[cause]string{
		addition: "aborted-read unexpected",
		restart:  "id-reused version-conflict version-order stale-read read-your-writes monotonic-reads monotonic-writes writes-follow-reads",
	}
	ofTokens       = map[cause]string{restart: "stale-token-accepted token-reused token-not-monotonic token-order"}
	ofTransactions = map[cause]string{
		addition: "garbage-read G1a duplicate-elements dirty-update ThinAirRead AbortedRead aborted-read",
		removal: "G-single-item G-nonadjacent-item G2-item G-cursor G-SIa G-SIb lost-update lost-append long-fork prefix-cycle " +
			"fractured-read causality-violation RC-violation RA-violation CC-violation",
		restart:  "G0 G1b G1c CyclicCO IntermediateRead incompatible-order",
		noUpdate: "future-read FutureRead",
	}
)

// causes has the kinds of anomalies of each checker by their cause, without the suffixes -process and
// -realtime. Any update may explain another kind, such as a wrong sum or a wrong value of a register.
var causes = map[string]map[cause]string{
	"set": ofElements, "set-full": ofElements, "queue": ofElements, "total-queue": ofElements, "broadcast": ofElements,
	"causal-reverse": ofElements, "dirty-reads": ofElements, "sequential-subkeys": ofElements, "jobs": ofElements,
	"session": ofVersions, "versioned-register": ofVersions, "lock": ofTokens, "lock-holders": ofTokens,
	"list-append": ofTransactions, "append": ofTransactions, "rw-register": ofTransactions, "weak-isolation": ofTransactions, "long-fork": ofTransactions,

	"unique-ids": {restart: "duplicated"},
	"g2":         {removal: "G2"},
	"staleness":  {restart: "version-order"},
	"key-value":  {addition: "ThinAirRead AbortedRead", restart: "WriteCOInitRead"},
	"monotonic":  {addition: "revived", removal: "lost", noUpdate: "off-order-ts"},
	"watch": {
		addition: "revived applied-twice",
		restart:  "version-conflict version-order skipped-change early-progress",
		noUpdate: "reordered-change repeated-change",
	},
	"kafka": {
		addition: "duplicate garbage-read G1a",
		removal:  "lost-write unseen poll-skip nonmonotonic-poll int-poll-skip",
		restart:  "inconsistent-offsets nonmonotonic-send G1c",
		noUpdate: "precommitted-read int-nonmonotonic-poll int-nonmonotonic-send",
	},
}

func (j *judgement) causeOf(a checker.Anomaly) cause {
	kind := strings.TrimSuffix(strings.TrimSuffix(a.Kind, "-process"), "-realtime")
	for c := addition; c <= noUpdate; c++ {
		if slices.Contains(strings.Fields(causes[j.Choice.Checker][c]), kind) {
			return c
		}
	}
	return anyUpdate
}

// mayCause reports whether an operation of this name may do what an anomaly needs.
func (j *judgement) mayCause(name string, a checker.Anomaly) bool {
	if onlyReads(name) || among(confirming, name) {
		// A read of a log moves its consumer, and returns messages that then seem lost.
		return onlyReads(name) && j.w.has("poll") && j.causeOf(a) == removal
	}
	switch j.causeOf(a) {
	case addition:
		return !among(removing, name)
	case removal:
		return !among(adding, name)
	case restart: // an update with an obscure name may be a delete, but only a read of nothing is a sign of that
		endsHold := j.w.is(locks) && hasWord(name, "release", "free", "expire")
		return hasWord(name, restarting...) && !endsHold || !among(overwriting, name) && slices.ContainsFunc(a.Ops, j.readsNothing)
	case noUpdate:
		return false
	}
	return true
}

// readsNothing reports whether an op is a read that found no value, or the placeholder for none.
func (j *judgement) readsNothing(op int) bool {
	value := j.h.Value(max(op, j.h.Pair(op)))
	if part, n := jsontext.Parts(value); n > 0 { // a value with its key or version
		return j.h.F(op) == "read" && (jsontext.Null(part[0]) || jsontext.Null(part[1]))
	}
	return j.h.F(op) == "read" && (value == nil || isPlaceholder(value))
}
