//go:build !race

package testgc

import "runtime/debug"

func init() { debug.SetGCPercent(400) }
