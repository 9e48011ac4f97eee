package redis

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"time"

	redigo "github.com/gomodule/redigo/redis"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/blackbox/database"
	"github.com/torture-harness/torture/internal/histories/variant"
	"github.com/torture-harness/torture/system"
)

// client finds the server for each operation. In a cluster, each node leads it to all primaries.
type client struct {
	*driver
	endpoint  system.Endpoint
	links     map[route]*link
	slots     map[uint16]string // the advertised owners of slots, as far as redirections have named them
	sentinels []string          // their advertised addresses
	follows   bool              // the node is a Sentinel, so the primary that it names takes its place
	survey    database.Survey
}

// A route names a link.
type route struct {
	to      string // an advertised address; "" is the client's own node
	anyRole bool   // a replica may answer
}

// Supports implements system.VariantClient. A watcher cannot be slow, since Redis sends only what a watcher asks for.
func (*client) Supports() []string {
	return []string{
		variant.WriteOnce, variant.ManyKeys, variant.Deletes, variant.LargeValues, variant.SeveralSets,
		variant.Compactions, variant.PrefixWatches, variant.FutureWatches, variant.ChangesOnly,
	}
}

// Do implements system.Client.
func (c *client) Do(ctx context.Context, op histories.Op) (result any, err error) {
	c.Guard.Count()
	if op.F == database.Leads {
		result, err = c.leads(ctx)
	} else if r, bad := plan(c.prefix(), c.endpoint.Workload, op); bad != nil {
		return nil, fmt.Errorf("%w: %w", system.ErrBroken, bad)
	} else {
		c.noteKeys(r)
		result, err = c.perform(ctx, r)
	}
	switch {
	case err == nil:
		return result, nil
	case hadNoEffect(err), op.F == "watch": // a watcher must keep its process
		return nil, refused(err)
	case errors.Is(err, context.DeadlineExceeded):
		return nil, err
	}
	return nil, brief(err)
}

// leads reports whether the node considers itself a primary. A proxy without a role counts as one.
func (c *client) leads(ctx context.Context) (bool, error) {
	l, err := c.open(ctx, route{anyRole: true})
	if err != nil {
		return false, err
	}
	if err = l.refresh(ctx); err != nil || l.isReplica() {
		c.doubt(l, err)
	}
	return !l.isReplica(), err
}

// redirectionsMax ends a cycle of nodes that disagree about the owner of a slot.
const redirectionsMax = 5

// perform returns the result of r. It sends r again only after a redirection, which means that nothing was executed.
func (c *client) perform(ctx context.Context, r request) (any, error) {
	via, slot, asking := route{anyRole: r.reads && c.URL.ReadsAnywhere()}, slotOf(r.keys[0]), false
	if !via.anyRole && !r.final {
		via.to = c.slots[slot]
	}
	for redirections := 0; ; redirections++ {
		l, err := c.enter(ctx, via, r)
		if err != nil {
			clear(c.slots)
			return nil, err
		}
		result, err := c.performAt(ctx, l, r, asking, !via.anyRole)
		if asking = code(err) == "ASK"; !asking && code(err) != "MOVED" || !hadNoEffect(err) || redirections == redirectionsMax {
			return result, err
		}
		reply, _ := errors.AsType[redigo.Error](err)
		target := string(reply[strings.LastIndex(string(reply), " ")+1:])
		colon := strings.LastIndex(target, ":") // an address of IPv6 has no brackets here
		if via.to = l.neighbour(target[:max(colon, 0)], target[colon+1:]); !asking && !via.anyRole {
			c.slots[slot] = via.to
		}
	}
}

// errReplicaWrote is the error of a write that has reached a writable replica, which was the primary at the previous
// operation of this link. Redis has no command by which a user without @dangerous could make a write depend on the role.
var errReplicaWrote = errors.New("the node has become a replica")

// performAt returns the result of r at one server. If guarded is set, a replica's answer does not count.
func (c *client) performAt(ctx context.Context, l *link, r request, asking, guarded bool) (result any, err error) {
	replies, err := l.run(ctx, r, asking, guarded)
	demoted := guarded && l.mode != "cluster" && l.isReplica()
	if (err != nil || demoted) && code(err) != "MOVED" && code(err) != "ASK" {
		c.doubt(l, err)
	}
	if err == nil {
		result, err = r.result(replies)
	}
	switch {
	case demoted && (r.reads || hadNoEffect(err)), guarded && code(err) == "MASTERDOWN" && hadNoEffect(err):
		return nil, system.NotLeader
	case demoted:
		return nil, errReplicaWrote
	}
	return result, err
}

// doubt makes the next operation look for the primary again. Only a new connection can reach the new
// primary through a Sentinel or a TCP proxy.
func (c *client) doubt(l *link, err error) {
	clear(c.slots)
	misled := l.isReplica() || errors.Is(err, system.NotLeader)
	if l.admitted = false; c.follows || misled && time.Since(l.opened) > time.Second {
		l.Close()
	}
}

// open returns the link of a route, ready for a request. Its error is a system.NoEffect.
func (c *client) open(ctx context.Context, via route) (l *link, err error) {
	if l = c.links[via]; l == nil || l.Err() != nil {
		if l, err = c.connect(ctx, via); err != nil {
			return nil, refused(err)
		}
		c.links[via] = l
	} else if !l.admitted && !via.anyRole {
		err = l.refresh(ctx)
	}
	if err == nil && !l.admitted && !via.anyRole {
		err = c.admit(ctx, l)
	}
	if err = cmp.Or(err, ctx.Err()); err != nil {
		c.doubt(l, err)
		return nil, refused(err)
	}
	return l, nil
}

// admit returns system.NotLeader unless a real client would send its writes to l. A restarted
// primary may not know yet that Sentinel has replaced it.
func (c *client) admit(ctx context.Context, l *link) error {
	if l.isReplica() && l.mode != "cluster" {
		return system.NotLeader
	}
	if c.URL.Sentinel && !c.follows {
		primary, err := c.askSentinels(ctx)
		if err == nil {
			primary, err = c.translate(primary)
		}
		if err != nil || primary != l.address {
			return cmp.Or(err, error(system.NotLeader))
		}
	}
	l.admitted = l.mode == "cluster" || !c.writableReplicas.Load() // otherwise each operation asks for the role first
	return nil
}

// connect returns a new link to a server, with the login and the database of the run.
func (c *client) connect(ctx context.Context, via route) (l *link, err error) {
	if c.follows && via.to == "" {
		if via.to, err = c.askSentinels(ctx); err != nil {
			return nil, err
		}
	}
	if l, err = c.reach(ctx, via.to); err != nil {
		return nil, err
	}
	err = l.logIn(ctx, c.login)
	if err == nil && c.Guard != nil && !c.Guard.Watches(l.address) { // it was down or unknown during the inspection
		_, err = c.vet(ctx, l)
		if errors.As(err, new(database.Misconfigured)) {
			c.Guard.Refuse(err)
			l.Close()
		}
	}
	if !c.proxy && l.Err() == nil {
		err = cmp.Or(err, l.identify(ctx)) // a Sentinel may answer although it has refused the login
	}
	if l.mode == "sentinel" {
		err = c.pointsAtSentinel(ctx, l)
	}
	if err == nil && c.db != 0 {
		_, err = l.call(ctx, "SELECT", c.db)
	}
	if err == nil && l.mode == "cluster" && via.anyRole && c.URL.ReadsAnywhere() {
		_, err = l.call(ctx, "READONLY")
	}
	if err != nil {
		l.Close()
		return nil, err
	}
	return l, nil
}

// reach dials an advertised address, or the client's own node for "".
func (c *client) reach(ctx context.Context, advertised string) (*link, error) {
	name := c.HostName(c.endpoint)
	if advertised == "" {
		return c.dial(ctx, c.endpoint.Address, name)
	}
	address, err := c.translate(advertised)
	if err != nil {
		return nil, err
	}
	if host, _, _ := net.SplitHostPort(advertised); net.ParseIP(host) == nil {
		name = host
	}
	return c.dial(ctx, address, name)
}

// translate returns the address at which torture reaches an advertised one. If torture has started the
// nodes, any address but theirs is an error, since it may lead to another cluster.
func (c *client) translate(advertised string) (string, error) {
	if address, ok := c.endpoint.Ports[advertised]; ok {
		return address, nil
	}
	if c.Disposable && !slices.Contains(slices.Collect(maps.Values(c.endpoint.Ports)), advertised) {
		err := database.Misconfiguredf("%s is not the address of a node. Let the servers and Sentinels announce their services' names or their containers' addresses, and list their ports under expose", advertised)
		return "", named{err, system.NoEffect("unknown-address")}
	}
	return advertised, nil
}

// neighbour returns the address of a node that the server of l has named. An empty host is that of l.
func (l *link) neighbour(host, port string) string {
	own, _, _ := net.SplitHostPort(l.address)
	return net.JoinHostPort(cmp.Or(strings.Trim(host, "[]"), own), port)
}

// Close closes all connections.
func (c *client) Close() error {
	for _, l := range c.links {
		l.Close()
	}
	return nil
}
