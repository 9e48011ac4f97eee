// Package stall tells two kinds of vacuous rounds of a soak apart: those in which the system stood still, and those
// that were too light for a verdict. It reads only the rounds' results. A round's own checkers notice a system that
// answers without making progress, and the round is then unknown. They cannot tell a system that has begun to refuse
// its requests from one that never served them. Only earlier rounds show that.
package stall

import (
	"encoding/json"
	"math"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker"
	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
)

// The least numbers of attempts that explain no vacuous verdict. With fewer, it may be bad luck.
const (
	ofOneKindMin  = 5   // for a kind of operation that never succeeds
	writesMin     = 20  // for a checker that sees too little; it needs as many successes to tell a frozen store from a lagging one
	operationsMin = 100 // for a round that needs 20 successes, or 20 committed transactions with writes
)

// luckMax is the greatest probability at which a series of failures is not put down to bad luck.
const luckMax = 1e-4

// A Baseline has the outcomes of earlier rounds, by the kind of operation. A round without a success of a kind does not count for it.
type Baseline map[string]outcomes

// Add adds the result of a round.
func (b Baseline) Add(r checker.Result) {
	for f, n := range operations(r) {
		if sum := b[f]; n.OK > 0 {
			b[f] = outcomes{sum.OK + n.OK, sum.Fail + n.Fail, sum.Info + n.Info}
		}
	}
}

// rulesOutLuck reports whether the unsuccessful attempts of a round are unlikely at the earlier rates. A cas, for
// example, often fails at a healthy store. Earlier failures do not explain a round in which all attempts time out.
func (earlier outcomes) rulesOutLuck(round outcomes) bool {
	alike := earlier.Info
	if round.Fail > 0 {
		alike += earlier.Fail
	}
	luck := math.Pow(float64(alike)/float64(earlier.attempts()), float64(round.attempts()))
	return earlier.OK > 0 && round.attempts() >= ofOneKindMin && luck <= luckMax
}

// StoodStill reports whether the result of a vacuous round shows that the system stood still. Each reason for that
// verdict does, with two exceptions: too few attempts, and a kind of operation that the system has never served.
func (b Baseline) StoodStill(r checker.Result) bool {
	all, attemptedWrites, successfulWrites := 0, 0, 0
	expectedWrites := 0.0 // the number that would have succeeded at the rates of earlier rounds
	for f, n := range operations(r) {
		attempts := n.attempts()
		all += attempts
		switch {
		case n.OK == 0 && b[f].rulesOutLuck(n):
			return true
		case f == "txn": // a successful transaction need not have written
			attemptedWrites += attempts
		case !gen.ReadOnly(gen.Op{F: f}):
			attemptedWrites += attempts
			successfulWrites += n.OK
			expectedWrites += float64(attempts*b[f].OK) / float64(max(1, b[f].attempts()))
		}
	}
	if all >= operationsMin && slices.ContainsFunc(r.Anomalies, tooFewSuccesses) {
		return true
	}
	// Bad luck hardly halves the number of successes.
	enough := successfulWrites >= writesMin || expectedWrites >= 2*writesMin || attemptedWrites >= operationsMin
	return enough && sawTooLittle(r)
}

func tooFewSuccesses(a checker.Anomaly) bool {
	return a.Kind == "few-operations" || strings.HasPrefix(a.Kind, "final-never-ok:")
}

// sawTooLittle reports whether a single checker in r is vacuous, other than statsPart and recoveryPart.
func sawTooLittle(r checker.Result) bool {
	if len(r.Parts) == 0 {
		return r.Verdict == checker.Vacuous && r.Checker != statsPart && r.Checker != recoveryPart
	}
	return slices.ContainsFunc(r.Parts, sawTooLittle)
}

// statsPart is the checker that counts the operations of a run.
const statsPart = "stats"

// recoveryPart is the test of recovery. It is vacuous only for lack of requests, and unknown if the system has stopped serving.
const recoveryPart = "recovery"

type outcomes struct{ OK, Fail, Info int }

func (n outcomes) attempts() int { return n.OK + n.Fail + n.Info }

// operations returns the counts of statsPart in r, by the kind of operation.
func operations(r checker.Result) (byKind map[string]outcomes) {
	for _, part := range r.Parts {
		if part.Checker == statsPart {
			_ = json.Unmarshal(histories.Encode(part.Stats["operations"]), &byKind) // a run without operations has none
		}
	}
	return byKind
}
