package docker

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/docker/docker/api/types/container"
	"golang.org/x/sys/unix"

	"github.com/torture-harness/torture/docker/internal/agent"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/overload"
	"github.com/torture-harness/torture/system"
)

// TestLoad keeps 16 threads of a node busy under each kind of CPU limit.
func TestLoad(t *testing.T) {
	needsEngine(t)
	image := inspectorImage(t)
	cluster := func(t *testing.T, settings string) *driver {
		return start(t, inspectors(t, image, system.System{Nodes: []system.Node{{Engine: json.RawMessage(settings)}}}))
	}

	t.Run("limit of a node", func(t *testing.T) {
		d := cluster(t, `{"NanoCpus": 200000000}`)
		d.sees("n1", "spin", "done")
		if op := d.record(0, "world", overload.ThrottleRecord); op.Node != "n1" {
			t.Errorf("%s is throttled, want n1", op.Node)
		}
	})

	t.Run("quota of the engine", func(t *testing.T) {
		confine, throttle := quotaGroup(t)
		d := cluster(t, "")
		for _, id := range []string{d.w.cluster.Members[0].AgentID, d.w.cluster.Members[0].NodeID} {
			c, err := d.w.cluster.Engine.ContainerInspect(t.Context(), id)
			if err != nil {
				t.Fatal(err)
			}
			if own, _ := os.ReadFile("/proc/" + strconv.Itoa(c.State.Pid) + "/cgroup"); !strings.Contains(string(own), c.ID) {
				t.Skip("the engine runs on another machine")
			}
			confine(c.State.Pid)
		}
		d.sees("n1", "spin", "done")
		wait := func() time.Duration { // a record could have the wait of this process, which is outside the group
			r, err := d.w.cluster.Members[0].Link.Ask(t.Context(), agent.Request{Load: time.Second})
			if err != nil {
				t.Fatal(err)
			}
			t.Logf("%+v", *r.Load)
			return r.Load.Wait
		}
		free := wait()
		if (histories.Load{Processors: 1, For: time.Second, Wait: free}).Overloaded() {
			t.Skipf("the agent waits %v even without a quota, so other work could pass for one", free)
		}
		throttle() // for over 90 ms of each 100 ms, so threads wait over 40 ms on average
		eventually(t, "a wait that shows the quota", func() bool { return wait() >= 30*time.Millisecond })
	})

	t.Run("threads outside the cpuset", func(t *testing.T) {
		var allowed unix.CPUSet
		if err := unix.SchedGetaffinity(0, &allowed); err != nil || !allowed.IsSet(0) || !allowed.IsSet(1) {
			t.Skip("needs the processors 0 and 1")
		}
		d := cluster(t, `{"CpusetCpus": "1"}`) // the node stands for another tenant
		pinned := container.UpdateConfig{Resources: container.Resources{CpusetCpus: "0"}}
		if _, err := d.w.cluster.Engine.ContainerUpdate(t.Context(), d.w.cluster.Members[0].AgentID, pinned); err != nil {
			t.Fatal(err)
		}
		d.sees("n1", "spin", "done")
		for range 2 { // the threads may have started during the first
			d.nextLoad()
		}
		if l := d.nextLoad(); l.Processors != 1 || l.Ready >= 4 {
			t.Errorf("%+v, want one processor without the 16 threads", l)
		}
	})
}

// nextLoad waits for a new record of the load.
func (d *driver) nextLoad() histories.Load {
	d.t.Helper()
	l, err := histories.Decode[histories.Load](d.record(len(d.history), "world", histories.LoadRecord))
	if err != nil {
		d.t.Fatal(err)
	}
	d.t.Logf("%+v", l)
	return l
}

// quotaGroup creates a cgroup. confine moves each of two processes into a child of that group, as an engine under a
// quota does with each container. The test must end these processes. throttle limits the group to a tenth of a processor.
func quotaGroup(t *testing.T) (confine func(pid int), throttle func()) {
	dir := "/sys/fs/cgroup/cpu/torture-" + runPrefix + "quota"
	if err := os.Mkdir(dir, 0o755); err != nil {
		t.Skip("needs root and cgroup v1, in which a container can change its group for the processors alone: ", err)
	}
	remove := func(dir string) {
		t.Cleanup(func() { eventually(t, "the removal of "+dir, func() bool { return os.Remove(dir) == nil }) })
	}
	remove(dir)
	set := func(dir, file string, value int) {
		if err := os.WriteFile(filepath.Join(dir, file), []byte(strconv.Itoa(value)), 0); err != nil {
			t.Fatal(err)
		}
	}
	children := []string{filepath.Join(dir, "1"), filepath.Join(dir, "2")}
	for _, child := range children {
		if err := os.Mkdir(child, 0o755); err != nil {
			t.Fatal(err)
		}
		remove(child)
	}
	confine = func(pid int) {
		set(children[0], "cgroup.procs", pid)
		children = children[1:]
	}
	return confine, func() { set(dir, "cpu.cfs_quota_us", 10_000) }
}
