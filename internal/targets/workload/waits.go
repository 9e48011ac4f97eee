package workload

import "time"

// Waits are the settings of a run from which the limit of its wait for data follows.
type Waits struct {
	Usual             time.Duration // the limit of a workload without one of its own
	Recovery, Timeout time.Duration
	DefaultRecovery   bool // the user has not chosen the recovery time
	Builtin           bool // the workload is the built-in one of its name
	WatchesRecovery   bool // the wait takes the place of the pause for recovery
}

// redeliveryFactor multiplies the usual limit if the elements may be background jobs. A broker may hold those of a
// killed worker for minutes: Celery on Redis looks for them every 100 s.
const redeliveryFactor = 3

// drainRecoveries is the least time limit of a queue's drain, as a multiple of the recovery time. Each failed dequeue may
// hide an element for one recovery time, and the drain calls a missing element lost near its limit.
const drainRecoveries = 5

// backlogTimeouts is the part of the wait for a backlog that does not depend on the recovery time, as a multiple of the timeout.
// With the defaults, the wait equals awaitRedelivery. A short timeout of redelivery hardly shortens it, since a broker may check it rarely.
const backlogTimeouts = 65

// awaitRedelivery returns the limit for elements that a broker may deliver again. A recovery time that the user has chosen is a deadline.
func awaitRedelivery(w Waits) time.Duration {
	if !w.DefaultRecovery {
		return w.Usual
	}
	return redeliveryFactor * w.Usual
}

// awaitDrain returns the limit for the drain of the built-in queue.
func awaitDrain(w Waits) time.Duration {
	if !w.Builtin {
		return w.Usual
	}
	return max(w.Usual, drainRecoveries*w.Recovery)
}

// awaitBacklog returns the limit for a backlog that is watched from the end of the load.
func awaitBacklog(w Waits) time.Duration {
	if !w.WatchesRecovery {
		return w.Usual
	}
	return 2*w.Recovery + backlogTimeouts*w.Timeout
}
