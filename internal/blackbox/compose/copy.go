package compose

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"strings"

	"github.com/torture-harness/torture/internal/blackbox/fileowner"
	"github.com/torture-harness/torture/system"
)

// Limits of the files of one node, which every run's directory keeps.
const (
	bytesMax = 32 << 20
	filesMax = 2000
)

var errTooMuch = fmt.Errorf("the limit for a service is %d MiB in %d files. Mount only what it needs, put the files into its image, or name a data directory with --data", bytesMax>>20, filesMax)

// copier reads the files of one service from the host.
type copier struct {
	mounts   map[string]bool         // the targets of all mounts, which hide what an outer mount has there
	contents map[string]system.Bytes // of the files that any service has read, by path
	files    []system.File
	bytes    int
}

func (c *copier) add(f system.File) error {
	if c.bytes+len(f.Content) > bytesMax || len(c.files) == filesMax {
		return errTooMuch
	}
	c.files, c.bytes = append(c.files, f), c.bytes+len(f.Content)
	return nil
}

// copy adds the file or directory source under the path target. After an error it has added nothing.
func (c *copier) copy(source, target string) error {
	before := *c
	root, err := filepath.EvalSymlinks(source)
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%s does not exist. Check the path, which is relative to the compose file", source)
	}
	if err == nil {
		err = c.walk(root, root, target)
	}
	if err != nil {
		*c = before
		return fmt.Errorf("%s cannot be copied: %w", source, err)
	}
	return nil
}

func (c *copier) walk(root, source, target string) error {
	info, err := os.Lstat(source)
	switch {
	case err != nil:
		return err
	case info.Mode().IsRegular():
		return c.read(source, target, info)
	case info.Mode()&fs.ModeSymlink != 0:
		// A container could not follow a link out of the mount to the host's file either.
		to, err := filepath.EvalSymlinks(source)
		if err != nil || !inside(root, to) || inside(to, source) {
			return fmt.Errorf("the link %s is broken, is cyclic or leaves the mount. Mount only what the service needs", source)
		}
		return c.walk(root, to, target)
	case !info.IsDir():
		return fmt.Errorf("%s is neither a file nor a directory. Remove the mount", source)
	}
	entries, err := os.ReadDir(source)
	if err == nil {
		err = c.add(describe(target+"/", info))
	}
	for _, e := range entries {
		repository := e.Name() == ".git" && source == root
		if below := path.Join(target, e.Name()); err == nil && !c.mounts[below] && !repository {
			err = c.walk(root, filepath.Join(source, e.Name()), below)
		}
	}
	return err
}

func inside(dir, file string) bool { return strings.HasPrefix(file, dir+string(filepath.Separator)) }

func (c *copier) read(source, target string, info fs.FileInfo) error {
	if info.Size() > int64(bytesMax-c.bytes) {
		return errTooMuch
	}
	if _, known := c.contents[source]; !known {
		f, err := os.Open(source)
		if err != nil {
			return err
		}
		defer f.Close()
		content, err := io.ReadAll(io.LimitReader(f, bytesMax+1))
		if err != nil {
			return err
		}
		c.contents[source] = system.Bytes(content)
	}
	f := describe(target, info)
	f.Content = c.contents[source]
	return c.add(f)
}

// hostOS is the operating system of this machine. Tests change it.
var hostOS = runtime.GOOS

// describe returns a file without content, with the permissions and the owner that a bind mount would show for info.
func describe(target string, info fs.FileInfo) system.File {
	f := system.File{Path: target, Mode: uint32(info.Mode().Perm())}
	if f.UID, f.GID = owner(info); hostOS == "darwin" {
		f.UID, f.GID = fileowner.ContainerUser, 0
	}
	return f
}
