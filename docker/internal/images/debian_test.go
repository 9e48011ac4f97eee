package images

import (
	"archive/tar"
	"bytes"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"slices"
	"testing"

	"github.com/docker/docker/api/types/filters"
	"github.com/docker/docker/api/types/image"

	"github.com/torture-harness/torture/system"
)

func TestCopyEntries(t *testing.T) {
	var in, out bytes.Buffer
	w := tar.NewWriter(&in)
	for _, h := range []tar.Header{
		{Name: "./", Typeflag: tar.TypeDir},
		{Name: "./usr/bin/a", Typeflag: tar.TypeSymlink, Linkname: "/bin/a"},
		{Name: "./bin/a"},
		{Name: "./bin/b", Typeflag: tar.TypeLink, Linkname: "./bin/a"},
		{Name: "./bin/c", Typeflag: tar.TypeSymlink, Linkname: "a"},
		{Name: "./usr/bin/c"},
		{Name: "./usr/share/doc/a"},
	} {
		must(t, w.WriteHeader(&h))
	}
	must(t, w.Close())
	root := emptyRootFS(&out)
	must(t, copyEntries(root, &in))
	must(t, root.close())
	var got []string
	r := tar.NewReader(&out)
	for h, err := r.Next(); err == nil; h, err = r.Next() {
		got = append(got, h.Name+">"+h.Linkname)
	}
	if want := []string{"usr>", "usr/bin>", "usr/bin/a>", "usr/bin/b>usr/bin/a", "usr/bin/c>a"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// serveUnsignedMirror makes builds use a mirror without signatures.
func serveUnsignedMirror(t *testing.T) {
	mirror := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if path.Base(r.URL.Path) != "Release" {
			http.NotFound(w, r)
			return
		}
		fmt.Fprint(w, "Codename: bookworm\nComponents: main\n")
	}))
	t.Cleanup(mirror.Close)
	t.Setenv(mirrorEnv, mirror.URL)
	t.Setenv("no_proxy", "127.0.0.1")
}

func TestUnsignedMirror(t *testing.T) {
	serveUnsignedMirror(t)
	if err := checkApt(t.Context(), testHost(t)); err != nil {
		t.Skip(err)
	}
	_, err := Ensure(t.Context(), fakeEngine(t), "amd64", system.Image{Recipe: new(bookworm())}, nil)
	wantError(t, err, "is not signed")
}

func needMirror(t *testing.T) {
	if os.Getenv("TORTURE_DEBIAN") != "1" {
		t.Skip("downloads from a Debian mirror: set TORTURE_DEBIAN=1")
	}
}

func TestDebianImage(t *testing.T) {
	cli, arch := realEngine(t)
	needMirror(t)
	b := testBuild(t, cli, arch, bookworm("python3"))
	id, err := b.run(t.Context())
	must(t, err)
	runIn(t, cli, id, "sh", "-exc", `
		test "$(id -un | awk '{print $1}')" = app
		cmp /etc/os-release /usr/lib/os-release
		perl -e 1
		pidof sh
		python3 -v -c 'import socket; socket.gethostbyname("localhost")' 2>/tmp/imports
		grep '/socket.*pyc matches' /tmp/imports`)
	all, err := cli.ImageList(t.Context(), image.ListOptions{All: true, Filters: filters.NewArgs(filters.Arg("label", builtLabel+"="+b.name))})
	if err != nil || len(all) != 1 {
		t.Errorf("the build left %d images, %v; want one", len(all), err)
	}
}
