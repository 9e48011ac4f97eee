package images

import (
	"archive/tar"
	"bytes"
	"cmp"
	"io"
	"path"
	"slices"
)

// appUser is the user and group id of the user app.
const appUser = 1000

// A rootFS writes the file system of an image as a tar archive. Nothing is unpacked on this
// machine, so owners need no privileges, and no link can lead out of the image. The first
// entry of a name counts. close returns the first error.
type rootFS struct {
	w     *tar.Writer
	names map[string]bool // without leading or trailing slash
	err   error
}

func emptyRootFS(w io.Writer) *rootFS {
	return &rootFS{w: tar.NewWriter(w), names: map[string]bool{".": true}}
}

// newRootFS returns a file system with the users and directories of every image.
func newRootFS(w io.Writer) *rootFS {
	r := emptyRootFS(w)
	r.dir("tmp", 0o1777, 0)
	r.dir("var/tmp", 0o1777, 0)
	r.dir("run", 0o755, 0)
	r.dir("root", 0o700, 0)
	r.dir("home/app", 0o755, appUser)
	r.dir("usr/local/bin", 0o755, 0)
	r.file("etc/passwd", 0o644, []byte("root:x:0:0::/root:/bin/sh\napp:x:1000:1000::/home/app:/bin/sh\nnobody:x:65534:65534::/:/bin/false\n"))
	r.file("etc/group", 0o644, []byte("root:x:0:\napp:x:1000:\nnogroup:x:65534:\n"))
	r.file("etc/nsswitch.conf", 0o644, []byte("passwd: files\ngroup: files\nhosts: files dns\n"))
	return r
}

func (r *rootFS) dir(name string, mode int64, owner int) {
	r.add(&tar.Header{Typeflag: tar.TypeDir, Name: name, Mode: mode, Uid: owner, Gid: owner}, nil)
}

func (r *rootFS) file(name string, mode int64, content []byte) {
	r.add(&tar.Header{Typeflag: tar.TypeReg, Name: name, Mode: mode, Size: int64(len(content))}, bytes.NewReader(content))
}

func (r *rootFS) symlink(name, target string) {
	r.add(&tar.Header{Typeflag: tar.TypeSymlink, Name: name, Linkname: target, Mode: 0o777}, nil)
}

// add writes an entry after its missing parents, which engines would create for root only.
func (r *rootFS) add(h *tar.Header, content io.Reader) {
	if r.names[h.Name] {
		return
	}
	r.names[h.Name] = true
	r.dir(path.Dir(h.Name), 0o755, 0)
	if r.err == nil {
		r.err = r.w.WriteHeader(h)
	}
	if r.err == nil && content != nil {
		_, r.err = io.Copy(r.w, content)
	}
}

// glob returns the sorted absolute paths of the entries whose names match a pattern.
func (r *rootFS) glob(pattern string) (paths []string) {
	for name := range r.names {
		if ok, _ := path.Match(pattern, name); ok {
			paths = append(paths, "/"+name)
		}
	}
	slices.Sort(paths)
	return paths
}

func (r *rootFS) close() error { return cmp.Or(r.err, r.w.Close()) }
