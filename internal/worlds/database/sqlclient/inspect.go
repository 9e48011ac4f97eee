package sqlclient

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/torture-harness/torture/internal/worlds/database"
	"github.com/torture-harness/torture/system"
)

// This file decides, before the first write, whether a run may use servers that torture has not started.

// A Role says whether a server takes writes.
type Role int

// The roles of servers.
const (
	Replica Role = iota
	// WritableReplica follows another server, but would accept a write.
	WritableReplica
	Primary
)

// A Standing is what a server shows of its place among others, and of its room for a run.
type Standing struct {
	Role Role
	// Server tells a primary from all others, at whichever address. It is "" if the server does not show that.
	Server string
	// System is the same for all servers that have the same data. It is "" if the server does not show that.
	System string
	// MultiPrimary means that the server may be one of several primaries that have the same data.
	MultiPrimary bool
	// Free has the number of connections that the user could still open without this one, by the name of the limit.
	Free map[string]int
}

// An inspected node is an address with the Standing of its server.
type inspected struct {
	address string
	Standing
}

// Inspect looks at each node of the run, and commits nothing. It returns a Misconfigured error if a run with that many
// clients could do harm. Otherwise it bounds the connections of the driver's later clients.
func (c *client) Inspect(ctx context.Context, clients int) error {
	names := slices.Sorted(maps.Keys(c.nodes))
	slices.SortStableFunc(names, func(a, b string) int { return cmp.Compare(c.nodes[a], c.nodes[b]) })
	names = slices.CompactFunc(names, func(a, b string) bool { return c.nodes[a] == c.nodes[b] }) // a node may have aliases
	nodes, errs := make([]inspected, len(names)), make([]error, len(names))
	var all sync.WaitGroup
	for i, name := range names {
		all.Go(func() {
			e := system.Endpoint{Node: name, Address: c.nodes[name], Nodes: c.nodes}
			nodes[i].address = e.Address
			nodes[i].Standing, errs[i] = c.standingAt(ctx, e)
			if errs[i] != nil && e.Address != c.address { // the caller names this client's node
				errs[i] = fmt.Errorf("the other node %s: %w", e.Address, errs[i])
			}
		})
	}
	all.Wait()
	if i := slices.IndexFunc(errs, func(err error) bool { return errors.As(err, new(database.Misconfigured)) }); i >= 0 {
		return errs[i]
	}
	err := cmp.Or(errs...)
	if err != nil {
		return err
	}
	err = c.mustBeOneSystem(nodes)
	if err != nil {
		return err
	}
	for _, n := range nodes {
		spare, err := n.spare(clients, nodes)
		if err != nil {
			return err
		}
		c.tallies.Store(n.address, newTally(clients, spare))
	}
	return nil
}

// standingAt inspects one node, by a session of its own.
func (d *Driver) standingAt(ctx context.Context, e system.Endpoint) (standing Standing, err error) {
	c, err := d.newClient(e)
	if err != nil {
		return standing, err
	}
	defer c.Close()
	err = c.withRemedy(ctx, func() (err error) {
		standing, err = c.session.Inspect(ctx, d.Table)
		return err
	})
	return standing, err
}

// mustBeOneSystem returns a Misconfigured error if the nodes show that they do not have the same data, or that only replicas would take writes.
func (d *Driver) mustBeOneSystem(nodes []inspected) error {
	for i, a := range nodes {
		for _, b := range nodes[:i] {
			if differ(a.System, b.System) {
				return database.Misconfiguredf("%s and %s are separate databases, since they have different identifiers. "+
					"List only one system's servers. A logical subscriber is separate too, since it gets no new table", b.address, a.address)
			}
			if a.Role == Primary && b.Role == Primary && differ(a.Server, b.Server) && !(a.MultiPrimary && b.MultiPrimary) {
				return database.Misconfiguredf("%s and %s both take writes. They are separate databases, or one is a replica that torture cannot recognize, "+
					"whose replication a write could stop. %s", b.address, a.address, d.TwoPrimaries)
			}
		}
	}
	first := func(role Role) int { return slices.IndexFunc(nodes, func(n inspected) bool { return n.Role == role }) }
	if i := first(WritableReplica); i >= 0 && first(Primary) < 0 {
		return database.Misconfiguredf("%s replicates another server, so torture does not write to it. Add the primary to --at", nodes[i].address)
	}
	return nil
}

// differ reports whether two identifiers are known, and are not the same.
func differ(a, b string) bool { return a != "" && b != "" && a != b }

// spare returns how many connections the run may have at n beyond those of its clients. It leaves a quarter of the free ones to
// other users. Addresses that lead to the same server share the rest. Any client may come to any node.
func (n inspected) spare(clients int, nodes []inspected) (int, error) {
	addresses := 0
	for _, other := range nodes {
		if other.address == n.address || n.Server != "" && other.Server == n.Server {
			addresses++
		}
	}
	spare := spareMax
	for _, limit := range slices.Sorted(maps.Keys(n.Free)) {
		free := max(n.Free[limit], 0)
		room := free * 3 / 4 / addresses
		if spare = min(spare, room-clients); spare >= spareMin {
			continue
		}
		remedy := "Raise that limit"
		if room > spareMin {
			remedy = fmt.Sprintf("Pass --clients %d or less, or raise that limit", room-spareMin)
		}
		return 0, database.Misconfiguredf("%s leaves %d connections free at %s. The run needs %d, and a quarter of the free ones must stay for other users. %s",
			limit, free, n.address, (clients+spareMin)*addresses, remedy)
	}
	return spare, nil
}
