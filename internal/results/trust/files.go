package trust

import (
	"crypto/sha256"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/shell"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/results/rundir"
	"github.com/torture-harness/torture/system"
)

// The user's own files are trusted by their paths, so that a replay can test a repair. Files within a run are
// trusted by their content, since the next download may take the same path.

// A directory returns the text by which the working directory of a program is trusted.
type directory func(system.Program) (string, error)

// workingDirectory is the directory of a program that is about to start.
func workingDirectory(p system.Program) (string, error) {
	dir, err := filepath.Abs(p.Dir)
	if err != nil {
		return "", err
	}
	real, missing := filepath.EvalSymlinks(dir)
	if missing != nil {
		return dir, nil
	}
	origin, isCopy := originOf(real)
	leaves := slices.ContainsFunc(shell.PathsIn(p.Command), func(path string) bool { return strings.HasPrefix(path, "..") })
	switch {
	case isCopy && !exists(origin) && !leaves: // the copy replaces its origin, wherever the run has moved
		return withContent(origin, real)
	case isCopy || rundir.Around(real) != "":
		return withContent(dir, real)
	}
	return dir, nil
}

// originOf returns the directory from which a run has copied its programs to dir, and whether dir has such copies.
func originOf(dir string) (origin string, isCopy bool) {
	if filepath.Base(dir) != store.ClientName {
		return "", false
	}
	s, err := realsystem.Load(store.Dir(filepath.Dir(dir)))
	all := realsystem.Programs(s)
	if err != nil || len(all) == 0 {
		return "", false
	}
	return all[0].Dir, true
}

// argument returns the text by which a word of the command of --bin is trusted.
func argument(word string) (string, error) {
	if !filepath.IsAbs(word) {
		return word, nil
	}
	real, missing := filepath.EvalSymlinks(word)
	if missing != nil || rundir.Around(real) == "" {
		return word, nil
	}
	return withContent(word, real)
}

// withContent returns name with a digest of the file or folder at root.
func withContent(name, root string) (string, error) {
	sum := sha256.New()
	err := filepath.WalkDir(root, func(path string, e fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		content, err := contentOf(path, e.Type())
		within, _ := filepath.Rel(root, path) // path begins with root
		fmt.Fprintf(sum, "%q %s %q\n", filepath.ToSlash(within), e.Type(), content)
		return err
	})
	return fmt.Sprintf("%s (as stored in a run, sha256:%x)", name, sum.Sum(nil)), err
}

// contentOf returns the digest of a regular file, the target of a symbolic link, or else "".
func contentOf(path string, kind fs.FileMode) (string, error) {
	if kind == fs.ModeSymlink {
		return os.Readlink(path)
	}
	if !kind.IsRegular() {
		return "", nil
	}
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer f.Close()
	sum := sha256.New()
	_, err = io.Copy(sum, f)
	return string(sum.Sum(nil)), err
}
