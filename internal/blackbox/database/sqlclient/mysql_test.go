package sqlclient_test

import (
	"errors"
	"fmt"
	"io"
	"net"
	"path/filepath"
	"strings"
	"testing"

	"github.com/torture-harness/torture/internal/testaid/dbserver"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/system"
)

func TestMySQL(t *testing.T) {
	t.Parallel()
	s := dbserver.MySQL(t, dbserver.Options{Args: []string{"--innodb-flush-log-at-trx-commit=2", "--innodb-lock-wait-timeout=1", "--innodb-snapshot-isolation=OFF"}})
	t.Run("workloads", func(t *testing.T) { testWorkloads(t, s, s.URL) })
	t.Run("contention", func(t *testing.T) { testContention(t, s.URL) })
	t.Run("survey", func(t *testing.T) {
		testSurvey(t, s.URL, "read-committed", "level repeatable-read, which is the server's default; innodb_flush_log_at_trx_commit is 2")
		testSurvey(t, s.URL+"?isolation=serializable", "serializable", "MariaDB 1")
		s.Admin("SET GLOBAL innodb_snapshot_isolation = ON")
		testSurvey(t, s.URL, "snapshot-isolation", "")
	})
	t.Run("mistakes", func(t *testing.T) {
		mistakes := map[string]string{
			"mysql://app:wrong@" + s.Address + "/app": "MYSQL_PWD", "mysql://root@" + s.Address + "/absent": "existing database", s.URL + "?tls=skip-verify": "Leave the parameters of TLS out",
		}
		for _, right := range []string{"CREATE", "DROP", "SELECT", "INSERT", "UPDATE", "DELETE"} {
			s.Admin(fmt.Sprintf("GRANT ALL ON app.* TO no%s IDENTIFIED BY 'x'; REVOKE %[1]s ON app.* FROM no%[1]s", right))
			mistakes["mysql://no"+right+":x@"+s.Address+"/app"] = "GRANT CREATE"
		}
		testMistakes(t, s, mistakes)
	})
	t.Run("own database", func(t *testing.T) {
		c := connect(t, "mysql://"+s.Address, "set", disposable)
		c.expect("read → fail: object-gone")
		c.setUp().expect("add - 7")
		if got := s.Admin("SELECT e FROM torture.torture_1"); got != "7" {
			t.Errorf("the table has %q, want 7", got)
		}
	})
	t.Run("another server answers the query", func(t *testing.T) {
		c := connect(t, s.URL, "register").setUp()
		c.expect("write k1 7")
		s.Admin("SET GLOBAL server_id = 1")
		c.expect("read k1 → 7")
	})
	t.Run("completion_type", func(t *testing.T) {
		defer s.Admin("SET GLOBAL completion_type = DEFAULT")
		for _, kind := range []string{"CHAIN", "RELEASE"} {
			s.Admin("SET GLOBAL completion_type = '" + kind + "'")
			connect(t, s.URL+"?isolation=serializable", "rw-register").setUp().expect(`txn - [["w",1,7]]`, `txn - [["w",1,8]]`, "write k1 9")
			connect(t, s.URL, "register").expect("read k1 → 9")
		}
	})
	t.Run("demotion during a write of root", func(t *testing.T) {
		connect(t, s.URL, "register").setUp()
		defer s.Admin("SET GLOBAL read_only = OFF")
		for word, want := range map[string]string{"INSERT": "fail: not-leader", "\x03COMMIT": "info: the node may have been demoted before the commit"} {
			s.Admin("SET GLOBAL read_only = OFF")
			relay := connect(t, "mysql://root@"+before(t, s.Address, word, func() { s.Admin("SET GLOBAL read_only = ON") })+"/app", "register")
			relay.expect("write k1 7 → " + want)
		}
	})
	t.Run("other defaults", func(t *testing.T) {
		short.Skip(t, "a wait for a lock")
		connect(t, s.URL, "register").setUp()
		s.Admin("XA START 'lock'; INSERT INTO torture_1 VALUES (2, 0, '0'); XA END 'lock'; XA PREPARE 'lock'")
		s.Admin("SET GLOBAL tx_isolation = 'READ-UNCOMMITTED'")
		c := connect(t, s.URL, "register")
		c.expect("read k2 → null", `txn - [["r",2,null]] → [["r",2,0]]`, `txn - [["w",1,7],["w",2,8]] → fail: lock-timeout`, "write k3 9", "read k1 → null")
		s.Admin("XA ROLLBACK 'lock'; SET GLOBAL tx_isolation = DEFAULT, GLOBAL autocommit = OFF")
		connect(t, s.URL, "register").expect("write k1 5")
		c.expect("read k1 → 5")
	})
}

// before returns the address of a relay for one connection to address. The relay calls f before it forwards a packet with word.
func before(t *testing.T, address, word string, f func()) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	t.Cleanup(func() { l.Close() })
	server, err := net.Dial("tcp", address)
	must(t, err)
	go func() {
		defer server.Close()
		client, err := l.Accept()
		if err != nil {
			return
		}
		defer client.Close()
		go io.Copy(client, server)
		for packet, n := make([]byte, 4096), 0; err == nil; n, err = client.Read(packet) {
			if strings.Contains(string(packet[:n]), word) {
				f()
			}
			server.Write(packet[:n])
		}
	}()
	return l.Addr().String()
}

func TestMySQLReplica(t *testing.T) {
	short.Skip(t, "a replica")
	t.Parallel()
	primary, replica := dbserver.MySQL(t, dbserver.Options{Args: []string{"--log-bin=log"}}), dbserver.MySQL(t, dbserver.Options{})
	host, port, _ := net.SplitHostPort(primary.Address)
	replica.Admin(fmt.Sprintf("CHANGE MASTER TO MASTER_HOST = '%s', MASTER_PORT = %s, MASTER_USER = 'root'; START SLAVE", host, port))
	root, anywhere := connect(t, "mysql://root@"+replica.Address+"/app", "register"), connect(t, replica.URL+"?reads=any", "register")
	connect(t, primary.URL, "register").setUp().expect("write k1 7")
	anywhere.await("read k1 → 7")
	declines := func(c client) {
		t.Helper()
		c.expect("read k1 → fail: not-leader", "write k1 8 → fail: not-leader", "dequeue k9 → fail: not-leader", "leads → false")
		if err := c.Setup(t.Context(), 1); !errors.Is(err, system.NotLeader) {
			t.Errorf("Setup at a replica: got %v, want not-leader", err)
		}
	}
	declines(root) // without read_only
	// A primary behind MaxScale shows this: the state of a replica that follows the server's own ID.
	replica.Admin("SET GLOBAL server_id = " + port)
	connect(t, "mysql://root@"+replica.Address+"/app", "register").expect("leads → true")
	replica.Admin("STOP SLAVE")
	app := connect(t, replica.URL, "register")
	root.expect("leads → true", "read k1 → 7", "write k1 9")
	app.expect("read k1 → 9")
	replica.Admin("SET GLOBAL read_only = ON")
	declines(app)
	declines(root)
	anywhere.expect("read k1 → 9")
}

func TestMySQLRefusesALevel(t *testing.T) {
	short.Skip(t, "a further server")
	t.Parallel()
	s := dbserver.MySQL(t, dbserver.Options{Args: []string{"--log-bin=log", "--binlog-format=STATEMENT", "--transaction-isolation=READ-COMMITTED"}})
	testMistakes(t, s, map[string]string{s.URL: "refuses the isolation level default", s.URL + "?isolation=read-uncommitted": "isolation=repeatable-read"})
	connect(t, s.URL+"?isolation=repeatable-read", "rw-register").setUp().expect(`txn - [["w",1,7]]`)
}

func TestGalera(t *testing.T) {
	short.Skip(t, "a cluster of Galera")
	t.Parallel()
	provider, _ := filepath.Glob("/usr/lib*/galera*/libgalera_smm.so")
	if len(provider) == 0 {
		dbserver.Program(t, "galera-4", "/usr/lib/galera/libgalera_smm.so") // it skips the test, or fails it
	}
	node := func(own, peer string) dbserver.Server {
		return dbserver.MySQL(t, dbserver.Options{Args: []string{
			"--wsrep-on", "--wsrep-provider=" + provider[0], "--binlog-format=ROW", "--wsrep-cluster-address=gcomm://" + peer, "--wsrep-node-address=" + own,
			"--wsrep-sst-receive-address=" + dbserver.FreeAddress(t),
			fmt.Sprintf("--wsrep-provider-options=gcache.size=4M;gmcast.listen_addr=tcp://%s;ist.recv_addr=%s", own, dbserver.FreeAddress(t)),
		}})
	}
	founder := dbserver.FreeAddress(t)
	a := node(founder, "")
	b := node(dbserver.FreeAddress(t), founder)
	connect(t, b.URL, "register").await("read k1 → fail: object-gone")
	admits(t, a.URL, b.Address)
	testSurvey(t, a.URL+"?isolation=serializable", "snapshot-isolation", "with Galera")
	testWorkloads(t, a, a.URL)
	testContention(t, a.URL, b.URL)

	writer, reader, anywhere := connect(t, a.URL, "register").setUp(), connect(t, b.URL, "register"), connect(t, b.URL+"?reads=any", "register")
	writer.expect("write k1 7")
	reader.expect("leads → true", "read k1 → 7")
	paused := make(chan string)
	go func() { paused <- b.Admin("FLUSH TABLES WITH READ LOCK; SELECT SLEEP(2)") }() // b applies no commit meanwhile
	await(t, func() string {
		return b.Admin("SELECT count(*) FROM information_schema.processlist WHERE state = 'User sleep'")
	}, "1")
	writer.expect("write k1 8")
	anywhere.expect("read k1 → 7")
	reader.expect("read k1 → 8")
	<-paused

	b.Admin("SET GLOBAL wsrep_provider_options = 'gmcast.isolate=1'")
	if got := reader.do("write k1 9"); !strings.HasPrefix(got, "fail") {
		t.Errorf("a write at an isolated node: got %s, want fail", got)
	}
	reader.await("write k1 9 → fail: not-ready")
}
