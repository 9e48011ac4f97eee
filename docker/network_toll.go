package docker

import (
	"context"

	"github.com/torture-harness/torture/docker/internal/agent"
	"github.com/torture-harness/torture/nemesis"
)

func (nf *networkFaults) countToll(ctx context.Context, f nemesis.Fault, inject bool, e *nemesis.Evidence) error {
	if f.Kind != nemesis.Partition || inject {
		return nil
	}
	n, err := nf.dropped(ctx, f)
	if err != nil {
		return err
	}
	nf.mu.Lock()
	defer nf.mu.Unlock()
	e.Dropped = new(n - nf.droppedBefore[f.ID])
	return nil
}

// markDropped notes the counters of dropped packets before f is injected.
func (nf *networkFaults) markDropped(ctx context.Context, f nemesis.Fault) error {
	if nf.cluster.Config.Foreign == nil || f.Kind != nemesis.Partition {
		return nil
	}
	n, err := nf.dropped(ctx, f)
	nf.mu.Lock()
	defer nf.mu.Unlock()
	nf.droppedBefore[f.ID] = n
	return err
}

// dropped returns how many of the system's packets were ever dropped on the links that f cuts.
func (nf *networkFaults) dropped(ctx context.Context, f nemesis.Fault) (sum int64, err error) {
	for to := range f.Params.Drop {
		m := nf.cluster.ByName[to]
		r, err := m.Link.Ask(ctx, agent.Request{Dropped: true})
		if err != nil {
			return 0, m.Errorf("count dropped packets: %w", err)
		}
		for from, n := range r.Dropped {
			if f.ActsOn(from, to) {
				sum += n
			}
		}
	}
	return sum, nil
}
