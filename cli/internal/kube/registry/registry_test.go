package registry

import (
	"bufio"
	"encoding/base64"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"
)

func write(t *testing.T, dir, name, content string) {
	if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o666); err != nil {
		t.Fatal(err)
	}
}

func TestParse(t *testing.T) {
	for text, want := range map[string]string{
		"registry.test/a/b": "registry.test/a/b", "https://registry.test/a/": "registry.test/a", "http://localhost:5000/a": "http://localhost:5000/a",
		"": "", "team/torture": "", "registry.test": "", "registry.test/a:1": "", "registry.test/A": "",
	} {
		if r, err := Parse(text); r.String() != want || (err != nil) != (want == "") {
			t.Errorf("%q: %q, %v", text, r, err)
		}
	}
}

// serve starts a registry on loopback that admits "user" with the password "a:b". It returns its address and its directory.
func serve(t *testing.T) (address, dir string) {
	if _, err := exec.LookPath("docker-registry"); err != nil {
		t.Skip("needs docker-registry in PATH: .ci/run unpacks Debian's")
	}
	dir = t.TempDir()
	write(t, dir, "users", "user:$2b$04$4HvqAXKWb/.UzsYHGe3F4eRLwavhnTPtxIsAfgaHs9aHU4CJq51iC\n")
	write(t, dir, "registry.yml", fmt.Sprintf(`{version: 0.1, http: {addr: "127.0.0.1:0"}, auth: {htpasswd: {realm: test, path: users}},
  storage: {filesystem: {rootdirectory: %q}, delete: {enabled: true}}}`, dir))
	server := exec.CommandContext(t.Context(), "docker-registry", "serve", "registry.yml")
	server.Dir = dir
	log, _ := server.StderrPipe() // it has not started
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = server.Wait() })
	listening := regexp.MustCompile(`listening on ([0-9.:]+)`)
	for lines := bufio.NewScanner(log); lines.Scan(); {
		if found := listening.FindStringSubmatch(lines.Text()); found != nil {
			go io.Copy(io.Discard, log)
			return found[1], dir
		}
	}
	t.Fatal("the registry has ended")
	return "", ""
}

func TestPushAndRemove(t *testing.T) {
	address, dir := serve(t)
	logins, layer := t.TempDir(), t.TempDir()
	t.Setenv("DOCKER_CONFIG", logins)
	write(t, layer, "file", "text")
	content := Content{Arch: "amd64", Layers: []string{layer}}
	r := Repository{name: address + "/a"}
	wantError := func(want string) {
		if err := r.Push(t.Context(), "one", content); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("error %v, want %q", err, want)
		}
	}
	logIn := func(password string) {
		write(t, logins, "config.json", fmt.Sprintf(`{"auths": {%q: {"auth": %q}}}`, address, base64.StdEncoding.EncodeToString([]byte("user:"+password))))
	}
	logIn("wrong")
	wantError("pass http://" + address + "/a")
	r.plain = true
	wantError("docker login " + address)
	write(t, logins, "config.json", `{"auths": {"registry.test": {}}}`)
	wantError("docker login " + address)

	logIn("a:b")
	stored := func(pattern string) int {
		paths, _ := filepath.Glob(dir + "/docker/registry/v2/repositories/a/" + pattern)
		return len(paths)
	}
	for _, tag := range []string{"one", "two"} {
		content.Config.Labels = map[string]string{"tag": tag}
		if err := r.Push(t.Context(), tag, content); err != nil {
			t.Fatal(err)
		}
		if err := os.Chtimes(filepath.Join(layer, "file"), time.Time{}, time.Unix(1, 0)); err != nil {
			t.Fatal(err)
		}
	}
	if blobs := stored("_layers/sha256/*"); blobs != 3 {
		t.Errorf("%d blobs: want one layer and two configurations", blobs)
	}
	for range 2 {
		if err := r.Remove(t.Context(), "one"); err != nil || stored("_manifests/tags/one") != 0 || stored("_manifests/tags/two") != 1 {
			t.Errorf("removal: %v, with %d tags left", err, stored("_manifests/tags/*"))
		}
	}
}
