package resources

import (
	"testing"
	"testing/fstest"
)

// recorded returns a file system with these contents, by path.
func recorded(files map[string]string) fstest.MapFS {
	root := fstest.MapFS{}
	for path, text := range files {
		root[path] = &fstest.MapFile{Data: []byte(text)}
	}
	return root
}

func TestProcessors(t *testing.T) {
	for name, c := range map[string]struct {
		files map[string]string
		want  int // of 64
	}{
		"no Linux":                  {nil, 64},
		"version 2, no quota":       {map[string]string{"proc/self/cgroup": "0::/\n", "sys/fs/cgroup/cpu.max": "max 100000\n"}, 64},
		"version 2, in a container": {map[string]string{"proc/self/cgroup": "0::/\n", "sys/fs/cgroup/cpu.max": "50000 100000\n"}, 1},
		"version 2, a large quota":  {map[string]string{"proc/self/cgroup": "0::/\n", "sys/fs/cgroup/cpu.max": "9900000 100000\n"}, 64},
		"version 2, quota at the parent": {map[string]string{
			"proc/self/cgroup": "0::/ci.slice/job/step\n", "sys/fs/cgroup/ci.slice/job/step/cpu.max": "800000 100000\n",
			"sys/fs/cgroup/ci.slice/job/cpu.max": "25000 10000\n", "sys/fs/cgroup/ci.slice/cpu.max": "max 100000\n",
		}, 3},
		"version 1, no quota": {map[string]string{
			"proc/self/cgroup": "3:cpuset:/other\n1:cpu:/\n", "sys/fs/cgroup/cpu/cpu.cfs_quota_us": "-1\n", "sys/fs/cgroup/cpu/cpu.cfs_period_us": "100000\n",
			"sys/fs/cgroup/cpu/other/cpu.cfs_quota_us": "100000\n", "sys/fs/cgroup/cpu/other/cpu.cfs_period_us": "100000\n",
		}, 64},
		"version 1, in a container": {map[string]string{
			"proc/self/cgroup": "4:cpu,cpuacct:/docker/1\n0::/\n", "sys/fs/cgroup/cpu/cpu.cfs_quota_us": "200000\n", "sys/fs/cgroup/cpu/cpu.cfs_period_us": "100000\n",
		}, 2},
	} {
		if got := processors(recorded(c.files), 64); got != c.want {
			t.Errorf("%s: %d, want %d", name, got, c.want)
		}
	}
}

func TestAvailableMemory(t *testing.T) {
	const meminfo = "MemTotal: 9 kB\nMemAvailable:    8 kB\n"
	for name, c := range map[string]struct {
		files map[string]string
		want  int64 // -1: unknown
	}{
		"no Linux":  {nil, -1},
		"no cgroup": {map[string]string{"proc/meminfo": meminfo}, 8192},
		"version 2, limit at the parent": {map[string]string{
			"proc/meminfo": meminfo, "proc/self/cgroup": "0::/job/step\n", "sys/fs/cgroup/job/step/memory.max": "max\n",
			"sys/fs/cgroup/job/memory.max": "5000\n", "sys/fs/cgroup/job/memory.current": "4000\n",
			"sys/fs/cgroup/job/memory.stat": "anon 1000\ninactive_file 2000\nactive_file 1000\n",
		}, 4000},
		"version 1, in a container": {map[string]string{
			"proc/meminfo": meminfo, "proc/self/cgroup": "5:cpu:/docker/1\n4:memory:/docker/1\n0::/\n",
			"sys/fs/cgroup/memory/memory.limit_in_bytes": "3000\n", "sys/fs/cgroup/memory/memory.usage_in_bytes": "500\n",
		}, 2500},
	} {
		if got, known := availableMemory(recorded(c.files)); known != (c.want >= 0) || known && got != c.want {
			t.Errorf("%s: %d, %t; want %d", name, got, known, c.want)
		}
	}
}
