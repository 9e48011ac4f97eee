package external

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/internal/blackbox/database"
	"github.com/torture-harness/torture/internal/blackbox/database/dburl"
	"github.com/torture-harness/torture/internal/blackbox/database/drivers"
	"github.com/torture-harness/torture/system"
)

// removalTimeout limits the removal of a run's data at one node.
const removalTimeout = 30 * time.Second

// Database returns the declaration of the nodes that u names, with its built-in client.
func Database(u dburl.URL) (system.System, error) {
	err := checkEtcdHosts(u)
	if err != nil {
		return system.System{}, err
	}
	addresses, err := u.Addresses(os.Getenv)
	if err != nil {
		return system.System{}, err
	}
	s, err := System(addresses)
	s.Database = u.At(addresses).String()
	return s, err
}

// checkEtcdHosts returns an error if u would lead to localhost, whereas etcdctl would take its hosts from a variable.
func checkEtcdHosts(u dburl.URL) error {
	unnamed := len(u.Hosts) == 0 || slices.ContainsFunc(u.Hosts, func(host string) bool { return strings.HasPrefix(host, ":") })
	for _, variable := range []string{"ETCDCTL_ENDPOINTS", "ETCDCTL_DISCOVERY_SRV"} {
		if u.Protocol == dburl.Etcd && unnamed && os.Getenv(variable) != "" {
			return fmt.Errorf("the URL names no host, and torture does not read %s. List the members, as in etcd://etcd1,etcd2,etcd3, or with TLS etcds://", variable)
		}
	}
	return nil
}

// Removal returns a sentence that says how to remove the data of the run of s with this first key. It
// returns "" unless s runs already and has a built-in client.
func Removal(s system.System, firstKey int) string {
	d, _ := drivers.Of(s, firstKey) // a run with a mistaken URL has not begun
	if d == nil || s.Nodes[0].Address == "" {
		return ""
	}
	return "the run's data stays in the database. To remove it: " + d.Removal()
}

// Remove removes the data of the run of s with this first key, at the first node that can. s must have a built-in client.
func Remove(ctx context.Context, s system.System, firstKey int) error {
	d, err := drivers.Of(s, firstKey)
	if err != nil {
		return err
	}
	var errs []error
	for _, n := range s.Nodes {
		if n.ReadOnly || n.Internal {
			continue
		}
		err = removeAt(ctx, d, endpointOf(s, n))
		if err == nil {
			return nil
		}
		errs = append(errs, fmt.Errorf("%s: %w", n.Address, err))
	}
	return errors.Join(errs...)
}

func endpointOf(s system.System, n system.Node) system.Endpoint {
	e := system.Endpoint{Node: n.Name, Address: n.Address, Nodes: map[string]string{}}
	for _, other := range s.Nodes {
		e.Nodes[other.Name] = other.Address
	}
	return e
}

func removeAt(ctx context.Context, d database.Driver, e system.Endpoint) error {
	ctx, cancel := context.WithTimeout(ctx, removalTimeout)
	defer cancel()
	c, err := d.Connect(ctx, e)
	if err != nil {
		return err
	}
	defer c.Close()
	return c.Remove(ctx)
}
