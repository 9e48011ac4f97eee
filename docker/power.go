package docker

import (
	"context"
	"fmt"
	"path"
	"sync/atomic"
	"time"

	"github.com/torture-harness/torture/docker/internal/agent"
	"github.com/torture-harness/torture/docker/internal/cluster"
	"github.com/torture-harness/torture/docker/internal/control"
	"github.com/torture-harness/torture/docker/internal/host/wire"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/system"
)

// powerFaults is the family of power losses.
type powerFaults struct {
	inWorld
	nodes perNode[powerState]
}

// powerState is the state of power losses at one node. torture's own nodes use only the field due.
type powerState struct {
	due    atomic.Bool                      // a power loss was injected, but not carried out yet
	lost   atomic.Int64                     // unsynced bytes that the last power loss discarded
	result atomic.Pointer[control.Response] // has the names and files that the last power loss affected
	writes writeCount
}

func (pw *powerFaults) capability(k nemesis.Kind, a abilities) Capability {
	return limitedToOwnNodes(k, a.volatile)
}

func (pw *powerFaults) enact(ctx context.Context, f nemesis.Fault, inject bool, _ *nemesis.Evidence) error {
	return pw.w.settleVictims(ctx, f, inject)
}

func (pw *powerFaults) observations(ctx context.Context, f nemesis.Fault, inForce bool) []observation {
	return pw.w.atTargets(f, func(m *cluster.Member, _ leases) []nemesis.Check {
		return pw.checkPower(ctx, m, f, inForce)
	})
}

func (pw *powerFaults) countToll(ctx context.Context, f nemesis.Fault, inject bool, e *nemesis.Evidence) error {
	if !inject {
		return nil
	}
	e.Lost, e.WholeSyncs, e.Model = new(int64), new(int), powerModel(pw.cluster.Config.Foreign.Writeback)
	for _, name := range f.Targets {
		*e.Lost += pw.nodes[name].lost.Load()
		if result := pw.nodes[name].result.Load(); result != nil {
			*e.WholeSyncs += result.WholeSyncs
			addLostNames(pw.cluster.Foreigner(name), result.Names, e)
			addLostFiles(pw.cluster.Foreigner(name), result.Files, e)
		}
	}
	return pw.addWrites(ctx, e)
}

// powerModel returns Evidence.Model for a model of disks.
func powerModel(model system.Writeback) string {
	if model == system.WritebackStrict {
		return model.Doc() + ", except that an unsynced file stays in the place of one that it has replaced"
	}
	return model.Doc() + "; a rename, or another change of a name, is durable after the next sync of any file"
}

// schedule makes the named node lose power when it is next settled, even if the fault is cured by then.
func (pw *powerFaults) schedule(node string) { pw.nodes[node].due.Store(true) }

// due reports whether a power loss of the node is scheduled.
func (pw *powerFaults) due(m *cluster.Member) bool { return pw.nodes[m.Name].due.Load() }

// cut ends the node's process, if there is one, and discards its unsynced writes. After an error, the power
// loss is still due.
func (pw *powerFaults) cut(ctx context.Context, m *cluster.Member) (err error) {
	pw.nodes[m.Name].due.Store(false)
	if f, ok := m.Guest.(*cluster.ForeignNode); ok {
		err = pw.cutForeign(ctx, f)
	} else {
		err = cutNativePower(ctx, m)
	}
	if err != nil {
		pw.schedule(m.Name)
	}
	return err
}

// checkPower tests whether the node is down and has lost its unsynced writes. If inForce is false, it must answer again.
func (pw *powerFaults) checkPower(ctx context.Context, m *cluster.Member, f nemesis.Fault, inForce bool) []nemesis.Check {
	checks := pw.w.process.checkDown(ctx, m, f, inForce)
	if node, ok := m.Guest.(*cluster.ForeignNode); ok {
		return append(checks, pw.checkForeignUnsynced(ctx, node, inForce))
	}
	return append(checks, checkNativeUnsynced(ctx, m, inForce))
}

// cutNativePower has one of torture's own nodes simulate a power loss.
func cutNativePower(ctx context.Context, m *cluster.Member) error {
	s := m.State()
	if s == cluster.Running {
		exited := m.ExpectExit("power")
		if _, err := m.Call(ctx, "POST", wire.Power, nil, time.Second); err == nil {
			wait, cancel := context.WithTimeout(ctx, time.Second)
			defer cancel()
			if m.AwaitExit(wait, exited) == nil {
				return nil
			}
		}
	}
	// The process cannot do it. This file makes the next one discard the unsynced writes.
	if _, err := m.Link.Ask(ctx, agent.Request{Write: &agent.File{Name: wire.PowerFile}}); err != nil {
		return m.Errorf("power: %w", err)
	}
	if s == cluster.Running || s == cluster.Paused {
		return m.Kill(ctx, "power")
	}
	return nil
}

// checkNativeUnsynced tests whether a power loss has discarded the node's unsynced writes, or
// will do so at the next start. If inForce is false, no writes may be left to discard.
func checkNativeUnsynced(ctx context.Context, m *cluster.Member, inForce bool) nemesis.Check {
	c := nemesis.Check{Node: m.Name, Want: "what was not synced is lost"}
	r, err := m.Link.Ask(ctx, agent.Request{Disk: true})
	switch {
	case err != nil:
		c.Got = err.Error()
	case r.Disk == nil:
		c.Got = "its agent does not tell of its disk"
	case !inForce:
		c.Got, c.OK = "lost", !r.Disk.Doomed
		if !c.OK {
			c.Got = "not yet"
		}
	case r.Disk.Doomed:
		c.Got, c.OK = "lost by the next boot", true
	default:
		c.Got, c.OK = fmt.Sprintf("%d writes not synced are left", r.Disk.Unsynced), r.Disk.Unsynced == 0
	}
	return c
}

func (pw *powerFaults) cutForeign(ctx context.Context, m *cluster.ForeignNode) error {
	if pw.cluster.Config.Foreign.Writeback == "" {
		return m.Errorf("power: the cluster was started without volatile disks")
	}
	if s := m.State(); s == cluster.Running || s == cluster.Paused {
		if err := m.HoldSlowSyncs(ctx); err != nil {
			return err
		}
		if err := m.Kill(ctx, "power"); err != nil {
			return err
		}
	}
	r, err := m.Link.Ask(ctx, agent.Request{Power: true})
	if err != nil {
		return m.Errorf("power: %w", err)
	}
	pw.nodes[m.Name].lost.Store(r.Lost)
	further, err := cluster.ResultOf(r)
	pw.nodes[m.Name].result.Store(&further)
	return err
}

// checkForeignUnsynced needs only an answer of the disk after a cure, since the new process writes again.
func (pw *powerFaults) checkForeignUnsynced(ctx context.Context, m *cluster.ForeignNode, inForce bool) nemesis.Check {
	c := nemesis.Check{Node: m.Name, Want: "what was not synced is lost"}
	r, err := m.Link.Ask(ctx, agent.Request{Disk: true})
	switch {
	case err != nil:
		c.Got = err.Error()
	case inForce && r.Disk.Unsynced > 0:
		c.Got = fmt.Sprintf("%d unsynced bytes are left", r.Disk.Unsynced)
	default:
		c.Got, c.OK = fmt.Sprintf("%d bytes lost", pw.nodes[m.Name].lost.Load()), true
	}
	return c
}

// addLostNames adds to e the changes of directories that a power loss of the node has undone.
func addLostNames(m *cluster.ForeignNode, disks []control.LostNames, e *nemesis.Evidence) {
	for i, names := range disks {
		e.LostNames += names.Count
		for _, n := range names.Some {
			change := "replacement"
			if !n.Back {
				change = "creation"
			} else if !n.Gone {
				change = "removal"
			}
			e.Names = append(e.Names, nemesis.LostName{Node: m.Name, Path: path.Join(m.Node.Data[i], n.Path), Change: change})
		}
	}
}

// addLostFiles adds to e the files of the node whose unsynced data was dropped.
func addLostFiles(m *cluster.ForeignNode, disks []control.LostFiles, e *nemesis.Evidence) {
	for i, files := range disks {
		e.LostFiles += files.Count
		for _, f := range files.Some {
			e.Files = append(e.Files, nemesis.LostFile{Node: m.Name, Path: path.Join(m.Node.Data[i], f.Path), Bytes: f.Bytes, Renamed: f.Renamed})
		}
	}
}

// syncDisks makes all writes so far durable. Scripts that set a node up rarely sync, and a real
// machine would have written their files long before a power loss. Later writes are counted.
func (pw *powerFaults) syncDisks(ctx context.Context, m *cluster.ForeignNode) error {
	if _, err := m.Link.Ask(ctx, agent.Request{Sync: true}); err != nil {
		return m.Errorf("sync the disks: %w", err)
	}
	if err := pw.countWrites(ctx, m, m.Life()); err != nil {
		return m.Errorf("count the writes to the disks: %w", err)
	}
	return nil
}
