package health

import "testing"

func TestOutagesNameRequestsFaultsAndServices(t *testing.T) {
	got := outageTally{services: []string{"broker", "cache", "db"}, requests: 112, successes: 1}.describe("delay")
	if want := "recovery from delay faults on broker, cache and db: the faults overlapped 112 requests, and 1 request succeeded after the last of these faults"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
