package clitest

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"

	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/filters"
	"github.com/docker/docker/api/types/network"
	"github.com/docker/docker/api/types/volume"
	"github.com/docker/docker/client"

	"github.com/torture-harness/torture/docker"
)

// NoEngine is an engine's address at which nothing answers.
const NoEngine = "tcp://127.0.0.1:1"

// Engine returns a client of the real engine. Tests that need it are skipped unless
// TORTURE_DOCKER=1 asks for them. Then they fail without an engine.
func Engine(t *testing.T) *client.Client {
	t.Helper()
	if os.Getenv("TORTURE_DOCKER") != "1" {
		t.Skip("needs a docker engine: set TORTURE_DOCKER=1")
	}
	if _, err := docker.Available(t.Context()); err != nil {
		t.Fatal(err)
	}
	cli, err := client.NewClientWithOpts(client.FromEnv, client.WithAPIVersionNegotiation())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { cli.Close() })
	return cli
}

// builtDir is the folder of the executables from BuildStatic, or "". Main removes it.
var builtDir string

// Static builds torture for the containers, once.
var Static = sync.OnceValues(func() (string, error) { return BuildStatic("torture", "./cmd/torture", "build") })

// BuildStatic returns the path of a static executable with this name. It runs a go command, such as build, on pkg,
// which is relative to the module.
func BuildStatic(name, pkg string, command ...string) (string, error) {
	if builtDir == "" {
		dir, err := os.MkdirTemp("", "torture-test-*")
		if err != nil {
			return "", err
		}
		builtDir = dir
	}
	path := filepath.Join(builtDir, name)
	cmd := exec.Command("go", append(command, "-ldflags=-s -w", "-o", path, pkg)...)
	cmd.Dir, cmd.Env = root, append(os.Environ(), "CGO_ENABLED=0")
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", errors.New(err.Error() + ": " + string(out))
	}
	return path, nil
}

// FilterOfRun returns a filter for the containers, networks and volumes of a run.
func FilterOfRun(dir string) filters.Args {
	return filters.NewArgs(filters.Arg("label", "torture=1"), filters.Arg("label", "torture.run="+filepath.Base(dir)))
}

// NothingLeft fails the test if the engine still has something of a run.
func NothingLeft(t *testing.T, cli *client.Client, dir string) {
	t.Helper()
	containers, err := cli.ContainerList(t.Context(), container.ListOptions{All: true, Filters: FilterOfRun(dir)})
	if err != nil || len(containers) > 0 {
		t.Errorf("containers are left: %v, %v", containers, err)
	}
	networks, err := cli.NetworkList(t.Context(), network.ListOptions{Filters: FilterOfRun(dir)})
	if err != nil || len(networks) > 0 {
		t.Errorf("networks are left: %v, %v", networks, err)
	}
	volumes, err := cli.VolumeList(t.Context(), volume.ListOptions{Filters: FilterOfRun(dir)})
	if err != nil || len(volumes.Volumes) > 0 {
		t.Errorf("volumes are left: %v, %v", volumes.Volumes, err)
	}
}
