package capacity

import (
	"io/fs"
	"path"
	"strconv"
	"strings"
)

// A cgroupVersion has the names of the files by which a version of cgroups limits memory.
type cgroupVersion struct {
	controller   string // in /proc/self/cgroup
	root         string
	limit, usage string
	cache        []string // fields of memory.stat with the part of the usage that the kernel can reclaim
}

var cgroupVersions = []cgroupVersion{
	{"", "sys/fs/cgroup", "memory.max", "memory.current", []string{"active_file", "inactive_file"}},
	{"memory", "sys/fs/cgroup/memory", "memory.limit_in_bytes", "memory.usage_in_bytes", []string{"total_active_file", "total_inactive_file"}},
}

// availableMemory returns the number of bytes that this process can still get, within the limits of its cgroups.
// root is the root of the file system. Only Linux has the figure.
func availableMemory(root fs.FS) (bytes int64, known bool) {
	kB, known := numberIn(root, "proc/meminfo", "MemAvailable:")
	if !known {
		return 0, false
	}
	bytes = kB << 10
	groups, _ := fs.ReadFile(root, "proc/self/cgroup")
	for line := range strings.Lines(string(groups)) {
		_, rest, _ := strings.Cut(strings.TrimSpace(line), ":")
		controller, group, _ := strings.Cut(rest, ":")
		for _, v := range cgroupVersions {
			if v.controller == controller {
				bytes = v.within(root, group, bytes)
			}
		}
	}
	return bytes, true
}

// within returns bytes, or the smaller amount that the group or one of its ancestors has left. In a container,
// the root may be the only one of them that is visible.
func (v cgroupVersion) within(root fs.FS, group string, bytes int64) int64 {
	for group = path.Join("/", group); ; group = path.Dir(group) {
		dir := path.Join(v.root, group)
		if limit, limited := numberIn(root, path.Join(dir, v.limit), ""); limited {
			used, _ := numberIn(root, path.Join(dir, v.usage), "")
			for _, field := range v.cache {
				cached, _ := numberIn(root, path.Join(dir, "memory.stat"), field+" ")
				used -= cached
			}
			bytes = min(bytes, max(0, limit-max(0, used)))
		}
		if group == "/" {
			return bytes
		}
	}
}

// numberIn returns the number that follows prefix at the beginning of a line of the file.
func numberIn(root fs.FS, file, prefix string) (n int64, found bool) {
	text, _ := fs.ReadFile(root, file)
	_, rest, _ := strings.Cut("\n"+string(text), "\n"+prefix)
	words := strings.Fields(rest)
	if len(words) == 0 {
		return 0, false
	}
	n, err := strconv.ParseInt(words[0], 10, 64)
	return n, err == nil
}
