package health

import "testing"

func TestOutagesNameRequestsFaultsAndServices(t *testing.T) {
	got := outageTally{services: []string{"broker", "cache", "db"}, requests: 112, successes: 1}.describe("delay")
	if want := "delay faults on broker, cache and db: 112 requests ran during these faults, and 1 request succeeded after the last one"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
