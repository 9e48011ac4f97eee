//go:build !unix

package proc

// Yield does nothing, since this system has no process groups.
func Yield() {}
