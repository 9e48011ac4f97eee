package sqlclient

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/torture-harness/torture/internal/blackbox/database"
	"github.com/torture-harness/torture/system"
)

// This file decides, before the first write, whether a run may use servers that torture has not started.

// A Role is the part of a server in replication.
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
//
// The driver is no database.Inspector, since no node may be passed over, and roles may change between two attempts at Setup.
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
			if e.Address == c.address { // a balancer may lead another session to another server than that of Setup
				nodes[i].Standing, errs[i] = c.standing(ctx)
				return
			}
			nodes[i].Standing, errs[i] = c.standingAt(ctx, e)
			if errs[i] != nil {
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
	err = cmp.Or(c.mustBeOneSystem(nodes), mustHavePrimary(nodes))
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

// standingAt inspects a node by a client of its own.
func (d *Driver) standingAt(ctx context.Context, e system.Endpoint) (Standing, error) {
	c, err := d.newClient(e)
	if err != nil {
		return Standing{}, err
	}
	defer c.Close()
	return c.standing(ctx)
}

func (c *client) standing(ctx context.Context) (standing Standing, err error) {
	err = c.withRemedy(ctx, func() (err error) {
		standing, err = c.session.Inspect(ctx, c.Table)
		return err
	})
	return standing, err
}

// mustBeOneSystem returns a Misconfigured error if the nodes show that they do not have the same data.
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
	return nil
}

// mustHavePrimary returns system.NotLeader if no node is a primary, since only a primary shows all that forbids a run.
// The error is Misconfigured if a replica would take writes.
func mustHavePrimary(nodes []inspected) error {
	first := func(role Role) int { return slices.IndexFunc(nodes, func(n inspected) bool { return n.Role == role }) }
	switch writable := first(WritableReplica); {
	case first(Primary) >= 0:
		return nil
	case writable >= 0:
		return database.Misconfiguredf("%s replicates another server, so torture does not write to it. Add the primary to --at", nodes[writable].address)
	}
	return system.NotLeader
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
		spare = min(spare, room-clients)
		if spare >= spareMin {
			continue
		}
		remedy := "Raise that limit"
		if room > spareMin {
			remedy = fmt.Sprintf("Pass --clients %d or less, or raise that limit", room-spareMin)
		}
		return 0, database.Misconfiguredf("at %s, %s leaves %d connections free. The run needs %d, and a quarter of the free ones must stay for other users. %s",
			n.address, limit, free, (clients+spareMin)*addresses, remedy)
	}
	return spare, nil
}
