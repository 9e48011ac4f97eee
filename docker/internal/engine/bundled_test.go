package engine

import (
	"archive/zip"
	"bytes"
	"debug/buildinfo"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/torture-harness/torture/internal/testaid/short"
)

// put writes an executable file, with its folders.
func put(t *testing.T, path string, content []byte) {
	t.Helper()
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o777), os.WriteFile(path, content, 0o777)); err != nil {
		t.Fatal(err)
	}
}

// An executable that is no Linux program finds the one in its release, also through a
// symbolic link. The test program takes the place of the bundled executable.
func TestBundled(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("the test program is no Linux executable")
	}
	test, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	info, err := buildinfo.ReadFile(test)
	if err != nil {
		t.Fatal(err)
	}
	p := program{command: info.Path, version: info.Main.Version}
	prefix, link := t.TempDir(), filepath.Join(t.TempDir(), "link")
	self, libexec := filepath.Join(prefix, "bin", p.name()), filepath.Join(prefix, "libexec", p.name())
	put(t, self, []byte("a program for macOS"))
	if err := errors.Join(
		os.Symlink(self, link),
		os.MkdirAll(libexec, 0o777),
		os.Symlink(test, filepath.Join(libexec, p.name()+"-linux-"+runtime.GOARCH)),
		os.Symlink(test, filepath.Join(libexec, p.name()+"-linux-s390x")),
	); err != nil {
		t.Fatal(err)
	}

	for _, path := range []string{self, link} {
		files, err := p.bundled(t.Context(), path, runtime.GOARCH)
		if err != nil || !bytes.HasPrefix(files[0].Content, []byte("\x7fELF")) {
			t.Errorf("%s: %v: want the bundled executable", path, err)
		}
	}
	if _, err := p.bundled(t.Context(), link, "riscv64"); !errors.Is(err, fs.ErrNotExist) || !strings.Contains(err.Error(), "-linux-riscv64") {
		t.Errorf("an engine without a bundled executable: %v", err)
	}
	if _, err := p.bundled(t.Context(), link, "s390x"); err == nil || !strings.Contains(err.Error(), "machine is s390x") {
		t.Errorf("an executable with a wrong name: %v", err)
	}
	p.version = "v1.2.3"
	if _, err := p.bundled(t.Context(), link, runtime.GOARCH); err == nil || !strings.Contains(err.Error(), "want v1.2.3") {
		t.Errorf("an executable of another release: %v", err)
	}
}

// A program from go install is built from its own version, even in a checkout of another.
func TestBuildPublished(t *testing.T) {
	short.Skip(t, "a build")
	if runtime.GOOS != "linux" {
		t.Skip("the test runs a Linux executable")
	}
	const mod = "module example.org/hello\n"
	main := func(word string) string { return `package main; func main() { print("` + word + `") }` }
	var archive bytes.Buffer
	w := zip.NewWriter(&archive)
	for name, content := range map[string]string{"go.mod": mod, "main.go": main("published")} {
		f, err := w.Create("example.org/hello@v1.0.0/" + name)
		if err == nil {
			_, err = f.Write([]byte(content))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	proxy, checkout := t.TempDir(), t.TempDir()
	put(t, proxy+"/example.org/hello/@v/v1.0.0.zip", archive.Bytes())
	put(t, proxy+"/example.org/hello/@v/v1.0.0.mod", []byte(mod))
	put(t, proxy+"/example.org/hello/@v/v1.0.0.info", []byte(`{"Version": "v1.0.0"}`))
	put(t, checkout+"/go.mod", []byte(mod))
	put(t, checkout+"/main.go", []byte(main("checkout")))
	t.Setenv("GOPROXY", "file://"+proxy)
	t.Setenv("GOSUMDB", "off")
	t.Setenv("GOMODCACHE", t.TempDir())
	t.Setenv("GOFLAGS", "-modcacherw") // or the test could not remove the cache
	p := program{command: "example.org/hello", module: "example.org/hello", version: "v1.0.0", published: true}
	t.Cleanup(func() { builds.Delete([2]string{p.command, runtime.GOARCH}) })

	t.Chdir(checkout)
	files, err := p.files(t.Context(), "", runtime.GOARCH, func(string) {})
	if err != nil {
		t.Fatal(err)
	}
	built := filepath.Join(t.TempDir(), "hello")
	put(t, built, files[0].Content)
	if out, err := exec.Command(built).CombinedOutput(); err != nil || string(out) != "published" {
		t.Errorf("the build prints %q, %v: want published", out, err)
	}

	t.Chdir(t.TempDir())
	p.version = "v2.0.0+incompatible"
	if _, err := p.sourceTree(t.Context()); err == nil || !strings.Contains(err.Error(), "hello@"+p.version) {
		t.Errorf("a version that is gone: %v", err)
	}
}
