package redis

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/internal/blackbox/database"
	"github.com/torture-harness/torture/system"
)

// failoverPatience is the time for which two primaries with a common past may be in a failover. Sentinel demotes the old
// one after about 10 seconds.
const failoverPatience = 20 * time.Second

// A sighting is what the inspection has learned at one address.
type sighting struct {
	client     *client // of the node that has led there
	advertised string  // "" is that node itself

	info       info     // nil for a proxy, and for a server that has not answered
	marks      []string // see database.Unrelated
	neighbours []string // the advertised addresses of further servers to which a client may be led
	refusal    error
}

// String names the server, and the Sentinel that has led there.
func (s sighting) String() string {
	if s.advertised == "" {
		return s.client.endpoint.Address
	}
	return s.advertised + " (the primary of the Sentinel " + s.client.endpoint.Address + ")"
}

func (s sighting) address() string { return cmp.Or(s.advertised, s.client.endpoint.Address) }

// Inspect implements database.Inspector.
func (d *driver) Inspect(ctx context.Context, nodes []system.Endpoint) error {
	const pause = 200 * time.Millisecond
	began := time.Now()
	for attempt := 1; ; attempt++ {
		named, err := d.lookAround(ctx, nodes)
		if err != nil {
			return err
		}
		strangers, rivals := strangersAmong(named), rivalsAmong(named)
		switch {
		case strangers == nil && rivals == nil:
			return onlyWritableReplicas(named)
		case strangers != nil && attempt > 1: // an ID of replication may change between the looks at two servers
			return strangers
		case strangers == nil && time.Since(began) > d.failoverPatience:
			return rivals
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(pause):
		}
	}
}

// lookAround vets the nodes, or the primaries that they name as Sentinels, and returns these. It also vets their
// neighbours. It visits each address once, since a connection takes memory.
func (d *driver) lookAround(ctx context.Context, nodes []system.Endpoint) ([]sighting, error) {
	visited := map[string]bool{}
	visitAll := func(places []sighting) (seen []sighting, refusal error) {
		places = slices.DeleteFunc(places, func(s sighting) bool {
			again := visited[s.address()]
			visited[s.address()] = true
			return again
		})
		seen = database.Each(places, func(s sighting) sighting { return s.visit(ctx) })
		for _, s := range seen {
			refusal = cmp.Or(refusal, s.refusal)
		}
		return seen, cmp.Or(ctx.Err(), refusal)
	}
	starts := database.Each(nodes, func(e system.Endpoint) []sighting { return d.clientOf(e).start(ctx) })
	named, err := visitAll(slices.Concat(starts...))
	if err != nil {
		return nil, err
	}
	var further []sighting
	for _, s := range named {
		for _, address := range s.neighbours {
			further = append(further, sighting{client: s.client, advertised: address})
		}
	}
	_, err = visitAll(further)
	return named, err
}

// start returns the place of the client's own node, or of the primary that it names as a Sentinel. It returns nothing if that Sentinel names none.
func (c *client) start(ctx context.Context) []sighting {
	if !c.URL.Sentinel {
		return []sighting{{client: c}}
	}
	ctx, cancel := context.WithTimeout(ctx, database.LookTimeout)
	defer cancel()
	primary, err := c.askSentinel(ctx, "")
	if err != nil {
		return nil
	}
	return []sighting{{client: c, advertised: primary}}
}

// visit returns s with what its server tells.
func (s sighting) visit(ctx context.Context) sighting {
	ctx, cancel := context.WithTimeout(ctx, database.LookTimeout)
	defer cancel()
	l, err := s.client.reach(ctx, s.advertised)
	if err != nil {
		return s
	}
	defer l.Close()
	if l.logIn(ctx, s.client.login) != nil {
		return s
	}
	backends, err := s.client.vet(ctx, l)
	if errors.As(err, new(database.Misconfigured)) {
		s.refusal = err
	}
	for _, b := range backends {
		s.marks = append(s.marks, b.replicationIDs()...)
	}
	if err != nil || backends[0].isBehindProxy() {
		return s
	}
	s.info = backends[0].info
	switch {
	case s.info.inCluster():
		s.marks = l.nodeIDs(ctx)
		_, s.neighbours, _ = l.members(ctx) // Setup meets the error too
	case s.client.URL.Sentinel:
		s.neighbours = s.info.replicas()
	}
	return s
}

// replicationIDs returns the present and the previous ID of the history that a server shares with its primary and its replicas.
// It returns nil for a replica that may not have got these yet, and for other roles, such as KeyDB's active-replica.
func (i info) replicationIDs() (ids []string) {
	if i["role"] != "master" && (i["role"] != "slave" || i["master_link_status"] != "up") {
		return nil
	}
	for _, id := range []string{i["master_replid"], i["master_replid2"]} {
		if strings.Trim(id, "0") != "" {
			ids = append(ids, id)
		}
	}
	return ids
}

// replicas returns the addresses of a primary's replicas. Sentinel finds them in the same way.
func (i info) replicas() (addresses []string) {
	for name, value := range i {
		fields, _ := url.ParseQuery(strings.ReplaceAll(value, ",", "&")) // other fields have other forms
		if strings.HasPrefix(name, "slave") && fields.Has("ip") {
			addresses = append(addresses, net.JoinHostPort(fields.Get("ip"), fields.Get("port")))
		}
	}
	return distinct(addresses)
}

// nodeIDs returns the IDs of the nodes that a node of a cluster knows, or nil if it does not tell.
func (l *link) nodeIDs(ctx context.Context) (ids []string) {
	reply, _ := l.call(ctx, "CLUSTER", "NODES")
	for line := range strings.Lines(text(reply)) {
		id, _, _ := strings.Cut(line, " ")
		ids = append(ids, id)
	}
	return ids
}

// strangersAmong returns a Misconfigured error if two servers have nothing in common.
func strangersAmong(named []sighting) error {
	var marks [][]string
	for _, s := range named {
		marks = append(marks, s.marks)
	}
	a, b, found := database.Unrelated(marks)
	if !found {
		return nil
	}
	return database.Misconfiguredf("%s and %s are not one system: they share neither a history of replication nor a cluster. Name only the nodes of one system, and test the other in a run of its own", named[a], named[b])
}

// rivalsAmong returns a Misconfigured error if two servers outside a cluster are primaries. One server may have two addresses.
func rivalsAmong(named []sighting) error {
	primaries := slices.DeleteFunc(slices.Clone(named), func(s sighting) bool {
		return s.info["role"] != "master" || s.info.inCluster() || s.marks == nil
	})
	for _, s := range primaries {
		if s.info["run_id"] != primaries[0].info["run_id"] {
			return database.Misconfiguredf("%s and %s are not one system: both are primaries, and no failover has ended that. Let one replicate the other, or name only one", primaries[0], s)
		}
	}
	return nil
}

// onlyWritableReplicas returns a Misconfigured error if each server is a replica that accepts writes, and none awaits a failover.
func onlyWritableReplicas(named []sighting) error {
	isOther := func(s sighting) bool {
		return s.advertised != "" || !s.info.isWritableReplica() || s.info.inCluster() || s.info["master_link_status"] != "up"
	}
	if len(named) == 0 || slices.ContainsFunc(named, isOther) {
		return nil
	}
	replica := named[0]
	return database.Misconfiguredf("%s is a replica. It accepts writes, but these would reach no other server. Name its primary %s too",
		replica, net.JoinHostPort(replica.info["master_host"], replica.info["master_port"]))
}
