package registry

import (
	"encoding/base64"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/internal/testaid/registrytest"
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

func TestPushAndRemove(t *testing.T) {
	server := registrytest.StartWithLogin(t)
	address, dir := server.Address, server.Storage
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
