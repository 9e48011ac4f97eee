package runname

import (
	"testing"
	"time"

	"github.com/torture-harness/torture/histories/store"
)

// Runs that begin within a millisecond have names of their own.
func TestName(t *testing.T) {
	m := store.Manifest{Target: "raft", World: "docker", Seed: 7, Started: time.Date(2026, 11, 28, 20, 5, 50, 1_234_000, time.UTC)}
	if got := At(m.Started, m); got != "20261128T200550.001234-raft-docker-7" {
		t.Errorf("got %s", got)
	}
	later := m
	later.Started = m.Started.Add(time.Microsecond)
	if At(later.Started, later) <= At(m.Started, m) {
		t.Errorf("%s began after %s", At(later.Started, later), At(m.Started, m))
	}
}
