package cluster

import (
	"context"
	"fmt"
	"time"

	"go.uber.org/zap"

	"github.com/torture-harness/torture/docker/internal/engine"
	"github.com/torture-harness/torture/histories/store"
)

// restartDelayMax limits the growing pause between the starts of a bystander, which load the engine.
const restartDelayMax = 30 * time.Second

// runBystander runs a bystander until ctx ends.
func (c *companion) runBystander(ctx context.Context) {
	err := c.prepare(ctx)
	if err == nil {
		overdue := time.AfterFunc(c.limit(), func() {
			if c.awaitedReady() && !c.ready.over() {
				c.giveUp(c.errorf("not ready after %v. Check its health check, or declare a longer boot time", c.limit()))
			}
		})
		defer overdue.Stop()
		err = c.keepRunning(ctx)
	}
	if err != nil {
		c.giveUp(err)
	}
}

// keepRunning starts the bystander as often as its declaration says. It returns an error if the
// bystander cannot start, or ends for good while another container waits for its probe.
func (c *companion) keepRunning(ctx context.Context) error {
	for pause := RestartDelay; ; pause = min(2*pause, restartDelayMax) {
		code, err := c.runOnce(ctx)
		if err != nil {
			return c.errorf("%w", err)
		}
		again := Restarts(c.node, code)
		if !again && c.awaitedReady() && !c.ready.over() {
			return c.errorf("it ended with exit code %d before it was ready", code)
		}
		if pause == RestartDelay {
			c.note(fmt.Sprintf("bystander %s ended with exit code %d, which does not affect the verdict. See %s",
				c.node.Name, code, store.Dir(c.cl.Config.Dir).NodePath(c.node.Name, store.NodeLogName)))
		}
		if !again || c.cl.Rest(ctx, pause) != nil {
			return nil
		}
	}
}

// giveUp handles the failure of a bystander. If a node or a job still waits for it, the run ends.
// Other bystanders start without it.
func (c *companion) giveUp(err error) {
	switch {
	case c.cl.Ctx.Err() != nil || c.cl.Failure() != nil:
	case engine.Needed(c.cl.System())[c.node.Name] && (!c.started.over() || c.awaitedReady() && !c.ready.over()):
		c.cl.Fail(fmt.Errorf("the system depends on %s, unless you pass --treat %s=off. %w", c.node.Name, c.node.Role, err))
	default:
		c.note("the run goes on without " + err.Error())
		c.started.fire()
		c.ready.fire()
	}
}

func (c *companion) note(text string) {
	c.cl.Log.Info("a bystander is not well", zap.String("note", text))
	c.cl.Config.Say(text)
}
