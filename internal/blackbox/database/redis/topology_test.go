package redis

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/torture-harness/torture/internal/testaid/dbserver"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/system"
)

func hostAndPort(s dbserver.Server) string { return strings.Replace(s.Address, ":", " ", 1) }

// awaitOutput waits until the output of an administrator's command has a text.
func awaitOutput(t *testing.T, s dbserver.Server, command, want string) {
	t.Helper()
	dbserver.Await(t, command+" shows "+want, func() error {
		if got := s.Admin(command); !strings.Contains(got, want) {
			return errors.New(got)
		}
		return nil
	})
}

func TestReplica(t *testing.T) {
	t.Parallel()
	primary, s := dbserver.Redis(t, dbserver.Options{}), dbserver.Redis(t, dbserver.Options{})
	expect(t, at(t, primary.URL, "cas"), "write k0 1 → ok 1", "leads → ok true")
	// Each client has a connection from the time before the demotion.
	demoted := func(steps ...string) {
		t.Helper()
		s.Admin("REPLICAOF NO ONE")
		var clients []*client
		for range steps {
			clients = append(clients, at(t, s.URL, "cas"))
			expect(t, clients[len(clients)-1], "read k9 → ok null")
		}
		s.Admin("REPLICAOF " + hostAndPort(primary))
		awaitOutput(t, s, "ROLE", `"connected"`)
		for i, c := range clients {
			expect(t, c, steps[i], "write k0 5 → fail not-leader", "read k0 → fail not-leader", "leads → ok false")
		}
	}
	demoted("read k0 → fail not-leader", "write k0 2 → fail not-leader", "cas k0 [1,2] → fail not-leader", "cas k0 [3,4] → fail not-leader")
	s.Admin("CONFIG SET replica-read-only no")
	demoted("read k0 → fail not-leader", "write k1 2 → info the node has become a replica")

	c, stale := at(t, s.URL, "cas"), at(t, s.URL+"?reads=any", "cas")
	expect(t, stale, "write k0 6 → fail not-leader", "read k0 → ok 1")
	for _, err := range []error{c.Setup(t.Context(), 1), c.Remove(t.Context())} {
		if !errors.Is(err, system.NotLeader) {
			t.Errorf("%v, want not-leader", err)
		}
	}
	s.Admin("CONFIG SET replica-serve-stale-data no\nREPLICAOF " + strings.Replace(dbserver.FreeAddress(t), ":", " ", 1))
	expect(t, stale, "read k0 → fail replica-disconnected")
	s.Admin("REPLICAOF NO ONE")
	expect(t, c, "leads → ok true", "cas k0 [1,2] → ok [1,2]")
}

func TestSentinel(t *testing.T) {
	short.Skip(t, "a failover")
	t.Parallel()
	old, next := dbserver.Redis(t, dbserver.Options{}), dbserver.Redis(t, dbserver.Options{})
	next.Admin("REPLICAOF " + hostAndPort(old))
	awaitOutput(t, next, "ROLE", `"connected"`)
	s := dbserver.RedisSentinel(t, old.Address)
	url := func(old, new string) string { return strings.Replace(s.URL, old, new, 1) }

	unnamed := at(t, url("/main", ""), "set")
	expect(t, unnamed, "add - 1 → ok 1")
	runRemoval(t, unnamed)
	expect(t, unnamed, "read → ok []")
	must(t, at(t, "redis+sentinel://:"+dbserver.RedisAdminPassword+"@"+s.Address, "set").Setup(t.Context(), 1))
	must(t, at(t, url("@", "@"+dbserver.FreeAddress(t)+","), "set").Setup(t.Context(), 1))
	misconfigured(t, at(t, url("/main", "/other"), "set"), "one of main")
	misconfigured(t, at(t, url("=the", "=not-the"), "set"), "sentinel_password")
	misconfigured(t, at(t, url(s.Address, old.Address), "set"), "is no Sentinel")
	misconfigured(t, at(t, "redis://:"+dbserver.RedisAdminPassword+"@"+s.Address, "set"), "redis+sentinel://"+s.Address+"/main")
	s.Admin("SENTINEL MONITOR second " + strings.Replace(dbserver.FreeAddress(t), ":", " ", 1) + " 2")
	misconfigured(t, at(t, url("/main", ""), "set"), "one of main, second")
	expect(t, at(t, url(s.Address, dbserver.FreeAddress(t)), "set"), "add - 1 → fail no-sentinel")

	ports := map[string]string{"sentinel:26379": s.Address, old.Address: old.Address, next.Address: next.Address}
	inCompose := func(node dbserver.Server, ports map[string]string) *client {
		c := config(t, url(s.Address, "sentinel"))
		c.Disposable = true
		return connectTo(t, c, system.Endpoint{Address: node.Address, Ports: ports, Workload: "register"})
	}
	misconfigured(t, inCompose(old, map[string]string{"sentinel:26379": s.Address}), old.Address+" is not the address of a node")
	follower, established := at(t, s.URL, "register"), inCompose(old, ports)
	expect(t, follower, "write k0 1 → ok 1", "leads → ok true")
	expect(t, established, "read k0 → ok 1")
	expect(t, inCompose(s, ports), "read k0 → ok 1")
	expect(t, inCompose(next, ports), "read k0 → fail not-leader")
	if sentinel, primary := describe(t, follower, ""), describe(t, follower, old.Address); !sentinel.Guide || fmt.Sprint(sentinel.Neighbours, primary.Neighbours) != fmt.Sprint([]string{old.Address}, []string{next.Address}) {
		t.Errorf("the Sentinel is %+v, and its primary %+v: want that they lead to the replica", sentinel, primary)
	}

	// The old primary shuts Sentinel and its replica out, but goes on serving its clients.
	awaitOutput(t, s, "SENTINEL REPLICAS main", `"ok"`)
	old.Admin("ACL SETUSER default off\nCLIENT KILL USER default")
	await(t, inCompose(next, ports), "write k0 2 → ok 2")
	expect(t, established, "write k0 3 → ok 3")
	expect(t, inCompose(old, ports), "write k0 4 → fail not-leader", "leads → ok true")
	expect(t, follower, "read k0 → ok 3", "add k0 0.5 → info ERR value is not an integer…", "read k0 → ok 2")
	runRemoval(t, follower)
	expect(t, follower, "read k0 → ok null")
}

func TestCluster(t *testing.T) {
	short.Skip(t, "a cluster")
	t.Parallel()
	var nodes [4]dbserver.Server // the last is a replica of the first
	var ids [4]string
	for i := range nodes {
		_, bus, _ := strings.Cut(dbserver.FreeAddress(t), ":")
		nodes[i] = dbserver.Redis(t, dbserver.Options{Args: []string{"--cluster-enabled", "yes", "--cluster-port", bus}})
		ids[i] = strings.Trim(nodes[i].Admin("CLUSTER MYID"), `"`)
		if i == 0 {
			expect(t, at(t, nodes[0].URL, "register"), "write k0 1 → fail cluster-down")
		}
		if i < 3 {
			nodes[i].Admin(fmt.Sprintf("CLUSTER SET-CONFIG-EPOCH %d\nCLUSTER ADDSLOTSRANGE %d %d", i+1, i*16384/3, (i+1)*16384/3-1))
		}
		for _, earlier := range nodes[:i] {
			earlier.Admin("CLUSTER MEET " + hostAndPort(nodes[i]) + " " + bus)
		}
	}
	for _, n := range nodes {
		awaitOutput(t, n, "CLUSTER INFO", "cluster_state:ok")
	}
	nodes[3].Admin("CLUSTER REPLICATE " + ids[0])
	sizes := func() string {
		return fmt.Sprint(nodes[0].Admin("DBSIZE"), nodes[1].Admin("DBSIZE"), nodes[2].Admin("DBSIZE"))
	}
	empty := sizes()
	serveAll(t, nodes[3].URL, sizes)
	misconfigured(t, at(t, nodes[0].URL+"/1", "set"), "no database 1")

	c := at(t, nodes[0].URL, "register")
	must(t, c.Setup(t.Context(), 1))
	if got := c.Survey().Spread; got != 5 {
		t.Errorf("three shards need %d keys, want 5", got)
	}
	own := "" // a register of the first primary
	for i := range 12 {
		name := fmt.Sprint("k", i)
		expect(t, c, "write "+name+" 1 → ok 1")
		key := c.prefix() + tagged(name)
		if got, want := fmt.Sprint("(integer) ", slotOf(key)), nodes[0].Admin("CLUSTER KEYSLOT "+key); got != want {
			t.Errorf("the slot of %s is %s, want %s", key, got, want)
		}
		if slotOf(key) < 16384/3 {
			own = name
		}
	}
	if strings.Contains(sizes(), " 0") {
		t.Errorf("the primaries have %s keys, want some at each", sizes())
	}
	stale := at(t, nodes[3].URL+"?reads=any", "cas")
	awaitOutput(t, nodes[3], "ROLE", `"connected"`)
	await(t, stale, "read "+own+" → ok 1")
	if len(stale.links) != 1 {
		t.Errorf("a read at the replica has needed %d links, want 1", len(stale.links))
	}
	expect(t, stale, "leads → ok false", "cas "+own+" [1,1] → ok [1,1]")

	awaitOutput(t, nodes[1], "CLUSTER SLOTS", ids[3])
	t.Run("descriptions", func(t *testing.T) { describeCluster(t, c, nodes) })
	t.Run("the own node is away", func(t *testing.T) { loseOwnNode(t, nodes, own) })
	for workload, want := range map[string]bool{"bank": true, "set": false} {
		c := at(t, nodes[0].URL, workload)
		if must(t, c.Setup(t.Context(), 1)); strings.Contains(fmt.Sprint(c.Survey().Notes), "one shard") != want {
			t.Errorf("%s has the notes %q, want one on a single shard: %v", workload, c.Survey().Notes, want)
		}
	}

	confined := config(t, nodes[1].URL)
	confined.Disposable = true
	e := system.Endpoint{Address: nodes[1].Address, Ports: map[string]string{"n2:6379": nodes[1].Address}}
	expect(t, connectTo(t, confined, e), "read "+own+" → fail unknown-address")
	e.Ports[nodes[0].Address] = strings.Replace(nodes[0].Address, "127.0.0.1", "localhost", 1)
	translated := connectTo(t, confined, e)
	if expect(t, translated, "read "+own+" → ok 1"); translated.links[route{to: nodes[0].Address}].address != e.Ports[nodes[0].Address] {
		t.Error("the client has not translated the advertised address")
	}

	// The slot of the transactions moves, key by key.
	slot := int(slotOf("{txn}"))
	from, to := slot*3/16384, (slot*3/16384+1)%3
	migrate := func(key string) {
		nodes[from].Admin(fmt.Sprintf("MIGRATE %s torture_1:{txn}:%s 0 5000 AUTH %s", hostAndPort(nodes[to]), key, dbserver.RedisAdminPassword))
	}
	expect(t, c, `txn - [["w",1,7],["w",2,8]] → ok …`)
	nodes[to].Admin(fmt.Sprint("CLUSTER SETSLOT ", slot, " IMPORTING ", ids[from]))
	nodes[from].Admin(fmt.Sprint("CLUSTER SETSLOT ", slot, " MIGRATING ", ids[to]))
	migrate("1")
	expect(t, c, `txn - [["r",1,null]] → ok [["r",1,7]]`, `txn - [["r",2,null]] → ok [["r",2,8]]`, `txn - [["w",2,9],["w",1,9]] → fail slot-migrating`)
	migrate("2")
	both := `txn - [["r",1,null],["r",2,null]] → ok [["r",1,7],["r",2,8]]`
	expect(t, c, both)
	if must(t, c.Remove(t.Context())); sizes() != empty {
		t.Errorf("Remove has left %s keys during a migration", sizes())
	}
	for _, i := range []int{to, from} {
		nodes[i].Admin(fmt.Sprint("CLUSTER SETSLOT ", slot, " NODE ", ids[to]))
	}
	expect(t, c, `txn - [["w",1,7],["w",2,8]] → ok …`, both, "write "+own+" 1 → ok 1")
	if c.slots[uint16(slot)] != nodes[to].Address {
		t.Errorf("the client has %q as the slot's owner, want %s", c.slots[uint16(slot)], nodes[to].Address)
	}
	all := at(t, nodes[0].URL+","+nodes[1].Address+","+nodes[2].Address, "")
	if runRemoval(t, all); sizes() != empty {
		t.Errorf("%s has left %s keys", all.Removal(), sizes())
	}
}
