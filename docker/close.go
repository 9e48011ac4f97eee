package docker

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
func (w *World) Close() error {
	w.closing.Do(func() {
		begun := time.Now()
		w.cancel()
		w.http.CloseIdleConnections() // frees file descriptors for the requests below
		ctx, cancel := context.WithTimeout(context.Background(), closeTimeout+largeClusterTime(len(w.members)))
		defer cancel()
		go w.cancelOnSilence(ctx, cancel)
		w.accompanying.Wait() // so that no container appears after the removal
		saved := parallel.Each(w.members, func(m *member) error {
			return w.jobs.Do(func() error { return m.finish(ctx) })
		})
		var astray error
		if saved == nil && w.failure() == nil {
			// The agents still hold the nodes' ports, and the clients' container still runs.
			astray = cmp.Or(w.clients.AskRemovedNodes(ctx), w.clients.Close())
		}
		err := w.removeAll(ctx)
		w.working.Wait()
		broken := cmp.Or(astray, w.clients.Close())
		if saved != nil || err != nil {
			cancel()
		}
		w.awaitLogs(ctx)
		w.saveLogTimes()
		w.http.CloseIdleConnections()
		if err != nil {
			err = leftoverError{err}
		}
		w.closed = errors.Join(broken, saved, err, w.cli.Close())
		w.log.Info("cluster is removed", zap.Duration("elapsed", time.Since(begun)))
	})
	return w.closed
}

// retry calls ask until it succeeds, but at most attempts times. It also stops if the
// requested object does not exist, or when ctx ends. At the end of a run, one failed
// request should not make the run fail.
func retry(ctx context.Context, ask func() error) (err error) {
	for range attempts {
		if err = ask(); err == nil || cerrdefs.IsNotFound(err) || ctx.Err() != nil {
			break
		}
	}
	return err
}

// cancelOnSilence queries the Docker engine about every second until ctx ends. It calls
// giveUp after silentMax queries in a row without an answer.
func (w *World) cancelOnSilence(ctx context.Context, giveUp func()) {
	for open := 0; ctx.Err() == nil; {
		if open++; engine.Check(ctx, w.cli) == nil {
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

// noteUnconfirmed remembers the name of a container or network if err leaves open whether
// the Docker engine will create it.
func (w *World) noteUnconfirmed(name string, err error) {
	if errors.Is(err, context.DeadlineExceeded) || client.IsErrConnectionFailed(err) {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.unconfirmed = append(w.unconfirmed, name)
	}
}

// removeAll removes the run's objects until the Docker engine lists none. Unconfirmed
// objects may appear later, so removeAll also waits for these, up to unconfirmedTimeout.
func (w *World) removeAll(ctx context.Context) error {
	patience, cancel := context.WithTimeout(ctx, unconfirmedTimeout)
	defer cancel()
	for failures := 0; ; {
		gone, err := engine.Remove(ctx, w.cli, w.cfg.RunID)
		w.unconfirmed = slices.DeleteFunc(w.unconfirmed, func(name string) bool {
			return slices.Contains(gone.Containers, name) || slices.Contains(gone.Networks, name)
		})
		switch {
		case err != nil:
			if failures++; failures > attempts || ctx.Err() != nil {
				return err
			}
		case !gone.Empty():
		case len(w.unconfirmed) == 0:
			return nil
		default:
			select {
			case <-time.After(engine.Quiet / 2):
			case <-patience.Done():
				return fmt.Errorf("the docker engine has not answered the request to create %s, and may still carry it out", strings.Join(w.unconfirmed, ", "))
			}
		}
	}
}

// awaitLogs waits until the output of all containers is saved, but at most logsTimeout
// and until ctx ends. Then it closes the connections, because the output of a container
// that still exists, or never ran, has no end.
func (w *World) awaitLogs(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, logsTimeout)
	defer cancel()
	ended := make(chan struct{})
	go func() {
		w.logs.Wait()
		close(ended)
	}()
	select {
	case <-ended:
	case <-ctx.Done():
		w.closeLogs()
		<-ended
	}
}

// saveLogTimes writes the times of the lines of all logs, for the report.
func (w *World) saveLogTimes() {
	zero := w.base.Add(time.Duration(w.began.Load()))
	err := w.nodeLogs.SaveTimes(zero)
	for _, m := range w.members {
		if f, ok := m.guest.(*foreign); ok {
			err = errors.Join(err, f.log.logs.SaveTimes(zero))
		}
	}
	if err != nil { // the logs are whole without them
		w.log.Warn("the times of the logs are not saved", zap.Error(err))
	}
}
