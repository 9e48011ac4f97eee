package images

import (
	"bytes"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/docker/docker/api/types/image"
	"github.com/docker/docker/api/types/registry"
	"github.com/docker/docker/client"

	"github.com/torture-harness/torture/internal/testaid/registrytest"
	"github.com/torture-harness/torture/system"
)

// writeFiles writes executable files below dir.
func writeFiles(t *testing.T, dir string, files map[string]string) {
	t.Helper()
	for name, text := range files {
		file := filepath.Join(dir, name)
		must(t, errors.Join(os.MkdirAll(filepath.Dir(file), 0o755), os.WriteFile(file, []byte(text), 0o755)))
	}
}

// startRegistry starts a registry on loopback, and returns its address. It admits only "user" with
// the password "a:b".
func startRegistry(t *testing.T, cli *client.Client) string {
	if !strings.HasPrefix(cli.DaemonHost(), "unix:") {
		t.Skip("needs an engine on this machine")
	}
	return registrytest.StartWithLogin(t).Address
}

// forget removes an image's name from the engine, with the layers that nothing else uses.
func forget(cli *client.Client, name string) {
	_, _ = cli.ImageRemove(context.Background(), name, image.RemoveOptions{PruneChildren: true}) // it may be absent
}

// push stores an image of one file in the registry, and nowhere else. It returns the image's ID.
func push(t *testing.T, cli *client.Client, ref string) string {
	var layer bytes.Buffer
	root := emptyRootFS(&layer)
	root.file("base", 0o644, []byte(ref))
	must(t, root.close())
	answer, err := cli.ImageImport(t.Context(), image.ImportSource{Source: &layer, SourceName: "-"}, ref, image.ImportOptions{})
	must(t, err)
	must(t, readMessages(answer, func(message) {}))
	return upload(t, cli, ref)
}

// upload moves the engine's image ref to its registry, and returns the image's ID.
func upload(t *testing.T, cli *client.Client, ref string) string {
	defer forget(cli, ref)
	auth, err := registry.EncodeAuthConfig(registry.AuthConfig{Username: "user", Password: "a:b"})
	must(t, err)
	answer, err := cli.ImagePush(t.Context(), ref, image.PushOptions{RegistryAuth: auth})
	must(t, err)
	must(t, readMessages(answer, func(message) {}))
	id, err := find(t.Context(), cli, ref)
	must(t, err)
	return id
}

func TestRealRegistry(t *testing.T) {
	cli, arch := realEngine(t)
	host := startRegistry(t, cli)
	ref := host + "/db:1"
	id := push(t, cli, ref)

	helpers := t.TempDir()
	t.Setenv("PATH", helpers+string(os.PathListSeparator)+os.Getenv("PATH"))
	writeFiles(t, helpers, map[string]string{
		"docker-credential-right":  fmt.Sprintf("#!/bin/sh\n[ \"$1 $(cat)\" = 'get %s' ] && echo '{\"Username\":\"user\",\"Secret\":\"a:b\"}'", host),
		"docker-credential-wrong":  "#!/bin/sh\necho '{\"Username\":\"user\",\"Secret\":\"other\"}'",
		"docker-credential-empty":  "#!/bin/sh\necho credentials not found in native keychain; exit 1",
		"docker-credential-locked": "#!/bin/sh\necho the keyring is locked; exit 1",
		"docker-credential-chatty": "#!/bin/sh\necho a:b",
	})
	configure := func(t *testing.T, config string) {
		pair := base64.StdEncoding.EncodeToString([]byte("user:a:b"))
		writeFiles(t, os.Getenv("DOCKER_CONFIG"), map[string]string{"config.json": strings.NewReplacer("HOST", host, "PAIR", pair).Replace(config)})
		t.Cleanup(func() { forget(cli, ref) })
	}
	for name, test := range map[string]struct{ config, err string }{
		"auths":               {config: `{"auths":{"HOST":{"auth":"PAIR"}}}`},
		"auths with a scheme": {config: `{"auths":{"http://HOST/v2/":{"auth":"PAIR"}}}`},
		"plain password":      {config: `{"auths":{"HOST":{"username":"user","password":"a:b"}}}`},
		"credsStore":          {config: `{"auths":{"HOST":{}},"credsStore":"right"}`},
		"credHelpers":         {config: `{"credsStore":"wrong","credHelpers":{"HOST":"right"}}`},
		"empty store":         {config: `{"auths":{"HOST":{"auth":"PAIR"}},"credsStore":"empty"}`},
		"no login":            {`{}`, "no basic auth credentials"},
		"other registry":      {`{"credHelpers":{"r.test":"right"},"auths":{"r.test":{"auth":"PAIR"}}}`, "no basic auth credentials"},
		"wrong password":      {`{"credsStore":"wrong"}`, "unauthorized"},
		"failing helper":      {`{"credsStore":"locked"}`, "the keyring is locked"},
		"missing helper":      {`{"credsStore":"absent"}`, `"docker-credential-absent": executable file not found`},
		"helper without JSON": {`{"credsStore":"chatty"}`, "did not print JSON"},
	} {
		t.Run(name, func(t *testing.T) {
			configure(t, test.config)
			got, err := Ensure(t.Context(), cli, arch, system.Image{Ref: ref}, nil)
			if test.err != "" {
				wantError(t, err, test.err)
			} else if got != id || err != nil {
				t.Errorf("got %q, %v; want %s", got, err, id)
			}
			if err != nil && strings.Contains(err.Error(), "a:b") {
				t.Errorf("the error has the password: %v", err)
			}
		})
	}
	const helped = `{"auths":{"HOST":{}},"credsStore":"right"}`
	t.Run("unknown tag", func(t *testing.T) {
		configure(t, helped)
		_, err := Ensure(t.Context(), cli, arch, system.Image{Ref: host + "/db:2"}, nil)
		wantError(t, err, "not found")
	})
	t.Run("platform", func(t *testing.T) {
		configure(t, helped)
		_, err := Ensure(t.Context(), cli, arch, system.Image{Ref: ref, Platform: "linux/" + arch}, nil)
		must(t, err)
		_, err = Ensure(t.Context(), cli, arch, system.Image{Ref: ref, Platform: "linux/s390x"}, nil)
		wantError(t, err, "linux/s390x")
	})
	t.Run("base of a build", func(t *testing.T) {
		configure(t, helped)
		t.Setenv("DOCKER_BUILDKIT", "0")
		built := system.Image{Ref: host + "/built", Build: &system.Build{Context: t.TempDir(), Inline: "FROM " + ref}}
		defer Remove(t.Context(), cli, Built{Name: built.Ref})
		_, err := Ensure(t.Context(), cli, arch, built, nil)
		must(t, err)
	})
}
