//go:build unix

package containertest

import (
	"strings"
	"testing"

	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/testaid/stranger/strangertest"
)

// spoolApplication answers only if its server and its worker see the same files. Their users differ, and
// their image exposes a port at which the worker does not listen.
const spoolApplication = `services:
  api: {image: IMAGE, command: counter /spool, user: "1000", expose: [4000], volumes: ["spool:/spool"]}
  worker: {image: IMAGE, command: clerk /var/spool, user: "1001", volumes: ["spool:/var/spool"]}
  guard-init: {image: IMAGE, command: keys, volumes: ["spool:/keys:ro"], profiles: [guard]}
volumes: {spool: {}}
`

func TestContainerSharedVolume(t *testing.T) {
	clitest.Engine(t)
	program, err := clitest.Static()
	if err != nil {
		t.Fatal(err)
	}
	executable, image := strangertest.BuildUsher(t)
	file := clitest.Write(t, "compose.yaml", strings.ReplaceAll(spoolApplication, "IMAGE", image))
	run := func(args ...string) (d clitest.Result, runs string) {
		runs = t.TempDir()
		common := []string{"run", "--compose", file, "--client", executable + " client " + file, "--store", runs, "--recovery", "500ms"}
		return clitest.Start(t, program, nil, append(common, args...)...).Wait(t), runs
	}

	// The registers survive while no container has the volume.
	d, runs := run(append(usherSchedule(t, `"kill","targets":["n1","n2"]`), "--json")...)
	clitest.NothingLeft(t, clitest.Engine(t), clitest.OnlyRun(t, runs))
	skipIfLate(t, clitest.Decode[conduct.Outcome](t, d))
	d.Want(t, clitest.ExitValid, "is shared by api, worker")

	d, _ = run("--nemesis", "none", "--treat", "guard-init=job")
	d.Want(t, clitest.ExitFailed, "read-only file system")
}
