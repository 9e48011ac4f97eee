package cluster

import (
	"context"
	"io"
	"time"

	"github.com/docker/docker/api/types/container"

	"github.com/torture-harness/torture/docker/internal/agent"
	"github.com/torture-harness/torture/histories"
)

// A Guest is the process in a node's container, as the cluster sees it. A native guest is one
// of torture's own nodes, and a foreign one belongs to a system that knows nothing of torture.
type Guest interface {
	Traits() Traits

	// equipAgent adds the node's volumes to the settings of the agent's container.
	equipAgent(context.Context, *container.HostConfig) error
	// greet completes the hello, and sends it to the agent.
	greet(context.Context, agent.Hello) error
	// launch creates and starts the node's container. It returns when the node serves.
	launch(context.Context) error

	// Alive returns an error unless the process answers its agent within timeout.
	Alive(ctx context.Context, timeout time.Duration) error
	// Reach returns an error unless a client's new connection reaches the node within timeout.
	Reach(ctx context.Context, timeout time.Duration) error
	// Invoke performs a client's operation, and never sends it twice. It returns the completion,
	// and the Lamport time of the node's answer.
	Invoke(context.Context, histories.Op) (done histories.Op, after uint64)

	// openLog opens the file that gets the output of a process.
	openLog() (io.WriteCloser, error)
	// RefreshRole brings the node's entry in the roster up to date.
	RefreshRole(context.Context)
	// drain saves the records that are still missing, and returns their highest Lamport time.
	drain(context.Context) (uint64, error)
	// crashKind returns the kind of the crash of a process that ended with code. planned is
	// the kind that torture was about to cause, or "".
	crashKind(life, code int, planned string) string
	// saveRecords saves the records that have not arrived by the end of the run.
	saveRecords(ctx context.Context) error
	// saveDisk copies the node's data to the run's directory.
	saveDisk(context.Context) error
}

// Traits are the properties of a guest that do not change during a run.
type Traits struct {
	port       uint16   // for clients
	ports      []uint16 // further ones for clients
	names      []string // that other nodes resolve, the host name first
	StopSignal string
	Grace      time.Duration // time to end after StopSignal
	Recovery   time.Duration // time to answer again after a cure
	Mute       bool          // Alive only opens a connection, which the kernel accepts for a paused process
	Apart      bool          // Alive uses another port than clients do
}
