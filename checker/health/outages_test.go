package health

import "testing"

func TestOutagesNameRequestsFaultsAndServices(t *testing.T) {
	got := outageTally{services: []string{"broker", "cache", "db"}, requests: 112, successes: 1}.describe("delay")
	if want := "whether requests succeed after delay faults on broker, cache and db: 1 request succeeded after the last of these faults, and 112 requests ran during them"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
