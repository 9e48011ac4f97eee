//go:build !linux

package site

import "net/http"

// OwnerOnly returns next, since only Linux tells which user has opened a TCP connection.
func OwnerOnly(next http.Handler) http.Handler { return next }
