package docker

import (
	"archive/tar"
	"bytes"
	"errors"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/docker/docker/api/types/container"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/histories/diskfault"
	"github.com/torture-harness/torture/internal/histories/logmark"
	"github.com/torture-harness/torture/nemesis"
)

func diskFaultAt(node string, p nemesis.Params) nemesis.Fault {
	return nemesis.Fault{ID: p.Shape, Kind: nemesis.Disk, Targets: []string{node}, Params: p}
}

// crashed expects that the first end of a node's process since the op from has that kind.
func (d *driver) crashed(from int, node, kind string) {
	d.t.Helper()
	if op := d.record(from, node, histories.CrashRecord); !strings.Contains(string(op.Value), `"`+kind+`"`) {
		d.t.Errorf("crash of %s: %s, want %s", node, op.Value, kind)
	}
}

// affect adds an element at a node, and waits until its disk has failed or held a call.
func (d *driver) affect(node string, element int) {
	d.t.Helper()
	d.do(node, "add", element)
	for giveUp := time.Now().Add(time.Minute); time.Now().Before(giveUp); {
		_, calls, err := d.w.disk.awaitAffected(d.t.Context(), d.w.cluster.ByName[node], true)
		if err != nil {
			d.t.Fatal(err)
		}
		if calls > 0 {
			return
		}
	}
	d.t.Fatalf("the disk of %s has neither failed nor held a call", node)
}

// A store that exits at a failed call is restarted at the cure, without the entry that it could not sync.
func foreignFailingDisk(t *testing.T, d *driver) {
	d.sabotaged(diskFaultAt("n1", nemesis.Params{Shape: diskfault.Slow, Delay: histories.Duration(time.Millisecond)}))

	from, f := len(d.history), diskFaultAt("n1", nemesis.Params{Shape: diskfault.FailSync})
	if e := d.inject(f); !strings.Contains(e.Model, "ext4") {
		t.Errorf("the model is %q", e.Model)
	}
	d.affect("n1", 77)
	d.crashed(from, "n1", diskfault.Exit)
	if e := d.cure(f); e.Affected == nil || *e.Affected != 1 || len(e.Files) != 1 || e.Files[0].Path != "/data/log" {
		t.Errorf("want one failed call, and a loss in /data/log: %s", histories.Encode(e))
	}

	// A fault that no call has met excuses nothing.
	from, f = len(d.history), diskFaultAt("n2", nemesis.Params{Shape: diskfault.FailWrite, File: "other"})
	d.inject(f)
	d.do("n2", "exit", 0)
	d.crashed(from, "n2", "exit 3")

	if err := d.w.Close(); err != nil {
		t.Fatal(err)
	}
	if log := savedDisk(t, d.w.cluster.Config.Dir, "n1")["data/log"]; strings.Contains(log, "77") {
		t.Errorf("the log of n1 has the entry whose sync failed: %q", log)
	}
	if log, err := os.ReadFile(store.Dir(d.w.cluster.Config.Dir).NodePath("n1", store.NodeLogName)); !bytes.Contains(log, []byte("input/output error"+logmark.FailingDisk)) {
		t.Errorf("the output of n1 has no excused line: %q, %v", log, err)
	}
}

// A held sync hinders no other fault, nor the end of the run. A power loss names what it undoes.
func foreignStalledDisk(t *testing.T, d *driver) {
	var file bytes.Buffer
	archive := tar.NewWriter(&file)
	err := errors.Join(archive.WriteHeader(&tar.Header{Name: "unsynced", Mode: 0o644}), archive.Close(),
		d.w.cluster.Engine.CopyToContainer(t.Context(), d.w.cluster.ByName["n1"].NodeID, "/data", &file, container.CopyToContainerOptions{}))
	if err != nil {
		t.Fatal(err)
	}
	stall := diskFaultAt("n1", nemesis.Params{Shape: diskfault.Stall})
	for i, k := range []nemesis.Kind{nemesis.Power, nemesis.Pause, nemesis.Stop, nemesis.Kill} {
		f := nemesis.Fault{ID: string(k), Kind: k, Targets: stall.Targets}
		d.inject(stall)
		d.affect("n1", i)
		e := d.inject(f)
		lost := nemesis.LostName{Node: "n1", Path: "/data/unsynced", Change: "creation"}
		if k == nemesis.Power && (*e.Lost == 0 || e.LostNames != 1 || !slices.Equal(e.Names, []nemesis.LostName{lost})) {
			t.Errorf("want the loss of the entry whose sync is held, and of %v: %s", lost, histories.Encode(e))
		}
		d.cure(f)
		d.cure(stall)
	}
	d.inject(stall)
	d.affect("n1", 9)
	if err := d.w.Close(); err != nil {
		t.Fatal(err)
	}
}
