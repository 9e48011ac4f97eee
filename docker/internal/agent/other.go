//go:build !linux

package agent

import (
	"context"
	"errors"
	"io"
)

// Main returns an error, since agents run only on Linux.
func Main(context.Context, io.Reader, io.Writer) error {
	return errors.New("the agent runs in a Linux container only")
}
