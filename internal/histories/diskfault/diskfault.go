// Package diskfault has the words that schedules, containers, checkers and reports share about
// faults of the kind disk, and about the versions of the disk.
package diskfault

// The shapes of a fault.
const (
	Slow      = "slow"
	Stall     = "stall"
	FailWrite = "fail-write"
	FailSync  = "fail-sync"
	Full      = "full"
)

// Shapes lists all shapes.
var Shapes = []string{Slow, Stall, FailWrite, FailSync, Full}

// HasIOErrors reports whether calls fail with EIO under a shape.
func HasIOErrors(shape string) bool { return shape == FailWrite || shape == FailSync }

// Fails reports whether calls fail under a shape. Under the others they only take longer.
func Fails(shape string) bool { return HasIOErrors(shape) || shape == Full }

// Kinds of a histories.Crash.
const (
	// Exit is the end of a process that has given up on a failing or stalled disk.
	Exit = "failed-disk"
	// Repair is the kill of a process, at the cure of a disk that has failed one of its calls.
	Repair = "repaired-disk"
)
