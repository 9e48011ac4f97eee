package cluster

import (
	"context"
	"errors"
	"fmt"
	"time"

	"go.uber.org/zap"

	"github.com/torture-harness/torture/docker/internal/engine"
	"github.com/torture-harness/torture/docker/internal/parallel"
	"github.com/torture-harness/torture/internal/base/resources"
)

// Start creates the containers. When all nodes answer, it calls whenUp, which shares the time limit of
// the start. After an error, nothing is left on the engine, unless the error says so.
func (cl *Cluster) Start(ctx context.Context, whenUp func(context.Context) error) error {
	if err := cl.inspectEngine(ctx); err != nil {
		return errors.Join(err, cl.Engine.Close())
	}
	if err := cl.prepareAndStart(ctx, func(ctx context.Context) error { return cl.startNodes(ctx, whenUp) }); err != nil {
		err = engine.Condense(err)
		if gone := cl.Failure(); gone != nil {
			err = engine.Condense(gone) // other errors are consequences of this one
		} else if ctx.Err() == nil {
			err = cl.adviseDoctor(err)
		}
		for _, message := range cl.fences.report() {
			err = fmt.Errorf("%w\n%s", err, message)
		}
		if closed := cl.Close(); errors.As(closed, new(leftoverError)) {
			cl.Log.Info("objects of the run may be left on the docker engine", zap.Error(closed))
			err = leftoverError{err}
		}
		return err
	}
	cl.began.Store(int64(time.Since(cl.base)))
	go cl.watch(WatchEvery, engine.AnswerTimeout)
	go cl.recordLoad(loadEvery, new(resources.WaitMeter).Measure)
	for _, m := range cl.Members {
		if period := time.Duration(m.quotaPeriod.Load()); period > 0 {
			cl.Working.Go(func() { m.recordThrottling(period, loadEvery) })
		}
	}
	if cl.Config.Foreign != nil {
		cl.Working.Go(func() { cl.engineClock.reportJumps(WatchEvery) })
	}
	for _, m := range cl.Foreigners() {
		if m.Node.Leader != nil {
			cl.Working.Go(m.watchRole)
		}
		if m.Node.Replica != nil {
			cl.Working.Go(m.watchReplica)
		}
	}
	return nil
}

// TryAgent starts only the agent of the first node, calls try with that node, and removes the cluster.
// It is an alternative to Start.
func (cl *Cluster) TryAgent(ctx context.Context, try func(context.Context, *Member) error) (err error) {
	if err := cl.inspectEngine(ctx); err != nil {
		return errors.Join(err, cl.Engine.Close())
	}
	defer func() { err = errors.Join(err, cl.Close()) }()
	return cl.prepareAndStart(ctx, func(ctx context.Context) error {
		if err := cl.Members[0].startAgent(ctx); err != nil {
			return err
		}
		return try(ctx, cl.Members[0])
	})
}

// TryNode starts the node beside the agent of TryAgent, and returns when it answers.
func (m *ForeignNode) TryNode(ctx context.Context) error { return m.startNode(ctx) }

// inspectEngine asks the engine for its description, and chooses where ports are published.
func (cl *Cluster) inspectEngine(ctx context.Context) (err error) {
	if cl.info, err = engine.Inspect(ctx, cl.Engine); err != nil {
		return err
	}
	cl.Podman = cl.info.Product == engine.Podman
	return cl.publisher.chooseBindings(ctx)
}

// largeClusterTime returns the further time in which the engine must start or remove a cluster with
// more nodes than it handles at once.
func largeClusterTime(nodes int) time.Duration {
	return time.Duration(max(0, nodes-engine.JobsMax)) * 3 * time.Second
}

// prepareAndStart creates the image, the lifeline and the network, and then calls start.
// All this must be done within cl.upTimeout, which a slow engine extends. If torture must be
// built first, the build does not count.
func (cl *Cluster) prepareAndStart(ctx context.Context, start func(context.Context) error) (err error) {
	var files []engine.File
	cl.Image = engine.PreparedImage(ctx, cl.Engine, cl.Config.Binary)
	if cl.Image == "" || cl.clientHost != nil {
		if files, err = cl.imageFiles(ctx); err != nil {
			return err
		}
	}
	if cl.clientHost != nil {
		cl.clientHost.executable = files
	}
	limited, cancel := engine.WithTimeout(ctx, cl.Engine, cl.upTimeout)
	defer cancel()
	if err = cl.prepare(limited, files); err == nil {
		err = start(limited)
	}
	if err != nil && ctx.Err() == nil && limited.Err() != nil {
		return fmt.Errorf("the cluster is not up after %v: %w. The docker engine at %s may hang", cl.upTimeout, withCause(limited, err), cl.Engine.DaemonHost())
	}
	return err
}

// imageFiles returns the files of the agents' image.
func (cl *Cluster) imageFiles(ctx context.Context) ([]engine.File, error) {
	return engine.Files(ctx, cl.Config.Binary, cl.info.Arch, cl.Config.Say)
}

// withCause adds to err the reason why ctx has ended, unless err has it. A timeout's reason names the load.
func withCause(ctx context.Context, err error) error {
	if cause := context.Cause(ctx); err != nil && cause != nil && !errors.Is(err, cause) {
		return fmt.Errorf("%w: %w", err, cause)
	}
	return err
}

// prepare creates the image, the lifeline and the network, in this order. The lifeline
// marks the run as in progress, so torture clean never mistakes the network for a
// leftover.
func (cl *Cluster) prepare(ctx context.Context, files []engine.File) error {
	if err := cl.openLifeline(ctx, files); err != nil {
		return err
	}
	return cl.Networks.createAll(ctx)
}

// startNodes starts all nodes, waits until they answer, and calls whenUp.
func (cl *Cluster) startNodes(ctx context.Context, whenUp func(context.Context) error) error {
	begun := time.Now()
	if err := parallel.Each(cl.Members, func(m *Member) error {
		return cl.Throttle.Do(func() error { return m.startAgent(ctx) })
	}); err != nil {
		return err
	}
	err := cl.fences.survey(ctx)
	if err != nil {
		return err
	}
	err = parallel.Each(cl.Members, func(m *Member) error { return m.raiseFence(ctx) })
	if err != nil {
		return err
	}
	if err := cl.ChooseAddresses(ctx); err != nil {
		return err
	}
	if err := cl.engineClock.measure(ctx); err != nil {
		return err
	}
	cl.Companions.start()
	defer cl.announceWaits(firstNotice, noticeEvery)()
	if err := parallel.Each(cl.Members, func(m *Member) error { return m.startNode(ctx) }); err != nil {
		return err
	}
	if err := whenUp(ctx); err != nil {
		return err
	}
	cl.Log.Info("cluster is up", zap.Int("nodes", len(cl.Members)), zap.Duration("elapsed", time.Since(begun)))
	return nil
}
