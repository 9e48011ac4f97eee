// Package output decides whether a command may write to a path that the user has named, and writes results there.
// An output replaces only an empty file, or one that torture has written as the same kind of output.
package output

import (
	"fmt"
	"io/fs"
	"os"

	"github.com/torture-harness/torture/internal/results/rundir"
)

// A File is one output of a command.
type File struct {
	Source string // the flag or argument that names it, such as --junit
	Path   string
	Kind   *Kind
}

// Check returns an error if an output would destroy an input, another output, a file of a stored run, or a file of
// another kind. It changes no file. inputs may have any words, of which only the paths of existing files count.
func Check(outputs []File, inputs []string) error {
	for i, f := range outputs {
		why := f.harm(inputs)
		if why != "" {
			return fmt.Errorf("%s %s: %s", f.Source, f.Path, why)
		}
		for _, earlier := range outputs[:i] {
			if !isStream(f.Path) && sameFile(earlier.Path, f.Path) {
				return fmt.Errorf("%s and %s name the same file, %s. Name two files", earlier.Source, f.Source, f.Path)
			}
		}
	}
	return nil
}

// harm returns why f must not be written, with the remedy, or "" if it may.
func (f File) harm(inputs []string) string {
	if isStream(f.Path) && f.Kind.streams {
		return ""
	}
	for _, path := range []string{entry(f.Path), target(f.Path)} {
		dir := rundir.Owner(path)
		if dir != "" {
			return fmt.Sprintf("this file is part of the stored run %s. Name a path outside of that directory", dir)
		}
	}
	info, missing := os.Stat(f.Path)
	switch {
	case missing != nil: // or out of reach, which the attempt to write reports
		return ""
	case f.Kind == Folder:
		entries, _ := os.ReadDir(f.Path) // the attempt to write reports an error
		if info.IsDir() && len(entries) == 0 {
			return ""
		}
		return "this is no new or empty folder. Remove it, or name another one"
	case info.IsDir():
		return "this is a folder. Name a file in it"
	case !info.Mode().IsRegular():
		return "this is no regular file, and the output would replace it. Name another file"
	case isAmong(info, inputs):
		return "the command also reads this file, and would destroy it. Name another file"
	case f.appends() || f.Kind.matches(f.Path):
		return ""
	}
	return fmt.Sprintf("the file exists, and is not %s, so it would be lost. Name another file, or remove this one first", f.Kind.name)
}

// isAmong reports whether one of the words is a path of the file. "-" stands for standard input.
func isAmong(file fs.FileInfo, words []string) bool {
	for _, word := range words {
		info, err := os.Stat(word)
		if word == "-" {
			info, err = os.Stdin.Stat()
		}
		if err == nil && os.SameFile(file, info) {
			return true
		}
	}
	return false
}
