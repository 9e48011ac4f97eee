//go:build linux

package docker

import (
	"bufio"
	"context"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"

	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/pkg/stdcopy"
	"go.uber.org/zap"

	"github.com/torture-harness/torture/docker/internal/engine"
)

// harness builds internal/harness, and returns the path of the executable in the run's
// directory.
func harness(t *testing.T, cfg Config) (path string) {
	t.Helper()
	path = filepath.Join(cfg.Dir, "harness")
	cmd := exec.Command("go", "build", "-ldflags=-s -w", "-o", path, "./internal/harness")
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return path
}

// A reachable Unix socket of the Docker engine does not mean that its containers can be
// reached. If torture cannot reach the nodes, no run begins.
func TestNetworkElsewhere(t *testing.T) {
	cfg := config(t, 2)
	if os.Getuid() != 0 {
		t.Skip("needs root, for a network namespace of its own")
	}
	cmd := exec.Command(harness(t, cfg), cfg.RunID, cfg.Dir, cfg.Binary)
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET}
	out, err := cmd.CombinedOutput()
	if err == nil {
		t.Error("the harness succeeded, want an error")
	}
	for _, want := range []string{"torture cannot reach 2 of 2 nodes: n1 at ", ":8000 (", "127.0.0.1:", "--publish ADDRESS", "--network host"} {
		if !strings.Contains(string(out), want) {
			t.Errorf("output %q, want %q", out, want)
		}
	}
	leftovers(t, cfg.RunID)
}

// From a container of the engine, torture reaches the nodes, which are in another
// network. When it loses that connection, the error does not blame the nodes.
func TestContainerElsewhere(t *testing.T) {
	cfg := config(t, 2)
	cli, err := engine.Connect()
	if err != nil {
		t.Fatal(err)
	}
	defer cli.Close()
	socket, ok := strings.CutPrefix(cli.DaemonHost(), "unix://")
	if !ok {
		t.Skip("needs an engine on this machine, whose socket can be mounted")
	}
	path := harness(t, cfg)
	files, err := engine.Files(t.Context(), cfg.Binary, runtime.GOARCH, nil)
	if err != nil {
		t.Fatal(err)
	}
	image, err := engine.EnsureImage(t.Context(), cli, files, zap.NewNop())
	if err != nil {
		t.Fatal(err)
	}
	created, err := cli.ContainerCreate(t.Context(), &container.Config{
		Image: image, Entrypoint: []string{path, cfg.RunID, cfg.Dir, cfg.Binary}, AttachStdout: true,
	}, &container.HostConfig{Binds: []string{
		socket + ":/var/run/docker.sock", cfg.Dir + ":" + cfg.Dir, filepath.Dir(cfg.Binary) + ":" + filepath.Dir(cfg.Binary),
	}}, nil, nil, "")
	if err != nil {
		t.Fatal(err)
	}
	defer leftovers(t, cfg.RunID)
	defer func() {
		if err := engine.RemoveContainer(context.Background(), cli, created.ID); err != nil {
			t.Error(err)
		}
		if _, err := engine.Remove(context.Background(), cli, cfg.RunID); err != nil {
			t.Error(err)
		}
	}()
	said, err := engine.Attach(t.Context(), cli, created.ID, false)
	if err != nil {
		t.Fatal(err)
	}
	defer said.Close()
	if err := cli.ContainerStart(t.Context(), created.ID, container.StartOptions{}); err != nil {
		t.Fatal(err)
	}
	reader, writer := io.Pipe()
	defer reader.Close()
	go func() {
		_, err := stdcopy.StdCopy(writer, writer, said.Reader)
		writer.CloseWithError(err)
	}()
	lines := bufio.NewScanner(reader)
	if !lines.Scan() || lines.Text() != "read: ok" {
		t.Fatalf("output of the harness: %q, %v", lines.Text(), lines.Err())
	}
	if err := cli.NetworkDisconnect(t.Context(), "bridge", created.ID, false); err != nil {
		t.Fatal(err)
	}
	if !lines.Scan() || !strings.Contains(lines.Text(), "torture lost its connection to n1 at ") {
		t.Errorf("output of the harness after it lost its network: %q, %v", lines.Text(), lines.Err())
	}
}
