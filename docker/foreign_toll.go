package docker

import (
	"context"

	"github.com/torture-harness/torture/docker/agent"
	"github.com/torture-harness/torture/nemesis"
)

// countToll adds to e what the fault f has cost a foreign system. Probes show only that a fault
// is in force; the toll shows that it has met the system's own packets or writes.
func (w *World) countToll(ctx context.Context, f nemesis.Fault, inject bool, e *nemesis.Evidence) error {
	switch {
	case w.cfg.Foreign == nil:
	case f.Kind == nemesis.Power && inject:
		e.Lost, e.Model = new(int64), w.cfg.Foreign.Writeback.Doc()
		for _, name := range f.Targets {
			m := w.byName[name].guest.(*foreign)
			*e.Lost += m.lost.Load()
			m.addLostNames(e)
		}
		return w.addWrites(ctx, e)
	case f.Kind == nemesis.Disk && inject:
		e.Model = diskModel
	case f.Kind == nemesis.Disk:
		e.Affected = new(w.affectedBy(f))
	case f.Kind == nemesis.Partition && !inject:
		n, err := w.dropped(ctx, f)
		if err != nil {
			return err
		}
		w.mu.Lock()
		defer w.mu.Unlock()
		e.Dropped = new(n - w.droppedBefore[f.ID])
	}
	return nil
}

// markDropped notes the counters of dropped packets before f is injected.
func (w *World) markDropped(ctx context.Context, f nemesis.Fault) error {
	if w.cfg.Foreign == nil || f.Kind != nemesis.Partition {
		return nil
	}
	n, err := w.dropped(ctx, f)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.droppedBefore[f.ID] = n
	return err
}

// dropped returns how many of the system's packets were ever dropped on the links that f cuts.
func (w *World) dropped(ctx context.Context, f nemesis.Fault) (sum int64, err error) {
	for to := range f.Params.Drop {
		m := w.byName[to]
		r, err := m.link.ask(ctx, agent.Request{Dropped: true})
		if err != nil {
			return 0, m.errorf("count dropped packets: %w", err)
		}
		for from, n := range r.Dropped {
			if f.ActsOn(from, to) {
				sum += n
			}
		}
	}
	return sum, nil
}
