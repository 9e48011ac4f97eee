//go:build unix

package cli

import (
	"strings"
	"testing"

	"github.com/torture-harness/torture/internal/testaid/stranger/strangertest"
	"github.com/torture-harness/torture/run/conduct"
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
	engine(t)
	program, err := static()
	if err != nil {
		t.Fatal(err)
	}
	executable, image := strangertest.BuildUsher(t)
	file := write(t, "compose.yaml", strings.ReplaceAll(spoolApplication, "IMAGE", image))
	run := func(args ...string) (d done, runs string) {
		runs = t.TempDir()
		common := []string{"run", "--compose", file, "--client", executable + " client " + file, "--store", runs, "--recovery", "500ms"}
		return start(t, program, nil, append(common, args...)...).wait(t), runs
	}

	// The registers survive while no container has the volume.
	d, runs := run(append(usherSchedule(t, `"kill","targets":["n1","n2"]`), "--json")...)
	nothingLeft(t, engine(t), onlyRun(t, runs))
	skipIfLate(t, decode[conduct.Outcome](t, d))
	d.want(t, exitValid, "is shared by api, worker")

	d, _ = run("--nemesis", "none", "--treat", "guard-init=job")
	d.want(t, exitFailed, "read-only file system")
}
