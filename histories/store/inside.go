package store

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
)

// A run's directory may come from an untrusted source. So all access to its files goes
// through the functions of this file. They never leave the directory, follow no links in
// it, and open only regular files, because reading a pipe might never end. The path of the
// directory itself may be a link.

// Open opens the file called name for reading. name may contain folders. If the file is not
// a regular one, the error names its type.
func (d Dir) Open(name string) (*os.File, error) {
	return d.open(name, os.O_RDONLY, false)
}

// Append opens the file called name for appending. It creates the file and its folders if
// they are missing.
func (d Dir) Append(name string) (*os.File, error) {
	if err := makeDir(string(d)); err != nil {
		return nil, err
	}
	return d.open(name, os.O_APPEND|os.O_CREATE|os.O_WRONLY, true)
}

// OpenNode opens a file in the node's folder for reading, like Open.
func (d Dir) OpenNode(node, name string) (*os.File, error) { return d.Open(nodeFile(node, name)) }

// NodeFile opens a file in the node's folder for appending, like Append. Writes to it are
// not buffered.
func (d Dir) NodeFile(node, name string) (*os.File, error) {
	for _, part := range []string{node, name} {
		if !filepath.IsLocal(part) || strings.ContainsAny(part, `/\`) {
			return nil, fmt.Errorf("file %q of node %q: want names without slashes", name, node)
		}
	}
	f, err := d.Append(nodeFile(node, name))
	if err != nil {
		return nil, fmt.Errorf("file of node %s: %w", node, err)
	}
	return f, nil
}

// Nodes returns the sorted names of the nodes that have a folder in d.
func (d Dir) Nodes() (names []string, err error) {
	root, err := d.root()
	if err != nil {
		return nil, err
	}
	defer root.Close()
	if err := d.checkFolders(root, filepath.Join(nodesName, "n"), false); err != nil {
		return nil, ignoreMissing(err)
	}
	f, err := root.Open(nodesName)
	if err != nil {
		return nil, ignoreMissing(err)
	}
	defer f.Close()
	entries, err := f.ReadDir(-1)
	for _, e := range entries {
		name := filepath.Join(nodesName, e.Name())
		switch info, err := root.Lstat(name); {
		case err != nil:
			return nil, d.error(name, err)
		case info.IsDir():
			names = append(names, e.Name())
		case !info.Mode().IsRegular():
			return nil, d.notFolder(name, info)
		}
	}
	if len(names) > NodesMax {
		return nil, d.error(nodesName, fmt.Errorf("found the folders of %d nodes, but a run has at most %d", len(names), NodesMax))
	}
	slices.Sort(names)
	return names, err
}

// ignoreMissing returns err, or nil if err says that a file does not exist.
func ignoreMissing(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// nodeFile returns the path of a node's file within a Dir.
func nodeFile(node, name string) string { return filepath.Join(nodesName, node, name) }

func (d Dir) open(name string, flag int, make bool) (*os.File, error) {
	root, err := d.root()
	if err != nil {
		return nil, err
	}
	defer root.Close()
	if err := d.checkFolders(root, name, make); err != nil {
		return nil, err
	}
	if info, err := root.Lstat(name); err == nil && !info.Mode().IsRegular() {
		return nil, d.notFile(name, info)
	}
	// O_NONBLOCK: if the file has become a pipe since, opening it must not wait.
	f, err := root.OpenFile(name, flag|syscall.O_NONBLOCK, modeOf(name))
	if err != nil {
		return nil, d.error(name, err)
	}
	info, err := f.Stat()
	if err == nil && !info.Mode().IsRegular() {
		err = d.notFile(name, info)
	}
	if err != nil {
		f.Close()
		return nil, err
	}
	return f, nil
}

// root opens d as an os.Root, which cannot be left through links or "..".
func (d Dir) root() (*os.Root, error) {
	info, err := os.Stat(string(d))
	if err != nil {
		return nil, err
	}
	if !info.IsDir() {
		return nil, fmt.Errorf("%s is %s: want a directory", d, fileType(info))
	}
	return os.OpenRoot(string(d))
}

// checkFolders checks that each folder in name is a folder, and not a link. If make is
// true, it creates missing ones.
func (d Dir) checkFolders(root *os.Root, name string, make bool) error {
	if !filepath.IsLocal(name) {
		return fmt.Errorf("file %q: want a path within the run's directory", name)
	}
	for i, c := range name {
		if c != filepath.Separator && c != '/' {
			continue
		}
		folder := name[:i]
		info, err := root.Lstat(folder)
		if make && errors.Is(err, fs.ErrNotExist) {
			if err = root.Mkdir(folder, 0o777); err == nil || errors.Is(err, fs.ErrExist) {
				if err = syncDir(root, filepath.Dir(folder)); err == nil {
					info, err = root.Lstat(folder)
				}
			}
		}
		if err != nil {
			return d.error(folder, err)
		}
		if !info.IsDir() {
			return d.notFolder(folder, info)
		}
	}
	return nil
}

func (d Dir) notFile(name string, info fs.FileInfo) error {
	return d.error(name, fmt.Errorf("got %s, want a regular file", fileType(info)))
}

func (d Dir) notFolder(name string, info fs.FileInfo) error {
	return d.error(name, fmt.Errorf("got %s, want a folder", fileType(info)))
}

func (d Dir) error(name string, err error) error {
	return &fs.PathError{Op: "open", Path: d.Path(name), Err: cause(err)}
}

// fileType returns the type of a file in words, such as "a named pipe".
func fileType(info fs.FileInfo) string {
	switch m := info.Mode(); {
	case m.IsRegular():
		return "a regular file"
	case m.IsDir():
		return "a directory"
	case m&fs.ModeSymlink != 0:
		return "a symbolic link"
	case m&fs.ModeNamedPipe != 0:
		return "a named pipe"
	case m&fs.ModeSocket != 0:
		return "a socket"
	case m&fs.ModeDevice != 0:
		return "a device"
	}
	return "no regular file"
}

// writeAtomically replaces the content of the file called name by the output of write.
// After an error or a power failure, the file has its old content. If name is a link, the
// link itself is replaced. On Linux, a process that is killed leaves no partial file.
func (d Dir) writeAtomically(name string, write func(*os.File) error) (err error) {
	defer func() {
		if err != nil {
			err = fmt.Errorf("write %s: %w", d.Path(name), cause(err))
		}
	}()
	if err := makeDir(string(d)); err != nil {
		return err
	}
	root, err := d.root()
	if err != nil {
		return err
	}
	defer root.Close()
	if err := d.checkFolders(root, name, true); err != nil {
		return err
	}
	folder, base := filepath.Split(name)
	temporary := filepath.Join(folder, "."+base+"."+rand.Text())
	f, link := createUnnamed(root, temporary, modeOf(name))
	if f == nil {
		if f, err = root.OpenFile(temporary, os.O_CREATE|os.O_EXCL|os.O_WRONLY, modeOf(name)); err != nil {
			return err
		}
	}
	defer root.Remove(temporary) // no effect after a successful rename
	defer f.Close()
	if err := write(f); err != nil {
		return err
	}
	if err := f.Sync(); err != nil {
		return err
	}
	if link != nil {
		if err := link(); err != nil {
			return err
		}
	}
	if err := f.Close(); err != nil {
		return err
	}
	if err := root.Rename(temporary, name); err != nil {
		return err
	}
	return syncDir(root, filepath.Dir(name))
}

// makeDir creates dir and its missing parents, and syncs them to disk.
func makeDir(dir string) error {
	if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	parent := filepath.Dir(dir)
	if err := makeDir(parent); err != nil {
		return err
	}
	if err := os.MkdirAll(dir, 0o777); err != nil {
		return err
	}
	return Dir(parent).sync()
}

// sync makes the names of the files in d durable.
func (d Dir) sync() error {
	root, err := d.root()
	if err != nil {
		return err
	}
	defer root.Close()
	return syncDir(root, ".")
}

// syncDir makes the names of the files in folder durable.
func syncDir(root *os.Root, folder string) error {
	d, err := root.Open(folder)
	if err != nil {
		return err
	}
	defer d.Close()
	return syncNames(runtime.GOOS, d)
}

// syncNames syncs the directory d. On Windows, which does not allow this, it does
// nothing. system is runtime.GOOS.
func syncNames(system string, d interface{ Sync() error }) error {
	if system == "windows" {
		return nil
	}
	return d.Sync()
}

// cause returns the cause of an error of package os, without the operation and the path, for
// messages that already contain them.
func cause(err error) error {
	switch e := err.(type) {
	case *fs.PathError:
		return e.Err
	case *os.LinkError:
		return e.Err
	}
	return err
}
