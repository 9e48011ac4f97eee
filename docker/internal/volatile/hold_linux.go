package volatile

import (
	"time"

	"github.com/hanwen/go-fuse/v2/fuse"
)

const (
	// signalledGrace is the time after a kill for which a call stays held if an earlier signal has
	// interrupted it. The container's other processes get SIGKILL within that time.
	signalledGrace = 250 * time.Millisecond
	// silentGrace is the time after a kill at which a call fails even without an interrupt. Requests
	// for asynchronous I/O get none.
	silentGrace = 3 * time.Second
)

// A life is the time from the start of a node's first process to its end.
type life struct {
	killed chan struct{} // closed when that process has been sent SIGKILL
	doomed time.Time     // when the signal was requested; set before killed is closed
}

func (l *life) isKilled() bool {
	select {
	case <-l.killed:
		return true
	default:
		return false
	}
}

// hold implements Gate.hold.
//
// A process cannot end while the server has one of its requests. But it must not get an error
// while it can still act on it, for example by logging a panic. The server cannot see the caller,
// which is in another PID namespace. It learns only that the first signal has interrupted the call,
// and that may be Go's SIGURG. So an interrupt counts as a kill only once a kill was requested.
//
// The engine kills only a container's first process. The kernel kills the others when that one has
// ended. So each call waits for its own interrupt.
func (l *life) hold(cancel, until <-chan struct{}) fuse.Status {
	var interrupted time.Time
	for signal := cancel; !l.isKilled(); {
		select {
		case <-signal:
			signal, interrupted = nil, time.Now()
		case <-l.killed:
		case <-until:
			if !l.isKilled() {
				return fuse.OK
			}
		}
	}
	grace := silentGrace
	if !interrupted.IsZero() && interrupted.Before(l.doomed) {
		cancel, grace = nil, signalledGrace
	}
	select {
	case <-cancel:
	case <-time.After(grace):
	}
	return fuse.EINTR // which most programs retry, should one still be alive
}
