// Package logmark has the marks that torture appends to a fatal line of a node's log, if a fault excuses
// that line.
package logmark

import (
	"bytes"
	"slices"
)

// The marks.
const (
	FailingDisk = " [torture: the disk was failing]"
	OutOfGroup  = " [torture: the node was out of its group]"
	DamagedFile = " [torture: the node had a damaged file]"
)

// Excused reports whether a line of a log, without its end, has a mark.
func Excused(line []byte) bool {
	return slices.ContainsFunc([]string{FailingDisk, OutOfGroup, DamagedFile}, func(mark string) bool { return bytes.HasSuffix(line, []byte(mark)) })
}
