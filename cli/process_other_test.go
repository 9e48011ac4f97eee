//go:build !unix

package cli

import "github.com/torture-harness/torture/cli/internal/process"

// enactEnvironment does nothing, since tests start no processes on this system.
func enactEnvironment(*process.Process) {}
