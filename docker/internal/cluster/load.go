package cluster

import (
	"time"

	"go.uber.org/zap"

	"github.com/torture-harness/torture/docker/agent"
	"github.com/torture-harness/torture/histories"
)

// loadEvery is the interval between two records of the machine's load. Each record covers
// the time since the one before.
const loadEvery = 2 * time.Second

// recordLoad adds records about the processor load of the containers' machine, until the
// run ends. All nodes share that machine, so one agent measures it.
func (cl *Cluster) recordLoad(every time.Duration) {
	for cl.Ctx.Err() == nil {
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
			cl.Out.Put(histories.Op{Process: histories.World, Type: histories.Info, F: histories.LoadRecord, Value: histories.Encode(histories.Load(*r.Load))}, 0)
		}
	}
}
