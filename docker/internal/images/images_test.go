package images

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/docker/docker/api/types/registry"
	"github.com/docker/docker/client"

	"github.com/torture-harness/torture/system"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantError(t *testing.T, err error, part string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), part) {
		t.Errorf("got error %v, want %q", err, part)
	}
}

// isolate gives the test its own docker configuration and work directories. It fails the test
// if a work directory is left.
func isolate(t *testing.T) {
	t.Setenv("DOCKER_CONFIG", t.TempDir())
	dir := t.TempDir()
	cacheDir = func() (string, error) { return dir, nil }
	t.Cleanup(func() {
		cacheDir = os.UserCacheDir
		entries, _ := os.ReadDir(filepath.Join(dir, "torture", "images"))
		for _, e := range entries {
			if e.IsDir() {
				t.Errorf("directory %s is left", e.Name())
			}
		}
	})
}

// fakeEngine has images whose IDs are their names. It can pull db:public, and db:private with
// the password "a:b". Both are from the registry r.test.
func fakeEngine(t *testing.T, has ...string) *client.Client {
	isolate(t)
	var images sync.Map
	for _, name := range has {
		images.Store(name, true)
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, name, _ := strings.Cut(strings.TrimSuffix(r.URL.Path, "/json"), "/images/")
		auth, _ := registry.DecodeAuthConfig(r.Header.Get(registry.AuthHeader))
		tag := r.URL.Query().Get("tag")
		switch _, ok := images.Load(name); {
		case ok:
			fmt.Fprintf(w, `{"Id":%q}`, name)
		case name != "create":
			http.NotFound(w, r)
		case tag == "public", tag == "private" && auth.Password == "a:b":
			images.Store("r.test/db:"+tag, true)
		case tag == "detail":
			fmt.Fprint(w, `{"errorDetail":{"message":"no space left"}}`)
		case tag != "truncated":
			fmt.Fprint(w, `{"status":"Downloading","id":"1","progressDetail":{"current":5}} {"error":"access denied"}`)
		}
	}))
	t.Cleanup(server.Close)
	cli, err := client.NewClientWithOpts(client.WithHost("tcp://" + server.Listener.Addr().String()))
	must(t, err)
	return cli
}

func TestOrder(t *testing.T) {
	t.Setenv("PATH", "") // every build fails
	t.Setenv(imageMirrorEnv, "")
	const id, public, private = "sha256:0123456789abcdef", "r.test/db:public", "r.test/db:private"
	built, all := recipeName(etcd, "amd64"), system.Image{ID: id, Ref: public, Recipe: &etcd}
	for name, test := range map[string]struct {
		has             []string
		image           system.Image
		want, says, err string
	}{
		"ID":            {has: []string{id, public, built}, image: all, want: id},
		"name":          {has: []string{public, built}, image: all, want: public, says: "0123456789ab is gone"},
		"earlier build": {has: []string{built}, image: system.Image{Ref: public, Recipe: &etcd}, want: built},
		"pull":          {image: all, want: public, says: "pulling image " + public},
		"build":         {image: system.Image{Ref: private, Recipe: &etcd}, says: "access denied", err: "go is not in PATH, and the image docker.io/library/golang:"},
		"no apt":        {image: system.Image{Recipe: new(bookworm())}, says: "building", err: "debian:bookworm-slim cannot be pulled: access denied. Set TORTURE_IMAGE_MIRROR"},
		"denied":        {image: system.Image{Ref: private}, says: "pulling", err: "access denied. Get it with `docker pull " + private},
		"truncated":     {image: system.Image{Ref: "r.test/db:truncated"}, says: "pulling", err: "without the image"},
		"errorDetail":   {image: system.Image{Ref: "r.test/db:detail"}, says: "pulling", err: "no space left"},
		"only an ID":    {image: system.Image{ID: id}, err: "has no image 0123456789ab"},
		"invalid ID":    {image: system.Image{ID: "db"}, err: "hexadecimal"},
		"invalid name":  {image: system.Image{Ref: "my db"}, err: "want a name"},
		"nothing":       {err: "a name or a recipe"},
	} {
		t.Run(name, func(t *testing.T) {
			var said string
			got, err := Ensure(t.Context(), fakeEngine(t, test.has...), "amd64", test.image, func(s string) { said += s + "\n" })
			if err != nil && test.err == "" || got != test.want || !strings.Contains(said, test.says) || test.says == "" && said != "" {
				t.Errorf("got %q, %v, messages %q; want %q, message %q", got, err, said, test.want, test.says)
			}
			if test.err != "" {
				wantError(t, err, test.err)
			}
		})
	}
}

// A login goes to its own registry only.
func TestLogin(t *testing.T) {
	for server, want := range map[string]bool{"r.test": true, "https://r.test/v1/": true, "other.test": false, "r.test:5000": false} {
		cli := fakeEngine(t)
		config := fmt.Appendf(nil, `{"auths":{%q:{"auth":%q}}}`, server, base64.StdEncoding.EncodeToString([]byte("user:a:b")))
		must(t, os.WriteFile(filepath.Join(os.Getenv("DOCKER_CONFIG"), "config.json"), config, 0o600))
		if _, err := Ensure(t.Context(), cli, "amd64", system.Image{Ref: "r.test/db:private"}, nil); (err == nil) != want {
			t.Errorf("login for %s: got %v, want success: %t", server, err, want)
		}
	}
}

// The second client reaches an engine with TLS, and outlasts the first one's timeout.
func TestWithoutTimeout(t *testing.T) {
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		time.Sleep(50 * time.Millisecond)
		fmt.Fprint(w, `{}`)
	}))
	defer server.Close()
	secure := *server.Client()
	secure.Transport.(*http.Transport).ResponseHeaderTimeout = time.Nanosecond
	cli, err := client.NewClientWithOpts(client.WithHTTPClient(&secure), client.WithHost("tcp://"+server.Listener.Addr().String()))
	must(t, err)
	cli, err = withoutTimeout(cli)
	must(t, err)
	_, err = cli.ImageInspect(t.Context(), "db")
	must(t, err)
}

func TestInterruptedWait(t *testing.T) {
	isolate(t)
	dir, release, err := lockWorkDir(t.Context(), "a:1", func(string) {})
	must(t, err)
	defer release()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	if _, _, err := lockWorkDir(ctx, "a:1", func(string) { cancel() }); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want the context's error", err)
	}
	_, err = os.Stat(dir)
	must(t, err)
}
