// Package hunted connects a run in containers to the hunt that has started its process. The run reports the
// load of the engine's machine on its stderr, since the hunt may be on another machine. The run gets
// the kinds of the known finds from the hunt, and the round of a soak gets its first key.
package hunted

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/overload"
	"github.com/torture-harness/torture/internal/histories/catchup"
)

// Variable is set in the environment of a hunt's run. The hunt has tried the faults on the engine, reads
// the run's reports, and deletes the run if it is proven valid.
const Variable = "TORTURE_HUNTED"

// Is reports whether a hunt has started this process.
func Is() bool { return os.Getenv(Variable) != "" }

// knownVariable has the argument of KnownEnv as JSON.
const knownVariable = "TORTURE_KNOWN_KINDS"

// KnownEnv returns the entry of the environment that gives a run the kinds of anomalies that its hunt knows already.
func KnownEnv(kinds []string) string { return knownVariable + "=" + string(histories.Encode(kinds)) }

// KnownKinds returns the kinds that a hunt has passed to this process with KnownEnv.
func KnownKinds() (kinds []string) {
	_ = json.Unmarshal([]byte(os.Getenv(knownVariable)), &kinds) // there are none without the variable
	return kinds
}

// prefix begins the line of a Report.
const prefix = "to the hunt: "

// A Report is a message from a run to its hunt.
type Report struct {
	Load histories.Load `json:"load,omitzero"`
	// MemoryPerNode comes with a Load. See overload.Machine.
	MemoryPerNode int64 `json:"memory-per-node,omitempty"`
	// Recovering comes with a Load. It is the time since the first cure after the run's latest injection, or 0
	// if there is no such cure.
	Recovering time.Duration `json:"recovering,omitempty"`
	Over       bool          `json:"over,omitempty"` // the last operation has ended
	// Awaiting means that the final reads have begun, and go on while data may still arrive.
	Awaiting bool `json:"awaiting,omitempty"`
	// Notice is a message for the user about the start of the run's containers, such as a refused login.
	Notice string `json:"notice,omitempty"`
}

// Send passes r to the hunt, if there is one.
func Send(r Report) {
	if Is() {
		fmt.Fprintf(os.Stderr, "%s%s\n", prefix, histories.Encode(r))
	}
}

// A Reporter derives the reports from the ops of a run. The zero value is ready to use.
type Reporter struct {
	cured    histories.Time // the first cure after the latest injection; 0: there is none
	awaiting bool
}

// Note takes the run's next op. If the hunt must learn of it, Note returns the report, and true.
func (r *Reporter) Note(op histories.Op) (Report, bool) {
	switch begins := op.Process.Nemesis() && op.Type == histories.Invoke; {
	case begins && op.F == histories.Inject:
		r.cured = 0
	case begins && op.F == histories.Cure:
		r.cured = cmp.Or(r.cured, op.Time)
	case op.Ext[catchup.Overdue] != nil && !r.awaiting:
		r.awaiting = true
		return Report{Awaiting: true}, true
	case op.Process == histories.World && op.F == histories.LoadRecord:
		m, err := histories.Decode[overload.Machine](op)
		return Report{Load: m.Load, MemoryPerNode: m.MemoryPerNode, Recovering: (op.Time - cmp.Or(r.cured, op.Time)).Duration()}, err == nil
	}
	return Report{}, false
}

// A Receiver is a writer for a run's stderr. It ignores all lines but those of Send.
type Receiver struct {
	Handle func(Report)
	rest   []byte // the beginning of a line
}

// Write calls r.Handle for each report that p completes.
func (r *Receiver) Write(p []byte) (int, error) {
	r.rest = append(r.rest, p...)
	for {
		line, rest, whole := bytes.Cut(r.rest, []byte("\n"))
		if !whole {
			return len(p), nil
		}
		r.rest = rest
		var report Report
		if text, ok := bytes.CutPrefix(line, []byte(prefix)); ok && json.Unmarshal(text, &report) == nil {
			r.Handle(report)
		}
	}
}
