//go:build unix

package containertest

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/testaid/stranger/strangertest"
)

// TestContainerCompose runs a project of several files that knows nothing of torture.
func TestContainerCompose(t *testing.T) {
	clitest.Engine(t)
	program, err := clitest.Static()
	if err != nil {
		t.Fatal(err)
	}
	executable, image := strangertest.Build(t)
	dir := t.TempDir()
	for _, f := range txtar.Parse([]byte(`-- .env --
IMAGE=` + image + `
-- compose.yaml --
include: [tools.yaml]
services:
  first: &member
    image: $IMAGE
    ports: [4000, 4001]
    volumes: [./state:/data]
    networks: [front, back]
    ulimits: {nofile: 4096}
    depends_on: {prepare: {condition: service_completed_successfully}}
  second: *member
networks: {front: , back: }
-- compose.override.yaml --
services:
  second: {scale: 2}
-- tools.yaml --
services:
  prepare: {image: $IMAGE, command: client}
  ui: {image: $IMAGE, command: client}
  viewer: {image: absent, volumes: [/var/run/docker.sock:/var/run/docker.sock]}
`)).Files {
		if err := os.WriteFile(filepath.Join(dir, f.Name), f.Data, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	s := strangers{torture: program, client: executable + " client"}
	d, run := s.run(t, "--compose", dir, "--port", "4000", "--treat", "n3=internal", "--nemesis", "none", "--time-limit", "2s", "--json")
	o := clitest.Decode[conduct.Outcome](t, d)
	skipIfLate(t, o)
	d.Want(t, clitest.ExitValid)
	opened, err := store.Open(run)
	if err != nil {
		t.Fatal(err)
	}
	if got := opened.Manifest.Services; !slices.Equal(got, []string{"first", "second", "second"}) {
		t.Errorf("the nodes are %q", got)
	}
	if declared := clitest.Read(t, run, store.SystemName); !strings.Contains(declared, `"name": "prepare"`) || strings.Contains(declared, "docker.sock") {
		t.Errorf("want the job, and no socket: %s", declared)
	}
}
