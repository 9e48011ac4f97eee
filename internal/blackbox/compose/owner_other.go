//go:build !unix

package compose

import "io/fs"

// owner returns root, since the owners of this machine's files mean nothing in a container.
func owner(fs.FileInfo) (uid, gid uint32) { return 0, 0 }
