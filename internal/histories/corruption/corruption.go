// Package corruption has the records that a fault of kind corrupt adds to a history. The world of
// containers writes them. Checkers, reports and replays read them.
package corruption

import (
	"fmt"
	"slices"
	"strings"

	"github.com/torture-harness/torture/histories"
)

// Names of the records about a node.
const (
	DamageRecord  = "corrupted" // one of its files was damaged while it was down (Op.Value: Damage)
	RefusalRecord = "refused"   // it did not run with a damaged file (Op.Value: Refusal)
	ErasureRecord = "erased"    // its data directories were emptied, and all damage with them
)

// StaysDown is the error of an operation at a damaged node that will not run again.
const StaysDown = histories.NotReceived + ": the node stays down with a damaged file"

// The shapes of damage.
const (
	Flip     = "flip"     // one bit is inverted
	Truncate = "truncate" // the end of the file is cut off
	Older    = "older"    // a block has an earlier content, as after a lost write
	Misplace = "misplace" // a block has the content of another one, as after a misdirected write
)

// Damage describes a change of one file.
type Damage struct {
	Fault string `json:"fault,omitempty"` // id of the fault
	Shape string `json:"shape"`
	File  string `json:"file"` // path in the node's container
	Size  int64  `json:"size"` // of the file before the damage
	// Byte is the offset of the flipped byte, of the cut, or of the first changed byte of the block.
	Byte   int64 `json:"byte"`
	Bit    int   `json:"bit,omitempty"`    // of a flip; 0 is the least significant
	Length int64 `json:"length,omitempty"` // of the block, which begins at a multiple of it
	Source int64 `json:"source,omitempty"` // offset of the block whose content was misplaced
	// Before and After have the first bytes from Byte on, in hexadecimal digits.
	Before string `json:"before"`
	After  string `json:"after"`
}

// String returns a clause about d, such as "bit 3 of byte 20 of /data/log was flipped".
func (d Damage) String() string {
	block := d.Byte - d.Byte%max(d.Length, 1)
	length := min(d.Length, d.Size-block)
	switch d.Shape {
	case Flip:
		return fmt.Sprintf("bit %d of byte %d of %s was flipped", d.Bit, d.Byte, d.File)
	case Truncate:
		return fmt.Sprintf("%s was truncated from %d to %d bytes", d.File, d.Size, d.Byte)
	case Older:
		return fmt.Sprintf("the block of %d bytes at offset %d of %s was replaced by an older version", length, block, d.File)
	case Misplace:
		return fmt.Sprintf("the block of %d bytes at offset %d of %s was overwritten with the one at offset %d", length, block, d.File, d.Source)
	}
	return d.File + " was damaged"
}

// Refusal describes how a damaged node has ceased to run.
type Refusal struct {
	Fault string `json:"fault"` // id of the latest fault that damaged the node
	How   string `json:"how"`   // such as "exit 1" or "no answer within 10s"
	// Restored means that the node got back the files that it had before that fault. Otherwise it stays down.
	Restored bool `json:"restored"`
}

// An Account has the damage to one node in a run.
type Account struct {
	Restored int    // refusals after which the node got its files back
	Down     bool   // the node stays down
	Cases    []Case // one for each damage, in the order of the history
}

// A Case is one corruption of a node, and the node's reaction to it.
type Case struct {
	Shape   string
	Index   int  // of the record of the damage
	Undone  int  // index of the record of the restore or erasure, or histories.Never
	Refused bool // the node refused to run before its next corruption, possibly because of earlier damage
}

// Accounts has an Account for each node that was ever damaged.
type Accounts map[string]Account

// Read returns the accounts of h, or nil if no node was damaged.
func Read(h histories.History) (all Accounts) {
	for i := range h.Len() {
		f := h.F(i)
		if f != DamageRecord && f != RefusalRecord && f != ErasureRecord || h.Process(i).Client() {
			continue
		}
		node := h.Process(i).String()
		a, known := all[node]
		switch {
		case f == DamageRecord:
			d, _ := histories.Decode[Damage](h.At(i))
			a.Cases = append(a.Cases, Case{Shape: d.Shape, Index: i, Undone: histories.Never})
		case !known:
			continue
		case f == ErasureRecord:
			a.Down = false
			for j := range a.Cases {
				a.Cases[j].Undone = min(a.Cases[j].Undone, i)
			}
		default:
			r, _ := histories.Decode[Refusal](h.At(i))
			latest := &a.Cases[len(a.Cases)-1]
			latest.Refused = true
			if a.Down = !r.Restored; r.Restored {
				a.Restored, latest.Undone = a.Restored+1, i
			}
		}
		if all == nil {
			all = Accounts{}
		}
		all[node] = a
	}
	return all
}

// Damaged reports whether the node had some damage at op i that no restore or erasure had undone. The
// node may then end or decline requests, however old the damage is, since it may read the file at any time.
func (all Accounts) Damaged(node string, i int) bool {
	return slices.ContainsFunc(all[node].Cases, func(c Case) bool { return c.Index < i && i < c.Undone })
}

// ToleratedFlip reports whether some node had a bit flipped, and did not refuse to run. The node
// may lack a checksum. It may also have repaired the file, or never have read the bit.
func (all Accounts) ToleratedFlip() bool {
	for _, a := range all {
		if slices.ContainsFunc(a.Cases, func(c Case) bool { return c.Shape == Flip && !c.Refused }) {
			return true
		}
	}
	return false
}

// Literal returns the pattern that matches only the file with that path.
func Literal(path string) string {
	return strings.NewReplacer(`\`, `\\`, `*`, `\*`, `?`, `\?`, `[`, `\[`).Replace(path)
}
