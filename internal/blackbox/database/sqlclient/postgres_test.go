package sqlclient_test

import (
	"errors"
	"fmt"
	"net"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/internal/blackbox/database"
	"github.com/torture-harness/torture/internal/testaid/dbserver"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/system"
)

func TestPostgres(t *testing.T) {
	t.Parallel()
	s := dbserver.Postgres(t, dbserver.Options{Args: []string{"--synchronous-commit=off", "--max-prepared-transactions=1"}})
	t.Run("workloads", func(t *testing.T) { testWorkloads(t, s, s.URL) })
	t.Run("contention", func(t *testing.T) {
		testContention(t, s.URL, s.URL+"?options=-c%20default_transaction_isolation%3Dserializable")
	})
	t.Run("survey", func(t *testing.T) {
		testSurvey(t, s.URL, "read-committed", "level read-committed, which is the server's default; synchronous_commit is off")
		testSurvey(t, s.URL+"?isolation=repeatable-read", "snapshot-isolation", "instead of the server's default, read-committed")
		testSurvey(t, s.URL+"?isolation=serializable&reads=any", "parallel-snapshot-isolation", "PostgreSQL 1")
	})
	t.Run("mistakes", func(t *testing.T) {
		s.Admin("CREATE USER guest PASSWORD 'guest'")
		testMistakes(t, s, map[string]string{
			"postgres://app:wrong@" + s.Address: "PGPASSWORD", s.URL + "x": "existing database", s.URL + "?sslmode=require": "leave the parameter sslmode out",
			"postgres://guest:guest@" + s.Address + "/app": "GRANT CREATE", s.URL + "?options=-c%20absent%3D1": "PGOPTIONS",
		})
	})
	t.Run("the connection ends", func(t *testing.T) {
		c, anywhere := connect(t, s.URL, "register").setUp(), connect(t, s.URL+"?reads=any", "register")
		anywhere.expect("read k1")
		s.Admin("SELECT pg_terminate_backend(pid, 10000) FROM pg_stat_activity WHERE usename = 'app'")
		if got, gotAnywhere := c.do("read k1"), anywhere.do("read k1"); !strings.HasPrefix(got, "fail") || !strings.HasPrefix(gotAnywhere, "info") {
			t.Errorf("got %s, and %s with reads=any: want fail and info", got, gotAnywhere)
		}
	})
	t.Run("error before the commit", func(t *testing.T) {
		c, patient := connect(t, s.URL, "list-append").setUp(), connect(t, s.URL+"?lock_timeout=0", "list-append")
		patient.expect("leads → true")
		s.Admin("BEGIN; INSERT INTO torture_1 VALUES (2, 0, '0'); PREPARE TRANSACTION 'lock'")
		const both = `txn - [["append",1,7],["append",2,8]]`
		c.expect(both + " → fail: lock-timeout")
		if got := patient.within(200*time.Millisecond, both); got != "fail: timeout" {
			t.Errorf("got %s, want fail: timeout", got)
		}
		s.Admin("ROLLBACK PREPARED 'lock'")
		c.expect(`txn - [["append",1,9]]`)
		patient.expect(`txn - [["r",1,null],["r",2,null]] → [["r",1,[9]],["r",2,null]]`)
	})
}

// The standby that the primary awaits does not exist.
func TestPostgresWaitsForAStandby(t *testing.T) {
	short.Skip(t, "a further server")
	t.Parallel()
	s := dbserver.Postgres(t, dbserver.Options{})
	c, reader, queue := connect(t, s.URL, "register").setUp(), connect(t, s.URL, "register"), connect(t, s.URL, "queue")
	queue.expect("enqueue k3 5")
	s.Admin("ALTER SYSTEM SET synchronous_standby_names = 'absent'")
	s.Admin("SELECT pg_reload_conf()")
	waiting := func() string { return s.Admin("SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'SyncRep'") }
	await(t, func() string { return c.within(time.Second, "write k0 1") }, "info: timeout")
	c.expect("leads → true")
	if got := c.within(time.Second, "write k1 7"); got != "info: timeout" {
		t.Errorf("the write: got %s, want info: timeout", got)
	}
	if got := queue.within(time.Second, "dequeue k3"); got != "5" {
		t.Errorf("the dequeue: got %s, want 5 although the commit has no answer", got)
	}
	reader.expect("read k1 → null") // a cancellation would have revealed it
	answer := make(chan string)
	go func() { answer <- c.do("write k2 8") }()
	await(t, waiting, "4")
	s.Admin("SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE wait_event = 'SyncRep'")
	if got := <-answer; !strings.HasPrefix(got, "info: the server has stopped waiting") {
		t.Errorf("the cancelled write: got %s, want info", got)
	}
}

func TestPostgresBoundsAbandonedWrites(t *testing.T) {
	short.Skip(t, "a standby")
	t.Parallel()
	s := dbserver.Postgres(t, dbserver.Options{})
	dbserver.PostgresStandby(t, s, "--wal-receiver-status-interval=1h")
	c := connect(t, s.URL, "register").setUp()
	demand := func(standbys string) {
		s.Admin("ALTER SYSTEM SET synchronous_standby_names = '" + standbys + "'")
		s.Admin("SELECT pg_reload_conf()")
	}
	demand("absent")
	const refusal = "fail: too-many-waiting-writes"
	await(t, func() string { return c.within(100*time.Millisecond, "write k1 7") }, refusal) // all but one wait for a lock
	c.expect("write k2 7 → "+refusal, "read k2 → null")
	if n, _ := strconv.Atoi(s.Admin("SELECT count(*) FROM pg_stat_activity WHERE usename = 'app'")); n < 20 || n > 21 {
		t.Errorf("the user has %d backends, want 20 and that of the client", n)
	}
	demand("*")
	healed := time.Now()
	if c.await("write k2 8 → 8"); time.Since(healed) > 3*time.Second {
		t.Errorf("the first write succeeded %v after the standby counted, want no delay", time.Since(healed))
	}
}

// proxy starts a program with a file of settings, in which HOST and PORT stand for the address that it returns.
// DIR stands for a folder of its own.
func proxy(t *testing.T, settings, program string, args ...string) string {
	address, file := dbserver.FreeAddress(t), filepath.Join(dbserver.Dir(t), "settings")
	host, port, _ := net.SplitHostPort(address)
	must(t, os.WriteFile(file, []byte(strings.NewReplacer("HOST", host, "PORT", port, "DIR", filepath.Dir(file)).Replace(settings)), 0o644))
	debianPackage := strings.Replace(program, "pgpool", "pgpool2", 1)
	cmd := dbserver.Unprivileged(exec.Command(dbserver.Program(t, debianPackage, program, "/usr/sbin/"+program), append(args, file)...))
	dbserver.Start(t, cmd)
	t.Cleanup(func() { // a killed Pgpool would leave its shared memory behind
		if program == "pgpool" && cmd.Process.Signal(os.Interrupt) == nil {
			_ = cmd.Wait() // the signal may be its error
		}
	})
	dbserver.Await(t, program, func() error {
		conn, err := net.Dial("tcp", address)
		if err == nil {
			conn.Close()
		}
		return err
	})
	return address
}

func TestPostgresFailoverBehindHAProxy(t *testing.T) {
	short.Skip(t, "a standby and a proxy")
	t.Parallel()
	primary := dbserver.Postgres(t, dbserver.Options{})
	standby := dbserver.PostgresStandby(t, primary)
	c, anywhere := connect(t, standby.URL, "register"), connect(t, standby.URL+"?reads=any", "register")
	anywhere.expect("read k1 → fail: not-leader") // it lacks the table
	connect(t, primary.URL, "register").setUp().expect("write k1 7")
	anywhere.await("read k1 → 7")
	for _, request := range []string{"read k1", "write k1 8", "cas k1 [0,1]", "delete k9", "dequeue k9", `txn - [["r",1,null]]`} {
		for _, level := range []string{"default", "serializable"} {
			connect(t, standby.URL+"?isolation="+level, "register").expect(request+" → fail: not-leader", request+" → fail: not-leader")
		}
	}
	connect(t, standby.URL+"?reads=any&isolation=serializable", "rw-register").expect(`txn - [["r",1,null]] → [["r",1,7]]`, `txn - [["w",1,8]] → fail: not-leader`)
	connect(t, standby.URL+"?reads=any&options=-c%20default_transaction_isolation%3Dserializable", "register").expect("read k1 → 7", "leads → false")
	if setup, remove := c.Setup(t.Context(), 1), c.Remove(t.Context()); !errors.Is(setup, system.NotLeader) || !errors.Is(remove, system.NotLeader) {
		t.Errorf("Setup and Remove at a standby: got %v and %v, want not-leader", setup, remove)
	}

	// The proxy sends its first connection to the standby, and the next to the primary.
	address := proxy(t, fmt.Sprintf("listen db\n bind HOST:PORT\n balance roundrobin\n server a %s\n server b %s\n", primary.Address, standby.Address), "haproxy", "-f")
	for range 2 {
		connect(t, strings.Replace(primary.URL, primary.Address, address, 1)+"?sslmode=disable", "register").await("write k2 8 → 8")
	}

	// Neither a probe nor a client with reads=any gives up its connection, however old.
	probe := connect(t, standby.URL+"?application_name=kept", "register")
	anywhere = connect(t, standby.URL+"?application_name=kept&reads=any", "register")
	var backends [2]string
	for i := range backends {
		time.Sleep(time.Duration(i) * 1100 * time.Millisecond)
		probe.expect("leads → false", "leads → false")
		anywhere.expect("write k1 8 → fail: not-leader", "read k1 → 7")
		backends[i] = standby.Admin("SELECT pid FROM pg_stat_activity WHERE application_name = 'kept' ORDER BY pid")
	}
	if backends[0] != backends[1] {
		t.Errorf("the backends %q have become %q", backends[0], backends[1])
	}

	c.expect("leads → false", "read k1 → fail: not-leader")
	standby.Admin("SELECT pg_promote()")
	c.expect("read k1 → 7", "leads → true", "write k1 9")
}

func TestPostgresBehindPgBouncer(t *testing.T) {
	short.Skip(t, "a pooler")
	t.Parallel()
	s := dbserver.Postgres(t, dbserver.Options{})
	users := filepath.Join(dbserver.Dir(t), "users")
	must(t, os.WriteFile(users, fmt.Appendf(nil, "%q %q\n", "app", s.Password), 0o644))
	_, port, _ := net.SplitHostPort(s.Address)
	address := proxy(t, "[databases]\napp = host=HOST port="+port+"\n[pgbouncer]\nlisten_addr = HOST\nlisten_port = PORT\nunix_socket_dir =\n"+
		"auth_type = md5\nauth_file = "+users+"\npool_mode = transaction\ndefault_pool_size = 2\nserver_round_robin = 1\n", "pgbouncer")
	url := strings.Replace(s.URL, s.Address, address, 1)
	testWorkloads(t, s, url+"?isolation=serializable")
	testContention(t, url)
	testMistakes(t, s, map[string]string{"postgres://app:wrong@" + address: "PGPASSWORD", url + "x": "existing database", url + "?options=-c%20a%3Db": "PGOPTIONS"})

	c := connect(t, url, "register")
	c.expect("write k1 7")
	s.Admin("ALTER USER app NOLOGIN")
	s.Admin("SELECT pg_terminate_backend(pid, 10000) FROM pg_stat_activity WHERE usename = 'app'")
	await(t, func() string { return c.within(time.Second, "write k1 8")[:4] }, "fail")
}

// Pgpool sends each query that it may balance to the standby, whatever its comments say.
func TestPostgresBehindPgpool(t *testing.T) {
	short.Skip(t, "a standby and a pooler")
	t.Parallel()
	primary := dbserver.Postgres(t, dbserver.Options{})
	_, control, _ := net.SplitHostPort(dbserver.FreeAddress(t))
	settings := "backend_clustering_mode = 'streaming_replication'\nlisten_addresses = 'HOST'\nport = PORT\npcp_listen_addresses = 'HOST'\npcp_port = " + control +
		"\nsocket_dir = 'DIR'\nunix_socket_directories = 'DIR'\npcp_socket_dir = 'DIR'\npid_file_name = 'DIR/pid'\nlogdir = 'DIR'\npool_passwd = ''\n" +
		"sr_check_user = 'postgres'\nnum_init_children = 20\nload_balance_mode = on\nallow_sql_comments = on\n"
	for i, s := range []dbserver.Server{primary, dbserver.PostgresStandby(t, primary)} {
		host, port, _ := net.SplitHostPort(s.Address)
		settings += fmt.Sprintf("backend_hostname%d = '%s'\nbackend_port%[1]d = %[3]s\nbackend_weight%[1]d = %[1]d\n", i, host, port)
	}
	url := "postgres://postgres@" + proxy(t, settings, "pgpool", "-n", "-f") + "/app?sslmode=disable"
	connect(t, url, "register").await("leads → true")
	testWorkloads(t, primary, url)
}

func TestTLS(t *testing.T) {
	short.Skip(t, "servers with TLS")
	t.Parallel()
	for name, c := range map[string]struct {
		start             func(testing.TB, dbserver.Options) dbserver.Server
		plain, ca, verify string
	}{
		"postgres": {dbserver.Postgres, "sslmode=disable", "sslrootcert", "sslmode=verify-ca"},
		"mysql":    {dbserver.MySQL, "tls=false", "ssl-ca", "ssl_mode=verify_ca"},
	} {
		t.Run(name, func(t *testing.T) {
			authority := dbserver.NewAuthority(t)
			s := c.start(t, dbserver.Options{Authority: authority})
			bare, _, _ := strings.Cut(s.URL, "?")
			misnamed := func(c *database.Config) { c.HostNames = map[string]string{"n1": "other"} }
			connect(t, s.URL, "set").setUp().expect("add - 1")
			connect(t, bare, "set").expect("read → [1]")
			connect(t, bare, "set", disposable).expect("read → [1]")
			connect(t, bare+"?"+c.verify+"&"+c.ca+"="+authority.Root, "set", misnamed).expect("read → [1]")
			if err := connect(t, s.URL, "set", misnamed).Setup(t.Context(), 1); !errors.As(err, new(database.Misconfigured)) {
				t.Errorf("another name: got %v, want Misconfigured", err)
			}
			foreign := dbserver.NewAuthority(t).Root
			testMistakes(t, s, map[string]string{
				bare + "?" + c.plain: "demands TLS", strings.Replace(bare, s.Password, "wrong", 1): "its password",
				strings.Replace(s.URL, authority.Root, foreign, 1): c.ca, bare + "?" + c.verify + "&" + c.ca + "=" + foreign: c.ca,
			})
		})
	}
}

func TestPostgresObeysTheDemandsOfLibpq(t *testing.T) {
	short.Skip(t, "a server with TLS")
	t.Parallel()
	authority := dbserver.NewAuthority(t)
	s := dbserver.Postgres(t, dbserver.Options{Authority: authority, Args: []string{"--ssl-max-protocol-version=TLSv1.2"}})
	bare, _, _ := strings.Cut(s.URL, "?")
	connect(t, s.URL+"&channel_binding=require&ssl_min_protocol_version=TLSv1.2&sslcrl="+authority.NoneRevoked, "set").setUp()
	foreign := dbserver.NewAuthority(t)
	testMistakes(t, s, map[string]string{
		s.URL + "&sslcrl=" + authority.Revoked: "it is revoked", s.URL + "&sslcrl=" + foreign.NoneRevoked: "no current list",
		s.URL + "&ssl_min_protocol_version=TLSv1.3": "Check ssl_min_protocol_version", s.URL + "&require_auth=md5": "require_auth demands",
		bare + "?sslrootcert=" + foreign.Root: "sslrootcert", bare + "?sslmode=require&sslrootcert=" + foreign.Root: "sslrootcert",
	})
}

func TestOtherProtocols(t *testing.T) {
	short.Skip(t, "a server of each protocol")
	t.Parallel()
	web := httptest.NewServer(nil)
	t.Cleanup(web.Close)
	for name, address := range map[string]string{
		"postgres": dbserver.Postgres(t, dbserver.Options{}).Address, "mysql": dbserver.MySQL(t, dbserver.Options{}).Address,
		"redis": dbserver.Redis(t, dbserver.Options{}).Address, "HTTP and gRPC": dbserver.Etcd(t, dbserver.Options{}).Address, "HTTP": web.Listener.Addr().String(),
	} {
		for _, scheme := range []string{"postgres", "mysql"} {
			if scheme != name {
				t.Run(scheme+" at "+name, func(t *testing.T) {
					t.Parallel()
					testMistakes(t, dbserver.Server{Password: "secret"}, map[string]string{scheme + "://app:secret@" + address + "/app": "speaks " + strings.Fields(name)[0]})
				})
			}
		}
	}
}

func TestAServerThatIsDownIsNoMistake(t *testing.T) {
	t.Parallel()
	for _, scheme := range []string{"postgres", "mysql"} {
		c := connect(t, scheme+"://"+dbserver.FreeAddress(t)+"/app", "set")
		if err := c.Setup(t.Context(), 1); err == nil || errors.As(err, new(database.Misconfigured)) {
			t.Errorf("%s: got %v, want an error that may pass", scheme, err)
		}
		c.expect("add - 1 → fail: connection refused")
	}
}
