package health

import "testing"

func TestOutagesNameRequestsFaultsAndServices(t *testing.T) {
	got := outageTally{services: []string{"broker", "cache", "db"}, requests: 112, successes: 1}.describe("delay")
	if want := "whether requests succeed after delay faults on broker, cache and db: 1 succeeded afterwards (clients had also sent 112 requests during these faults)"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
