//go:build !unix

package programs

import (
	"errors"
	"io"
	"time"
)

func (*freeProcess) pause(bool) error {
	return errors.New("this system cannot pause a program. Leave the fault pause out")
}

// hasUnread returns false, so no loop is recognized on this system. The node then fails the test of recovery.
func hasUnread(io.Reader) bool { return false }

func processorTimeOf(int) time.Duration { return 0 }
