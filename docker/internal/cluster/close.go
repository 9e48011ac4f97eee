package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	cerrdefs "github.com/containerd/errdefs"
	"github.com/docker/docker/client"
	"go.uber.org/zap"

	"github.com/torture-harness/torture/docker/internal/engine"
	"github.com/torture-harness/torture/docker/internal/parallel"
)

const (
	// closeTimeout limits the time of Close if the Docker engine answers slowly.
	closeTimeout = time.Minute
	// silentMax is the number of unanswered queries in a row after which Close gives up
	// on the Docker engine.
	silentMax = 2
	// logsTimeout limits the wait for the last output of removed containers.
	logsTimeout = 5 * time.Second
	// unconfirmedTimeout limits the wait for objects whose creation the Docker engine did
	// not confirm.
	unconfirmedTimeout = 8 * time.Second
)

// Close removes the cluster, even if it is incomplete or has failed. It also saves the
// nodes' records, logs and disks in the run's directory. The error includes the objects
// that could not be removed. Further calls return the same error.
func (cl *Cluster) Close() error {
	cl.closing.Do(func() {
		begun := time.Now()
		for _, message := range cl.fences.report() {
			cl.Config.Say(message)
		}
		cl.cancel()
		cl.http.CloseIdleConnections() // frees file descriptors for the requests below
		ctx, cancel := engine.WithTimeout(context.Background(), cl.Engine, closeTimeout+largeClusterTime(len(cl.Members)))
		defer cancel()
		go cl.cancelOnSilence(ctx, cancel)
		cl.Companions.running.Wait() // so that no container appears after the removal
		lost, unfinished := cl.finishNodes(ctx)
		finished := lost == nil && unfinished == nil
		var astray error
		allEnded := !slices.ContainsFunc(cl.Members, func(m *Member) bool { return m.survived })
		if !allEnded && cl.Config.Foreign != nil {
			unfinished = errors.Join(unfinished, errors.New("a node may still run, so torture could not verify that the clients fail without the nodes"))
		}
		if allEnded && lost == nil && cl.Failure() == nil {
			// The agents still hold the nodes' ports, and the clients' container still runs.
			astray = cmp.Or(cl.clients.AskRemovedNodes(ctx), cl.clients.Close())
		}
		lost = errors.Join(lost, parallel.Each(cl.Members, (*Member).disconnect))
		err := cl.removeAll(ctx)
		cl.Working.Wait()
		broken := cmp.Or(astray, cl.clients.Close())
		if !finished || err != nil {
			cancel()
		}
		cl.awaitLogs(ctx)
		cl.saveLogTimes()
		cl.http.CloseIdleConnections()
		if err != nil {
			err = leftoverError{errors.Join(unfinished, err)}
		} else if unfinished != nil {
			err = unfinishedError{unfinished}
		}
		cl.closed = engine.Condense(errors.Join(broken, lost, err, cl.Engine.Close()))
		cl.Log.Info("cluster is removed", zap.Duration("elapsed", time.Since(begun)))
	})
	return cl.closed
}

// finishNodes calls finish for all nodes, and joins their errors.
func (cl *Cluster) finishNodes(ctx context.Context) (lost, other error) {
	others := make([]error, len(cl.Members))
	lost = parallel.N(len(cl.Members), func(i int) error {
		return cl.Throttle.Do(func() (err error) {
			err, others[i] = cl.Members[i].finish(ctx)
			return err
		})
	})
	return lost, errors.Join(others...)
}

// Retry calls ask until it succeeds, but at most Attempts times. It also stops if the
// requested object does not exist, or when ctx ends. At the end of a run, one failed
// request should not make the run fail.
func Retry(ctx context.Context, ask func() error) (err error) {
	for range Attempts {
		if err = ask(); err == nil || cerrdefs.IsNotFound(err) || ctx.Err() != nil {
			break
		}
	}
	return err
}

// cancelOnSilence queries the Docker engine about every second until ctx ends. It calls
// giveUp after silentMax queries in a row without an answer.
func (cl *Cluster) cancelOnSilence(ctx context.Context, giveUp func()) {
	for open := 0; ctx.Err() == nil; {
		if open++; engine.Check(ctx, cl.Engine) == nil {
			open = 0
		}
		if open == silentMax {
			giveUp()
		}
		select {
		case <-ctx.Done():
		case <-time.After(time.Second):
		}
	}
}

// noteUnconfirmed remembers the name of a container, network or volume if err leaves open whether
// the Docker engine will create it.
func (cl *Cluster) noteUnconfirmed(name string, err error) {
	if errors.Is(err, context.DeadlineExceeded) || client.IsErrConnectionFailed(err) {
		cl.mu.Lock()
		defer cl.mu.Unlock()
		cl.unconfirmed = append(cl.unconfirmed, name)
	}
}

// removeAll removes the run's objects until the Docker engine lists none. Unconfirmed
// objects may appear later, so removeAll also waits for these, up to unconfirmedTimeout.
func (cl *Cluster) removeAll(ctx context.Context) error {
	patience, cancel := context.WithTimeout(ctx, unconfirmedTimeout)
	defer cancel()
	for failures := 0; ; {
		gone, err := engine.Remove(ctx, cl.Engine, cl.Config.RunID)
		cl.unconfirmed = slices.DeleteFunc(cl.unconfirmed, func(name string) bool {
			return slices.Contains(slices.Concat(gone.Containers, gone.Networks, gone.Volumes), name)
		})
		switch {
		case err != nil:
			if failures++; failures > Attempts || ctx.Err() != nil {
				return err
			}
		case !gone.Empty():
		case len(cl.unconfirmed) == 0:
			return nil
		default:
			select {
			case <-time.After(engine.Quiet / 2):
			case <-patience.Done():
				return fmt.Errorf("the docker engine has not answered the request to create %s, and may still carry it out", strings.Join(cl.unconfirmed, ", "))
			}
		}
	}
}

// awaitLogs waits until the output of all containers is saved, but at most logsTimeout
// and until ctx ends. Then it closes the connections, because the output of a container
// that still exists, or never ran, has no end.
func (cl *Cluster) awaitLogs(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, logsTimeout)
	defer cancel()
	ended := make(chan struct{})
	go func() {
		cl.logs.Wait()
		close(ended)
	}()
	select {
	case <-ended:
	case <-ctx.Done():
		cl.closeLogs()
		<-ended
	}
}

// saveLogTimes writes the times of the lines of all logs, for the report.
func (cl *Cluster) saveLogTimes() {
	zero := cl.base.Add(time.Duration(cl.began.Load()))
	err := cl.nodeLogs.SaveTimes(zero)
	for _, m := range cl.Members {
		if f, ok := m.Guest.(*ForeignNode); ok {
			err = errors.Join(err, f.log.logs.SaveTimes(zero))
		}
	}
	if err != nil { // the logs are whole without them
		cl.Log.Warn("the times of the logs are not saved", zap.Error(err))
	}
}

// leftoverError is the error of Start and Close if objects of the run may be left on the
// Docker engine.
type leftoverError struct{ error }

func (e leftoverError) Unwrap() error { return e.error }

// Left returns true. Package internal/results/conduct recognizes the error by this method, without
// importing this package.
func (leftoverError) Left() bool { return true }

// unfinishedError is the error of Close if the cluster is removed, but an earlier step has failed, such
// as the copy of a node's disk.
type unfinishedError struct{ error }

func (e unfinishedError) Unwrap() error { return e.error }

// Left returns false. Package internal/results/conduct keeps the verdict of a run after an error with this method.
func (unfinishedError) Left() bool { return false }
