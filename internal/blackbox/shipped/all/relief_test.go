package all

import (
	"testing"
	"time"

	"github.com/torture-harness/torture/histories"
)

// The kill of one node of three makes the old connections to all of them hang, as a proxy may.
func TestOldConnectionsThatHangUnderOwnFaultsAreNoOutage(t *testing.T) {
	for outage, long := range map[time.Duration]bool{200 * time.Millisecond: false, 1500 * time.Millisecond: true} {
		s := subjectOf(anySystem(), "register", "", 1).limited(time.Second)
		s.Clients, s.Timeout = 3, 3*time.Second
		tr, w := s.prepare(t, behaviour{})
		if o := perform(t, tr, &drillWorld{world: w, outage: outage, old: map[histories.Process]bool{}}); o.has("long-outage") != long {
			t.Errorf("new connections hang for %v: %v", outage, o)
		}
	}
}
