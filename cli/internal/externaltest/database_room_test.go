//go:build unix

package externaltest

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/internal/blackbox/database"
	"github.com/torture-harness/torture/internal/testaid/dbserver"
	"github.com/torture-harness/torture/internal/testaid/short"
)

// field returns a number in the reply to INFO.
func field(t *testing.T, s dbserver.Server, name string) int {
	t.Helper()
	match := regexp.MustCompile(`\b` + name + `:(\d+)`).FindStringSubmatch(s.Admin("INFO"))
	if match == nil {
		t.Fatalf("INFO lacks %s", name)
	}
	n, _ := strconv.Atoi(match[1])
	return n
}

// leaveRoom gives a Redis a key of its user, and a maxmemory that leaves that many bytes free.
func leaveRoom(t *testing.T, s dbserver.Server, policy string, bytes int) {
	t.Helper()
	s.Admin("SET user:1 kept EX 3600\nCONFIG SET maxmemory-policy " + policy + "\nINFO\nKEYS *") // each first use takes memory
	s.Admin(fmt.Sprint("CONFIG SET maxmemory ", field(t, s, "used_memory")+bytes))
}

func wantOnlyTheUsersKey(t *testing.T, s dbserver.Server) {
	t.Helper()
	if keys := s.Admin("KEYS *"); keys != `1) "user:1"` {
		t.Errorf("the server has the keys %s, want only user:1", keys)
	}
}

// startLoad starts a long run, and waits for its first acknowledged write.
func startLoad(t *testing.T, url string) *clitest.Command {
	t.Helper()
	store := t.TempDir()
	run := clitest.Start(t, clitest.Self(t), nil, briefly(url, store, "--time-limit", "2m", "--rate", "50")...)
	clitest.Eventually(t, "an acknowledged write", func() bool {
		histories, _ := filepath.Glob(filepath.Join(store, "*", "history.jsonl"))
		return len(histories) > 0 && strings.Contains(clitest.Read(t, histories[0]), `"type":"ok","f":"add"`)
	})
	return run
}

func wantEndForRoom(t *testing.T, d clitest.Result) {
	t.Helper()
	if d.Want(t, clitest.ExitFailed, "to protect the server", "has been removed"); strings.Contains(d.Stderr, "To remove it") {
		t.Errorf("the run says that its data stays:\n%s", d)
	}
}

func TestRedisWithoutRoomIsRefused(t *testing.T) {
	short.Skip(t, "many whole commands")
	t.Parallel()
	s := dbserver.Redis(t, dbserver.Options{})
	s.Admin("ACL SETUSER app -info")
	runAt(t, s.URL).Want(t, clitest.ExitFailed, "ACL SETUSER app +info")
	s.Admin("ACL SETUSER app +info")
	for policy, harm := range map[string]string{"allkeys-lru": "evict", "volatile-lru": "evict", "noeviction": "refuse the writes"} {
		leaveRoom(t, s, policy, 200_000)
		runAt(t, s.URL).Want(t, clitest.ExitFailed, "lacks the room", harm, "Raise maxmemory")
		wantOnlyTheUsersKey(t, s)
	}
	runAt(t, s.URL+"?proxy=true").Want(t, clitest.ExitFailed, "lacks the room")
	if commands := s.Admin("INFO commandstats"); strings.Contains(commands, "cmdstat_sadd") || strings.Contains(commands, "cmdstat_scan") {
		t.Errorf("a refused run has written or scanned:\n%s", commands)
	}

	leaveRoom(t, s, "allkeys-lru", 3_000_000)
	runAt(t, s.URL, "--time-limit", "1h").Want(t, clitest.ExitFailed, "lacks the room")
	runAt(t, s.URL, "--workload", "queue", "--variants", "large-values", "--time-limit", "20s").Want(t, clitest.ExitFailed, "lacks the room")
	runAt(t, s.URL).Want(t, clitest.ExitValid, "at most")
	wantOnlyTheUsersKey(t, s)
}

func TestRunEndsBeforeRedisIsFull(t *testing.T) {
	short.Skip(t, "a run that fills a server")
	t.Parallel()
	s := dbserver.Redis(t, dbserver.Options{})
	s.Admin("ACL SETUSER app +info")
	leaveRoom(t, s, "allkeys-lru", 50_000_000)
	run := startLoad(t, s.URL)
	leaveRoom(t, s, "allkeys-lru", 200_000)
	wantEndForRoom(t, run.Wait(t))
	wantOnlyTheUsersKey(t, s)
}

func TestUnrelatedServersAreRefused(t *testing.T) {
	t.Parallel()
	a, b := dbserver.Redis(t, dbserver.Options{}), dbserver.Redis(t, dbserver.Options{})
	a.Admin("ACL SETUSER app +info")
	b.Admin("ACL SETUSER app +info")
	runAt(t, a.URL+","+b.Address).Want(t, clitest.ExitFailed, "not one system", a.Address, b.Address)

	short.Skip(t, "a server that starts slowly")
	a, b = dbserver.Etcd(t, dbserver.Options{}), dbserver.Etcd(t, dbserver.Options{})
	runAt(t, a.URL+","+b.Address).Want(t, clitest.ExitFailed, "not one system", a.Address, b.Address)
}

// fillEtcd writes another user's data until that many bytes of the store are in use. Its values are small, since a
// large one leaves many free pages.
func fillEtcd(t *testing.T, s dbserver.Server, authority *dbserver.Authority, bytes int64) {
	t.Helper()
	must := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	secure, err := database.TLSFiles{Authority: authority.Root}.Load()
	must(nil, err)
	etcd, err := clientv3.New(clientv3.Config{Endpoints: []string{s.Address}, TLS: secure, Username: "root", Password: "root"})
	must(nil, err)
	defer etcd.Close()
	var puts []clientv3.Op
	for i := range 100 {
		puts = append(puts, clientv3.OpPut(fmt.Sprint("filler", i), strings.Repeat("x", 1000)))
	}
	member := pb.NewMaintenanceClient(etcd.ActiveConnection())
	for inUse := int64(0); inUse < bytes; {
		must(etcd.Txn(t.Context()).Then(puts...).Commit())
		must(member.Hash(t.Context(), &pb.HashRequest{})) // it commits the store, whose size lags until then
		status, err := member.Status(t.Context(), &pb.StatusRequest{})
		must(nil, err)
		inUse = status.DbSizeInUse
	}
}

func TestRunKeepsWithinTheQuotaOfEtcd(t *testing.T) {
	t.Parallel()
	short.Skip(t, "a server that starts slowly")
	authority := dbserver.NewAuthority(t)
	s := dbserver.Etcd(t, dbserver.Options{Authority: authority, Args: []string{"--quota-backend-bytes", "6000000"}})
	runAt(t, s.URL, "--time-limit", "1h").Want(t, clitest.ExitFailed, "lacks the room", "6000 kB", "NOSPACE")

	run := startLoad(t, s.URL)
	fillEtcd(t, s, authority, 5_450_000) // less than a tenth of the quota remains
	wantEndForRoom(t, run.Wait(t))
	if left := s.Admin("alarm list") + s.Admin("get --prefix torture_ --keys-only"); left != "" {
		t.Errorf("the run has left %s", left)
	}
}

func TestEtcdVariablesDoNotLeadToLocalhost(t *testing.T) {
	t.Parallel()
	for _, variable := range []string{"ETCDCTL_ENDPOINTS", "ETCDCTL_DISCOVERY_SRV"} {
		for _, url := range []string{"etcd://", "etcd://:2379"} {
			d := clitest.Start(t, clitest.Self(t), []string{variable + "=" + dbserver.FreeAddress(t)}, "run", "--dry-run", "--at", url).Wait(t)
			d.Want(t, clitest.ExitUsage, variable)
		}
	}
}
