package docker

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"testing"
	"time"

	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/image"
	"go.uber.org/zap"

	"github.com/torture-harness/torture/docker/internal/engine"
	"github.com/torture-harness/torture/histories"
)

// A new image replaces torture's older ones, except those with a container or with a
// user's image built upon them.
func TestNewImageReplaces(t *testing.T) {
	needsEngine(t)
	cli, err := engine.Connect()
	if err != nil {
		t.Fatal(err)
	}
	defer cli.Close()
	ensure := func(content string) string {
		t.Helper()
		name, err := engine.EnsureImage(t.Context(), cli, []engine.File{{Name: "torture", Content: []byte(t.Name() + content)}}, zap.NewNop())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() {
			if _, err := cli.ImageRemove(context.Background(), name, image.RemoveOptions{}); engine.IgnoreNotFound(err) != nil {
				t.Error(err)
			}
		})
		return name
	}
	there := func(name string) bool {
		_, err := cli.ImageInspect(t.Context(), name)
		return err == nil
	}
	create := func(of string) string {
		t.Helper()
		c, err := cli.ContainerCreate(t.Context(), &container.Config{Image: of}, nil, nil, nil, "")
		if err != nil {
			t.Fatal(err)
		}
		return c.ID
	}
	young := ensure("young")
	if ensure("younger"); !there(young) {
		t.Errorf("the image %s was replaced at once, though another build may be about to use it", young)
	}
	defer func(d time.Duration) { engine.ReplaceAfter = d }(engine.ReplaceAfter)
	engine.ReplaceAfter = 0
	held := ensure("held")
	holder := create(held)
	unneeded := ensure("unneeded")
	upon := create(unneeded)
	derived, err := cli.ContainerCommit(t.Context(), upon, container.CommitOptions{Reference: "somebodys:own"})
	if err == nil {
		err = engine.RemoveContainer(t.Context(), cli, upon)
	}
	if err != nil {
		t.Fatal(err)
	}
	newest := ensure("newest")
	if !there(held) || !there(newest) || !there(derived.ID) {
		t.Errorf("there are: the one held %v, the newest %v, somebody's own %v; want all", there(held), there(newest), there(derived.ID))
	}
	if _, err := cli.ImageRemove(t.Context(), derived.ID, image.RemoveOptions{}); err != nil {
		t.Error(err)
	}
	if err := engine.RemoveContainer(t.Context(), cli, holder); err != nil {
		t.Error(err)
	}
	last := ensure("last")
	if there(held) || there(unneeded) || there(newest) || !there(last) {
		t.Errorf("there are: held %v, unneeded %v, newest %v, last %v; want the last", there(held), there(unneeded), there(newest), there(last))
	}
}

// Nodes and agents also run from an executable with shared libraries.
func TestLinkedDynamically(t *testing.T) {
	cfg := config(t, 1)
	if _, err := exec.LookPath("cc"); err != nil {
		t.Skip("needs a C compiler")
	}
	cfg.Binary = filepath.Join(t.TempDir(), "testnode")
	build := exec.Command("go", "build", "-o", cfg.Binary, "./internal/testnode")
	build.Env = append(os.Environ(), "CGO_ENABLED=1")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	if files, err := engine.Files(t.Context(), cfg.Binary, runtime.GOARCH, nil); err != nil || len(files) < 2 {
		t.Fatalf("%d files, %v: want a program with shared libraries", len(files), err)
	}
	if op := start(t, cfg).do("n1", "write", 1); op.Type != histories.OK {
		t.Errorf("write: %+v", op)
	}
}
