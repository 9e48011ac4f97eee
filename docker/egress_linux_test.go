package docker

import (
	"context"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/docker/docker/api/types/network"

	"github.com/torture-harness/torture/docker/internal/engine"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/system"
)

// A hostService listens on the host, for TCP and UDP, and notes who has reached it.
type hostService struct {
	address string
	mu      sync.Mutex
	callers []string
}

// listenOnHost starts a service at ip, which a bridge of the test has or will have. It echoes UDP packets.
func listenOnHost(t *testing.T, ip string) *hostService {
	early := net.ListenConfig{Control: func(_, _ string, c syscall.RawConn) error {
		return c.Control(func(fd uintptr) { _ = syscall.SetsockoptInt(int(fd), syscall.SOL_IP, syscall.IP_FREEBIND, 1) }) // or Listen fails
	}}
	tcp, err := early.Listen(t.Context(), "tcp4", ip+":0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { tcp.Close() })
	s := &hostService{address: tcp.Addr().String()}
	udp, err := early.ListenPacket(t.Context(), "udp4", s.address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { udp.Close() })
	go func() {
		for {
			conn, err := tcp.Accept()
			if err != nil {
				return
			}
			s.note(conn.RemoteAddr())
			conn.Close()
		}
	}()
	go func() {
		for packet := make([]byte, 64); ; {
			n, from, err := udp.ReadFrom(packet)
			if err != nil {
				return
			}
			s.note(from)
			_, _ = udp.WriteTo(packet[:n], from)
		}
	}()
	return s
}

func (s *hostService) note(caller net.Addr) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.callers = append(s.callers, caller.Network()+" "+caller.String())
}

func (s *hostService) wantNoCaller(t *testing.T) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.callers != nil {
		t.Errorf("%s was reached by %v", s.address, s.callers)
	}
}

func (s *hostService) port() string { return s.address[strings.Index(s.address, ":"):] }

// attempts returns the inspector's actions that call the services by TCP and by UDP.
func attempts(services ...*hostService) (actions []string) {
	for _, s := range services {
		actions = append(actions, "dial?"+s.address, "send?"+s.address)
	}
	return actions
}

// otherBridge creates a network apart from any run, and returns the host's address on it. Containers reach that by their default route.
func otherBridge(t *testing.T) string {
	cli, err := engine.Connect()
	if err != nil {
		t.Fatal(err)
	}
	name := runPrefix + "other-bridge"
	_, err = cli.NetworkCreate(t.Context(), name, network.CreateOptions{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cli.NetworkRemove(context.Background(), name)
		cli.Close()
	})
	created, err := cli.NetworkInspect(t.Context(), name, network.InspectOptions{})
	if err != nil {
		t.Fatal(err)
	}
	return created.IPAM.Config[0].Gateway
}

// TestEgress sends packets only to its own listeners, on its own bridges.
func TestEgress(t *testing.T) {
	needsEngine(t)
	image, other := inspectorImage(t), otherBridge(t)
	for name, test := range map[string]func(*testing.T, system.Image, string){
		"containers": testEgressOfContainers, "clients": testEgressOfClients, "failed starts": testEgressAtStart,
		"broadcasts": testEgressByBroadcast,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, image, other)
		})
	}
}

// The roles open and helper may reach two services of the host, and no role may reach two others. other is a result of otherBridge.
func testEgressOfContainers(t *testing.T, image system.Image, other string) {
	subnet := fmt.Sprintf("10.232.%d.", os.Getpid()%256)
	gateway, routed := listenOnHost(t, subnet+"1"), listenOnHost(t, other)
	never := []*hostService{listenOnHost(t, subnet+"1"), listenOnHost(t, other)}
	allowed := attempts(gateway, routed)
	actions := slices.Concat(allowed, attempts(never...)) // each container begins with these
	helper := func(name, role string, ports ...string) system.Node {
		return system.Node{Name: name, Role: role, Image: image, Command: slices.Concat(actions, ports), Ready: &system.Probe{Port: 7000}}
	}
	cfg := inspectors(t, image, system.System{
		Networks: []system.Network{{Name: "only", Subnet: subnet + "0/24"}},
		Nodes: []system.Node{
			{Role: "closed", Engine: []byte(`{"CapAdd":["NET_ADMIN"]}`), After: []system.Dependency{{Node: "page", Ready: true}, {Node: "open-page", Ready: true}}},
			{Role: "open", Engine: []byte(`{"ExtraHosts":["laptop:` + other + `"]}`)},
		},
		Jobs:       []system.Node{helper("setup", "closed"), helper("open-setup", "helper")},
		Bystanders: []system.Node{helper("page", "closed", "7000"), helper("open-page", "helper", "7000")},
		Egress: map[string][]string{
			"open":   {"host-gateway" + gateway.port(), "laptop" + routed.port()},
			"helper": {gateway.address, other + "/30" + routed.port()},
		},
	})
	for i, n := range cfg.Foreign.System.Nodes {
		cfg.Foreign.System.Nodes[i].Command = slices.Concat(actions, n.Command)
	}
	var said sync.Map
	cfg.Say = func(text string) { said.Store(text, true) }
	d := start(t, cfg)

	// The table of faults changes, n1 flushes all tables, and both nodes start again.
	for _, f := range []nemesis.Fault{
		{ID: "cut", Kind: nemesis.Partition, Params: nemesis.Params{Drop: nemesis.Groups([]string{"n1"}, []string{"n2"})}},
		{ID: "kill", Kind: nemesis.Kill, Targets: cfg.Nodes},
	} {
		d.inject(f)
		d.cure(f)
	}
	d.sees("n1", "dial?page:7000", "connected", "send?n2:7000", "echoed", "flush", "done")
	for _, action := range actions {
		d.sees("n1", action, "error")
	}
	d.sees("n2", "dial?laptop"+routed.port(), "connected", "read?/etc/hosts", "host.docker.internal")
	wantEcho(t, d.w.Address("n1"))
	err := d.w.Close()
	if err != nil {
		t.Fatal(err)
	}

	for name, reached := range map[string][]string{"n1": nil, "setup": nil, "page": nil, "n2": allowed, "open-setup": allowed, "open-page": allowed} {
		log, _ := os.ReadFile(store.Dir(cfg.Dir).NodePath(name, store.NodeLogName))
		for _, action := range actions {
			tried, failed := strings.Count(string(log), action+" "), strings.Count(string(log), action+" error")
			if tried == 0 || failed != tried && !slices.Contains(reached, action) || failed != 0 && slices.Contains(reached, action) {
				t.Errorf("%s of %s has failed %d of %d times:\n%s", action, name, failed, tried, log)
			}
		}
	}
	for _, s := range never {
		s.wantNoCaller(t)
	}
	var notes string
	for text := range said.Range {
		notes += text.(string) + "\n"
	}
	for _, want := range []string{"blocked connections from closed to ", `"host-gateway` + never[0].port() + `"`, `"` + never[1].address + `"`} {
		if !strings.Contains(notes, want) {
			t.Errorf("the notes lack %s:\n%s", want, notes)
		}
	}
}

// The host would hear broadcasts on the run's bridge, and packets to the group of all hosts.
func testEgressByBroadcast(t *testing.T, image system.Image, _ string) {
	subnet := fmt.Sprintf("10.231.%d.", os.Getpid()%256)
	service := listenOnHost(t, subnet+"255")
	d := start(t, inspectors(t, image, system.System{
		Networks: []system.Network{{Name: "only", Subnet: subnet + "0/24"}},
		Nodes:    []system.Node{{Role: "closed"}, {Role: "open"}},
		Egress:   map[string][]string{"open": {"255.255.255.255" + service.port()}},
	}))
	for _, ip := range []string{subnet + "255", "255.255.255.255", "224.0.0.1"} {
		d.sees("n1", "post?"+ip+service.port(), "not permitted")
	}
	d.sees("n1", "post?239.1.2.3"+service.port(), "sent")
	service.wantNoCaller(t)
	d.sees("n2", "post?"+service.address, "sent", "post?224.0.0.1"+service.port(), "not permitted")
}

// The container of the clients has the firewall of its role. The inspector is no client, so the start's error quotes its first line.
func testEgressOfClients(t *testing.T, image system.Image, other string) {
	blocked, allowed := listenOnHost(t, other), listenOnHost(t, other)
	for service, outcome := range map[*hostService]string{blocked: "error", allowed: "connected"} {
		dial := "dial?" + service.address
		cfg := inspectors(t, image, system.System{Nodes: []system.Node{{Role: "store"}}, Egress: map[string][]string{"app": {allowed.address}}})
		cfg.Foreign.System.Client = &system.Program{Command: "/inspector '" + dial + "'", Dir: t.TempDir(), In: &system.Node{Role: "app", Image: image}}
		w, err := New(t.Context(), cfg)
		if err == nil {
			w.Close()
		}
		if want := dial + " " + outcome; !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("the start has the error %v, want %s", err, want)
		}
		leftovers(t, cfg.RunID)
	}
	blocked.wantNoCaller(t)
}

// wantEcho expects that the host gets an answer to its UDP packet.
func wantEcho(t *testing.T, address string) {
	conn, err := net.Dial("udp", address)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(10 * time.Second))
	_, _ = conn.Write([]byte("?")) // Read reports a failure
	_, err = conn.Read(make([]byte, 1))
	if err != nil {
		t.Errorf("the host gets no answer by UDP: %v", err)
	}
}

// A node that ends after a blocked connection has the remedy in its error. Without a firewall, no node starts.
func testEgressAtStart(t *testing.T, image system.Image, other string) {
	service := listenOnHost(t, other)
	for sabotage, want := range map[Sabotage]string{
		"":        `x-torture: {allow-egress: ["` + service.address + `"]}`,
		Powerless: "cannot keep the container from the host",
	} {
		cfg := inspectors(t, image, system.System{Nodes: []system.Node{{Role: "app"}}})
		cfg.Sabotage, cfg.Foreign.System.Nodes[0].Command = sabotage, attempts(service)
		w, err := New(t.Context(), cfg)
		if err == nil {
			w.Close()
		}
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("the start has the error %v, want %s", err, want)
		}
		leftovers(t, cfg.RunID)
	}
	service.wantNoCaller(t)
}
