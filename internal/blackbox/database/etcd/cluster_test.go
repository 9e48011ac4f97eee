package etcd

import (
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/internal/blackbox/database"
	"github.com/torture-harness/torture/internal/histories/replica"
	"github.com/torture-harness/torture/internal/testaid/dbserver"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/system"
)

// await repeats an operation until its result begins with want.
func (s session) await(f, key, value, want string) {
	s.t.Helper()
	dbserver.Await(s.t, f+" returns "+want, func() error {
		if got := s.do(f, key, value); !strings.HasPrefix(got, want) {
			return fmt.Errorf("got %s", got)
		}
		return nil
	})
}

func TestFailover(t *testing.T) {
	t.Parallel()
	short.Skip(t, "a cluster of three members")
	var addresses, peers, cluster []string
	for i := range 3 {
		addresses, peers = append(addresses, dbserver.FreeAddress(t)), append(peers, "http://"+dbserver.FreeAddress(t))
		cluster = append(cluster, fmt.Sprint("n", i, "=", peers[i]))
	}
	var members []*exec.Cmd
	for i, address := range addresses {
		members = append(members, dbserver.EtcdCommand(t, address, dbserver.Options{Args: []string{
			"--name", fmt.Sprint("n", i), "--listen-peer-urls", peers[i], "--initial-advertise-peer-urls", peers[i], "--initial-cluster", strings.Join(cluster, ","),
		}}))
		dbserver.Start(t, members[i])
	}
	s := dbserver.EtcdAt(t, addresses[0], dbserver.Options{})
	var clients []session
	for _, address := range addresses {
		c := sessionsOf(t, configOf(t, strings.Replace(s.URL, s.Address, address, 1)))("register")
		c.await("write", "k0", "7", "7") // followers serve writes too
		clients = append(clients, c)
	}
	describeAll := func() (digest string) {
		dbserver.Await(t, "one primary, and equal digests", func() error {
			roles, digests := map[replica.Role]int{}, map[string]bool{}
			for _, c := range clients {
				seen, _ := c.Client.(database.Describer).Describe(t.Context(), "", true)
				roles[seen.Role]++
				digest, digests[seen.Digest] = seen.Digest, true
			}
			if roles[replica.Primary] != 1 || roles[replica.Replica] != 2 || len(digests) != 1 {
				return fmt.Errorf("the members have the roles %v and the digests %v", roles, digests)
			}
			return nil
		})
		return digest
	}
	before := describeAll()
	clients[0].await("write", "k1", "7", "7")
	if after := describeAll(); after == before {
		t.Errorf("the digest is %q, before and after a write", after)
	}
	killLeader := func() {
		var leaders []int
		dbserver.Await(t, "one member leads", func() error {
			leaders = nil
			for i, c := range clients {
				if c.do(database.Leads, "", "") == "true" {
					leaders = append(leaders, i)
				}
			}
			if len(leaders) != 1 {
				return fmt.Errorf("the leaders are %v", leaders)
			}
			return nil
		})
		i := leaders[0]
		members[i].Process.Kill()
		clients[i].await("read", "k0", "", "fail unreachable")
		members, clients, addresses = slices.Delete(members, i, i+1), slices.Delete(clients, i, i+1), slices.Delete(addresses, i, i+1)
	}
	killLeader()
	anywhere := map[string]func(string) session{}
	for _, address := range addresses {
		anywhere[address] = sessionsOf(t, configOf(t, strings.Replace(s.URL, s.Address, address, 1)+"?reads=any"))
		anywhere[address]("register").await("read", "k0", "", "7")
	}
	killLeader()
	last := clients[0]
	last.await("read", "k0", "", "fail no-leader")
	last.expect("write", "k0", "8", "fail no-leader")
	last.expect(database.Leads, "", "", "false")
	anywhere[addresses[0]]("register").expect("read", "k0", "", "7") // a new client has the token of an earlier one
	expectSetup(t, "later", strings.Replace(s.URL, s.Address, addresses[0], 1))
}

func TestLearnerIsNotLeader(t *testing.T) {
	t.Parallel()
	short.Skip(t, "a learner")
	first, peer, address := "http://"+dbserver.FreeAddress(t), "http://"+dbserver.FreeAddress(t), dbserver.FreeAddress(t)
	s := dbserver.Etcd(t, dbserver.Options{Args: []string{"--listen-peer-urls", first, "--initial-advertise-peer-urls", first, "--initial-cluster", "first=" + first}})
	s.Admin("member add second --learner --peer-urls " + peer)
	dbserver.Start(t, dbserver.EtcdCommand(t, address, dbserver.Options{Args: []string{
		"--name", "second", "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer,
		"--initial-cluster", "first=" + first + ",second=" + peer, "--initial-cluster-state", "existing",
	}}))
	var c session
	for _, url := range []string{"etcd://" + address, strings.Replace(s.URL, s.Address, address, 1)} {
		c = sessionsOf(t, configOf(t, url))("register")
		c.await("read", "k0", "", "fail not-leader")
		c.expect("write", "k0", "7", "fail not-leader")
		c.expect("txn", "", `[["w",1,7]]`, "fail not-leader")
		c.expect("watch", "k0", `{"after":1}`, "fail not-leader")
	}
	c.expect(database.Leads, "", "", "false")
}

func TestLoginAfterAnInvalidToken(t *testing.T) {
	t.Parallel()
	short.Skip(t, "a second server")
	s := dbserver.Etcd(t, dbserver.Options{})
	revoke := func() { s.Admin("auth disable"); s.Admin("auth enable") }
	open := sessionsOf(t, configOf(t, s.URL))
	a, b := open("watch"), open("watch")
	start := a.revision("write", "k0", "7")
	b.expect("read", "k0", "", "7")

	revoke()
	a.expect("write", "k0", "8", "fail invalid-token")
	b.expect("read", "k0", "", "7")
	a.expect("read", "k0", "", "7")

	revoke()
	from := fmt.Sprintf(`{"after":%d,"changes-only":true}`, start-1)
	a.await("watch", "k0", from, "fail invalid-token")
	a.await("watch", "k0", from, `[{"revision"`)

	revoke()
	if err := a.Remove(t.Context()); err != nil {
		t.Error(err)
	}
	b.expect("read", "k0", "", "null")
}

func TestBehindTheProxyOfGRPC(t *testing.T) {
	t.Parallel()
	short.Skip(t, "the gRPC proxy")
	s, address := dbserver.Etcd(t, dbserver.Options{}), dbserver.FreeAddress(t)
	dbserver.Start(t, exec.Command(dbserver.Program(t, "etcd-server", "etcd"), "grpc-proxy", "start", "--endpoints", s.Address, "--listen-addr", address, "--data-dir", dbserver.Dir(t)))
	url := strings.Replace(s.URL, s.Address, address, 1)
	c := sessionsOf(t, configOf(t, url))("counter")
	c.await("add", "k0", "7", "7")
	expectSetup(t, "ok", url)
	expectSetup(t, "may not read and write", url+"/team")
	expectSetup(t, "refuses the user", "etcd://tester:mistaken@"+address)
	s.Admin("auth disable")
	s.Admin("auth enable")
	c.expect("write", "k0", "8", "fail invalid-token")
	c.expect("read", "k0", "", "7")
}

func TestWriteBeyondTheQuotaHasAnUnknownOutcome(t *testing.T) {
	t.Parallel()
	short.Skip(t, "a full member")
	s := dbserver.Etcd(t, dbserver.Options{Args: []string{"--quota-backend-bytes", "200000"}})
	sessionsOf(t, configOf(t, s.URL))("register").await("write", "k0", `"`+strings.Repeat("a", 60000)+`"`, "info etcdserver: mvcc: database space exceeded")

	config := configOf(t, s.URL)
	config.Guard = database.NewGuard(database.Load{Clients: 1}, func(error) {})
	defer config.Guard.Close()
	d, err := New(config)
	if err == nil {
		err = d.(database.Inspector).Inspect(t.Context(), []system.Endpoint{{Address: s.Address}})
	}
	if !errors.As(err, new(database.Misconfigured)) || !strings.Contains(err.Error(), "alarm:NOSPACE") {
		t.Errorf("the inspection returns %v, want a refusal that names the alarm", err)
	}
}
