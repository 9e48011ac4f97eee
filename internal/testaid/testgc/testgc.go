// Package testgc makes the garbage collector run less often in the test programs that
// import it. Simulations and random histories make much garbage, and little that lasts.
// With Go's default, such tests take up to twice as long.
package testgc

import "runtime/debug"

func init() { debug.SetGCPercent(400) }
