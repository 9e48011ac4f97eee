package images

import (
	"archive/tar"
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"time"

	"github.com/moby/patternmatcher"
	"github.com/moby/patternmatcher/ignorefile"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/system"
)

// packedDockerfile is the name of the Dockerfile in a packed context. The original may be inline, or
// outside of the context.
const packedDockerfile = ".torture.dockerfile"

// walkContext calls visit for each file and folder in the local context of b that .dockerignore does not list.
// name is relative to the context.
func walkContext(b system.Build, visit func(file, name string, entry fs.DirEntry) error) error {
	lists := []string{filepath.Join(b.Context, ".dockerignore")}
	if b.Inline == "" {
		lists = append([]string{dockerfilePath(b) + ".dockerignore"}, lists...)
	}
	ignored, err := readIgnored(lists)
	if err != nil {
		return err
	}
	root, err := filepath.EvalSymlinks(b.Context)
	if err != nil {
		return err
	}
	return filepath.WalkDir(root, func(file string, entry fs.DirEntry, walkErr error) error {
		name, _ := filepath.Rel(root, file)
		if name == "." || name == ".dockerignore" {
			return walkErr
		}
		switch skip, err := ignored.MatchesOrParentMatches(name); {
		case err != nil:
			return fmt.Errorf(".dockerignore: %w", err)
		case skip && entry.IsDir() && (walkErr != nil || !ignored.Exclusions()):
			return fs.SkipDir
		case skip:
			return nil
		case walkErr != nil:
			return walkErr
		}
		return visit(file, name, entry)
	})
}

// changedSince returns the Dockerfile of b or a file of its context that was modified after t, or "". Stored runs do
// not count, since torture often writes them into the context. A context that cannot be read has no changed file.
func changedSince(b system.Build, t time.Time) (changed string) {
	isNewer := func(file string) bool {
		info, err := os.Lstat(file)
		return err == nil && info.Mode().IsRegular() && info.ModTime().After(t)
	}
	if isNewer(dockerfilePath(b)) {
		return dockerfilePath(b)
	}
	_ = walkContext(b, func(file, _ string, entry fs.DirEntry) error {
		switch {
		case entry.IsDir() && (entry.Name() == store.HuntsName || isRun(file)):
			return fs.SkipDir
		case isNewer(file):
			changed = file
			return fs.SkipAll
		}
		return nil
	})
	return changed
}

func isRun(dir string) bool {
	_, err := os.Lstat(filepath.Join(dir, store.ManifestName))
	return err == nil
}

// packContext writes the local context of b as a tar archive, without the files that .dockerignore lists.
func packContext(w io.Writer, b system.Build) (err error) {
	dockerfile := []byte(b.Inline)
	if b.Inline == "" {
		dockerfile, err = os.ReadFile(dockerfilePath(b))
		if err != nil {
			return fmt.Errorf("read the Dockerfile: %w", err)
		}
	}
	archive := tar.NewWriter(w)
	err = walkContext(b, func(file, name string, entry fs.DirEntry) error { return packFile(archive, file, name, entry) })
	if err != nil {
		return fmt.Errorf("pack the context: %w. List what the build does not need in .dockerignore", err)
	}
	// The engine deletes these two files from the context, since the second lists them.
	for _, f := range [][2]string{{packedDockerfile, string(dockerfile)}, {".dockerignore", packedDockerfile + "\n.dockerignore\n"}} {
		if err := archive.WriteHeader(&tar.Header{Name: f[0], Mode: 0o644, Size: int64(len(f[1]))}); err != nil {
			return err
		}
		if _, err := io.WriteString(archive, f[1]); err != nil {
			return err
		}
	}
	return archive.Close()
}

// readIgnored returns the patterns of the first of the files that exists.
func readIgnored(files []string) (*patternmatcher.PatternMatcher, error) {
	for _, file := range files {
		text, err := os.ReadFile(file)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		} else if err != nil {
			return nil, err
		}
		patterns, unread := ignorefile.ReadAll(bytes.NewReader(text))
		matcher, invalid := patternmatcher.New(patterns)
		if err := errors.Join(unread, invalid); err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
		return matcher, nil
	}
	return patternmatcher.New(nil)
}

// packFile adds a file, directory or link that belongs to root. It skips other kinds, such as sockets.
func packFile(archive *tar.Writer, file, name string, entry fs.DirEntry) error {
	info, err := entry.Info()
	if err != nil {
		return err
	}
	h := &tar.Header{Name: filepath.ToSlash(name), Mode: int64(info.Mode().Perm()), ModTime: info.ModTime()}
	if runtime.GOOS == "windows" { // it has no mode for executables
		h.Mode = 0o755
	}
	switch entry.Type() {
	case fs.ModeDir:
		h.Typeflag = tar.TypeDir
		return archive.WriteHeader(h)
	case fs.ModeSymlink:
		h.Typeflag = tar.TypeSymlink
		if h.Linkname, err = os.Readlink(file); err != nil {
			return err
		}
		return archive.WriteHeader(h)
	case 0:
		content, err := os.Open(file)
		if err != nil {
			return err
		}
		defer content.Close()
		h.Size = info.Size()
		if err := archive.WriteHeader(h); err != nil {
			return err
		}
		_, err = io.CopyN(archive, content, h.Size)
		return err
	}
	return nil
}
