package images

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/filters"
	"github.com/docker/docker/client"

	"github.com/torture-harness/torture/system"
)

func testHost(t *testing.T) builder {
	host, err := newHostBuilder(t.TempDir())
	must(t, err)
	return host
}

// testBuild returns a build whose image has a name of its own, so that a developer's image of the
// recipe stays. The test fails if the build leaves a container.
func testBuild(t *testing.T, cli *client.Client, arch string, r system.Recipe) *build {
	b := &build{cli: cli, recipe: r, arch: arch, name: fmt.Sprint("torture-test:", rand.Uint32()), dir: t.TempDir(), say: func(s string) { t.Log(s) }}
	t.Cleanup(func() {
		ofBuild := filters.NewArgs(filters.Arg("label", buildLabel+"="+b.name))
		left, err := cli.ContainerList(context.Background(), container.ListOptions{All: true, Filters: ofBuild})
		if len(left) > 0 || err != nil {
			t.Errorf("the build left %d containers, %v", len(left), err)
		}
		must(t, Remove(context.Background(), cli, Built{Name: b.name}))
	})
	return b
}

// The official images come from a registry on loopback. One image with apt and Go stands for both.
func TestBuildInContainer(t *testing.T) {
	cli, arch := realEngine(t)
	needMirror(t)
	url, err := mirror(t.Context(), testHost(t))
	if err != nil {
		t.Skip(err)
	}
	registry := startRegistry(t, cli)
	base := testBuild(t, cli, arch, bookworm("apt", "dpkg", "golang-go"))
	_, err = base.run(t.Context())
	must(t, err)
	for _, ref := range []string{registry + "/debian:bookworm-slim", registry + "/golang:" + goRelease} {
		must(t, cli.ImageTag(t.Context(), base.name, ref))
		upload(t, cli, ref)
		t.Cleanup(func() { forget(cli, ref) })
	}
	forget(cli, base.name)
	writeFiles(t, os.Getenv("DOCKER_CONFIG"), map[string]string{"config.json": fmt.Sprintf(`{"auths":{%q:{"username":"user","password":"a:b"}}}`, registry)})
	t.Setenv(imageMirrorEnv, registry)
	t.Setenv(mirrorEnv, url)
	withoutTools := func(ctx context.Context, t *testing.T, r system.Recipe) (string, error) {
		t.Setenv("PATH", "")
		return testBuild(t, cli, arch, r).run(ctx)
	}

	t.Run("packages", func(t *testing.T) {
		onHost, err := testBuild(t, cli, arch, bookworm("redis-server")).run(t.Context())
		must(t, err)
		id, err := withoutTools(t.Context(), t, bookworm("redis-server"))
		must(t, err)
		runIn(t, cli, id, "redis-server", "--version")
		got, err := inspect(t.Context(), cli, id)
		must(t, err)
		want, err := inspect(t.Context(), cli, onHost)
		must(t, err)
		if !slices.Equal(got.RootFS.Layers, want.RootFS.Layers) {
			t.Errorf("the container has built the layers %s, and the host %s", got.RootFS.Layers, want.RootFS.Layers)
		}
	})
	t.Run("unknown package", func(t *testing.T) {
		_, err := withoutTools(t.Context(), t, bookworm("no-such-package"))
		wantError(t, err, "Unable to locate package no-such-package")
	})
	t.Run("unsigned mirror", func(t *testing.T) {
		serveUnsignedMirror(t)
		_, err := withoutTools(t.Context(), t, bookworm())
		wantError(t, err, "is not signed")
	})
	t.Run("module", func(t *testing.T) {
		id, err := withoutTools(t.Context(), t, serveModule(t, func() {}))
		must(t, err)
		runIn(t, cli, id, "db")
	})
	t.Run("interrupt", func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		if _, err := withoutTools(ctx, t, serveModule(t, cancel)); err == nil || ctx.Err() == nil {
			t.Errorf("got %v, want an interrupted build", err)
		}
	})
}

// A failure of this machine's Go leads to a container only if that has a newer Go.
func TestOldGo(t *testing.T) {
	for installed, want := range map[string]bool{"go1.18.1": true, "go1.24.4 X:nodwarf5": true, "go" + goRelease + ".0": false} {
		tools := t.TempDir()
		writeFiles(t, tools, map[string]string{"go": "#!/bin/sh\n[ $1 = env ] && echo " + installed})
		t.Setenv("PATH", tools)
		_, err := Ensure(t.Context(), fakeEngine(t), "amd64", system.Image{Recipe: &etcd}, nil)
		wantError(t, err, "go mod: exit status 1")
		if strings.Contains(fmt.Sprint(err), "golang:") != want {
			t.Errorf("%s: got %v, want a container: %t", installed, err, want)
		}
	}
}

func TestBuilderNetwork(t *testing.T) {
	for _, name := range serverVariables {
		t.Setenv(name, "")
	}
	t.Setenv("no_proxy", "localhost")
	for proxy, want := range map[string]bool{
		"": false, "http://proxy.test:3128": false, "http://localhost.test": false,
		"localhost:3128": true, "http://a:b@127.0.0.1:3128": true, "http://[::1]/": true,
	} {
		t.Setenv("http_proxy", proxy)
		if got := builderNetwork(); (got == "host") != want {
			t.Errorf("proxy %q: got the network %q, want the host's: %t", proxy, got, want)
		}
	}
}
