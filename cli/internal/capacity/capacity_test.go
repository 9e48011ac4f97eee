package capacity

import (
	"path/filepath"
	"reflect"
	"runtime"
	"testing"
	"testing/fstest"
	"time"

	"github.com/torture-harness/torture/histories/store"
)

func TestShortages(t *testing.T) {
	const gb, operations = 1_000_000_000, 28_800_000
	night := store.Manifest{System: true, Workload: "register", Rate: 1000, TimeLimit: 8 * time.Hour}
	memory := Shortage{Operations: operations, Needs: operations * plainCost.memory, Free: operations * plainCost.memory / 4, Fits: time.Hour}
	disk := Shortage{Disk: true, Operations: operations, Needs: operations * plainCost.disk}
	idle, unlimited := night, night
	idle.Load = []store.Phase{{For: time.Second, Rate: 1000}, {For: 99 * time.Second, Rate: 1}}
	unlimited.Rate, unlimited.TimeLimit = store.RateMax, time.Minute
	for name, c := range map[string]struct {
		store.Manifest
		free cost
		want []Shortage
	}{
		"enough":       {night, cost{100 * gb, 100 * gb}, nil},
		"unknown":      {night, cost{unknown, unknown}, nil},
		"both":         {night, cost{memory.Free, 0}, []Shortage{memory, disk}},
		"short bursts": {idle, cost{gb, gb}, nil},
		"no rate":      {unlimited, cost{gb, gb}, nil},
	} {
		if got := shortagesOf(c.Manifest, 1, c.free); !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s: %+v, want %+v", name, got, c.want)
		}
	}
	night.TimeLimit, night.Quiet = 11*time.Hour, 3*time.Hour
	memory.Needs, memory.Free, memory.Fits = 2*memory.Needs, memory.Needs, 5*time.Hour
	if got := shortagesOf(night, 2, cost{memory.Free, unknown}); !reflect.DeepEqual(got, []Shortage{memory}) {
		t.Errorf("two runs with a quiet end: %+v, want %+v", got, memory)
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
		root := fstest.MapFS{}
		for path, text := range c.files {
			root[path] = &fstest.MapFile{Data: []byte(text)}
		}
		if got, known := availableMemory(root); known != (c.want >= 0) || known && got != c.want {
			t.Errorf("%s: %d, %t; want %d", name, got, known, c.want)
		}
	}
}

func TestFreeDiskOfANewFolder(t *testing.T) {
	free, known := freeDisk(filepath.Join(t.TempDir(), "new", "runs"))
	if supported := runtime.GOOS == "linux" || runtime.GOOS == "darwin"; known != supported || known && free <= 0 {
		t.Errorf("%d, %t", free, known)
	}
}
