package cluster

import "testing"

func TestReapedChild(t *testing.T) {
	for stats, want := range map[string]bool{
		"1 (server) S 0 1 1 0 -1 4194560 900 0 3 0\n":                                           false,
		"1 (a) 7 (b) S 0 1 1 0 -1 4194560 900 0 3 0\n":                                          false,
		"1 (server) S 0 1 1 0 -1 4194560 900 85 0 0\n":                                          true,
		"1 (init) S 0 1 1 0 -1 4194560 90 0 0 0\n7 (server) S 1 7 1 0 -1 4194560 900 85 0 0\n":  true,
		"1 (server) S 0 1 1 0 -1 4194560 90 0 0 0\n12 (sh) S 0 12 12 0 -1 4194560 900 85 0 0\n": false,
	} {
		if got := reapedChild(stats); got != want {
			t.Errorf("%q: got %v", stats, got)
		}
	}
}

func TestRedirectsToFile(t *testing.T) {
	for script, want := range map[string]bool{
		"exec server":                         false,
		"exec server 2>&1":                    false,
		"exec server > /dev/null 2>&-":        false,
		"echo 1 >/data/id; exec server":       true,
		"exec server 2>&1 >> /data/log":       true,
		"echo 1 > /dev/shm/id && exec server": true,
	} {
		if got := redirectsToFile([]string{"sh", "-ec", script}); got != want {
			t.Errorf("%q: got %v", script, got)
		}
	}
	if redirectsToFile([]string{"server", "--user", ">password"}) {
		t.Error("an argument outside a script counts as a redirection")
	}
}
