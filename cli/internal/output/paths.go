package output

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// linksMax ends a cycle of symbolic links. Linux follows as many.
const linksMax = 40

// entry returns the absolute path of the entry in a folder that path names, without symbolic links among its folders.
// The folders need not exist.
func entry(path string) string {
	if !filepath.IsAbs(path) {
		dir, _ := os.Getwd()                           // without it, the path cannot be written either
		path = dir + string(filepath.Separator) + path // Join would resolve ".." before the links
	}
	folder, name := filepath.Split(path)
	real, err := filepath.EvalSymlinks(folder)
	if parent := strings.TrimRight(filepath.FromSlash(folder), string(filepath.Separator)); err != nil && len(parent) > len(filepath.VolumeName(path)) {
		real = entry(parent)
	}
	return filepath.Join(real, name)
}

// target is like entry, but follows path if it is a symbolic link, even to a missing file.
func target(path string) string {
	path = entry(path)
	for range linksMax {
		next, err := os.Readlink(path)
		if err != nil {
			break
		}
		if !filepath.IsAbs(next) {
			next = filepath.Dir(path) + string(filepath.Separator) + next
		}
		path = entry(next)
	}
	return path
}

// sameFile reports whether two paths lead to the same file, which need not exist.
func sameFile(a, b string) bool {
	info, err := os.Stat(a)
	return target(a) == target(b) || err == nil && isAmong(info, []string{b})
}

// isStream reports whether path is a pipe, a terminal or an open file descriptor. These are written to, and never replaced.
func isStream(path string) bool {
	path = filepath.ToSlash(filepath.Clean(path))
	folder, _ := filepath.Split(path)
	if slices.Contains([]string{"/dev/stdout", "/dev/stderr"}, path) || slices.Contains([]string{"/dev/fd/", "/proc/self/fd/"}, folder) {
		return true // even if the shell has redirected it to a file
	}
	info, err := os.Stat(path)
	return err == nil && info.Mode()&(fs.ModeNamedPipe|fs.ModeSocket|fs.ModeCharDevice) != 0
}
