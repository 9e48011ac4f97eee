//go:build unix

package cli

import (
	"bytes"
	"context"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/health"
	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/docker"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/run/containers"
	"github.com/torture-harness/torture/targets/all"
)

// staticTest builds the test program for the containers. It has the tests' own
// targets too.
var staticTest = sync.OnceValues(func() (string, error) { return clitest.BuildStatic("test", "./cli", "test", "-c", "-vet=off") })

// A run is never valid if agents only pretend to inject faults, hit the wrong nodes,
// or never cure. The clusters run one after the other: together they overload a small
// machine, which then loses messages by itself.
func TestContainersSabotage(t *testing.T) {
	cli := clitest.Engine(t)
	program, err := clitest.Static()
	if err != nil {
		t.Fatal(err)
	}
	for i, c := range []struct {
		sabotage        docker.Sabotage
		target, nemesis string
	}{
		{docker.Liar, "total", "partition,loss"},
		{docker.Powerless, "total", "partition,loss"},
		// None of these has at another node the effect of the others at its own.
		{docker.Elsewhere, "raft", "client,clock,duplicate,partition"},
		{docker.Uncured, "total", "clock,duplicate"}, // which do not stop it
	} {
		t.Run(string(c.sabotage), func(t *testing.T) {
			runs := t.TempDir()
			var out, errs bytes.Buffer
			a := &app{targets: all.Targets(), stdout: &out, stderr: &errs, containers: containers.Options{Sabotage: c.sabotage}}
			root := newRootCommand(a)
			root.SetArgs([]string{"run", c.target, "--world", "docker", "--nodes", "3", "--time-limit", "5s", "--recovery", "2s", "--timeout", "500ms", "--interval", "1s",
				"--nemesis", c.nemesis, "--aim", "one", "--seed", strconv.Itoa(i), "--binary", program, "--store", runs, "--json"})
			code := exitCode(root.ExecuteContext(context.Background()), &errs)
			d := clitest.Result{Code: code, Stdout: out.String(), Stderr: errs.String()}
			if code != exitVacuous {
				t.Fatalf("exit %d\n%s", code, d)
			}
			o := clitest.Decode[conduct.Outcome](t, d)
			clitest.NothingLeft(t, cli, o.Run)
			opened, err := store.Open(o.Run)
			if err != nil {
				t.Fatal(err)
			}
			// Asked directly, since of a busy machine the verdict names its load alone.
			why := health.Stats(health.StatsOptions{Faults: o.Manifest.Nemesis, MinOps: 20}).Check(t.Context(), opened.History).Why
			for _, k := range o.Manifest.Nemesis {
				if o.Verdict != checker.Vacuous || !strings.Contains(why, k) {
					t.Errorf("%s: not a word of %s: %s", o.Verdict, k, why)
				}
			}
			if n := strings.Count(why, "observed in force") + strings.Count(why, "could not verify"); n < 2 {
				t.Errorf("faults of %d kinds were looked for: %s", n, why)
			}
			if strings.Contains(why, " faults, but a verdict needs") {
				t.Errorf("a fault was seen in force: %s", why)
			}
		})
	}
}

// The checker contract also finds broken rules in containers.
func TestContainersContract(t *testing.T) {
	cli := clitest.Engine(t)
	program, err := staticTest()
	if err != nil {
		t.Fatal(err)
	}
	store := t.TempDir()
	clitest.Start(t, program, []string{envOwn + "=1"}, "run", "unruly", "--bug", "chatters", "--world", "docker", "--nemesis", "none",
		"--time-limit", "4s", "--recovery", "2s", "--timeout", "500ms", "--seed", "1", "--binary", program, "--store", store).Wait(t).
		Want(t, exitInvalid, "INVALID  unruly/echo  docker", "the logs of 3 nodes", "message-storm", " operations in progress, where the rule requires ", " at most; n",
			"answered-twice", " a second time, with ok ")
	clitest.NothingLeft(t, cli, clitest.OnlyRun(t, store))
}
