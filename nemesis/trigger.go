package nemesis

import "github.com/torture-harness/torture/histories"

// A Trigger is the event at which a fault falls.
type Trigger struct {
	// On is "disk" for a call of the victim's disk, "leader" for a node that becomes a leader, or
	// "log" for a line of a node's log.
	On string `json:"on"`
	// Call, File and Side name a crash point on the disk. Call is write, sync, rename or unlink.
	// File is a pattern of paths, and Side is before or after. If all are empty, the points that
	// the system has reached so far take turns.
	Call string `json:"call,omitempty"`
	File string `json:"file,omitempty"`
	Side string `json:"side,omitempty"`
	// Pattern is the regular expression that the line of the log must match.
	Pattern string `json:"pattern,omitempty"`
	// Within is the longest wait for the event. The fault then falls without it.
	Within histories.Duration `json:"within,omitempty"`
}
