package cluster

import (
	"context"
	"encoding/json"
	"time"

	"github.com/docker/docker/api/types/container"
	"go.uber.org/zap"

	"github.com/torture-harness/torture/docker/internal/agent"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/overload"
)

// loadEvery is the interval between two records of the machine's load. Each record covers
// the time since the one before.
const loadEvery = 2 * time.Second

// recordLoad adds records about the processor load of the containers' machine, until the
// run ends. All nodes share that machine, so one agent measures it. The clients run in or
// beside this process, which may have a CPU quota of its own. So the longer of both waits counts.
// measure is the method of a resources.WaitMeter.
func (cl *Cluster) recordLoad(every time.Duration, measure func(context.Context, time.Duration, func()) time.Duration) {
	info, _ := cl.Engine.Info(cl.Ctx) // after an error, the memory is unknown
	machine := overload.Machine{MemoryPerNode: info.MemTotal / int64(len(cl.Members))}
	for cl.Ctx.Err() == nil {
		ownWait := make(chan time.Duration, 1)
		go func() { ownWait <- measure(cl.Ctx, every, nil) }()
		r, err := cl.Members[0].Link.Ask(cl.Ctx, agent.Request{Load: every})
		switch {
		case cl.Ctx.Err() != nil:
			return
		case err != nil:
			cl.Log.Info("the load of the machine is not known", zap.Error(err))
			select { // the connection to the agent may be restored meanwhile
			case <-cl.Ctx.Done():
			case <-time.After(every):
			}
		case r.Load != nil:
			r.Load.Wait = max(r.Load.Wait, <-ownWait)
			machine.Load = histories.Load(*r.Load)
			cl.Out.Put(histories.Op{Process: histories.World, Type: histories.Info, F: histories.LoadRecord, Value: histories.Encode(machine)}, 0)
		}
	}
}

// recordThrottling adds a record for each interval in which the node has used up its own CPU limit for at least
// half of every, until the run ends. period is that of the limit.
// It reads the engine's statistics, and is called only for nodes with a limit.
func (m *Member) recordThrottling(period, every time.Duration) {
	cl := m.cl
	before, err := m.throttledPeriods()
	for known := err == nil; cl.Rest(cl.Ctx, every) == nil; known = err == nil {
		var now uint64
		if now, err = m.throttledPeriods(); known && now > before { // a restart resets the counter
			if d := time.Duration(now-before) * period; d >= every/2 {
				cl.Out.Put(histories.Op{Process: histories.World, Type: histories.Info, F: overload.ThrottleRecord, Node: m.Name, Value: histories.Encode(overload.Throttle{For: d})}, 0)
			}
		}
		before = now
	}
}

// throttledPeriods returns the number of periods in which the node's current process has used up its CPU limit.
func (m *Member) throttledPeriods() (uint64, error) {
	r, err := m.cl.Engine.ContainerStatsOneShot(m.cl.Ctx, m.NodeID)
	if err != nil {
		return 0, err
	}
	defer r.Body.Close()
	var stats container.StatsResponse
	err = json.NewDecoder(r.Body).Decode(&stats)
	return stats.CPUStats.ThrottlingData.ThrottledPeriods, err
}
