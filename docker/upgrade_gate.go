package docker

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/torture-harness/torture/docker/internal/cluster"
	"github.com/torture-harness/torture/docker/internal/engine"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/rollout"
	"github.com/torture-harness/torture/system"
)

const (
	// steadyTime is the least time after which a healthy process is no longer suspected of a crash loop. Many servers
	// open their port before they load the code that makes them exit.
	steadyTime = 10 * time.Second
	// checkEveryMax is the longest pause between two attempts at a health check. Each attempt starts a process.
	checkEveryMax = time.Second
)

// healthGate decides whether an upgrade may go on after a step with Params.Wait.
type healthGate struct {
	inWorld
	// exits counts those with a code other than 0, after which a restart policy has started the node again.
	exits perNode[atomic.Int64]
	// waived has the health check that the node has failed before the load and before each step, or nil.
	waived perNode[atomic.Pointer[system.Probe]]

	mu      sync.Mutex
	watches map[string]*healthWatch // the latest one of each node
}

// A healthWatch follows a node from its start in a step until it is no longer suspected of a crash loop.
type healthWatch struct {
	step   string // ID of the fault
	cancel func() // returns when the watch has ended

	stepOver context.Context // ends when the step need not wait any longer
	endStep  func()
	failure  error // why the node is not healthy then, or nil
}

func newHealthGate(in inWorld) *healthGate {
	return &healthGate{inWorld: in, exits: newPerNode[atomic.Int64](in), waived: newPerNode[atomic.Pointer[system.Probe]](in), watches: map[string]*healthWatch{}}
}

// try waives the health check of m if the present container fails it, since the next container would fail it
// too. It returns that failure. A check that has served as the probe ready is not tried, since the node has passed it.
func (g *healthGate) try(ctx context.Context, m *cluster.ForeignNode) (failure, err error) {
	check, _, err := engine.HealthCheck(ctx, g.cluster.Engine, m.Current())
	if check != nil && !reflect.DeepEqual(check, m.Node.Ready) {
		failure = m.Ask(ctx, *check, cluster.CallTimeout)
	}
	if failure == nil {
		check = nil
	}
	g.waived[m.Name].Store(check)
	return failure, err
}

// prepare must precede the shutdown of a victim. It tries a waived health check again. A check that has passed once is
// never waived, since a later failure may be due to another fault.
func (g *healthGate) prepare(ctx context.Context, m *cluster.ForeignNode) error {
	g.mu.Lock()
	earlier := g.watches[m.Name]
	g.mu.Unlock()
	if earlier != nil {
		earlier.cancel()
	}
	if g.waived[m.Name].Load() == nil {
		return nil
	}
	failure, err := g.try(ctx, m)
	if failure != nil {
		g.cluster.Config.Say(fmt.Sprintf("%s fails its health check even before its step of the upgrade, so the step does not wait for the same check: %v", m.Name, failure))
	}
	return err
}

// await waits until a victim of the step with that ID is healthy, or has ended for good. Further calls for the same
// step continue the wait.
func (g *healthGate) await(ctx context.Context, m *cluster.ForeignNode, step string) error {
	check, boot, err := engine.HealthCheck(ctx, g.cluster.Engine, m.Current())
	if err != nil {
		return m.Errorf("%w", err)
	}
	if reflect.DeepEqual(check, g.waived[m.Name].Load()) {
		check = nil
	} else if g.waived[m.Name].Swap(nil) != nil && check != nil {
		g.cluster.Config.Say(fmt.Sprintf("the next image of %s has another health check, so the step waits for that. If it does not fit your settings, give the service a healthcheck", m.Name))
	}
	g.mu.Lock()
	w := g.watches[m.Name]
	if w == nil || w.step != step {
		watching, cancel := context.WithCancel(g.cluster.Ctx)
		ended := make(chan struct{})
		w = &healthWatch{step: step, cancel: func() { cancel(); <-ended }}
		w.stepOver, w.endStep = context.WithCancel(context.Background())
		g.watches[m.Name] = w
		g.cluster.Working.Go(func() {
			defer close(ended)
			defer w.endStep()
			defer g.cluster.Roster.SetUnsteady(m.Name, false)
			g.watch(watching, m, w, check, recoveryLimit(boot))
		})
	}
	g.mu.Unlock()
	select {
	case <-w.stepOver.Done():
		return w.failure
	case <-ctx.Done():
		return m.Errorf("not healthy yet: %w", ctx.Err())
	}
}

// watch carries out w. A node that has not exited ends its step as soon as it is healthy. After an exit, the
// next step waits until the node is steady. If the node is not healthy after limit without any other fault, the run ends.
func (g *healthGate) watch(ctx context.Context, m *cluster.ForeignNode, w *healthWatch, check *system.Probe, limit time.Duration) {
	before, steady, stop := g.exits[m.Name].Load(), steadyTime, rollout.Stop{Node: m.Name}
	exits := 0                 // unlike stop.Exits, it includes those that another fault may have caused
	var healthySince time.Time // zero: the present process has not been healthy yet
	for calmSince, pause := time.Now(), cluster.AskEvery; m.State() != cluster.Broken; {
		disturbed := g.disturbed(w)
		if disturbed {
			calmSince = time.Now()
		}
		if n := int(g.exits[m.Name].Load() - before); n > exits {
			g.cluster.Roster.SetUnsteady(m.Name, true)
			if !disturbed { // a server that fails to start may keep its port open for long, as while it waits for its workers to end
				steady, stop.Exits = max(steady, limit), stop.Exits+n-exits
			}
			exits, healthySince = n, time.Time{}
			if !stop.Loops() { // a rare exit leaves the next process its whole time
				calmSince = time.Now()
			}
		}
		if healthySince.IsZero() {
			err := m.Alive(ctx, cluster.CallTimeout)
			if err != nil {
				err = fmt.Errorf("the probe alive fails: %w", err)
			} else if check != nil {
				if err = m.Ask(ctx, *check, cluster.CallTimeout); err != nil {
					err, pause = fmt.Errorf("the health check fails: %w", err), min(2*pause, checkEveryMax)
				}
			}
			switch waited := time.Since(calmSince); {
			case err == nil:
				healthySince, pause = time.Now(), cluster.AskEvery
			case waited > limit && ctx.Err() == nil:
				stop.Why, stop.Waited = err.Error(), histories.Duration(waited.Round(time.Second))
				g.giveUp(ctx, w, stop)
				return
			}
		}
		switch {
		case healthySince.IsZero():
		case time.Since(healthySince) >= steady:
			return
		case exits == 0:
			w.endStep()
		}
		if g.cluster.Rest(ctx, pause) != nil {
			return
		}
	}
}

// disturbed reports whether something else may keep the node of w from becoming healthy. That is a fault, or a peer
// that is still starting after a cure or a later step.
func (g *healthGate) disturbed(w *healthWatch) bool {
	g.w.mu.Lock()
	faulty := len(g.w.faults.Active) > 0
	g.w.mu.Unlock()
	g.mu.Lock()
	defer g.mu.Unlock()
	return faulty || slices.ContainsFunc(g.cluster.Roster.Players(), func(p histories.Player) bool {
		other := g.watches[p.Node]
		inLaterStep := other != nil && other.stepOver.Err() == nil && w.stepOver.Err() != nil
		return other != w && (inLaterStep || !p.Failed && g.w.recovery.awaits(p.Node))
	})
}

// giveUp ends the run with the record of stop, and returns when ctx ends. If a node has a damaged file, or a peer is out for good, the new version
// may not be to blame. The step then only remains uncured.
func (g *healthGate) giveUp(ctx context.Context, w *healthWatch, stop rollout.Stop) {
	excused := slices.ContainsFunc(g.cluster.Roster.Players(), func(p histories.Player) bool {
		return p.Damaged || p.Node != stop.Node && (p.Failed || g.cluster.ByName[p.Node].State() == cluster.Broken)
	})
	if excused {
		if g.cluster.Roster.SetFailed(stop.Node, true); w.stepOver.Err() == nil {
			w.failure = fmt.Errorf("node %s: %s", stop.Node, stop.Why)
		}
		return
	}
	g.cluster.Config.Say(fmt.Sprintf("the upgrade stops at %s, which has not become healthy within %v", stop.Node, stop.Waited))
	g.cluster.Out.Put(stop.Op(), 0)
	<-ctx.Done() // so that no further step begins
}
