// Package compare asks the same questions about the recorded history of any target, so that
// patterns can be compared. Are its objects linearizable or causal, do its nodes converge, and which
// of them answer during a partition? It also measures latency, staleness and recovery time. The
// answers come from the recorded operations of clients alone. They do not depend on what the target
// promises.
package compare

import (
	"context"
	"time"

	"github.com/torture-harness/torture/histories"
)

// Holds is the answer to a question with yes or no.
type Holds string

const (
	Yes     Holds = "yes"     // the history shows no counterexample
	No      Holds = "no"      // the history has a counterexample
	Unknown Holds = "unknown" // too little happened, or a search exceeded its budget
	Absent  Holds = "n/a"     // the question does not apply to these operations
)

// Names of the questions that a history answers.
const (
	Linearizable = "linearizable"     // each object behaves as a single copy that is always up to date
	Causal       = "causal"           // registers are causally consistent, with convergence
	Converging   = "converging"       // at the end, all nodes return the same data
	Majority     = "majority-answers" // in a partition, nodes that hear a majority answer
	Minority     = "minority-answers" // in a partition, the other nodes answer
	MinorityRead = "minority-reads"   // in a partition, the other nodes answer reads
)

// Answer is the answer to one question about one history.
type Answer struct {
	Holds Holds  `json:"answer"`
	Of    string `json:"of,omitempty"`  // objects that were judged, such as registers
	Why   string `json:"why,omitempty"` // counterexample, or reason why there is no answer
	Ops   int    `json:"ops,omitempty"` // number of operations that were looked at
	// Check holds the flags with which the command torture check confirms the answer. It is
	// nil if no checker does.
	Check []string `json:"check,omitempty"`
	// Files are drawings of counterexamples, by file name. Drawing is the name of the first.
	Files   map[string][]byte `json:"-"`
	Drawing string            `json:"drawing,omitempty"`
}

// Phase summarizes the requests of clients in a part of the run.
type Phase struct {
	Asked int           `json:"asked"`         // number of requests
	OK    int           `json:"ok"`            // number of those that succeeded
	P50   time.Duration `json:"p50,omitempty"` // median latency of those that succeeded, ns
	P99   time.Duration `json:"p99,omitempty"`
}

// Staleness says how far reads of registers are behind writes. Zero values mean that each read
// returned the newest value.
type Staleness struct {
	Reads int           `json:"reads"`         // number of reads that were measured
	Stale int           `json:"stale"`         // number of those that missed a newer value
	P99   time.Duration `json:"p99,omitempty"` // time for which a newer value had been known, ns
	Most  time.Duration `json:"most,omitempty"`
}

// Side is the share of requests that are answered on one side of partitions.
type Side struct {
	Reads    int `json:"reads"`
	ReadsOK  int `json:"reads-answered"`
	Writes   int `json:"writes"`
	WritesOK int `json:"writes-answered"`
}

// Result has all answers about one history.
type Result struct {
	Ops       int               `json:"ops"`     // number of clients' operations that succeeded
	Answers   map[string]Answer `json:"answers"` // by the names of the questions
	Healthy   Phase             `json:"healthy"` // while no fault was in force
	Faulty    Phase             `json:"faulty"`
	Staleness *Staleness        `json:"staleness,omitempty"` // nil: the history has no registers
	Majority  Side              `json:"majority"`
	Minority  Side              `json:"minority"`
	// Recovery has the time from each cure until every node has answered a new request.
	Recovery []time.Duration `json:"recovery,omitempty"`
}

// Options describe the run that was recorded.
type Options struct {
	Nodes   []string
	Settle  time.Duration // time that a cluster may take to adapt to a partition
	Timeout time.Duration // time after which clients give up
}

// Ask answers all questions about h.
func Ask(ctx context.Context, h histories.History, o Options) Result {
	r := Result{Answers: map[string]Answer{}}
	r.Answers[Linearizable] = linearizable(ctx, h)
	r.Answers[Causal] = causal(ctx, h)
	r.Answers[Converging] = converging(h)
	r.sides(h, o)
	r.phases(h)
	r.Recovery = recovery(h)
	if r.Answers[Linearizable].Of == registers {
		r.Staleness = staleness(ctx, h)
	}
	return r
}
