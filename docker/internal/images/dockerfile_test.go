package images

import (
	"archive/tar"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/client"

	"github.com/torture-harness/torture/system"
)

// filesBelow returns the sorted names of the files and links in a directory of an image.
func filesBelow(t *testing.T, cli *client.Client, image, dir string) (names []string) {
	t.Helper()
	c, err := cli.ContainerCreate(t.Context(), &container.Config{Image: image, Cmd: []string{"none"}}, nil, nil, nil, "")
	must(t, err)
	defer cli.ContainerRemove(t.Context(), c.ID, container.RemoveOptions{})
	content, _, err := cli.CopyFromContainer(t.Context(), c.ID, dir)
	must(t, err)
	defer content.Close()
	for r := tar.NewReader(content); ; {
		h, err := r.Next()
		if err == io.EOF {
			return slices.Sorted(slices.Values(names))
		}
		if must(t, err); h.Typeflag != tar.TypeDir {
			names = append(names, strings.TrimPrefix(h.Name, dir[1:]+"/"))
		}
	}
}

func TestDockerfile(t *testing.T) {
	for builder, buildKit := range map[string]string{"classic": "0", "BuildKit": "1"} {
		t.Run(builder, func(t *testing.T) {
			cli, arch := realEngine(t)
			if buildKit == "1" && exec.Command("docker", "buildx", "version").Run() != nil {
				t.Skip("needs docker buildx")
			}
			t.Setenv("DOCKER_BUILDKIT", buildKit)
			testDockerfile(t, cli, arch)
		})
	}
}

func testDockerfile(t *testing.T, cli *client.Client, arch string) {
	dir, ref := t.TempDir(), fmt.Sprint("project-service-", rand.Uint32())
	context := filepath.Join(dir, "src")
	writeFiles(t, dir, map[string]string{
		"outside.Dockerfile": "FROM scratch AS first\nARG DIR=/unset\nCOPY . $DIR\nFROM scratch\nCOPY absent /\n",
		"src/Dockerfile":     "FROM scratch\nCOPY kept /app/\n",
		"src/.dockerignore":  "# comment\n.dockerignore\nDockerfile\n**/*.log\ndata\n!data/seed\n",
		"src/kept":           ref, "src/lib/code": "", "src/lib/old.log": "", "src/data/old": "", "src/data/seed": "",
	})
	must(t, os.Symlink("kept", filepath.Join(context, "link")))
	var said string
	ensure := func(b system.Build) (string, error) {
		said, b.Context = "", context
		id, err := Ensure(t.Context(), cli, arch, system.Image{Ref: ref, Build: &b}, func(s string) { said += s })
		if t.Cleanup(func() { forget(cli, id) }); strings.Contains(said, "pull") {
			t.Errorf("a built image is pulled: %s", said)
		}
		return id, err
	}
	has := func(b system.Build, want ...string) (id string) {
		t.Helper()
		id, err := ensure(b)
		must(t, err)
		if got := filesBelow(t, cli, id, "/app"); !slices.Equal(got, want) {
			t.Errorf("%+v: the image has %q, want %q", b, got, want)
		}
		return id
	}
	listed := func() bool {
		all, err := List(t.Context(), cli)
		must(t, err)
		return slices.ContainsFunc(all, func(b Built) bool { return b.Name == ref+":latest" })
	}
	broken := system.Build{Inline: "FROM scratch\nCOPY absent /\n"}
	_, err := ensure(system.Build{Prebuilt: true})
	wantError(t, err, "docker compose build")
	_, err = ensure(system.Build{Dockerfile: "Absent"})
	wantError(t, err, "Absent")

	// The user's own build is neither replaced nor listed. It uses no cache, since a cached layer can vanish
	// during a build, and only torture's own builds are then repeated.
	own := exec.Command("docker", "build", "--no-cache", "--tag", ref, context)
	if out, err := own.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	has(system.Build{Prebuilt: true}, "kept")
	if has(broken, "kept"); !strings.Contains(said, "as it is") || listed() {
		t.Errorf("the user's image is listed: %t; messages %q", listed(), said)
	}
	// After a change of its sources, the user's image stays, but is not used. A stored run is no such change.
	owned := has(broken, "kept")
	writeFiles(t, context, map[string]string{"runs/first/run.json": "{}", "data/ignored": ""})
	has(broken, "kept")
	must(t, os.RemoveAll(filepath.Join(context, "runs")))
	writeFiles(t, context, map[string]string{"kept": ref + " repaired"})
	_, err = ensure(system.Build{Prebuilt: true})
	wantError(t, err, "kept has changed")
	rebuilt := has(system.Build{}, "kept")
	if named, _ := find(t.Context(), cli, ref); rebuilt == owned || named != owned {
		t.Errorf("the user's image is %s, its name leads to %s, and the run gets %s", owned, named, rebuilt)
	}
	forget(cli, rebuilt)
	forget(cli, ref)

	first := has(system.Build{}, "kept")
	if again := has(system.Build{}, "kept"); again != first {
		t.Errorf("a cached build has changed the ID from %s to %s", first, again)
	}
	has(system.Build{Dockerfile: "../outside.Dockerfile", Target: "first", Args: map[string]string{"DIR": "/app"}}, "data/seed", "kept", "lib/code", "link")
	last := has(system.Build{Inline: "FROM scratch\nCOPY lib /app\n"}, "code")
	_, err = ensure(broken)
	wantError(t, err, "COPY absent /")
	if !listed() {
		t.Error("the built image is not listed")
	}

	// A replay gets its image after other builds, and clean lists that image.
	replayed, err := Ensure(t.Context(), cli, arch, system.Image{ID: first}, nil)
	must(t, err)
	all, err := List(t.Context(), cli)
	must(t, err)
	earlier := slices.IndexFunc(all, func(b Built) bool { return b.ID == replayed })
	if earlier < 0 {
		t.Fatalf("the earlier build %s is not among %v", first, all)
	}

	// An image in use keeps both names.
	latest := Built{Name: ref + ":latest", ID: last}
	user, err := cli.ContainerCreate(t.Context(), &container.Config{Image: last, Cmd: []string{"none"}}, nil, nil, nil, "")
	must(t, err)
	wantError(t, Remove(t.Context(), cli, latest), "is in use")
	must(t, cli.ContainerRemove(t.Context(), user.ID, container.RemoveOptions{}))
	if id, err := find(t.Context(), cli, keptName(last)); id != last || !listed() {
		t.Errorf("a refused removal has taken a name: found %q, %v", id, err)
	}

	for _, b := range []Built{all[earlier], latest} {
		must(t, Remove(t.Context(), cli, b))
		if id, err := find(t.Context(), cli, b.ID); id != "" || err != nil {
			t.Errorf("after the removal of %s: found %q, %v", b.Name, id, err)
		}
	}
}

// A real engine has this race too rarely for a test.
func TestClassicBuildOutlastsRemovedImage(t *testing.T) {
	t.Setenv("DOCKER_BUILDKIT", "0")
	const vanished = `unable to find image "sha256:a1a9"`
	for _, c := range []struct {
		failure          string
		failures, builds int
	}{{vanished, 2, 3}, {vanished, 9, classicAttempts}, {"COPY failed", 9, 1}} {
		builds := 0
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			io.Copy(io.Discard, r.Body)
			if builds++; builds <= c.failures {
				fmt.Fprintf(w, `{"error":%q,"errorDetail":{"message":%[1]q}}`, c.failure)
			}
		}))
		cli, err := client.NewClientWithOpts(client.WithHost("tcp://" + server.Listener.Addr().String()))
		must(t, err)
		want := system.Image{Ref: "app", Build: &system.Build{Context: t.TempDir(), Inline: "FROM scratch\n"}}
		err = buildDockerfile(t.Context(), cli, want, func(string) {})
		server.Close()
		if builds != c.builds || (err == nil) != (c.builds > c.failures) {
			t.Errorf("%d times %s: %d builds, want %d; error: %v", c.failures, c.failure, builds, c.builds, err)
		}
	}
}
