package engine

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/internal/testaid/short"
)

// compile runs the C compiler in dir. It skips the test if there is no compiler.
func compile(t *testing.T, dir, source string, args ...string) {
	t.Helper()
	cc, err := exec.LookPath("cc")
	if err != nil || runtime.GOOS != "linux" {
		t.Skip("needs Linux and a C compiler")
	}
	cmd := exec.Command(cc, append([]string{"-x", "c", "-", "-x", "none"}, args...)...)
	cmd.Dir, cmd.Stdin = dir, strings.NewReader(source)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
}

// The files of an executable include its loader and all libraries that it needs, directly
// or indirectly, and nothing else. Their names are those that the loader looks for.
func TestLibraries(t *testing.T) {
	short.Skip(t, "the C compiler")
	dir := t.TempDir()
	if err := os.Mkdir(filepath.Join(dir, "deep"), 0o777); err != nil {
		t.Fatal(err)
	}
	compile(t, dir, "int deep(void) { return 0; }", "-shared", "-fPIC", "-Wl,-soname,libdeep.so.1", "-o", "deep/libdeep.so.1.2.3")
	if err := os.Symlink("libdeep.so.1.2.3", filepath.Join(dir, "deep", "libdeep.so.1")); err != nil {
		t.Fatal(err)
	}
	compile(t, dir, "int deep(void); int near(void) { return deep(); }", "-shared", "-fPIC", "-o", "libnear.so", "-Wl,-soname,libnear.so", "deep/libdeep.so.1", "-Wl,-rpath,$ORIGIN/deep")
	compile(t, dir, "int near(void); int main(void) { return near(); }", "-o", "program", "libnear.so", "-Wl,-rpath,$ORIGIN", "-Wl,-rpath-link,deep")
	compile(t, dir, "int unwanted(void) { return 0; }", "-shared", "-fPIC", "-o", "libunwanted.so")
	t.Setenv("LD_PRELOAD", filepath.Join(dir, "libunwanted.so"))

	path := filepath.Join(dir, "program")
	ld, err := loader(path, runtime.GOARCH)
	if err != nil || ld == "" {
		t.Fatalf("loader %q, %v", ld, err)
	}
	files, err := withLibraries(t.Context(), path, runtime.GOARCH)
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, f := range files {
		names = append(names, f.Name)
	}
	if len(names) < 3 || names[0] != "torture" || names[1] != strings.TrimPrefix(ld, "/") {
		t.Errorf("files %v: want the program and its loader first", names)
	}
	names = slices.DeleteFunc(names[2:], func(name string) bool { return strings.HasPrefix(name, "lib/libc.") })
	if want := []string{"lib/libnear.so", "lib/libdeep.so.1"}; !slices.Equal(names, want) {
		t.Errorf("libraries beside that of C: %v, want %v", names, want)
	}

	if err := os.Remove(filepath.Join(dir, "deep", "libdeep.so.1")); err != nil {
		t.Fatal(err)
	}
	// The copies suffice in any directory, as in the image of a client.
	elsewhere := t.TempDir()
	for _, f := range files {
		name := filepath.Join(elsewhere, f.Name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(name), 0o777), os.WriteFile(name, f.Content, 0o755)); err != nil {
			t.Fatal(err)
		}
	}
	words := Command(files, elsewhere)
	if out, err := exec.Command(words[0], words[1:]...).CombinedOutput(); err != nil {
		t.Errorf("%q: %v: %s", words, err, out)
	}
	if _, err := withLibraries(t.Context(), path, runtime.GOARCH); err == nil || !strings.Contains(err.Error(), "libdeep.so.1") || !strings.Contains(err.Error(), "LD_LIBRARY_PATH") {
		t.Errorf("error %v: want one that names the library that is not there, and what to do", err)
	}
}

// listed parses the output of the loaders of glibc and musl.
func TestListed(t *testing.T) {
	for what, c := range map[string]struct {
		list string
		want map[string]string
	}{
		"glibc": {
			"\tlinux-vdso.so.1 (0x00007f73308b0000)\n\tlibc.so.6 => /lib/x86_64-linux-gnu/libc.so.6 (0x00007f73306bd000)\n\t/opt/a b/liba.so (0x00007f73306ad000)\n\t/lib64/ld-linux-x86-64.so.2 (0x00007f73308b2000)\n",
			map[string]string{"libc.so.6": "/lib/x86_64-linux-gnu/libc.so.6", "/opt/a b/liba.so": "/opt/a b/liba.so"},
		},
		"musl": {
			"\t/lib/ld-musl-x86_64.so.1 (0x7f5526554000)\n\tlibf.so.1 => /usr/lib/libf.so.1 (0x7f5526542000)\n\tlibc.musl-x86_64.so.1 => /lib/ld-musl-x86_64.so.1 (0x7f5526554000)\n",
			map[string]string{"libf.so.1": "/usr/lib/libf.so.1", "libc.musl-x86_64.so.1": "/lib/ld-musl-x86_64.so.1"},
		},
	} {
		found := listed(c.list)
		for name, at := range c.want {
			if found[name] != at {
				t.Errorf("%s: %s is at %q, want %q", what, name, found[name], at)
			}
		}
	}
}
