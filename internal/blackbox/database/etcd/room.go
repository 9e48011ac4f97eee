package etcd

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/blackbox/database"
	"github.com/torture-harness/torture/internal/histories/variant"
	"github.com/torture-harness/torture/system"
)

// This file keeps a run within the quota of each member. A member that exceeds it raises the alarm NOSPACE, which stops
// all writes of the cluster.

const (
	// defaultQuota is the quota of a member that does not tell its own.
	defaultQuota = 2 << 30
	// revisionBytes is the space of a change with a small value, without its key's namespace.
	revisionBytes = 140
	// pagesBytes is the space of the pages that a member's commits have copied, but not yet freed.
	pagesBytes = 256 << 10
)

// A growth has the number of revisions that an operation adds on average, and the number of keys. The removal of the
// run's data adds a revision for each key.
type growth struct{ revisions, keys float64 }

// growths has the growth of each workload that may add keys or more than one revision. An append writes its whole list again.
var growths = map[string]growth{
	"set": {1, 1}, "eventual-set": {1, 1}, "long-fork": {1, 1}, "bank": {2, 0},
	"rw-register": {2, 0.5}, "list-append": {4, 0.5}, "append": {4, 0.5},
}

// A member is what one member tells about its store.
type member struct {
	address     string
	cluster     uint64
	size, inUse int64 // of its file; the difference is free for new revisions
	quota       int64 // 0: unknown; negative: it has none
	alarms      []string
}

// Inspect implements database.Inspector.
func (d *driver) Inspect(ctx context.Context, nodes []system.Endpoint) error {
	type sighting struct {
		member
		err error
	}
	seen := database.Each(nodes, func(e system.Endpoint) (s sighting) {
		ctx, cancel := context.WithTimeout(ctx, database.LookTimeout)
		defer cancel()
		s.member, s.err = d.vet(ctx, e)
		return s
	})
	clusters := make([][]string, len(seen))
	for i, s := range seen {
		if errors.As(s.err, new(database.Misconfigured)) {
			return s.err
		}
		if s.cluster != 0 {
			clusters[i] = []string{fmt.Sprintf("%x", s.cluster)}
		}
	}
	a, b, found := database.Unrelated(clusters)
	if found {
		return database.Misconfiguredf("%s and %s are not one system: they are members of the clusters %s and %s. Name only the members of one cluster, and test the other in a run of its own",
			seen[a].address, seen[b].address, clusters[a][0], clusters[b][0])
	}
	return ctx.Err()
}

// vet returns the member at e, and has it watched from now on. It returns a Misconfigured error if the run could harm it.
func (d *driver) vet(ctx context.Context, e system.Endpoint) (member, error) {
	w := &watcher{driver: d, link: d.linkTo(e)}
	m, err := w.ask(ctx)
	if err == nil && m.quota == 0 {
		m.quota = w.link.metrics(ctx)[quotaMetric]
		err = ctx.Err() // the default must not replace a quota that has merely come too late
	}
	w.Close()
	switch {
	case err != nil:
	case len(m.alarms) > 0:
		err = database.Misconfiguredf("%s reports the alarm %s. Remove its cause, and run etcdctl alarm disarm", m.address, strings.Join(m.alarms, ", "))
	case m.quota >= 0:
		err = d.config.Guard.Admit(d.roomIn(m))
	}
	if err == nil {
		w.quota = m.quota
		d.config.Guard.Watch(e.Address, w)
	}
	return m, err
}

// roomIn returns the room of a member that has a quota. A run leaves a tenth of the quota to others, since its revisions
// stay until somebody compacts the store.
func (d *driver) roomIn(m member) database.Room {
	load, quota := d.config.Guard.Load, cmp.Or(m.quota, defaultQuota)
	g := cmp.Or(growths[load.Workload], growth{revisions: 1})
	if slices.Contains(load.Variants, variant.WriteOnce) {
		g.keys = 1
	}
	revision := float64(revisionBytes + len(d.namespace))
	room := database.Room{
		Free: quota - m.size, Headroom: quota / 10, Fixed: pagesBytes,
		Stored: int64(g.revisions*revision) + 2*load.Padding, Transient: int64(g.keys * revision),
		Server: m.address, Limit: "quota of " + plural.Bytes(quota), Harm: "the alarm NOSPACE would stop all writes of the cluster",
		Remedy: "Compact and defragment the store, raise --quota-backend-bytes",
	}
	// The quota applies to the file. New revisions fill its free pages first, but a large one may find none in a row.
	if room.Free > room.Headroom/2 && m.inUse > 0 {
		room.Free = quota - m.inUse
	}
	if m.quota == 0 {
		room.Limit += " (the default, since it tells its own neither in its status nor at /metrics)"
	}
	return room
}

// A watcher implements database.Watcher.
type watcher struct {
	*driver
	link  *Link
	quota int64 // as it was before the run
}

func (w *watcher) Look(ctx context.Context) error {
	m, err := w.ask(ctx)
	if err != nil {
		return err
	}
	m.quota = cmp.Or(m.quota, w.quota)
	if m.quota < 0 {
		return nil
	}
	return w.config.Guard.Check(w.roomIn(m))
}

func (w *watcher) Close() { w.link.close() }

// ask returns the member's status. etcd 3.6.0 to 3.6.11 tell it only to the role root, but have its numbers in their metrics.
func (w *watcher) ask(ctx context.Context) (member, error) {
	m := member{address: w.link.address}
	s, err := pb.NewMaintenanceClient(w.link).Status(ctx, &pb.StatusRequest{})
	if rpctypes.Error(err) != rpctypes.ErrPermissionDenied {
		m.cluster, m.size, m.inUse, m.quota = s.GetHeader().GetClusterId(), s.GetDbSize(), s.GetDbSizeInUse(), s.GetDbSizeQuota()
		for _, problem := range s.GetErrors() {
			if problem != rpctypes.ErrNoLeader.Error() {
				m.alarms = append(m.alarms, strings.TrimSpace(problem))
			}
		}
		return m, err
	}
	r, err := pb.NewKVClient(w.link).Range(ctx, &pb.RangeRequest{Key: []byte(w.namespace), Serializable: true})
	if err != nil {
		return m, err
	}
	metrics := w.link.metrics(ctx)
	m.cluster, m.size, m.inUse, m.quota = r.GetHeader().GetClusterId(), metrics[sizeMetric], metrics[inUseMetric], metrics[quotaMetric]
	if m.size == 0 && ctx.Err() == nil {
		return m, database.Misconfiguredf("%s tells its size neither in its status nor at /metrics, so torture cannot see whether the run would exceed its quota. Give the user the role root, or upgrade etcd", m.address)
	}
	return m, ctx.Err()
}

const (
	quotaMetric = "etcd_server_quota_backend_bytes"
	sizeMetric  = "etcd_mvcc_db_total_size_in_bytes"
	inUseMetric = "etcd_mvcc_db_total_size_in_use_in_bytes"
)

// metrics returns the metrics that the member serves at its port for clients, or none. It sends no login, and follows no redirection.
func (l *Link) metrics(ctx context.Context) map[string]int64 {
	const sizeMax = 16 << 20
	scheme := "http"
	if l.tls != nil {
		scheme = "https"
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, scheme+"://"+l.address+"/metrics", nil)
	if err != nil {
		return nil
	}
	dial := func(_ context.Context, _, address string) (net.Conn, error) { return l.guard.Dial(ctx, address) }
	response, err := (&http.Transport{DialContext: dial, TLSClientConfig: l.tls, DisableKeepAlives: true}).RoundTrip(request)
	if err != nil {
		return nil
	}
	defer response.Body.Close()
	metrics := map[string]int64{}
	for lines := bufio.NewScanner(io.LimitReader(response.Body, sizeMax)); lines.Scan(); {
		name, text, _ := strings.Cut(lines.Text(), " ")
		value, err := strconv.ParseFloat(text, 64)
		if err == nil {
			metrics[name] = int64(value)
		}
	}
	return metrics
}
