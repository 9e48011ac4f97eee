//go:build !unix

package host

import "os"

// lockFile does nothing on systems without file locks.
func lockFile(path string) (*os.File, error) {
	return os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o644)
}
