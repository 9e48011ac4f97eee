package health

import "testing"

func TestOutagesNameRequestsFaultsAndServices(t *testing.T) {
	got := outageTally{services: []string{"broker", "cache", "db"}, requests: 112, successes: 1}.describe("delay")
	if want := "whether requests succeed after delay faults on broker, cache and db: 1 succeeded afterwards (the faults themselves overlapped 112 requests)"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
