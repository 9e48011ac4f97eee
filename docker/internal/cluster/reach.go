package cluster

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"net/url"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/docker/docker/api/types/container"
	"github.com/docker/go-connections/nat"
	"go.uber.org/zap"

	"github.com/torture-harness/torture/docker/internal/agent"
	"github.com/torture-harness/torture/docker/internal/engine"
	"github.com/torture-harness/torture/docker/internal/parallel"
)

// The address of an engine does not show whether torture can reach its containers: a Unix
// socket can be mounted into a container, or forwarded from another machine. So torture
// tries several addresses of each node, and clients use one that works.

// A binding is an address of the Docker engine's machine at which the nodes' ports are
// published.
type binding struct {
	ip    string
	hosts []string // addresses at which torture may reach the published ports
}

// A publisher makes the nodes' ports reachable at the Docker engine's machine.
type publisher struct {
	cl       *Cluster
	bindings []binding
}

// ownContainer describes the container in which torture itself runs. It is zero if
// torture does not run in a container of the Docker engine.
type ownContainer struct {
	gateway string // gateway of the container's network, which is an address of the Docker engine's machine
	desktop bool   // the engine is Docker Desktop
}

// bindings returns the addresses of the engine's machine at which the nodes' ports are
// published. daemon is the URL of the engine. The addresses are
//
//   - chosen, if that is not "". 0.0.0.0 stands for all addresses;
//   - else the address of the engine, if it is remote;
//   - else loopback, and the gateway of torture's own container, if there is one.
func bindings(ctx context.Context, daemon, chosen string, own ownContainer) ([]binding, error) {
	const loopback = "127.0.0.1"
	lookup := func(host string) (string, error) {
		found, err := net.DefaultResolver.LookupNetIP(ctx, "ip", host)
		switch {
		case err != nil:
			return "", fmt.Errorf("find the address at which to publish the nodes' ports: %w. Pass another address with --publish", err)
		case found[0].IsLoopback():
			return loopback, nil
		}
		return found[0].Unmap().String(), nil
	}
	if chosen != "" {
		if ip, err := netip.ParseAddr(chosen); err == nil && ip.Is4() {
			chosen = ip.String()
		} else if chosen, err = lookup(chosen); err != nil {
			return nil, err
		}
		if !netip.MustParseAddr(chosen).IsUnspecified() {
			return []binding{{chosen, []string{chosen}}}, nil
		}
	}
	machine := loopback
	if u, err := url.Parse(daemon); err == nil && u.Hostname() != "" {
		if machine, err = lookup(u.Hostname()); err != nil {
			return nil, err
		}
	}
	all := []binding{{cmp.Or(chosen, machine), []string{machine}}}
	switch {
	case machine != loopback || own.gateway == "":
	case own.desktop: // it publishes ports at addresses of the host, and the gateway is not one of them
		all[0].hosts = append(all[0].hosts, "host.docker.internal")
	case chosen != "":
		all[0].hosts = append(all[0].hosts, own.gateway)
	default:
		all = append(all, binding{own.gateway, []string{own.gateway}})
	}
	return all, nil
}

// ownContainer returns the Docker engine's container that has one of torture's own IP
// addresses. A container of a remote engine can have the same address by coincidence.
// This is harmless, because torture tests each address of a node before it relies on it.
func (pb *publisher) ownContainer(ctx context.Context) (none ownContainer, err error) {
	own, err := net.InterfaceAddrs()
	if err != nil {
		return none, err
	}
	running, err := pb.cl.Engine.ContainerList(ctx, container.ListOptions{})
	if err != nil {
		return none, pb.cl.adviseDoctor(fmt.Errorf("list the containers of the docker engine at %s: %w", pb.cl.info.Host, err))
	}
	for _, c := range running {
		if c.NetworkSettings == nil {
			continue
		}
		for _, e := range c.NetworkSettings.Networks {
			here := func(a net.Addr) bool { n, ok := a.(*net.IPNet); return ok && n.IP.String() == e.IPAddress }
			if e != nil && e.Gateway != "" && slices.ContainsFunc(own, here) {
				info, err := pb.cl.Engine.Info(ctx)
				if err != nil {
					return none, pb.cl.adviseDoctor(fmt.Errorf("ask the docker engine at %s for its settings: %w", pb.cl.info.Host, err))
				}
				return ownContainer{e.Gateway, info.OperatingSystem == "Docker Desktop"}, nil
			}
		}
	}
	return none, nil
}

// chooseBindings chooses the addresses at which the nodes' ports are published. If other
// machines or containers may reach these addresses, it tells the user by Config.Say.
func (pb *publisher) chooseBindings(ctx context.Context) error {
	ctx, cancel := engine.WithTimeout(ctx, pb.cl.Engine, engine.Timeout)
	defer cancel()
	own, err := pb.ownContainer(ctx)
	if err != nil {
		return err
	}
	if pb.bindings, err = bindings(ctx, pb.cl.info.Host, pb.cl.Config.Publish, own); err != nil {
		return err
	}
	for _, b := range pb.bindings {
		where := b.ip
		switch ip := netip.MustParseAddr(b.ip); {
		case ip.IsLoopback():
			continue
		case ip.IsUnspecified():
			where = "all addresses"
		}
		pb.cl.Config.Say(fmt.Sprintf("the nodes' ports are published at %s of the engine's machine. Anybody who reaches them can send operations. --publish selects another address", where))
	}
	return nil
}

// advisePublish adds advice about --publish to the error of publishing a port, if the
// engine's machine does not have the given address.
func advisePublish(err error) error {
	if strings.Contains(err.Error(), "assign requested address") {
		return fmt.Errorf("%w. --publish needs an address of the engine's machine, or 0.0.0.0 for all its addresses", err)
	}
	return err
}

// portBindings returns pb.bindings in the format of the Docker engine's API.
func (pb *publisher) portBindings() (all []nat.PortBinding) {
	for _, b := range pb.bindings {
		all = append(all, nat.PortBinding{HostIP: b.ip})
	}
	return all
}

// addressesOf returns the addresses at which torture may reach a node, the best first.
// The first is the node's own address, ip. At the others, a proxy of the Docker engine
// forwards connections to the node's published port. The proxy costs time, and accepts
// connections even if the node is down.
func (pb *publisher) addressesOf(ip string, port uint16, published []nat.PortBinding) []string {
	all := []string{net.JoinHostPort(ip, fmt.Sprint(port))}
	for _, b := range pb.bindings {
		for _, p := range published {
			if p.HostIP != b.ip && len(pb.bindings) > 1 {
				continue
			}
			for _, host := range b.hosts {
				if address := net.JoinHostPort(host, p.HostPort); !slices.Contains(all, address) {
					all = append(all, address)
				}
			}
		}
	}
	return all
}

// publishedMax limits the further ports of a node that are published, since the engine starts a
// process for each. Clients reach the others only at the node's own address.
const publishedMax = 16

func tcp(port uint16) nat.Port { return nat.Port(fmt.Sprintf("%d/tcp", port)) }

// addressOf returns the address at which clients reach a port of the node, in the same way as
// m.Address. The result is "" if there is none.
func (m *Member) addressOf(port uint16) string {
	all := m.cl.publisher.addressesOf(m.IP, port, m.published[tcp(port)])
	if way := slices.Index(m.addresses, m.Address); way >= 0 && way < len(all) {
		return all[way]
	}
	return ""
}

// portAddresses returns system.Endpoint.Ports.
func (cl *Cluster) portAddresses() map[string]string {
	all := map[string]string{}
	for _, m := range cl.Foreigners() {
		hosts := m.Node.Names()
		for _, n := range m.NICs {
			hosts = append(hosts, n.IP)
		}
		for _, port := range append([]uint16{m.Node.Port}, m.Node.Ports...) {
			if address := m.addressOf(port); port != 0 && address != "" {
				for _, host := range hosts {
					all[fmt.Sprintf("%s:%d", host, port)] = address
				}
			}
		}
	}
	return all
}

// ChooseAddresses sets the address at which clients reach each node. It returns an error
// if there is none for a node. The nodes need not run yet, since their agents answer in
// their place.
func (cl *Cluster) ChooseAddresses(ctx context.Context) error {
	failures := make([]string, len(cl.Members))
	err := parallel.N(len(cl.Members), func(i int) (err error) {
		failures[i], err = cl.Members[i].chooseAddress(ctx)
		return err
	})
	if err != nil {
		return err
	}
	if failures = slices.DeleteFunc(failures, func(s string) bool { return s == "" }); len(failures) == 0 {
		return nil
	}
	remedy := "Pass an address of that machine that can be reached from here, with --publish ADDRESS. Or run torture on that machine: in a container, use docker run --network host"
	if cl.Podman {
		remedy += ". Rootful Podman publishes no ports of a run, so from another machine, use rootless Podman"
	}
	return fmt.Errorf("torture cannot reach %d of %d nodes: %s. Their containers run on the machine of the docker engine at %s. %s",
		len(failures), len(cl.Members), strings.Join(failures, "; "), cl.info.Host, remedy)
}

// forwardTimeout is how long a published port may take to become reachable. The virtual machine of Colima, for
// example, looks for new ports only every few seconds. Tests change it.
var forwardTimeout = 10 * time.Second

// chooseAddress sets m.Address to the first of m.addresses at which the node's agent
// answers. If it answers at none, failure lists them with their errors.
func (m *Member) chooseAddress(ctx context.Context) (failure string, err error) {
	port := m.Guest.Traits().port
	word := rand.Text() // a random one, since another host in torture's network may have the node's address
	if _, err := m.Link.Ask(ctx, agent.Request{Listen: &agent.Listen{Port: port, Word: word}}); err != nil {
		return "", m.Errorf("open port %d in the node's container: %w", port, err)
	}
	defer func() {
		if port == standInPort {
			return
		}
		if _, closed := m.Link.Ask(ctx, agent.Request{Listen: &agent.Listen{}}); closed != nil && err == nil {
			err = m.Errorf("close port %d in the node's container: %w", port, closed)
		}
	}()
	errs := make([]error, len(m.addresses))
	for attempt, deadline := 0, time.Now().Add(forwardTimeout); attempt < Attempts || time.Now().Before(deadline); attempt++ {
		_ = parallel.N(len(m.addresses), func(i int) error {
			errs[i] = CallForWord(ctx, m.addresses[i], word)
			return nil
		})
		if i := slices.Index(errs, nil); i >= 0 {
			m.Address = m.addresses[i]
			m.cl.Log.Info("found the address of a node", zap.String("node", m.Name), zap.String("address", m.Address))
			return "", nil
		}
		if err := m.cl.Rest(ctx, AskEvery); err != nil {
			return "", err
		}
	}
	tried := make([]string, len(m.addresses))
	for i, address := range m.addresses {
		tried[i] = fmt.Sprintf("%s (%s)", address, NetworkReason(errs[i]))
	}
	return m.Name + " at " + strings.Join(tried, ", "), nil
}

// CallForWord returns an error unless the server at address answers with word.
func CallForWord(ctx context.Context, address, word string) error {
	ctx, cancel := context.WithTimeout(ctx, CallTimeout)
	defer cancel()
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	heard, err := io.ReadAll(io.LimitReader(conn, int64(len(word))))
	switch {
	case string(heard) == word:
		return nil
	case len(heard) > 0:
		return errors.New("another program answers")
	case err != nil:
		return err
	}
	return errors.New("the connection was closed without an answer") // by the engine's proxy for published ports
}

// NetworkReason returns the innermost text of a network error, without the address. An example
// is "connection refused".
func NetworkReason(err error) string {
	if request := (*url.Error)(nil); errors.As(err, &request) {
		err = request.Err
	}
	if op := (*net.OpError)(nil); errors.As(err, &op) {
		err = op.Err
	}
	if call := (*os.SyscallError)(nil); errors.As(err, &call) {
		err = call.Err
	}
	return err.Error()
}
