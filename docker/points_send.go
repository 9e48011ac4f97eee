package docker

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/torture-harness/torture/docker/internal/cluster"
	"github.com/torture-harness/torture/docker/internal/engine"
	"github.com/torture-harness/torture/docker/internal/parallel"
	"github.com/torture-harness/torture/docker/internal/tcpfault"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/nemesis"
)

// sendWait is the longest wait of a crash for a message of its victims, unless its trigger has another one.
const sendWait = 2 * time.Second

// afterSend reports whether f falls just after a victim has sent a message.
func afterSend(f nemesis.Fault) bool {
	return f.Params.Trigger != nil && f.Params.Trigger.On == nemesis.OnSend
}

// stopAfterSend returns when a victim of f has sent to a peer that the trigger names, and can send no more.
// It also returns when the wait is over. The caller must call releaseTraps after the crash, even after an error.
func (cp *crashPoints) stopAfterSend(ctx context.Context, f nemesis.Fault) (*strike, error) {
	if !cp.w.connections.enabled() {
		return nil, errNoTaps
	}
	t, victims := f.Params.Trigger, cp.w.victims(f)
	trap := tcpfault.Trap{Fault: f.ID}
	for _, n := range cp.cluster.Config.Foreign.System.Nodes {
		if t.To != "" && slices.Contains([]string{n.Name, n.Role, n.Service}, t.To) {
			trap.To = append(trap.To, n.Name)
		}
	}
	s := &strike{sent: &nemesis.Sent{}, trapped: victims}
	awaiting, giveUp := context.WithCancel(ctx)
	var watching sync.WaitGroup
	var first sync.Once
	reached, begun := make(chan struct{}), time.Now()
	unarmed := parallel.Each(victims, func(m *cluster.Member) error {
		if _, err := askTap(ctx, m, tcpfault.Request{Arm: &trap}); err != nil {
			return err
		}
		watching.Go(func() {
			if r, _ := askTap(awaiting, m, tcpfault.Request{Await: f.ID}); r.SentTo != "" { // an error counts as no message
				first.Do(func() {
					s.sent.Node, s.sent.To = m.Name, r.SentTo
					close(reached)
				})
			}
		})
		return nil
	})
	if unarmed == nil {
		cp.outwait(ctx, f, victims, reached, nil, cmp.Or(time.Duration(t.Within), sendWait))
	}
	giveUp()
	watching.Wait()
	s.sent.Waited = histories.Duration(time.Since(begun).Round(time.Millisecond))
	return s, unarmed
}

// releaseTraps lets the victims of s send again. s may be nil. If that fails, it ends the run with an error,
// since a checker would otherwise blame the node for its silence.
func (cp *crashPoints) releaseTraps(f nemesis.Fault, s *strike) {
	if s == nil {
		return
	}
	ctx, cancel := context.WithTimeout(cp.cluster.Ctx, engine.Timeout)
	defer cancel()
	err := parallel.Each(s.trapped, func(m *cluster.Member) error {
		_, err := askTap(ctx, m, tcpfault.Request{Release: f.ID})
		return err
	})
	if err != nil && cp.cluster.Ctx.Err() == nil {
		cp.cluster.Fail(fmt.Errorf("%s: let its victims send again: %w. --trigger send needs the same privileges as the fault reset", f.ID, err))
	}
}
