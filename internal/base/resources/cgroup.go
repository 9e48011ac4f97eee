// Package resources tells how much memory and processor time this process can get.
package resources

import (
	"io/fs"
	"iter"
	"os"
	"path"
	"runtime"
	"slices"
	"strconv"
	"strings"
)

// Processors returns the number of processors that this process and its children can keep busy. It is
// GOMAXPROCS, or a lower CPU quota, rounded up. Go's own default ignores the quotas of outer cgroups, and
// is at least 2 under any quota.
func Processors() int { return processors(os.DirFS("/"), runtime.GOMAXPROCS(0)) }

// processors returns n, or the lower quota of a cgroup. root is the root of the file system.
func processors(root fs.FS, n int) int {
	for dir, version := range cgroups(root, "cpu") {
		var quota, period int64
		if version == 1 {
			quota, _ = numberIn(root, path.Join(dir, "cpu.cfs_quota_us"), "")
			period, _ = numberIn(root, path.Join(dir, "cpu.cfs_period_us"), "")
		} else {
			quota, _ = numberIn(root, path.Join(dir, "cpu.max"), "") // the file has "QUOTA PERIOD" or "max PERIOD"
			period, _ = numberIn(root, path.Join(dir, "cpu.max"), strconv.FormatInt(quota, 10))
		}
		if quota > 0 && period > 0 {
			n = min(n, int((quota+period-1)/period))
		}
	}
	return n
}

// memoryFiles has the names by which each version of cgroups limits memory.
var memoryFiles = map[int]struct {
	limit, usage string
	cache        []string // fields of memory.stat with the part of the usage that the kernel can reclaim
}{
	1: {"memory.limit_in_bytes", "memory.usage_in_bytes", []string{"total_active_file", "total_inactive_file"}},
	2: {"memory.max", "memory.current", []string{"active_file", "inactive_file"}},
}

// AvailableMemory returns the number of bytes that this process can still get, within the limits of its cgroups.
// Only Linux has the figure.
func AvailableMemory() (bytes int64, known bool) { return availableMemory(os.DirFS("/")) }

func availableMemory(root fs.FS) (bytes int64, known bool) {
	kB, known := numberIn(root, "proc/meminfo", "MemAvailable:")
	if !known {
		return 0, false
	}
	bytes = kB << 10
	for dir, version := range cgroups(root, "memory") {
		files := memoryFiles[version]
		if limit, limited := numberIn(root, path.Join(dir, files.limit), ""); limited {
			used, _ := numberIn(root, path.Join(dir, files.usage), "")
			for _, field := range files.cache {
				cached, _ := numberIn(root, path.Join(dir, "memory.stat"), field+" ")
				used -= cached
			}
			bytes = min(bytes, max(0, limit-max(0, used)))
		}
	}
	return bytes, true
}

// cgroups returns the directory and the version of each cgroup in which a controller may limit this process. These
// are the process's own groups and their ancestors. In a container, the root may be the only one of them that exists.
func cgroups(root fs.FS, controller string) iter.Seq2[string, int] {
	return func(yield func(string, int) bool) {
		groups, _ := fs.ReadFile(root, "proc/self/cgroup")
		for line := range strings.Lines(string(groups)) {
			_, rest, _ := strings.Cut(strings.TrimSpace(line), ":")
			controllers, group, _ := strings.Cut(rest, ":")
			mount, version := "sys/fs/cgroup", 2
			if slices.Contains(strings.Split(controllers, ","), controller) {
				mount, version = path.Join(mount, controller), 1
			} else if controllers != "" {
				continue
			}
			for dir := path.Join(mount, path.Join("/", group)); strings.HasPrefix(dir, mount); dir = path.Dir(dir) {
				if !yield(dir, version) {
					return
				}
			}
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
