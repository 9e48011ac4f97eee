//go:build unix

package redis

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/blackbox/database"
	"github.com/torture-harness/torture/internal/testaid/dbserver"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/system"
)

// inspectable starts a server whose user may send INFO.
func inspectable(t *testing.T, args ...string) dbserver.Server {
	t.Helper()
	s := dbserver.Redis(t, dbserver.Options{Args: args})
	s.Admin("ACL SETUSER app +info")
	return s
}

func replicaOf(t *testing.T, primary dbserver.Server) dbserver.Server {
	t.Helper()
	s := inspectable(t)
	s.Admin("REPLICAOF " + hostAndPort(primary))
	awaitOutput(t, s, "ROLE", `"connected"`)
	return s
}

// with returns the URL of s with further hosts.
func with(s dbserver.Server, others ...string) string {
	return strings.Replace(s.URL, s.Address, strings.Join(append([]string{s.Address}, others...), ","), 1)
}

// inspect fails the test unless the inspection of a short run at url gives a refusal with the text want, or none for "".
// It returns the client of the first host.
func inspect(t *testing.T, url, want string) *client {
	t.Helper()
	c := at(t, url, "register")
	c.failoverPatience = 0
	c.Guard = database.NewGuard(database.Load{Workload: "register", Clients: 2, Rate: 100, Duration: time.Second}, func(error) {})
	t.Cleanup(c.Guard.Close)
	var nodes []system.Endpoint
	for _, host := range c.URL.Hosts {
		nodes = append(nodes, system.Endpoint{Address: host, Nodes: c.endpoint.Nodes})
	}
	err := c.Inspect(t.Context(), nodes)
	if want == "" && err != nil || want != "" && !(errors.As(err, new(database.Misconfigured)) && strings.Contains(err.Error(), want)) {
		t.Errorf("%s: %v, want the refusal %q", c.URL.WithoutPasswords(), err, want)
	}
	return c
}

func TestInspectionOfReplicas(t *testing.T) {
	t.Parallel()
	a, b := inspectable(t), inspectable(t)
	ofA, ofB := replicaOf(t, a), replicaOf(t, b)
	inspect(t, with(a, ofA.Address, dbserver.FreeAddress(t), forward(t, a.Address).Addr().String()), "")
	inspect(t, with(a, ofB.Address), "not one system")
	inspect(t, with(ofA, ofB.Address), "not one system")
	inspect(t, with(a, b.Address)+"?proxy=true", "not one system")

	first, second := dbserver.RedisSentinel(t, a.Address), dbserver.RedisSentinel(t, b.Address)
	inspect(t, with(first, dbserver.RedisSentinel(t, a.Address).Address, dbserver.FreeAddress(t)), "")
	inspect(t, with(first, second.Address), "not one system")
	ofA.Admin("CONFIG SET maxmemory 1mb")
	inspect(t, first.URL, ofA.Address+" lacks the room")

	ofB.Admin("REPLICAOF NO ONE")
	inspect(t, with(b, ofB.Address), "both are primaries")
	ofB.Admin("REPLICAOF " + strings.Replace(dbserver.FreeAddress(t), ":", " ", 1))
	inspect(t, with(a, ofB.Address), "") // it may await a failover
}

func TestWritableReplicaGetsNoWrite(t *testing.T) {
	t.Parallel()
	old := inspectable(t, "--replica-read-only", "no")
	next := replicaOf(t, old)
	next.Admin("CONFIG SET replica-read-only no")
	inspect(t, next.URL, "Name its primary "+old.Address)
	inspect(t, next.URL+"?proxy=true", "replica that accepts writes")
	c := inspect(t, with(old, next.Address), "")
	expect(t, c, "write k0 1 → ok 1")
	next.Admin("REPLICAOF NO ONE")
	old.Admin("REPLICAOF " + hostAndPort(next))
	expect(t, c, "write k1 2 → fail not-leader")
}

func TestInspectionOfClusters(t *testing.T) {
	short.Skip(t, "a cluster")
	t.Parallel()
	var nodes [3]dbserver.Server // the last is a cluster by itself
	for i, slots := range []string{"0 8000", "8001 16383", "0 16383"} {
		_, bus, _ := strings.Cut(dbserver.FreeAddress(t), ":")
		nodes[i] = inspectable(t, "--cluster-enabled", "yes", "--cluster-port", bus)
		if nodes[i].Admin("CLUSTER ADDSLOTSRANGE " + slots); i == 1 {
			nodes[0].Admin("CLUSTER MEET " + hostAndPort(nodes[1]) + " " + bus)
		}
	}
	awaitOutput(t, nodes[0], "CLUSTER INFO", "cluster_state:ok")
	inspect(t, with(nodes[0], nodes[1].Address, dbserver.FreeAddress(t)), "")
	inspect(t, with(nodes[0], nodes[2].Address), "not one system")
	inspect(t, with(nodes[0], inspectable(t).Address), "not one system")
	nodes[1].Admin("CONFIG SET maxmemory 1mb")
	inspect(t, nodes[0].URL, nodes[1].Address+" lacks the room")
}

func TestServerThatTheInspectionHasMissed(t *testing.T) {
	t.Parallel()
	s := inspectable(t, "--maxmemory", "1mb")
	s.Admin("ACL SETUSER app off")
	c := inspect(t, s.URL, "")
	s.Admin("ACL SETUSER app on")
	misconfigured(t, c, "lacks the room")
}

func TestRemovalByScripts(t *testing.T) {
	t.Parallel()
	s := inspectable(t)
	s.Admin("SET torture_12:{k0} 1")
	c := at(t, s.URL+"?proxy=true", "register")
	expect(t, c, "write k0 1 → ok 1", "write k1 1 → ok 1")
	must(t, c.Remove(t.Context()))
	if keys := s.Admin("KEYS *"); keys != `1) "torture_12:{k0}"` {
		t.Errorf("the server has the keys %s, want only that of another run", keys)
	}
}

func TestConnectionsAreLimited(t *testing.T) {
	t.Parallel()
	s := inspectable(t, "--maxclients", "10")
	inspect(t, s.URL, "lacks the connections")
	s.Admin("CONFIG SET maxclients 20")
	c := inspect(t, s.URL, "")
	status := func() info { return infoIn(s.Admin("INFO")) }
	before := status()
	pid := int(before.number("process_id"))
	must(t, syscall.Kill(pid, syscall.SIGSTOP))
	var err error
	for i := 0; i < 40 && !errors.Is(err, database.ErrTooManyConnections); i++ {
		ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
		_, err = c.Do(ctx, histories.Op{F: "read"})
		cancel()
	}
	must(t, syscall.Kill(pid, syscall.SIGCONT))
	const limit, ofTheTest = 10, 1
	opened := status().number("total_connections_received") - before.number("total_connections_received")
	if !errors.Is(err, database.ErrTooManyConnections) || opened > limit+ofTheTest+1 || !strings.Contains(c.Guard.Note(), fmt.Sprint(" ", limit, " ")) {
		t.Errorf("a paused server has got %d connections, and the last error is %v. %s", opened, err, c.Guard.Note())
	}
	await(t, c, "read k0 → ok null")
}
