//go:build unix

package externaltest

import (
	"net"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/cli/internal/spec"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/internal/testaid/stranger/strangertest"
)

// loopback returns a listener that ends with the test.
func loopback(t *testing.T) net.Listener {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	return l
}

func TestAt(t *testing.T) {
	short.Skip(t, "runs in real time")
	depot := strangertest.DepotExecutable(t)
	t.Run("each run has its own keys", func(t *testing.T) {
		d, runs := clitest.DepotAt(t, depot, ""), t.TempDir()
		first := d.Run(t, "--workload", "set", "--seed", "1", "--json", "--store", runs)
		first.Want(t, clitest.ExitValid, "the run will write to "+d.Address)
		o := clitest.Decode[conduct.Outcome](t, first)
		if len(o.Finds) > 0 || strings.Contains(strings.Join(o.Misses, ""), "--nemesis") || slices.Contains(o.Result.Checked, "panics and unplanned crashes") {
			t.Errorf("the run claims more than torture can see, or advises faults: %s", first)
		}
		clitest.Run(t, "check", o.Run).Want(t, clitest.ExitValid, "not checked:\n  faults, crashes and logs")
		clitest.Run(t, "replay", o.Run, "--world", "docker").Want(t, clitest.ExitUsage, "already runs at "+d.Address)
		for _, again := range []clitest.Result{d.Run(t, "--workload", "set", "--seed", "1", "--json"), clitest.Run(t, "replay", o.Run, "--json", "--store", runs)} {
			again.Want(t, clitest.ExitValid, "the run will write to "+d.Address)
			if key := clitest.Decode[conduct.Outcome](t, again).Manifest.FirstKey; key == 0 || key == o.Manifest.FirstKey {
				t.Errorf("the first key is %d, after %d", key, o.Manifest.FirstKey)
			}
		}
	})
	t.Run("anomaly", func(t *testing.T) {
		junit := filepath.Join(t.TempDir(), "junit.xml")
		clitest.DepotAt(t, depot, "dropped-adds").Run(t, "--workload", "set", "--junit", junit).Want(t, clitest.ExitInvalid, "lost")
		if !strings.Contains(clitest.Read(t, junit), "<failure") {
			t.Errorf("no failure in\n%s", clitest.Read(t, junit))
		}
	})
	t.Run("ignored key", func(t *testing.T) {
		d := clitest.DepotAt(t, depot, "one-set")
		d.Run(t, "--workload", "set").Want(t, clitest.ExitValid)
		d.Run(t, "--workload", "set").Want(t, clitest.ExitFailed, "has data under the keys of this run")
	})
	t.Run("read-only node", func(t *testing.T) {
		d := clitest.DepotAt(t, depot, "")
		alias := strings.Replace(d.Address, "127.0.0.1", "[::ffff:127.0.0.1]", 1)
		got := d.Run(t, "--at", alias, "--treat", "n2=read-only", "--workload", "set", "--json")
		got.Want(t, clitest.ExitValid, "write to "+d.Address+", with keys")
		opened, err := store.Limits{}.Open(clitest.Decode[conduct.Outcome](t, got).Run)
		if err != nil {
			t.Fatal(err)
		}
		atReplica := map[string]bool{}
		for _, op := range opened.History.All() {
			if op.Node == "n2" && op.Type == histories.OK && !op.Final {
				atReplica[op.F] = true
			}
		}
		if len(atReplica) != 1 || !atReplica["read"] {
			t.Errorf("n2 got %v", atReplica)
		}
	})
}

func TestAtWithoutAnswers(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("torture waits for seconds")
	}
	depot := strangertest.DepotExecutable(t)
	// The client fails requests that match a pattern, and passes the others on.
	failing := func(pattern string) string {
		return `while read -r l; do case $l in *hello*) echo '{}';; ` + pattern + `) echo '{"type":"fail","error":"gone"}';;
			*) printf '{"f":"hello","workload":"set"}\n%s\n' "$l" | ` + depot + ` client | tail -n 1;; esac; done`
	}
	gone := loopback(t)
	gone.Close()
	for name, c := range map[string]struct {
		flags []string
		code  int
		says  []string
	}{
		"at the start":   {[]string{"--at", gone.Addr().String()}, clitest.ExitFailed, []string{"node n2 at " + gone.Addr().String() + " answers no read", "n2 takes no connection"}},
		"in the end":     {[]string{"--client", failing("*final*")}, clitest.ExitFailed, []string{"UNKNOWN", "answers no read (fail: gone). torture cannot see why"}},
		"in a brief end": {[]string{"--client", failing("*final*"), "--timeout", "150ms"}, clitest.ExitUnknown, []string{"torture cannot see the cause"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			clitest.DepotAt(t, depot, "").Run(t, append(c.flags, "--workload", "set", "--rate", "30")...).Want(t, c.code, c.says...)
		})
	}
}

// A client may reach the nodes by a way that torture does not have.
func TestAtThroughATunnel(t *testing.T) {
	short.Skip(t, "a run in real time")
	d, gone := clitest.DepotAt(t, strangertest.DepotExecutable(t), ""), loopback(t)
	gone.Close()
	tunnel := `while read -r l; do printf '%s\n' "$l" | sed 's/` + gone.Addr().String() + `/` + d.Address + `/'; done | ` + d.Client
	clitest.Depot{Address: gone.Addr().String(), Client: tunnel}.Run(t, "--workload", "set", "--rate", "60").Want(t, clitest.ExitValid)
}

// No workload meets the data of an earlier run. A busy machine may leave a short run vacuous, so such a run is
// repeated with a longer limit.
func TestAtTwice(t *testing.T) {
	t.Parallel()
	forEachWorkloadAtDepot(t, func(t *testing.T, d clitest.Depot, workload string) {
		for range 2 {
			var got clitest.Result
			for _, length := range []string{"1s", "4s", "16s"} {
				got = d.Run(t, "--workload", workload, "--time-limit", length, "--clients", "4", "--recovery", "200ms", "--json")
				if clitest.Decode[conduct.Outcome](t, got).Verdict != checker.Vacuous {
					break
				}
			}
			got.Want(t, clitest.ExitValid)
		}
	})
}

// forEachWorkloadAtDepot runs test for each workload of a user's system, each time at a new depot.
func forEachWorkloadAtDepot(t *testing.T, test func(t *testing.T, d clitest.Depot, workload string)) {
	short.Skip(t, "runs in real time take seconds")
	depot := strangertest.DepotExecutable(t)
	var all sync.WaitGroup // the runs mostly wait, so more go at once than t.Parallel allows
	for part := range slices.Chunk(spec.OwnSystem().WorkloadNames(), 4) {
		all.Go(func() {
			for _, workload := range part {
				t.Run(workload, func(t *testing.T) { test(t, clitest.DepotAt(t, depot, ""), workload) })
			}
		})
	}
	all.Wait()
}

func TestAtRefusesOtherFlags(t *testing.T) {
	for flags, want := range map[string]string{
		"--nemesis kill":               "cannot inject faults",
		"--aim one":                    "cannot inject faults",
		"--image x":                    "--image is for nodes that torture starts",
		"--at localhost":               "want HOST:PORT",
		"--at http://localhost:1":      "want HOST:PORT",
		"--at 127.0.0.1:1":             "named twice",
		"127.0.0.1:2":                  "Put commas between",
		"--treat n2=read-only":         "nothing has the name n2",
		"--generator x --workload set": "Leave out --workload",
		"--judge=":                     "--judge is empty",
	} {
		clitest.Run(t, append([]string{"run", "--at", "127.0.0.1:1", "--client", "x", "--store", t.TempDir()}, strings.Fields(flags)...)...).Want(t, clitest.ExitUsage, want)
	}
}
