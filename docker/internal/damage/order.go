// Package damage corrupts the files of a node that is down, and restores them. It works only within
// the node's data directories, and follows no symbolic link.
package damage

import "github.com/torture-harness/torture/internal/histories/corruption"

// A Dir is a data directory.
type Dir struct {
	Path string `json:"path"` // at which this process has it
	Name string `json:"name"` // at which the node has it
}

// An Order asks for damage to one file. Store.Damage draws the values that are missing.
type Order struct {
	Shape string `json:"shape"`
	Seed  uint64 `json:"seed"`
	// File is a pattern for filename.Matches. "" matches every file but pid and lock files.
	File   string `json:"file,omitempty"`
	Byte   *int64 `json:"byte,omitempty"`
	Bit    *int   `json:"bit,omitempty"`
	Source *int64 `json:"source,omitempty"`
	Length int64  `json:"length,omitempty"`
}

// A Sample is a reading of a file from an offset on.
type Sample struct {
	Size  int64  `json:"size"`  // of the file
	Bytes string `json:"bytes"` // in hexadecimal digits
}

// A Request asks a node's agent for one step of a corruption. Exactly one field is set.
type Request struct {
	Open   []Dir              `json:"open,omitempty"`   // comes first, when the load begins
	Order  *Order             `json:"order,omitempty"`  // for Response.Damage
	Sample *corruption.Damage `json:"sample,omitempty"` // for Response.Sample
	// Listen begins to count the packets in which the node sends data. Spoke asks whether there was one.
	Listen bool `json:"listen,omitempty"`
	Spoke  bool `json:"spoke,omitempty"`
	// Restore gives the node the files that it had before the latest Order.
	Restore bool `json:"restore,omitempty"`
}

// A Response is the result of a Request.
type Response struct {
	Damage corruption.Damage `json:"damage,omitzero"`
	Sample Sample            `json:"sample,omitzero"`
	Spoke  bool              `json:"spoke,omitempty"`
}
