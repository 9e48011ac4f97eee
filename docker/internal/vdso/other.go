//go:build !linux || !amd64

package vdso

import (
	"context"
	"fmt"
	"runtime"
)

// A Keeper refuses all requests on this platform.
type Keeper struct{}

// Serve returns an error that names the platform.
func (*Keeper) Serve(context.Context, Request) ([]Reading, error) {
	return nil, fmt.Errorf("the engine's processor is %s, and torture can shift clocks only on amd64", runtime.GOARCH)
}
