// Package checker defines what all checkers of histories share: verdicts, anomalies and
// results. It also collects a checker's findings, composes checkers, and registers them
// by name.
//
// The checkers are in the packages below, one for each subject, and checker/all lists
// them. Checkers in other modules need this package only.
package checker

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/reason"
)

// Verdict is the conclusion of a checker. The zero value is Unknown, so a checker that
// sets no verdict does not pass a history.
type Verdict int

const (
	Unknown Verdict = iota // the checker could not decide, or was interrupted
	Valid                  // no guarantee was broken
	Invalid                // a guarantee was broken: the Result has anomalies
	Vacuous                // too little happened in the history for a verdict
)

var verdictNames = [...]string{"unknown", "valid", "invalid", "vacuous"}

// String returns unknown, valid, invalid or vacuous.
func (v Verdict) String() string { return verdictNames[v] }

// MarshalText returns the verdict's name, as String does.
func (v Verdict) MarshalText() ([]byte, error) { return []byte(v.String()), nil }

// UnmarshalText accepts the names that String returns.
func (v *Verdict) UnmarshalText(b []byte) error {
	for i, name := range verdictNames {
		if name == string(b) {
			*v = Verdict(i)
			return nil
		}
	}
	return fmt.Errorf("verdict %q: want one of %v", b, verdictNames)
}

// rank returns the severity of a verdict, from 0 for Valid to 3 for Invalid.
func (v Verdict) rank() int { return [...]int{Valid: 0, Vacuous: 1, Unknown: 2, Invalid: 3}[v] }

// Worse returns the more severe of two verdicts. From the most severe: Invalid, Unknown,
// Vacuous, Valid. Unknown outranks Vacuous, so that a short run does not hide that a
// checker failed.
func Worse(a, b Verdict) Verdict {
	if a.rank() >= b.rank() {
		return a
	}
	return b
}

// Anomaly is one violation of a guarantee, with the operations that prove it.
type Anomaly struct {
	Kind string `json:"kind"`           // name of the anomaly, such as "lost-write", or "G1c" from the literature
	Ops  []int  `json:"ops,omitempty"`  // indices in the history of the ops that prove it
	Why  string `json:"why"`            // one sentence that explains the anomaly and names its Ops
	Key  string `json:"key,omitempty"`  // key of the object, if the history has several objects
	File string `json:"file,omitempty"` // name of a drawing of the anomaly in the run's directory, if there is one
	// Part names the checker that found the anomaly, if several checkers were combined
	// into one; see All. For example, "register/linearizable" is the checker
	// linearizable, a part of the combined checker register. Part is empty if the
	// result's own checker found the anomaly.
	Part string `json:"part,omitempty"`
	// Steps explain a cycle or another chain of reasoning, one sentence for each dependency.
	// They name operations as Why does.
	Steps []string `json:"steps,omitempty"`
	// Facts are values that Why states in words, as JSON by name: for example, the element
	// that a set has lost. Programs read them instead of Why, whose wording may change.
	// docs/reference/generated/facts.md lists those that explanations use. Findings.With adds one.
	Facts map[string]json.RawMessage `json:"facts,omitempty"`
	// Log has the last lines of the node's log, if the anomaly is a crash in a container.
	Log []string `json:"log,omitempty"`
	// Excerpt is a short history that has this anomaly by itself. A checker sets it if the
	// calls of Ops, cut out unchanged, would not show the anomaly, or would show others too.
	Excerpt []histories.Op `json:"-"`
}

// Result is a verdict with its reasons. The same history always has the same Result.
type Result struct {
	Checker   string         `json:"checker"`             // name of the checker
	Verdict   Verdict        `json:"verdict"`             // valid, invalid, unknown or vacuous
	Anomalies []Anomaly      `json:"anomalies,omitempty"` // violations of guarantees, or what makes a run vacuous; at most CasesMax of each kind; never empty if the verdict is invalid
	Truncated map[string]int `json:"truncated,omitempty"` // number of anomalies that the list leaves out, by kind; see CasesMax
	// Permitted are anomalies that the system never promised to avoid. They do not affect
	// the verdict.
	Permitted []Anomaly      `json:"permitted,omitempty"`
	Why       string         `json:"why,omitempty"`   // reason of an unknown or vacuous verdict
	Stats     map[string]any `json:"stats,omitempty"` // numbers that the checker counted, by name
	// Reasons has the sentences of Why one by one, each with a code for programs. It is empty if Why
	// is a single sentence of a checker. A checker need not set it.
	Reasons []Reason `json:"reasons,omitempty"`
	// Unproven is the reason why a valid verdict is no proof, with the remedy: the checker
	// found no anomaly, but its search was incomplete. It is empty if the verdict is exact.
	// A built-in checker sets it only if the user has asked for less than a proof, as by the
	// option exact=false. If any other checker sets it, the run or file is unknown.
	Unproven string `json:"unproven,omitempty"`
	// ExcusedKinds are the kinds of the anomalies that did not count, as on an overloaded machine.
	// Excuse or ExcuseSome has removed them, also from parts.
	ExcusedKinds []string `json:"excused,omitempty"`
	// Table has the main numbers for the report. The first row has the column names.
	Table [][]string `json:"table,omitempty"`
	// properties that the checker judged, such as "message storms"
	Checked   []string `json:"checked,omitempty"`
	Unchecked []string `json:"unchecked,omitempty"` // related properties that the checker did not judge
	// Not are the weakest consistency models that the anomalies rule out, permitted ones
	// included. Only checkers of transactions and
	// key-value set them.
	Not     []string `json:"not,omitempty"`
	AlsoNot []string `json:"also-not,omitempty"` // the stronger models, which they rule out too
	// Parts are the results of the single checkers, if several were combined into one;
	// see All. Their anomalies, files and lists of properties are only in the combined
	// result.
	Parts []Result `json:"parts,omitempty"`
	// Files are drawings and other files for the run's directory: their contents by file
	// name.
	Files map[string][]byte `json:"-"`

	// otherwise is the verdict that the history would have without its anomalies.
	otherwise    Verdict
	whyOtherwise []reason.Reason  // reasons of the verdict otherwise
	judged       []string         // copy of Checked in an Invalid part, because All moves Checked to the composed Result
	settled      bool             // Findings has removed from Checked what a Vacuous verdict does not support
	timely       []string         // kinds of anomalies that report slow nodes: Declaration.Timely of the checker
	unlisted     map[source]*pile // the anomalies that Truncated counts, except permitted ones
}

// A Reason is one reason for an unknown or vacuous verdict: a sentence Why, and a Code for programs, which may be empty.
type Reason = reason.Reason

// reasons returns the reasons of an Unknown or Vacuous verdict.
func (r *Result) reasons() []reason.Reason { return reason.Of(r.Why, r.Reasons) }

// because sets the reasons of the verdict.
func (r *Result) because(reasons ...reason.Reason) { r.Why, r.Reasons = reason.Fields(reasons...) }

// CasesMax is the maximum number of anomalies of one kind in a Result. If a checker finds
// more, it lists those whose last op comes first in the history.
const CasesMax = 16

// Checker judges a complete history. It is deterministic, does no I/O and does not
// modify the history. If ctx ends first, the verdict is Unknown.
type Checker interface {
	Check(ctx context.Context, h histories.History) Result
}

// Func is a function that implements Checker.
type Func func(ctx context.Context, h histories.History) Result

// Check calls f.
func (f Func) Check(ctx context.Context, h histories.History) Result { return f(ctx, h) }
