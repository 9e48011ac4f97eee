package damage

import (
	"bytes"
	"cmp"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/torture-harness/torture/docker/internal/filename"
)

// A file is a regular file that may be damaged.
type file struct {
	*entry
	name string
	// baseline is the content that does not count as data: that from before the load, or nil.
	baseline *entry
	data     []int64 // offsets of the pages that have data, ascending
}

// isData reports whether the byte b at an offset is neither zero nor from the baseline.
// Damage to such bytes spares configuration files and preallocated space.
func isData(b byte, baseline []byte, i int) bool {
	return b != 0 && (baseline == nil || b != baseline[i])
}

func newFile(name string, e, baseline *entry) file {
	f := file{entry: e, name: name, baseline: baseline}
	for _, at := range slices.Sorted(maps.Keys(e.pages)) {
		if !bytes.Equal(e.pages[at], baseline.page(at)) && len(f.dataIn(at)) > 0 {
			f.data = append(f.data, at)
		}
	}
	return f
}

// dataIn returns the offsets of the bytes with data in the page at an offset.
func (f file) dataIn(at int64) (offsets []int64) {
	baseline := f.baseline.page(at)
	for i, b := range f.pages[at] {
		if isData(b, baseline, i) {
			offsets = append(offsets, at+int64(i))
		}
	}
	return offsets
}

// candidates returns the files of now that pattern selects and that were written under load, sorted
// by name. If a pattern selects only other files, it returns those.
func candidates(now, baseline snapshot, pattern string) (files []file) {
	var names []string
	for _, name := range slices.Sorted(maps.Keys(now)) {
		if now[name].mode.IsRegular() {
			names = append(names, name)
		}
	}
	names = selected(names, pattern)
	withData := func(baseline snapshot) {
		for _, name := range names {
			if f := newFile(name, now[name], baseline[name]); len(f.data) > 0 {
				files = append(files, f)
			}
		}
	}
	if withData(baseline); files == nil && pattern != "" {
		withData(nil)
	}
	return files
}

// selected returns the names that pattern matches. If it is the path of a missing file, the result
// has the files of the same kind, if need be in other directories: a replay has other ids in its names.
func selected(names []string, pattern string) []string {
	where := func(keep func(string) bool) []string {
		return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !keep(name) })
	}
	if pattern == "" {
		return where(func(name string) bool { return !isLock(name) })
	}
	patterns := []string{pattern}
	if literal := path.IsAbs(pattern) && !strings.ContainsAny(pattern, `*?[\`); literal {
		kind := filename.KindOf(pattern)
		patterns = append(patterns, kind, path.Join(path.Base(path.Dir(kind)), path.Base(kind)), path.Base(kind))
	}
	for _, p := range patterns {
		if found := where(func(name string) bool { return filename.Matches(p, name) }); len(found) > 0 {
			return found
		}
	}
	return nil
}

// isLock reports whether the file is a pid or lock file by its name.
// Its name or extension is then pid, lock or lck.
func isLock(name string) bool {
	base := strings.ToLower(path.Base(name))
	return slices.Contains([]string{"pid", "lock", "lck"}, cmp.Or(strings.TrimPrefix(path.Ext(base), "."), base))
}
