package images

import (
	"archive/zip"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/image"
	"github.com/docker/docker/client"

	"github.com/torture-harness/torture/system"
)

func realEngine(t *testing.T) (cli *client.Client, arch string) {
	if os.Getenv("TORTURE_DOCKER") != "1" {
		t.Skip("needs a docker engine: set TORTURE_DOCKER=1")
	}
	isolate(t)
	cli, err := client.NewClientWithOpts(client.FromEnv, client.WithAPIVersionNegotiation())
	must(t, err)
	v, err := cli.ServerVersion(t.Context())
	must(t, err)
	return cli, v.Arch
}

// runIn runs a command, which must succeed, as the user app. It returns the ended container.
func runIn(t *testing.T, cli *client.Client, image string, command ...string) string {
	t.Helper()
	c, err := cli.ContainerCreate(t.Context(), &container.Config{Image: image, Cmd: command, User: "app", Tty: true}, &container.HostConfig{NetworkMode: "none"}, nil, nil, "")
	must(t, err)
	t.Cleanup(func() { cli.ContainerRemove(context.Background(), c.ID, container.RemoveOptions{Force: true}) })
	must(t, cli.ContainerStart(t.Context(), c.ID, container.StartOptions{}))
	must(t, (&build{cli: cli}).await(t.Context(), c.ID))
	return c.ID
}

// serveModule makes the go command use a proxy with one module, which has a replace directive.
// The version is random, so the image belongs to this test. Each request calls asked.
func serveModule(t *testing.T, asked func()) system.Recipe {
	r := system.Recipe{Module: "a.test/db", Version: fmt.Sprint("v1.0.", rand.Uint32()), Package: "a.test/db/cmd", Binary: "db"}
	const goMod = "module a.test/db\ngo 1.21\nreplace a.test/api => ../api\n"
	dir := r.Module + "@" + r.Version
	files := map[string]string{
		dir + "/go.mod":      goMod,
		dir + "/lib/lib.go":  "package lib",
		dir + "/cmd/main.go": `package main; import "os"; func main() { if err := os.Mkdir("/tmp/a", 0); err != nil { panic(err) } }`,
	}
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		asked()
		switch strings.TrimPrefix(req.URL.Path, path.Join("/", r.Module, "@v", r.Version)) {
		case ".info":
			fmt.Fprintf(w, `{"Version":%q}`, r.Version)
		case ".mod":
			io.WriteString(w, goMod)
		case ".zip":
			z := zip.NewWriter(w)
			defer z.Close()
			for name, text := range files {
				if entry, err := z.Create(name); err == nil {
					io.WriteString(entry, text)
				}
			}
		default:
			http.NotFound(w, req)
		}
	}))
	t.Cleanup(proxy.Close)
	t.Setenv("GOPROXY", proxy.URL)
	t.Setenv("GONOPROXY", "none")
	t.Setenv("GONOSUMDB", "a.test")
	t.Setenv("GOMODCACHE", t.TempDir())
	clean := exec.Command("go", "clean", "-modcache") // its files are read-only
	clean.Env = os.Environ()
	t.Cleanup(func() { must(t, clean.Run()) })
	return r
}

func TestBuildListRemove(t *testing.T) {
	cli, arch := realEngine(t)
	ctx, recipe := t.Context(), serveModule(t, func() {})
	name := recipeName(recipe, arch)
	t.Cleanup(func() { cli.ImageRemove(context.Background(), name, image.RemoveOptions{}) })
	var builds atomic.Int32
	var wg sync.WaitGroup
	ids, errs := make([]string, 3), make([]error, 3)
	for i := range ids {
		wg.Go(func() {
			ids[i], errs[i] = Ensure(ctx, cli, arch, system.Image{Recipe: &recipe}, func(s string) {
				if strings.HasPrefix(s, "building") {
					builds.Add(1)
				}
			})
		})
	}
	wg.Wait()
	must(t, errors.Join(errs...))
	if ids = slices.Compact(ids); len(ids) != 1 || builds.Load() != 1 {
		t.Fatalf("%d builds with the IDs %q, want one", builds.Load(), ids)
	}
	user := runIn(t, cli, name, "db")
	derived, err := cli.ContainerCommit(ctx, user, container.CommitOptions{})
	must(t, err)
	listed, listErr := List(ctx, cli)
	_, err = cli.ImageRemove(ctx, derived.ID, image.RemoveOptions{})
	must(t, errors.Join(listErr, err))
	listed = slices.DeleteFunc(listed, func(b Built) bool { return b.ID != ids[0] && b.ID != derived.ID })
	if len(listed) != 1 || listed[0].Name != name || listed[0].Bytes == 0 {
		t.Fatalf("listed %+v, want only %s, with its size", listed, name)
	}
	wantError(t, Remove(ctx, cli, listed[0]), "is in use")
	must(t, cli.ContainerRemove(ctx, user, container.RemoveOptions{}))

	// A killed build leaves such a container.
	_, err = cli.ContainerCreate(ctx, &container.Config{Image: name, Cmd: []string{"db"}, Labels: map[string]string{buildLabel: name}}, nil, nil, nil, "")
	must(t, err)
	must(t, Remove(ctx, cli, listed[0]))
	if id, err := find(ctx, cli, ids[0]); id != "" || err != nil {
		t.Errorf("after Remove: found %q, %v", id, err)
	}
}

func TestWrongModule(t *testing.T) {
	cli, library := fakeEngine(t), serveModule(t, func() {})
	missing := library
	library.Package, missing.Version = "a.test/db/lib", "v1.1.0"
	for want, r := range map[string]system.Recipe{"is not a command": library, "404 Not Found": missing} {
		_, err := Ensure(t.Context(), cli, "amd64", system.Image{Recipe: &r}, nil)
		wantError(t, err, want)
	}
}

func TestInterruptedBuild(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	if _, err := Ensure(ctx, fakeEngine(t), "amd64", system.Image{Recipe: new(serveModule(t, cancel))}, nil); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want the context's error", err)
	}
}
