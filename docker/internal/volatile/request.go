package volatile

import "time"

// A GateRequest asks an agent about the crash points of its disks, or about the calls that they hold.
// At most one field besides Fault is set. Repeating a request does no harm.
type GateRequest struct {
	// Count resumes or suspends the census of the calls. Census requests its result.
	Count  *bool `json:"count,omitempty"`
	Census bool  `json:"census,omitempty"`
	// Fault is the id of the fault that Arm, Await, Freeze and Thaw concern.
	Fault string `json:"fault,omitempty"`
	// Arm makes the disks freeze when the node next reaches the point.
	Arm *Point `json:"arm,omitempty"`
	// Await is answered when the node has reached the point, or when the point is disarmed.
	Await bool `json:"await,omitempty"`
	// Freeze disarms the point, and makes the disks hold all changes.
	Freeze bool `json:"freeze,omitempty"`
	// Release fails the held calls, so that the node can end. The node must have been sent SIGKILL.
	// The value is the time since that was requested, in ns.
	Release time.Duration `json:"release,omitempty"`
	// Thaw disarms the point, and ends the effects of Freeze and Release.
	Thaw bool `json:"thaw,omitempty"`
}

// GateState is the result of a GateRequest.
type GateState struct {
	Time   time.Time `json:"time"` // by the clock of the engine's machine
	Frozen bool      `json:"frozen,omitempty"`
	Census *Census   `json:"census,omitempty"`
	Hit    *Hit      `json:"hit,omitempty"` // result of Await and Freeze, if the node has reached the point
}
