package redis

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/blackbox/database"
	"github.com/torture-harness/torture/internal/histories/variant"
)

// This file keeps a run within the memory and the connections that a server has to spare.

// These sizes are upper bounds for Redis 5 to 7, in bytes.
const (
	connectionBytes = 64 << 10  // the buffers of a connection
	commandsBytes   = 384 << 10 // Redis 7 allocates a histogram of latencies for each command at its first use
	keyBytes        = 160       // a key of the run with a small value
	replicatedBytes = 200       // an operation in the backlog of replication
	largeValueBytes = 160 << 10 // the greatest large value, in a request and in a reply
	// headroomMax limits the memory that a run leaves to others, which is otherwise a tenth of maxmemory.
	headroomMax = 4 << 20
	// readersMax is the number of large replies that a server may hold at once. A long run has few large reads.
	readersMax = 16
)

// A growth has the bytes that an operation adds, on average, to the data and to the largest reply.
type growth struct{ stored, reply int64 }

// growths has the growth of each workload whose data grows.
var growths = map[string]growth{
	"set": {80, 16}, "eventual-set": {80, 16}, "queue": {16, 0}, "watch": {32, 64},
	"list-append": {48, 0}, "append": {48, 0}, "rw-register": {48, 0}, "long-fork": {keyBytes, 0},
}

// An info has the fields of a reply to INFO.
type info map[string]string

func infoIn(reply any) info {
	fields := info{}
	for line := range strings.Lines(text(reply)) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), ":")
		fields[name] = value
	}
	return fields
}

// number returns a field's value, or 0 if the server lacks it.
func (i info) number(name string) int64 {
	n, _ := strconv.ParseInt(i[name], 10, 64)
	return n
}

func (i info) inCluster() bool { return i["cluster_enabled"] == "1" }

func (i info) isWritableReplica() bool { return i["role"] == "slave" && i["slave_read_only"] == "0" }

// A backend is a server with data. Only a proxy has several behind one address.
type backend struct {
	key string // one that the proxy sends to this server; "": there is no proxy
	info
}

func (b backend) isBehindProxy() bool { return b.key != "" }

// askInfo returns the command to which b answers with its info.
func (b backend) askInfo() command {
	if b.isBehindProxy() {
		return command{"EVAL", infoScript, 1, b.key}
	}
	return command{"INFO"}
}

// vet returns the servers behind l, and has them watched from now on. It returns a Misconfigured error if the run could harm
// one. It must directly follow the login, since each further command takes memory that a full server frees by eviction.
func (d *driver) vet(ctx context.Context, l *link) ([]backend, error) {
	backends, err := d.backendsOf(ctx, l)
	switch {
	case says(err, lacksRight):
		return nil, database.Misconfiguredf("%s refuses INFO, so torture cannot see whether the run would fill the server and make it evict keys. Grant that right at each server: ACL SETUSER %s +info",
			l.address, cmp.Or(d.login.user, "default"))
	case says(err, unknownCommand):
		return nil, database.Misconfiguredf("%s serves INFO neither as a command nor in a script, so torture cannot see whether the run would fill the server and make it evict keys. "+
			"Enable INFO, name the servers behind the proxy, or test a copy with --compose", l.address)
	case err != nil:
		return nil, err
	}
	d.Guard.Watch(l.address, &watcher{driver: d, address: l.address, name: l.name, backends: backends})
	return backends, nil
}

// backendsOf returns the servers behind l, if each admits the run.
func (d *driver) backendsOf(ctx context.Context, l *link) ([]backend, error) {
	if d.proxy {
		return d.admitProxy(ctx, l)
	}
	reply, err := l.call(ctx, "INFO")
	if says(err, unknownCommand) {
		return d.admitProxy(ctx, l)
	}
	if err != nil {
		return nil, err
	}
	own := backend{info: infoIn(reply)}
	if own.isWritableReplica() {
		d.writableReplicas.Store(true)
	}
	return []backend{own}, cmp.Or(d.admitMemory(l.address, own.info), d.admitConnections(l.address, own.info))
}

// admitProxy returns the servers behind a proxy, if each admits the run.
func (d *driver) admitProxy(ctx context.Context, l *link) (backends []backend, err error) {
	err = d.behindProxy(ctx, l, func(b backend) error {
		if b.isWritableReplica() {
			return database.Misconfiguredf("the proxy %s leads to a replica that accepts writes, which would stay there. Let it lead only to primaries", l.address)
		}
		backends = append(backends, b)
		return d.admitMemory(l.address, b.info)
	})
	return backends, err
}

// admitMemory returns a Misconfigured error unless the run fits into a server. That goes for a replica too, which a
// failover may promote, and for each node of a cluster, since one slot may get all data.
func (d *driver) admitMemory(address string, i info) error {
	if i.number("maxmemory") == 0 {
		return nil
	}
	return d.Guard.Admit(d.roomIn(address, i))
}

// admitConnections sets the run's limit of connections to a server. It returns a Misconfigured error if the run needs more than
// half of those that are free.
func (d *driver) admitConnections(address string, i info) error {
	const defaultMaxclients = 10000 // an old server does not tell its own
	needed, spare := d.connectionsTo(i), database.SpareConnections
	if i.number("maxmemory") > 0 {
		spare = min(spare, int(headroomIn(i)/2/connectionBytes))
	}
	maxclients := cmp.Or(i.number("maxclients"), defaultMaxclients)
	free := int(maxclients - i.number("connected_clients") - i.number("cluster_connections") + 1) // one is the run's own
	if needed > free/2 {
		return database.Misconfiguredf("%s lacks the connections for this run: %d of its maxclients %d are free. The run needs up to %d, and leaves as many to other clients. Raise maxclients, or lower --clients",
			address, free, maxclients, needed)
	}
	d.Guard.SetLimit(address, min(needed+spare, free/2))
	return nil
}

// connectionsTo returns the number of connections that the run needs at a server. A process has a client for each node that the
// user has named, and each Sentinel or node of a cluster may lead its client to this server.
func (d *driver) connectionsTo(i info) int {
	links := 1
	if d.URL.Sentinel {
		links = len(d.URL.Hosts)
	} else if i.inCluster() {
		links = len(d.URL.Hosts) + 1
	}
	if d.URL.ReadsAnywhere() {
		links *= 2
	}
	return d.Guard.Needed(links)
}

func headroomIn(i info) int64 { return min(i.number("maxmemory")/10, headroomMax) }

// roomIn returns the room of a server that has a maxmemory.
func (d *driver) roomIn(address string, i info) database.Room {
	load := d.Guard.Load
	growth := growths[load.Workload]
	if slices.Contains(load.Variants, variant.WriteOnce) {
		growth.stored = keyBytes
	}
	if growth.stored > 0 {
		growth.stored += load.Padding * 5 / 4 // the allocator rounds sizes up
	}
	if growth.reply > 0 {
		growth.reply += load.Padding
	}
	room := database.Room{
		Free:     i.number("maxmemory") - i.number("used_memory") + i.number("mem_not_counted_for_evict"),
		Headroom: headroomIn(i),
		Fixed:    commandsBytes + int64(d.connectionsTo(i))*connectionBytes,
		Stored:   growth.stored, Transient: growth.reply * int64(min(load.Clients, readersMax)),
		Server: address, Limit: "maxmemory of " + plural.Bytes(i.number("maxmemory")),
		Harm:   "it would evict other keys, since maxmemory-policy is " + i["maxmemory_policy"],
		Remedy: "Raise maxmemory, delete the keys torture_* of earlier runs",
	}
	if i["maxmemory_policy"] == "noeviction" {
		room.Harm = "it would refuse the writes of all its clients"
	}
	if load.Padding > 0 {
		room.Headroom += int64(min(load.Clients, readersMax)) * largeValueBytes
	}
	if i["repl_backlog_active"] == "1" { // since Redis 7, the backlog takes its memory as it fills
		unfilled := max(i.number("repl_backlog_size")-i.number("repl_backlog_histlen"), 0)
		room.Fixed += min(unfilled, load.Operations()*(replicatedBytes+load.Padding))
	}
	return room
}

// A watcher implements database.Watcher.
type watcher struct {
	*driver
	address, name string
	backends      []backend // as they were before the run
	link          *link     // nil: the next look connects
}

func (w *watcher) Look(ctx context.Context) (err error) {
	if w.link == nil {
		w.link, err = w.dial(ctx, w.address, w.name)
		if err == nil {
			err = w.link.logIn(ctx, w.login)
		}
	}
	for i := 0; i < len(w.backends) && err == nil; i++ {
		err = w.lookAt(ctx, w.backends[i])
	}
	const renewal = 5 * time.Second // behind a TCP proxy, only a new connection reaches the new primary
	if err != nil || time.Since(w.link.opened) > renewal {
		w.Close()
	}
	return err
}

// lookAt also looks for evictions, since the memory may have peaked between two looks, and some products hide their limit.
func (w *watcher) lookAt(ctx context.Context, b backend) error {
	reply, err := w.link.call(ctx, b.askInfo()...)
	if err != nil {
		return err
	}
	now := infoIn(reply)
	if now["run_id"] == b.info["run_id"] && now.number("evicted_keys") > b.number("evicted_keys") {
		return fmt.Errorf("%w: %s has begun to evict keys. Raise its maxmemory, or test another server", database.ErrNoRoom, w.address)
	}
	if now.number("maxmemory") == 0 {
		return nil
	}
	return w.Guard.Check(w.roomIn(w.address, now))
}

func (w *watcher) Close() {
	if w.link != nil {
		w.link.Close()
		w.link = nil
	}
}
