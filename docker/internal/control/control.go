// Package control has the requests to an agent about the disks, the clock and the connections of a foreign
// node. They travel as text within the messages of package agent, so that their types are no part of the API.
package control

import (
	"net/netip"

	"github.com/torture-harness/torture/docker/internal/damage"
	"github.com/torture-harness/torture/docker/internal/tcpfault"
	"github.com/torture-harness/torture/docker/internal/vdso"
	"github.com/torture-harness/torture/docker/internal/volatile"
	"github.com/torture-harness/torture/internal/blackbox/egress"
	"github.com/torture-harness/torture/internal/histories/runclock"
)

// Version changes with the requests and with the rules of disks. A run refuses an agent of another version,
// since its faults would differ from those that the result describes.
const Version = 1

// AbleTap is the key of agent.Response.Able for the ability to break single connections.
const AbleTap = "tap"

// A Request asks the agent for one action. Exactly one field is set.
type Request struct {
	// Gate concerns the crash points of the mounted disks.
	Gate *volatile.GateRequest `json:"gate,omitempty"`
	// Trouble concerns the malfunction of the mounted disks.
	Trouble *volatile.TroubleRequest `json:"trouble,omitempty"`
	// Corrupt is a step of a fault that damages a file.
	Corrupt *damage.Request `json:"corrupt,omitempty"`
	// Erase unmounts all disks, and empties each directory in this one. The node must be down.
	Erase string `json:"erase,omitempty"`
	// Clock concerns the time of day of the other processes in the agent's PID namespace.
	Clock *vdso.Request `json:"clock,omitempty"`
	// Connections concerns the faults of the node's TCP connections.
	Connections *tcpfault.Request `json:"connections,omitempty"`
	// Time reads the clocks of the agent's machine, for any kind of node.
	Time bool `json:"time,omitempty"`
	// Fence keeps the packets of the agent's network namespace within the run, for any kind of container. An agent gets it once.
	Fence *Fence `json:"fence,omitempty"`
	// Blocked lists the first destinations that the Fence has blocked.
	Blocked bool `json:"blocked,omitempty"`
}

// A Fence says to which addresses a container may open connections. It may always answer those of others.
type Fence struct {
	Subnets []netip.Prefix `json:"subnets"` // of the run's networks
	Host    []netip.Addr   `json:"host"`    // addresses within Subnets that belong to the host, and are blocked
	// Overheard are the ranges at which any service of the host hears UDP packets. These are blocked.
	Overheard []netip.Prefix `json:"overheard,omitempty"`
	// Open are exceptions, which outweigh both. The agent's /etc/hosts must have their names. egress.Host includes Host.
	Open []egress.Address `json:"open,omitempty"`
	// Locked keeps the container from changing the rules, although it has NET_ADMIN.
	Locked bool `json:"locked,omitempty"`
}

// A Response has the result of a Request, in the field of the same name.
type Response struct {
	Gate    volatile.GateState    `json:"gate,omitzero"`
	Trouble volatile.TroubleState `json:"trouble,omitzero"`
	Corrupt damage.Response       `json:"corrupt,omitzero"`
	Clock   []vdso.Reading        `json:"clock,omitempty"`
	Time    runclock.Reading      `json:"time,omitzero"`
	Blocked []netip.AddrPort      `json:"blocked,omitempty"`

	Connections tcpfault.Response `json:"connections,omitzero"`
	// Version comes with Time, and is the agent's constant of that name.
	Version int `json:"version,omitempty"`
	// Names is a result of a power loss, with an element for each disk in the order of mounting.
	Names []LostNames `json:"names,omitempty"`
	// WholeSyncs is a result of a power loss: the sum of volatile.Loss.WholeSyncs over all disks.
	WholeSyncs int `json:"whole-syncs,omitempty"`
	// Files is a result of a power loss or an eviction, in the same order.
	Files []LostFiles `json:"files,omitempty"`
}

// LostFiles are the files of a disk whose unsynced data was dropped.
type LostFiles struct {
	Count int                 `json:"count"`
	Some  []volatile.LostFile `json:"some,omitempty"` // first the renamed ones, then those that lost most
}

// LostNames are the changes of a disk's directories that a power loss has undone.
type LostNames struct {
	Count int                 `json:"count"`
	Some  []volatile.LostName `json:"some,omitempty"` // the first is the most likely to have held data
}
