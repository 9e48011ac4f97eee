package cluster

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/docker/go-connections/nat"

	"github.com/torture-harness/torture/docker/internal/agent"
)

// Ports are published only at addresses that torture may use to reach them.
func TestBindings(t *testing.T) {
	const unix = "unix:///var/run/docker.sock"
	inside, desktop := ownContainer{gateway: "172.17.0.1"}, ownContainer{gateway: "172.17.0.1", desktop: true}
	for _, c := range []struct {
		daemon, chosen string
		ownContainer   ownContainer
		want           string
	}{
		{unix, "", ownContainer{}, "127.0.0.1 by [127.0.0.1]"},
		{unix, "10.1.2.3", ownContainer{}, "10.1.2.3 by [10.1.2.3]"},
		{unix, "127.0.0.2", ownContainer{}, "127.0.0.2 by [127.0.0.2]"},
		{unix, "0.0.0.0", ownContainer{}, "0.0.0.0 by [127.0.0.1]"},
		{unix, "", inside, "127.0.0.1 by [127.0.0.1], 172.17.0.1 by [172.17.0.1]"},
		{unix, "10.1.2.3", inside, "10.1.2.3 by [10.1.2.3]"},
		{unix, "0.0.0.0", inside, "0.0.0.0 by [127.0.0.1 172.17.0.1]"},
		{unix, "", desktop, "127.0.0.1 by [127.0.0.1 host.docker.internal]"},
		{"npipe:////./pipe/docker_engine", "", ownContainer{}, "127.0.0.1 by [127.0.0.1]"},
		{"tcp://localhost:2375", "", ownContainer{}, "127.0.0.1 by [127.0.0.1]"},
		{"tcp://[::1]:2375", "", ownContainer{}, "127.0.0.1 by [127.0.0.1]"},
		{"tcp://10.1.2.3:2376", "", ownContainer{}, "10.1.2.3 by [10.1.2.3]"},
		{"tcp://10.1.2.3:2376", "", inside, "10.1.2.3 by [10.1.2.3]"},
		{"tcp://10.1.2.3:2376", "192.0.2.7", ownContainer{}, "192.0.2.7 by [192.0.2.7]"},
		{"tcp://10.1.2.3:2376", "0.0.0.0", ownContainer{}, "0.0.0.0 by [10.1.2.3]"},
		{"tcp://[2001:db8::1]:2376", "", ownContainer{}, "2001:db8::1 by [2001:db8::1]"},
	} {
		all, err := bindings(t.Context(), c.daemon, c.chosen, c.ownContainer)
		var got []string
		for _, b := range all {
			got = append(got, fmt.Sprintf("%s by %v", b.ip, b.hosts))
		}
		if s := strings.Join(got, ", "); err != nil || s != c.want {
			t.Errorf("%s, --publish %q, torture in %+v: %s, %v; want %s", c.daemon, c.chosen, c.ownContainer, s, err, c.want)
		}
	}
	if _, err := bindings(t.Context(), unix, "no address", ownContainer{}); err == nil || !strings.Contains(err.Error(), "--publish") {
		t.Errorf("error %v: want one that names the flag", err)
	}
}

// A node's own address comes before those at which its port is published.
func TestAddresses(t *testing.T) {
	pb := &publisher{bindings: []binding{{"127.0.0.1", []string{"127.0.0.1"}}, {"172.17.0.1", []string{"172.17.0.1"}}}}
	published := []nat.PortBinding{{HostIP: "172.17.0.1", HostPort: "2"}, {HostIP: "127.0.0.1", HostPort: "1"}}
	if got, want := pb.addressesOf("172.18.0.2", HTTPPort, published), []string{"172.18.0.2:8000", "127.0.0.1:1", "172.17.0.1:2"}; !slices.Equal(got, want) {
		t.Errorf("addresses %v, want %v", got, want)
	}
	pb.bindings = []binding{{"0.0.0.0", []string{"127.0.0.1"}}} // for this address, engines report a second one for IPv6
	published = []nat.PortBinding{{HostIP: "0.0.0.0", HostPort: "1"}, {HostIP: "::", HostPort: "1"}}
	if got, want := pb.addressesOf("172.18.0.2", HTTPPort, published), []string{"172.18.0.2:8000", "127.0.0.1:1"}; !slices.Equal(got, want) {
		t.Errorf("addresses %v, want %v", got, want)
	}
}

// A word is the text with which a fake agent answers connections to its node's port.
type word struct {
	mu   sync.Mutex
	text string
}

func (w *word) set(text string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.text = text
}

func (w *word) get() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.text
}

// answerWith starts a server on loopback that sends the result of say to each client.
func answerWith(t *testing.T, say func() string) (address string) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			_, _ = io.WriteString(conn, say())
			conn.Close()
		}
	}()
	return l.Addr().String()
}

// Clients use the first address that leads to their node, not one at which another
// program answers. If a node has no such address, the cluster does not start.
func TestReach(t *testing.T) {
	words := map[string]*word{"n1": {}, "n2": {}, "n3": {}}
	cl := fakeCluster(t, nil, func(node string, r agent.Request) agent.Response {
		if r.Listen != nil {
			words[node].set(r.Listen.Word)
		}
		return agent.Response{}
	})
	silent := answerWith(t, func() string { return "" })
	stranger := answerWith(t, func() string { return "HTTP/1.1 400 Bad Request, and more than a word" })
	for _, m := range cl.Members {
		m.addresses = []string{silent, stranger, answerWith(t, words[m.Name].get), answerWith(t, words[m.Name].get)}
	}
	if err := cl.ChooseAddresses(t.Context()); err != nil {
		t.Fatal(err)
	}
	for _, m := range cl.Members {
		if m.Address != m.addresses[2] {
			t.Errorf("address of %s: %s, want %s of %v", m.Name, m.Address, m.addresses[2], m.addresses)
		}
		if word := words[m.Name].get(); word != "" {
			t.Errorf("the agent of %s still answers %q at the node's port", m.Name, word)
		}
	}
	var calls atomic.Int32
	late := cl.ByName["n3"]
	late.addresses = []string{answerWith(t, func() string {
		if calls.Add(1) <= 2*Attempts {
			return ""
		}
		return words["n3"].get()
	})}
	defer func(d time.Duration) { forwardTimeout = d }(forwardTimeout)
	forwardTimeout = time.Hour
	if err := cl.ChooseAddresses(t.Context()); err != nil {
		t.Fatalf("with a port that is forwarded late: %v", err)
	}
	forwardTimeout = 0
	lost := cl.ByName["n2"]
	lost.addresses = []string{silent, stranger, cl.ByName["n1"].addresses[2]}
	err := cl.ChooseAddresses(t.Context())
	if err == nil {
		t.Fatal("no error, but one node cannot be reached")
	}
	for _, want := range append(lost.addresses, "1 of 3 nodes: n2 at ", "another program answers", "--publish", "--network host") {
		if !strings.Contains(err.Error(), want) {
			t.Errorf("error %v: want it to say %q", err, want)
		}
	}
}

// torture recognizes its own container by one of its IP addresses.
func TestOwnContainer(t *testing.T) {
	own := "127.0.0.1" // which every machine has
	for _, c := range []struct {
		address string
		want    ownContainer
	}{{own, ownContainer{"172.17.0.1", true}}, {"192.0.2.1", ownContainer{}}, {"", ownContainer{}}} {
		cl := fakeCluster(t, func(w http.ResponseWriter, r *http.Request) {
			if strings.HasSuffix(r.URL.Path, "/info") {
				_, _ = io.WriteString(w, `{"OperatingSystem":"Docker Desktop"}`)
				return
			}
			_, _ = fmt.Fprintf(w, `[{"Id":"x","NetworkSettings":{"Networks":{"bridge":{"IPAddress":%q,"Gateway":"172.17.0.1"}}}}]`, c.address)
		}, nil)
		if got, err := cl.publisher.ownContainer(t.Context()); err != nil || got != c.want {
			t.Errorf("a container at %q: %+v, %v; want %+v", c.address, got, err, c.want)
		}
	}
}
