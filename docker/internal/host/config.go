package host

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"time"

	"go.uber.org/zap"

	"github.com/torture-harness/torture/docker/internal/host/wire"
	"github.com/torture-harness/torture/node"
)

// Config holds which node to run, its peers' addresses, and where it listens.
type Config struct {
	ID    node.ID
	Peers []node.ID // all nodes including this one, in the order that all nodes use
	Roles []string  // of Peers, as declared; nil: they have none
	// Addrs holds the peer address, host:port, of every node but this one. A
	// name is resolved anew at each dial.
	Addrs map[node.ID]string

	PeerAddr string // host:port to listen at for peers
	HTTPAddr string // host:port to listen at for clients and control
	// PeerListener and HTTPListener replace PeerAddr and HTTPAddr if set. Run
	// closes them.
	PeerListener, HTTPListener net.Listener

	Dir      string // folder of the node's files; created if missing
	New      func() node.Node
	Messages node.Codec
	Log      *zap.Logger // nil: no log

	// AnswerTimeout is how long a client's request may stay unanswered; 0
	// means 60 s.
	AnswerTimeout time.Duration
	// NoFsync makes syncs return without fsync, which takes no time. Synced data then
	// still survives SIGKILL and the power losses that torture simulates, but not a power
	// loss of the machine.
	NoFsync bool
	// CompactMin is the size in bytes from which the disk's file is compacted;
	// 0 means 4 MiB.
	CompactMin int64
	// Lamport is a lower bound for this process's Lamport times.
	Lamport uint64
}

// Errors of Run that a caller may tell apart.
var (
	// ErrPowerLost is the error of Run after a simulated power loss. Unsynced writes are
	// lost.
	ErrPowerLost = errors.New("power lost")
	// ErrPanic is the error of Run after a panic of the node. The record "panic" has the
	// stack.
	ErrPanic = errors.New("the node panicked")
)

// ExitCode returns the exit status for an error of Run: 0 after a graceful stop, 137
// after a power loss (as after SIGKILL), 134 after a panic of the node (as after
// SIGABRT), else 1.
func ExitCode(err error) int {
	switch {
	case err == nil:
		return 0
	case errors.Is(err, ErrPowerLost):
		return wire.ExitKilled
	case errors.Is(err, ErrPanic):
		return wire.ExitPanic
	}
	return 1
}

// complete sets defaults, and returns all errors in the configuration at once.
func (c *Config) complete() error {
	var errs []error
	wrong := func(format string, args ...any) { errs = append(errs, fmt.Errorf("host config: "+format, args...)) }
	if c.ID == "" || len(c.ID) > idMax {
		wrong("the node's id %q must have 1 to %d bytes", c.ID, idMax)
	}
	if !slices.Contains(c.Peers, c.ID) {
		wrong("the peers %v lack the node itself, %q", c.Peers, c.ID)
	}
	if c.Roles != nil && len(c.Roles) != len(c.Peers) {
		wrong("%d roles for %d peers: want one for each, or none", len(c.Roles), len(c.Peers))
	}
	for _, p := range c.Peers {
		if p != c.ID && c.Addrs[p] == "" {
			wrong("peer %q has no address", p)
		}
	}
	if c.PeerListener == nil && c.PeerAddr == "" {
		wrong("no address to listen at for peers")
	}
	if c.HTTPListener == nil && c.HTTPAddr == "" {
		wrong("no address to listen at for clients")
	}
	if c.Dir == "" {
		wrong("no data directory")
	}
	if c.New == nil || c.Messages == nil {
		wrong("no node to run: New and Messages must be set")
	}
	if c.Log == nil {
		c.Log = zap.NewNop()
	}
	c.Log = c.Log.With(zap.String("node", string(c.ID)))
	if c.AnswerTimeout <= 0 {
		c.AnswerTimeout = time.Minute
	}
	if c.CompactMin <= 0 {
		c.CompactMin = 4 << 20
	}
	return errors.Join(errs...)
}
