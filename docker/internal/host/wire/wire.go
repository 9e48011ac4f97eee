// Package wire is what a node's process and the world that runs it say to each
// other, declared once for both: paths, files, exit codes and JSON. Package
// host's documentation tells what they mean.
package wire

import (
	"encoding/json"
	"time"

	"github.com/torture-harness/torture/histories"
)

// Paths of a node's HTTP.
const (
	Op     = "/op"
	Health = "/health"
	Role   = "/role"
	Clocks = "/clock"
	Power  = "/power"
	Stop   = "/stop"
)

// Files in a node's directory.
const (
	RecordsFile = "records.jsonl" // what it recorded
	PowerFile   = "power"         // exists: power was lost while the process could not say so
)

// Exit codes of a node's process, beside 0 and 1.
const (
	ExitKilled = 137 // by SIGKILL; and after a loss of power
	ExitPanic  = 134 // the node panicked
	ExitGo     = 2   // Go's own end of a panic, or of a process that lacks something
)

// Operation is a client's, as it is posted.
type Operation struct {
	F       string          `json:"f"`
	Key     json.RawMessage `json:"key,omitempty"`
	Value   json.RawMessage `json:"value,omitempty"`
	Lamport uint64          `json:"lamport,omitempty"`
}

// Record is a line of RecordsFile.
type Record struct {
	Lamport uint64          `json:"lamport"`
	F       string          `json:"f"`
	Value   json.RawMessage `json:"value"`
}

// State is what a node says of itself.
type State struct {
	ID       string           `json:"id"`
	Life     int              `json:"life"`
	Ready    bool             `json:"ready"`
	Role     string           `json:"role"`
	Term     uint64           `json:"term"`
	Now      time.Duration    `json:"now"`
	Wall     time.Duration    `json:"wall"`
	Uptime   time.Duration    `json:"uptime"`
	Lamport  uint64           `json:"lamport"`
	Counters map[string]int64 `json:"counters"`
}

// ClockFault is a fault of a node's clocks that is in force.
type ClockFault struct {
	ID     string             `json:"id"`
	Shape  string             `json:"shape"` // jump, strobe or drift
	Offset histories.Duration `json:"offset,omitzero"`
	Period histories.Duration `json:"period,omitzero"`
	Drift  float64            `json:"drift,omitempty"`
	Since  int64              `json:"since,omitempty"` // of the machine, ns; set by the node
}

// ClockSetting is all the faults of a node's clocks.
type ClockSetting struct {
	Leases []ClockFault `json:"leases"`
}

// ClockReading is a node's clocks and the machine's, at one instant; in ns.
type ClockReading struct {
	Now      time.Duration `json:"now"`       // monotonic
	Wall     time.Duration `json:"wall"`      // the time of day
	TrueWall time.Duration `json:"true_wall"` // the machine's
	Offset   time.Duration `json:"offset"`    // Wall - TrueWall
	Drifted  time.Duration `json:"drifted"`   // the part of it that drift has left
	Rate     float64       `json:"rate"`
	Leases   []ClockFault  `json:"leases"`
}
