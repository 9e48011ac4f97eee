package all

import (
	"runtime/debug"
	"testing"
)

func TestMain(m *testing.M) {
	debug.SetGCPercent(400) // simulated runs make much garbage, and little that lasts
	m.Run()
}
