package capacity

import (
	"path/filepath"
	"reflect"
	"runtime"
	"testing"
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

func TestFreeDiskOfANewFolder(t *testing.T) {
	free, known := freeDisk(filepath.Join(t.TempDir(), "new", "runs"))
	if supported := runtime.GOOS == "linux" || runtime.GOOS == "darwin"; known != supported || known && free <= 0 {
		t.Errorf("%d, %t", free, known)
	}
}
