package cluster

import (
	"context"

	"github.com/docker/docker/api/types/container"
)

// A Supervisor makes those decisions in the life of a node that depend on faults.
type Supervisor interface {
	// Equip adds the privileges that faults need to the settings of a foreign node's agent.
	Equip(m *ForeignNode, agent *container.HostConfig)
	// Restarting is called before the start of each process of m but the first. cause is the kind of the
	// crash by which torture ended the one before, or "". started is called when the process runs.
	Restarting(ctx context.Context, m *Member, cause string) (started func())
	// ExplainExit returns the kind of the crash to record for a process that torture did not end as planned.
	// It is called once for each such exit, and may change the state of faults.
	ExplainExit(ctx context.Context, m *Member, e Exit) string
	// Broke is called when m has ended for good, with the kind of the crash. It runs as if within m.WithState.
	Broke(m *Member, kind string)
	// Restart is called after a crash that does not end m for good. It starts m again, unless a fault keeps it down.
	Restart(m *Member)
	// LogMark returns the mark (see package logmark) that excuses a fatal line written now, or "". life is
	// the number of the writing process.
	LogMark(m *ForeignNode, life int) string
}

// An Exit is the end of a node's process.
type Exit struct {
	Life int // number of the process
	Code int
	Kind string // of the crash, if no fault explains it
}
