package all

import (
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories/store"
)

// Settings under which no correct node can answer in time make a run vacuous, not invalid.
func TestTimeoutsBelowARoundTrip(t *testing.T) {
	for _, c := range []struct {
		target string
		m      store.Manifest
		want   string
	}{
		{"retry", store.Manifest{Flags: map[string]string{"attempt-timeout": "1ms"}}, "raise these timeouts"},
		{"retry", store.Manifest{Flags: map[string]string{"deadline": "1ms"}}, "raise these timeouts"},
		{"breaker", store.Manifest{Flags: map[string]string{"work": "20s"}}, "raise these timeouts"},
		{"idempotency", store.Manifest{Flags: map[string]string{"attempt-timeout": "1ms"}}, "raise these timeouts"},
		{"raft", store.Manifest{Timeout: 50 * time.Millisecond, Latency: "wan"}, "raise --timeout"},
	} {
		target, _ := Targets().Named(c.target)
		c.m.Seed, c.m.TimeLimit, c.m.Recovery = 1, time.Second, 2*time.Second
		if _, r := simulate(t, target, c.m); r.Verdict != checker.Vacuous || !strings.Contains(r.Why, c.want) {
			t.Errorf("%s %s: %s %s%s, want a vacuous run with the advice %q", c.target, flagsOf(c.m.Flags), r.Verdict, r.Why, anomalies(r), c.want)
		}
	}
}
