package cluster

import (
	"context"
	"errors"
	"fmt"
	"time"

	"go.uber.org/zap"

	"github.com/torture-harness/torture/docker/internal/agent"
	"github.com/torture-harness/torture/docker/internal/control"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/runclock"
)

// jumpMin is the smallest jump of the engine's time of day that torture reports.
const jumpMin = 100 * time.Millisecond

// errOtherAgent is the error of an agent that does not speak control.Version.
var errOtherAgent = errors.New("the executable in the containers is another build of torture. Build --binary from the same source as this program")

// An engineClock relates the clocks of the engine's machine to the run's time. That machine may be
// virtual or remote, so its time of day may differ from the harness's, and may jump.
type engineClock struct {
	cl     *Cluster
	origin int64            // see runclock.Setting; 0: not measured
	first  runclock.Reading // before any node has started
}

// read returns the clocks of the engine's machine. All nodes share that machine, so one agent reads them.
func (ec *engineClock) read(ctx context.Context) (runclock.Reading, error) {
	resp, err := ec.cl.Members[0].Link.Ask(ctx, agent.Request{Control: string(histories.Encode(control.Request{Time: true}))})
	if resp.Error != "" {
		return runclock.Reading{}, errOtherAgent
	} else if err != nil {
		return runclock.Reading{}, err
	}
	result, err := ResultOf(resp)
	if err == nil && result.Version != control.Version {
		err = errOtherAgent
	}
	return result.Time, err
}

// measure compares the clocks. The agents must run, and the nodes must not have started.
func (ec *engineClock) measure(ctx context.Context) (err error) {
	ec.first, err = ec.read(ctx)
	if err == nil {
		ec.origin, err = runclock.Measure(runclock.From(ec.cl.base), func() (runclock.Reading, error) { return ec.read(ctx) })
	}
	if err == nil || errors.Is(err, errOtherAgent) {
		return err
	}
	return fmt.Errorf("read the clocks of the engine's machine: %w", err)
}

// began returns the engine's time of day before the start of the nodes, or the harness's if that is unknown.
func (ec *engineClock) began() time.Time {
	if ec.origin == 0 {
		return ec.cl.base
	}
	return time.Unix(0, ec.first.Wall)
}

// share gives the run's time to the next process of m, one of torture's own nodes. All timestamps of
// that process will be greater than after.
func (ec *engineClock) share(ctx context.Context, m *Member, after uint64) error {
	if ec.origin == 0 {
		return nil
	}
	file := agent.File{Name: runclock.File, Content: histories.Encode(runclock.Setting{Origin: ec.origin, After: after})}
	return Retry(ctx, func() error {
		_, err := m.Link.Ask(ctx, agent.Request{Write: &file})
		if errors.Is(err, ErrLost) {
			_ = ec.cl.Rest(ctx, SilenceTimeout) // while the link connects again
		}
		return err
	})
}

// reportJumps records each jump of the engine's time of day, until the run ends. The processes
// of a foreign system read that clock, so for them a jump is a fault.
func (ec *engineClock) reportJumps(every time.Duration) {
	cl := ec.cl
	for last := ec.first; cl.Rest(cl.Ctx, every) == nil; {
		now, err := ec.read(cl.Ctx)
		if err != nil {
			continue // the next reading shows the jump too
		}
		if jump := now.JumpSince(last).Round(time.Millisecond); jump.Abs() >= jumpMin {
			cl.Out.Put(histories.Op{Process: histories.World, Type: histories.Info, F: runclock.JumpRecord, Value: histories.Encode(runclock.Jump{By: jump})}, 0)
			cl.Log.Warn("the engine's clock has jumped, so all nodes saw a jump that torture did not inject",
				zap.Stringer("by", jump), zap.Stringer("noticed", cl.Now().Duration().Round(time.Second)))
		}
		last = now
	}
}
