package health

import "testing"

func TestOutagesNameRequestsFaultsAndServices(t *testing.T) {
	got := outageTally{services: []string{"broker", "cache", "db"}, requests: 112, successes: 1}.describe("delay")
	if want := "112 requests ran during delay faults at broker, cache and db, and 1 request succeeded after the last such fault"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
