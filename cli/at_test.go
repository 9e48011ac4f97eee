//go:build unix

package cli

import (
	"bufio"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/cli/internal/spec"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/internal/testaid/stranger/strangertest"
	"github.com/torture-harness/torture/run/conduct"
)

// A runningDepot is a process of internal/testaid/stranger/depot on loopback.
type runningDepot struct{ address, client string }

// depotAt starts the depot with a defect, or with none for "". It ends with the test.
func depotAt(t *testing.T, executable, defect string, flags ...string) runningDepot {
	t.Helper()
	cmd := exec.Command(executable, append(flags, "-listen=127.0.0.1:0", "-log="+filepath.Join(memoryDir(t), "log"), "-defect="+defect)...)
	log, err := cmd.StderrPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _, _ = cmd.Process.Kill(), cmd.Wait() })
	line, _ := bufio.NewReader(log).ReadString('\n')
	_, address, found := strings.Cut(strings.TrimSpace(line), "listening at ")
	if !found {
		t.Fatalf("the depot says %q", line)
	}
	return runningDepot{address, executable + " client"}
}

// memoryDir returns a temporary directory, in memory if possible. The depot syncs each write, so on a
// disk that other tests keep busy, a short run could have too few operations for a verdict.
func memoryDir(t *testing.T) string {
	dir, err := os.MkdirTemp("/dev/shm", "torture-test-")
	if err != nil {
		return t.TempDir()
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	return dir
}

// run performs a short run at d. Later flags replace earlier ones.
func (d runningDepot) run(t *testing.T, flags ...string) done {
	t.Helper()
	return do(t, slices.Concat([]string{"run", "--at", d.address, "--client", d.client, "--store", t.TempDir(), "--time-limit", "1s", "--rate", "300"}, flags)...)
}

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
	depot := strangertest.DepotExecutable(t)
	t.Run("each run has its own keys", func(t *testing.T) {
		d, runs := depotAt(t, depot, ""), t.TempDir()
		first := d.run(t, "--workload", "set", "--seed", "1", "--json", "--store", runs)
		first.want(t, exitValid, "the run will write to "+d.address)
		o := decode[conduct.Outcome](t, first)
		if len(o.Finds) > 0 || strings.Contains(strings.Join(o.Misses, ""), "--nemesis") || slices.Contains(o.Result.Checked, "panics and unplanned crashes") {
			t.Errorf("the run claims more than torture can see, or advises faults: %s", first)
		}
		do(t, "check", o.Run).want(t, exitValid, "not checked:\n  faults, crashes and logs")
		do(t, "replay", o.Run, "--world", "docker").want(t, exitUsage, "already runs at "+d.address)
		for _, again := range []done{d.run(t, "--workload", "set", "--seed", "1", "--json"), do(t, "replay", o.Run, "--json", "--store", runs)} {
			again.want(t, exitValid, "the run will write to "+d.address)
			if key := decode[conduct.Outcome](t, again).Manifest.FirstKey; key == 0 || key == o.Manifest.FirstKey {
				t.Errorf("the first key is %d, after %d", key, o.Manifest.FirstKey)
			}
		}
	})
	t.Run("anomaly", func(t *testing.T) {
		junit := filepath.Join(t.TempDir(), "junit.xml")
		depotAt(t, depot, "dropped-adds").run(t, "--workload", "set", "--junit", junit).want(t, exitInvalid, "lost")
		if !strings.Contains(read(t, junit), "<failure") {
			t.Errorf("no failure in\n%s", read(t, junit))
		}
	})
	t.Run("ignored key", func(t *testing.T) {
		d := depotAt(t, depot, "one-set")
		d.run(t, "--workload", "set").want(t, exitValid)
		d.run(t, "--workload", "set").want(t, exitFailed, "has data under the keys of this run")
	})
	t.Run("read-only node", func(t *testing.T) {
		d := depotAt(t, depot, "")
		alias := strings.Replace(d.address, "127.0.0.1", "[::ffff:127.0.0.1]", 1)
		got := d.run(t, "--at", alias, "--treat", "n2=read-only", "--workload", "set", "--json")
		got.want(t, exitValid, "write to "+d.address+", with keys")
		opened, err := store.Limits{}.Open(decode[conduct.Outcome](t, got).Run)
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
		"at the start":   {[]string{"--at", gone.Addr().String()}, exitFailed, []string{"node n2 at " + gone.Addr().String() + " answers no read", "n2 takes no connection"}},
		"in the end":     {[]string{"--client", failing("*final*")}, exitFailed, []string{"UNKNOWN", "answers no read (fail: gone). torture cannot see why"}},
		"in a brief end": {[]string{"--client", failing("*final*"), "--timeout", "150ms"}, exitUnknown, []string{"torture cannot see the cause"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			depotAt(t, depot, "").run(t, append(c.flags, "--workload", "set", "--rate", "30")...).want(t, c.code, c.says...)
		})
	}
}

// A client may reach the nodes by a way that torture does not have.
func TestAtThroughATunnel(t *testing.T) {
	d, gone := depotAt(t, strangertest.DepotExecutable(t), ""), loopback(t)
	gone.Close()
	tunnel := `while read -r l; do printf '%s\n' "$l" | sed 's/` + gone.Addr().String() + `/` + d.address + `/'; done | ` + d.client
	runningDepot{gone.Addr().String(), tunnel}.run(t, "--workload", "set", "--rate", "60").want(t, exitValid)
}

// No workload meets the data of an earlier run. A busy machine may leave a short run vacuous, so such a run is
// repeated with a longer limit.
func TestAtTwice(t *testing.T) {
	t.Parallel()
	forEachWorkloadAtDepot(t, func(t *testing.T, d runningDepot, workload string) {
		for range 2 {
			var got done
			for _, length := range []string{"1s", "4s", "16s"} {
				got = d.run(t, "--workload", workload, "--time-limit", length, "--clients", "4", "--recovery", "200ms", "--json")
				if decode[conduct.Outcome](t, got).Verdict != checker.Vacuous {
					break
				}
			}
			got.want(t, exitValid)
		}
	})
}

// forEachWorkloadAtDepot runs test for each workload of a user's system, each time at a new depot.
func forEachWorkloadAtDepot(t *testing.T, test func(t *testing.T, d runningDepot, workload string)) {
	short.Skip(t, "runs in real time take seconds")
	depot := strangertest.DepotExecutable(t)
	var all sync.WaitGroup // the runs mostly wait, so more go at once than t.Parallel allows
	for part := range slices.Chunk(spec.OwnSystem().WorkloadNames(), 4) {
		all.Go(func() {
			for _, workload := range part {
				t.Run(workload, func(t *testing.T) { test(t, depotAt(t, depot, ""), workload) })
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
		do(t, append([]string{"run", "--at", "127.0.0.1:1", "--client", "x", "--store", t.TempDir()}, strings.Fields(flags)...)...).want(t, exitUsage, want)
	}
}
