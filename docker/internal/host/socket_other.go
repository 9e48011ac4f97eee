//go:build !linux

package host

import "syscall"

// control does nothing on systems without TCP_USER_TIMEOUT, where write deadlines and
// keepalives detect a broken connection.
func control(_, _ string, _ syscall.RawConn) error { return nil }
