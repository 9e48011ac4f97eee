//go:build !linux

package main

import (
	"errors"
	"os"
)

// syncfs fails, since only Linux has that call. Other systems run only the client.
func syncfs(*os.File) error { return errors.ErrUnsupported }
