package sequence

import (
	"encoding/json"
	"fmt"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/plural"
)

// noteField is the field of an injection or a cure that has its note.
const noteField = "sequence"

// A note records the state in which a sequence began an injection or a cure. A replay waits for that state.
type note struct {
	Round     int      `json:"round"`
	Completed int      `json:"completed"`         // rounds so far
	Leader    string   `json:"leader,omitempty"`  // the leader in service, if one was known
	Pending   []string `json:"pending,omitempty"` // faults whose injection or cure was not complete
	Hush      bool     `json:"hush,omitempty"`    // see fault.hush
	Covered   bool     `json:"covered,omitempty"` // enough operations had succeeded under faults of this kind

	InCompaction int           `json:"in-compaction,omitempty"` // see fault.inCompaction
	Election     time.Duration `json:"election,omitempty"`      // the longest wait so far that ended with a known successor
}

func (r *runner) noteFor(f fault) note {
	n := note{Round: r.round, Completed: r.completed, Hush: f.hush, Covered: r.covered(f.Kind), InCompaction: f.inCompaction}
	if !r.blind() {
		n.Leader, n.Election = r.leader(), r.election
	}
	for _, other := range r.faults {
		if other.pending() {
			n.Pending = append(n.Pending, other.ID)
		}
	}
	return n
}

func (f fault) pending() bool { return f.Busy || f.Attempts > 0 }

func (n note) ext() map[string]json.RawMessage {
	return map[string]json.RawMessage{noteField: histories.Encode(n)}
}

func noteOf(op histories.Op) (n note, ok bool) {
	ok = op.Process.Nemesis() && json.Unmarshal(op.Ext[noteField], &n) == nil
	return n, ok
}

// Ext returns the additional fields of op that the replay of a sequence needs, or nil.
func Ext(op histories.Op) map[string]json.RawMessage {
	if n, ok := noteOf(op); ok {
		return n.ext()
	}
	return nil
}

// A Summary counts the rounds of a run.
type Summary struct {
	Name      string `json:"name"`
	Rounds    int    `json:"rounds"`
	Completed int    `json:"completed"`
}

// Summarize returns the summary of h, a history with the named sequence.
func Summarize(name string, h histories.History) Summary {
	n := lastNote(h)
	return Summary{name, n.Round, n.Completed}
}

// LongestElection returns the longest time for which the sequence of h waited until it saw a new leader, or 0 if it saw none.
func LongestElection(h histories.History) time.Duration { return lastNote(h).Election }

func lastNote(h histories.History) note {
	for i := h.Len() - 1; i >= 0; i-- {
		if !h.Process(i).Nemesis() || h.Type(i) != histories.Invoke {
			continue
		}
		if n, ok := noteOf(h.At(i)); ok {
			return n
		}
	}
	return note{}
}

func (s Summary) String() string {
	return fmt.Sprintf("the sequence %s completed %d of %s", s.Name, s.Completed, plural.Count(s.Rounds, "round"))
}
