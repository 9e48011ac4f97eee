package docker

import (
	"context"
	"fmt"

	"github.com/docker/docker/api/types/container"
	"go.uber.org/zap"

	"github.com/torture-harness/torture/docker/internal/cluster"
	"github.com/torture-harness/torture/docker/internal/engine"
	"github.com/torture-harness/torture/docker/internal/host/wire"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/diskfault"
	"github.com/torture-harness/torture/internal/histories/logmark"
)

// supervisor implements cluster.Supervisor. It decides which family prevails if several could explain an event.
type supervisor struct{ w *World }

func (s supervisor) Equip(m *cluster.ForeignNode, agent *container.HostConfig) {
	for _, e := range familiesOf[equipper](s.w) {
		e.equip(m, agent)
	}
}

func (s supervisor) Restarting(ctx context.Context, m *cluster.Member, cause string) (started func()) {
	f, ok := m.Guest.(*cluster.ForeignNode)
	if !ok { // one of torture's own nodes finds its clock faults and a power loss on its disk
		return func() {}
	}
	s.w.power.restarting(ctx, f, m.Life(), cause)
	return s.w.clock.restarting(ctx, f)
}

func (s supervisor) ExplainExit(ctx context.Context, m *cluster.Member, e cluster.Exit) string {
	w, kind := s.w, e.Kind
	if f, ok := m.Guest.(*cluster.ForeignNode); ok {
		if e.Code != wire.ExitKilled && w.membership.parkIfRemoved(m, e.Life) {
			return histories.CrashRemoved
		}
		if cluster.Restarts(f.Node, e.Code) && !w.corrupt.loops(m) {
			kind = histories.CrashSupervised
		}
	}
	if engine.OOMKilled(ctx, w.cluster.Engine, m.NodeID) {
		kind = histories.CrashOOM
	} else if kind != histories.CrashExternal && w.disk.excuses(ctx, m, e.Life) {
		kind = diskfault.Exit
	}
	if kind == histories.CrashSupervised && e.Code != 0 {
		w.gate.exits[m.Name].Add(1)
	}
	w.cluster.Log.Info("a node ended by itself", zap.String("node", m.Name), zap.Int("life", e.Life), zap.Int("code", e.Code), zap.String("kind", kind))
	if notice := exitNotice(m.Name, kind, e.Code); notice != "" {
		w.cluster.Config.Say(notice)
	}
	return kind
}

// exitNotice returns the sentence for the user about a process that no fault has ended. It returns "" if
// the exit ends the run, whose error then says why.
func exitNotice(node, kind string, code int) string {
	notice := fmt.Sprintf("the process of %s ended by itself, with exit code %d", node, code)
	switch kind {
	case histories.CrashExternal, histories.CrashOOM:
		return ""
	case histories.CrashSupervised:
		return notice + ". Its restart policy starts it again"
	case diskfault.Exit:
		return notice + ", while a fault made its disk fail. It is started again"
	}
	return notice
}

func (s supervisor) Broke(m *cluster.Member, kind string) { s.w.corrupt.noteEnd(m, kind) }

func (s supervisor) Restart(m *cluster.Member) { s.w.restart(m) }

func (s supervisor) LogMark(m *cluster.ForeignNode, life int) string {
	switch w := s.w; {
	case w.membership.vacant(m.Member): // a node that joins may give up on peers that it cannot reach
		return logmark.OutOfGroup
	case w.corrupt.damaged(m.Member):
		return logmark.DamagedFile
	case m.HasGate() && w.disk.excuses(w.cluster.Ctx, m.Member, life):
		return logmark.FailingDisk
	}
	return ""
}
