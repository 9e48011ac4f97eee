// Package reason has the reasons of a verdict as data, and the form of a rule that sets anomalies aside.
//
// The field Why of a result is the sentences of its reasons, joined. Code reads the list and its codes,
// and never takes Why apart, since a sentence may quote any text.
package reason

import "strings"

// A Reason is one reason for an unknown or vacuous verdict.
type Reason struct {
	// Code is the name of the rule that gave the reason, or the kind of the anomaly that the reason
	// repeats, or "standstill". It is empty for any other reason of a checker.
	Code string `json:"code,omitempty"`
	Why  string `json:"why"` // the sentence
}

// Standstill is the code of the reason of an unknown verdict if the system has stopped making progress,
// or lacks acknowledged data, without a proof that it breaks its guarantee.
const Standstill = "standstill"

// NoRound is the code of the reason of a vacuous verdict if a sequence has completed no round.
const NoRound = "no-round"

// These entries of Result.Unchecked are amended by workloads, which therefore share their words with the checkers.
const (
	QueueOrder     = "when and in which order elements came out"
	CyclesOfLists  = "cycles over several lists"
	CyclesOfWrites = "cycles that depend on an order of writes which the history leaves open"
)

// UndecidedStat names the entry of Independent among the statistics of a result.
const UndecidedStat = "undecided"

// Independent returns why, a reason for an unknown verdict that no anomaly of the same checker can cause. Unless it
// is empty, it also goes into stats. An invalid result thus keeps it, for a hunt that knows the anomalies.
func Independent(stats map[string]any, why string) string {
	if why != "" {
		stats[UndecidedStat] = why
	}
	return why
}

// NotProven begins the reason of an unknown verdict if a check has found no anomaly, but was incomplete.
const NotProven = "no anomaly was found, but validity is not proven: "

// WaivedStat names the statistic of a result whose user has accepted the verdict valid without a proof.
const WaivedStat = "proof-waived"

// TestedStat names the statistic of the part recovery that lists the nodes whose test requests were read back. Only
// package verdict knows whether the workload's checker has judged these reads, so it adds TestedWrites to the result.
const TestedStat = "tested-nodes"

// TestedWrites is the property that test requests check, as results list it.
const TestedWrites = "the effects of writes after the recovery"

// Of returns the reasons of a result with these fields Why and Reasons. If a checker has set only Why,
// or has changed it, then Why is the only reason.
func Of(why string, reasons []Reason) []Reason {
	if joined, _ := Fields(reasons...); joined == why {
		return reasons[:len(reasons):len(reasons)]
	}
	if why == "" {
		return nil
	}
	return []Reason{{Why: why}}
}

// Fields returns the fields Why and Reasons of a result with these reasons. The list is nil if Why says all.
func Fields(reasons ...Reason) (why string, list []Reason) {
	sentences := make([]string, len(reasons))
	for i, r := range reasons {
		sentences[i] = r.Why
	}
	if len(reasons) > 1 || len(reasons) == 1 && reasons[0].Code != "" {
		list = reasons
	}
	return strings.Join(sentences, "; "), list
}

// An Effect is what a Rule does to a checker that has no other anomalies than those that the rule covers.
type Effect int

const (
	Permit  Effect = iota // it gets the verdict that the history has without them
	Unknown               // its verdict becomes unknown
	Vacuous               // its verdict becomes vacuous
	Excuse                // like Unknown, but only for kinds that report slow nodes; the result lists these kinds
)

// A Rule is the argument of checker.Result.SetAside. A is checker.Anomaly.
type Rule[A any] struct {
	Effect Effect
	// Covers reports whether the rule applies to an anomaly. timely is true if its kind reports slow nodes.
	Covers func(a A, timely bool) bool
	// Onward means that a rule that covers an anomaly also covers those of its kind that end later. Only
	// such a rule applies to anomalies that a checker has merely counted.
	Onward bool
	// Because returns the reason of the new verdict, given the first covered anomaly. Permit needs none.
	Because func(A) Reason
}
