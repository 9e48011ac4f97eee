// Package short shortens tests for go test -short.
package short

import "testing"

// Rounds returns how many of n rounds or seeds a test tries. With -short that is a
// twentieth, but at least three.
func Rounds[N int | uint64](n N) N {
	if testing.Short() {
		return min(n, max(n/20, 3))
	}
	return n
}

// Skip skips the test with -short. what names what is left out.
func Skip(t testing.TB, what string) {
	t.Helper()
	if testing.Short() {
		t.Skip("-short: " + what)
	}
}

// Seeds is Rounds for a test whose every seed is a whole run of many cases. With -short it returns 1.
func Seeds(n uint64) uint64 {
	if testing.Short() {
		return 1
	}
	return n
}
