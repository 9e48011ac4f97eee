//go:build !linux

package store

import "os"

// createUnnamed returns nil, since only Linux has files without a name.
func createUnnamed(*os.Root, string, os.FileMode) (f *os.File, link func() error) { return nil, nil }
