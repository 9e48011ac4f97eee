// Package strangertest builds the commands stranger, depot, usher and vault with their images, for tests.
package strangertest

import (
	"archive/tar"
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"sync"
	"syscall"
	"testing"
)

// Build returns the path of the executable and the name of its image, which are removed at the
// end of the test. Like images of registries, it has a user, a port and a volume that only this
// user may write.
func Build(t *testing.T) (executable, image string) {
	t.Helper()
	return buildCommand(t, "stranger")
}

// BuildDepot returns the same as Build for the command depot.
func BuildDepot(t *testing.T) (executable, image string) {
	t.Helper()
	return buildCommand(t, "stranger/depot")
}

// BuildUsher returns the same as Build for the command usher.
func BuildUsher(t *testing.T) (executable, image string) {
	t.Helper()
	return buildCommand(t, "stranger/usher")
}

// BuildVault returns the same as Build for the command vault.
func BuildVault(t *testing.T) (executable, image string) {
	t.Helper()
	return buildCommand(t, "stranger/vault")
}

// DepotExecutable returns the path of the command depot, for tests without an engine.
func DepotExecutable(t *testing.T) string {
	t.Helper()
	return compile(t, "stranger/depot")
}

// compiled has the content of each executable that this process has built, by its directory.
var compiled = struct {
	sync.Mutex
	content map[string][]byte
}{content: map[string][]byte{}}

// compile returns the path of the test's own copy of the command in a directory below internal/testaid.
// A process builds each command once.
func compile(t *testing.T, dir string) string {
	t.Helper()
	executable := filepath.Join(t.TempDir(), path.Base(dir))
	compiled.Lock()
	defer compiled.Unlock()
	if content := compiled.content[dir]; content != nil {
		// A child that another test forks now would inherit the open file, which then could not be executed.
		syscall.ForkLock.RLock()
		defer syscall.ForkLock.RUnlock()
		if err := os.WriteFile(executable, content, 0o755); err != nil {
			t.Fatal(err)
		}
		return executable
	}
	build := exec.Command("go", "build", "-ldflags=-w", "-o", executable, "github.com/torture-harness/torture/internal/testaid/"+dir)
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v: %v: %s", build, err, out)
	}
	compiled.content[dir], _ = os.ReadFile(executable) // after an error, the next test builds it again
	return executable
}

// buildCommand builds the command in a directory below internal/testaid, and its image.
func buildCommand(t *testing.T, dir string) (executable, image string) {
	t.Helper()
	name := path.Base(dir)
	run := func(cmd *exec.Cmd) {
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%v: %v: %s", cmd, err, out)
		}
	}
	executable, image = compile(t, dir), fmt.Sprintf("%s:%s-%d", name, t.Name(), os.Getpid())

	var layer bytes.Buffer
	w := tar.NewWriter(&layer)
	data := &tar.Header{Typeflag: tar.TypeDir, Name: "data/", Mode: 0o700, Uid: 999}
	if err := errors.Join(w.WriteHeader(data), w.AddFS(os.DirFS(filepath.Dir(executable))), w.Close()); err != nil {
		t.Fatal(err)
	}
	load := exec.Command("docker", "import", "-c", `ENTRYPOINT ["/`+name+`"]`, "-c", "USER 999", "-c", "EXPOSE 4000", "-c", "VOLUME /data", "-", image)
	load.Stdin = &layer
	run(load)
	t.Cleanup(func() { run(exec.Command("docker", "rmi", image)) })
	return executable, image
}
