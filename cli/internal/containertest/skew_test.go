//go:build linux && amd64

package containertest

import (
	"os"
	"sync"
	"testing"
	"time"

	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/targets/all"
)

// skewed builds torture with a wrong time of day, once.
var skewed = sync.OnceValues(func() (string, error) { return clitest.BuildStatic("skewed", "./internal/testaid/skewed", "build") })

// A skew is an imitated error of the engine's clock.
type skew struct {
	// lag is added to the harness's clock. So the engine, its kernel and its containers are all behind.
	lag time.Duration
	// jumps makes the clocks of nodes and agents jump by an hour every two seconds, in both directions.
	jumps bool
}

func built(t *testing.T, build func() (string, error)) string {
	t.Helper()
	path, err := build()
	if err != nil {
		t.Fatal(err)
	}
	return path
}

// wantValid runs a target in containers under the skew s.
func (s skew) wantValid(t *testing.T, target string, flags ...string) {
	cli, inContainers := clitest.Engine(t), clitest.Static
	if s.jumps {
		inContainers = skewed
	}
	args := []string{"run", target, "--world", "docker", "--binary", built(t, inContainers), "--seed", "1", "--store", t.TempDir(), "--json"}
	d := clitest.Start(t, built(t, skewed), []string{"SKEW=" + s.lag.String()}, append(args, flags...)...).Wait(t)
	if d.Code >= clitest.ExitUsage {
		t.Fatal(d)
	}
	o := clitest.Decode[conduct.Outcome](t, d)
	t.Logf("%s %v %s", o.Verdict, distinctKinds(o), o.Result.Why)
	clitest.NothingLeft(t, cli, o.Run)
	opened, err := store.Open(o.Run)
	if err != nil {
		t.Fatal(err)
	}
	if s.lag.Abs() > time.Minute && (time.Until(opened.Manifest.Started)-s.lag).Abs() > s.lag.Abs()/2 {
		t.Errorf("the run began at %v: the harness's clock was not skewed", opened.Manifest.Started)
	}
	// Checkers read timestamps as durations. The limit tells a skew of minutes from any delay.
	h := opened.History
	for i := range h.Len() {
		if at := time.Unix(0, int64(h.Clock(i))); at.Sub(opened.Manifest.Started).Abs() > 5*time.Minute {
			t.Fatalf("op %d of %s has the timestamp %v, in a run that began at %v", i, h.Process(i), at, opened.Manifest.Started)
		}
	}
	if d.Code != clitest.ExitInvalid {
		skipIfLate(t, o)
	}
	d.Want(t, clitest.ExitValid)
}

// TestContainerSkewedClock restarts a node while the engine's clock is wrong, and jumps.
func TestContainerSkewedClock(t *testing.T) {
	schedule := clitest.Write(t, "faults.jsonl", `{"time":"1s","process":"nemesis/kill","f":"inject","value":{"id":"k","kind":"kill","targets":["n1"]}}
{"time":"2s","process":"nemesis/kill","f":"cure","value":{"id":"k","kind":"kill"}}
`)
	skew{lag: 10 * time.Minute, jumps: true}.wantValid(t, "gossip", "--nodes", "3", "--schedule", schedule, "--time-limit", "4s", "--recovery", "2s")
}

// TestSkewedClocks runs every target with a lagging engine, and three of them under further skews.
func TestSkewedClocks(t *testing.T) {
	if os.Getenv("TORTURE_NIGHTLY") != "1" {
		t.Skip("takes minutes: TORTURE_NIGHTLY=1 TORTURE_DOCKER=1 go test ./cli/internal/containertest -v -timeout 1h -run " + t.Name())
	}
	try := func(target, name string, s skew) {
		t.Run(target+"/"+name, func(t *testing.T) { s.wantValid(t, target, "--nemesis", "kill,partition", "--time-limit", "20s") })
	}
	for _, target := range all.Targets() {
		try(target.Name, "10m-behind", skew{lag: 10 * time.Minute})
	}
	for _, target := range []string{"gossip", "raft", "retry"} {
		try(target, "5ms-behind", skew{lag: 5 * time.Millisecond})
		try(target, "10m-ahead", skew{lag: -10 * time.Minute})
		try(target, "jumps", skew{jumps: true})
	}
}
