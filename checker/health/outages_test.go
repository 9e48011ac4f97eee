package health

import "testing"

func TestOutagesNameRequestsFaultsAndServices(t *testing.T) {
	got := outageTally{services: []string{"broker", "cache", "db"}, requests: 112, successes: 1}.describe("delay")
	if want := "whether requests succeed after delay faults on broker, cache and db: these faults overlapped 112 requests; once they were healed, 1 request succeeded"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
