package sqlclient_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/torture-harness/torture/internal/blackbox/database"
	"github.com/torture-harness/torture/internal/testaid/dbserver"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/system"
)

// inspect looks at the host of url and at the other addresses, for a run with that many clients. It returns the source of the clients at that host.
func inspect(t *testing.T, clients int, url string, others ...string) (next func() client, err error) {
	t.Helper()
	d, address := driverOf(t, url)
	e := system.Endpoint{Node: "n1", Address: address, Nodes: map[string]string{"n1": address}, Workload: "register"}
	for i, other := range others {
		e.Nodes[fmt.Sprint("n", i+2)] = other
	}
	next = func() client { return clientOf(t, d, e) }
	first := next()
	defer first.Close()
	inspector := first.Client.(interface {
		Inspect(context.Context, int) error
	})
	return next, inspector.Inspect(t.Context(), clients)
}

// admits expects that a run of five clients may use the nodes.
func admits(t *testing.T, url string, others ...string) {
	t.Helper()
	_, err := inspect(t, 5, url, others...)
	if err != nil {
		t.Errorf("%s and %v: got %v, want no refusal", url, others, err)
	}
}

// refuses expects that a run of five clients is refused with a text.
func refuses(t *testing.T, want, url string, others ...string) {
	t.Helper()
	_, err := inspect(t, 5, url, others...)
	if !errors.As(err, new(database.Misconfigured)) || !strings.Contains(err.Error(), want) {
		t.Errorf("%s and %v: got %v, want Misconfigured with %q", url, others, err, want)
	}
}

// alias returns another address of s.
func alias(s dbserver.Server) string { return strings.Replace(s.Address, "127.0.0.1", "localhost", 1) }

func TestPostgresInspection(t *testing.T) {
	short.Skip(t, "further servers")
	t.Parallel()
	s := dbserver.Postgres(t, dbserver.Options{Args: []string{"--wal-level=logical"}})
	t.Run("publications", func(t *testing.T) {
		s.Admin("CREATE TABLE orders (id int PRIMARY KEY); CREATE SCHEMA shop; GRANT ALL ON SCHEMA shop TO app")
		s.Admin("CREATE PUBLICATION named FOR TABLE orders; CREATE PUBLICATION shop FOR TABLES IN SCHEMA shop")
		admits(t, s.URL)
		refuses(t, "publication shop has the user's whole schema", s.URL+"?options=-c%20search_path%3Dabsent,shop,public")
		s.Admin("CREATE PUBLICATION everything FOR ALL TABLES")
		refuses(t, "publication everything is FOR ALL TABLES", s.URL)
		s.Admin("REVOKE SELECT ON pg_publication FROM PUBLIC")
		refuses(t, "GRANT SELECT", s.URL)
		s.Admin("GRANT SELECT ON pg_publication TO PUBLIC; DROP PUBLICATION everything")
	})
	t.Run("event triggers", func(t *testing.T) {
		onCreate := func(body string) {
			s.Admin("CREATE OR REPLACE FUNCTION added() RETURNS event_trigger SECURITY DEFINER LANGUAGE plpgsql AS $$ BEGIN " + body + "; END $$")
		}
		onCreate("NULL")
		s.Admin("CREATE EVENT TRIGGER added ON ddl_command_end WHEN TAG IN ('CREATE TABLE') EXECUTE FUNCTION added()")
		defer s.Admin("DROP EVENT TRIGGER added")
		admits(t, s.URL)
		onCreate("EXECUTE 'ALTER PUBLICATION named ADD TABLE torture_1'")
		refuses(t, "adds new tables to the publication named", s.URL)
		onCreate("PERFORM pglogical.replication_set_add_table('default', objid) FROM pg_event_trigger_ddl_commands()")
		refuses(t, "event trigger added", s.URL)
		if got := s.Admin("SELECT tablename FROM pg_tables WHERE tablename LIKE 'torture%'"); got != "" {
			t.Errorf("the trials have left the table %s", got)
		}
	})
	t.Run("connections", func(t *testing.T) {
		_, err := inspect(t, 90, s.URL)
		if text := fmt.Sprint(err); !strings.Contains(text, "max_connections leaves") || !strings.Contains(text, "Pass --clients") {
			t.Errorf("90 clients: got %v, want a refusal", err)
		}
		for owner, want := range map[string]string{"USER": "the user's CONNECTION LIMIT", "DATABASE": "the database's CONNECTION LIMIT"} {
			s.Admin("ALTER " + owner + " app CONNECTION LIMIT 10")
			refuses(t, want, s.URL)
			s.Admin("ALTER " + owner + " app CONNECTION LIMIT 20")
			admits(t, s.URL)
			refuses(t, want, s.URL, alias(s))
			s.Admin("ALTER " + owner + " app CONNECTION LIMIT -1")
		}
	})
	t.Run("one system", func(t *testing.T) {
		standby := dbserver.PostgresStandby(t, s)
		admits(t, standby.URL, s.Address, alias(s))
		refuses(t, "separate databases, since", dbserver.Postgres(t, dbserver.Options{}).URL, standby.Address)
		_, err := inspect(t, 5, s.URL, dbserver.FreeAddress(t))
		if err == nil || errors.As(err, new(database.Misconfigured)) {
			t.Errorf("a node is down: got %v, want an error that may pass", err)
		}
		_, err = inspect(t, 5, standby.URL)
		if !errors.Is(err, system.NotLeader) {
			t.Errorf("only a standby: got %v, want not-leader", err)
		}
		standby.Admin("SELECT pg_promote()")
		refuses(t, "both take writes", s.URL, standby.Address)
	})
}

func TestMySQLInspection(t *testing.T) {
	short.Skip(t, "a replica")
	t.Parallel()
	logged := dbserver.Options{Args: []string{"--log-bin=log"}}
	primary, replica := dbserver.MySQL(t, logged), dbserver.MySQL(t, logged)
	admits(t, primary.URL, alias(primary))
	refuses(t, "both take writes", primary.URL, replica.Address)

	host, port, _ := net.SplitHostPort(primary.Address)
	replica.Admin(fmt.Sprintf("CHANGE MASTER TO MASTER_HOST = '%s', MASTER_PORT = %s, MASTER_USER = 'root'; START SLAVE", host, port))
	primary.Admin("CREATE TABLE orders (id INT PRIMARY KEY)")
	await(t, func() string { return replica.Admin("SHOW TABLES") }, "orders")
	admits(t, replica.URL, primary.Address)
	refuses(t, "Add the primary", replica.URL)
	connect(t, replica.URL, "register").expect("write k1 7 → fail: not-leader") // the user has no right to see the replication

	replica.Admin("STOP SLAVE")
	refuses(t, "seems to be a replica", replica.URL)
	refuses(t, "seems to be a replica", "mysql://root@"+replica.Address+"/app")
	replica.Admin("SET GLOBAL read_only = ON")
	admits(t, primary.URL, replica.Address)
	replica.Admin("RESET SLAVE ALL; SET GLOBAL read_only = OFF")
	admits(t, "mysql://root@"+replica.Address+"/app")
	replica.Admin("INSERT INTO orders VALUES (1)")
	admits(t, replica.URL)

	for limit, want := range map[string]string{"MAX_USER_CONNECTIONS 10": "max_user_connections leaves", "MAX_UPDATES_PER_HOUR 5000": "limit MAX_UPDATES_PER_HOUR 5000"} {
		primary.Admin("ALTER USER app WITH " + limit)
		refuses(t, want, primary.URL)
		primary.Admin("ALTER USER app WITH " + strings.Fields(limit)[0] + " 0")
	}
	primary.Admin("SET GLOBAL max_connections = 10")
	refuses(t, "max_connections leaves", primary.URL)
}

// Each statement of the clients hangs, and each timeout closes a connection that the server keeps.
func TestConnectionsStayBounded(t *testing.T) {
	short.Skip(t, "statements that hang")
	t.Parallel()
	const clients, bound = 4, 4 + 20
	for name, c := range map[string]struct {
		start            func(testing.TB, dbserver.Options) dbserver.Server
		args             []string
		hang, heal       string
		request, refusal string
		sessions         string
	}{
		"commits of MySQL": {
			start: dbserver.MySQL, args: []string{"--log-bin=log", "--rpl-semi-sync-master-timeout=3600000", "--rpl-semi-sync-master-wait-point=AFTER_SYNC"},
			hang: "SET GLOBAL rpl_semi_sync_master_enabled = ON", heal: "SET GLOBAL rpl_semi_sync_master_enabled = OFF",
			request: "write k1 7", refusal: "fail: too-many-waiting-writes",
			sessions: "SELECT count(*) FROM information_schema.processlist WHERE user = 'app'",
		},
		"reads of PostgreSQL": {
			start: dbserver.Postgres, args: []string{"--max-prepared-transactions=1"},
			hang: "BEGIN; LOCK torture_1; PREPARE TRANSACTION 'lock'", heal: "ROLLBACK PREPARED 'lock'",
			request: "read k1", refusal: "fail: too-many-waiting-connections",
			sessions: "SELECT count(*) FROM pg_stat_activity WHERE usename = 'app'",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := c.start(t, dbserver.Options{Args: c.args})
			next, err := inspect(t, clients, s.URL)
			must(t, err)
			next().setUp().Close()
			s.Admin(c.hang)
			var group sync.WaitGroup
			for range clients {
				client := next()
				group.Go(func() {
					defer client.Close()
					for range 200 { // without a bound, these timeouts would take all connections
						if client.within(200*time.Millisecond, c.request) == c.refusal {
							return
						}
					}
					t.Errorf("no request got %s", c.refusal)
				})
			}
			group.Wait()
			if n, _ := strconv.Atoi(s.Admin(c.sessions)); n > bound {
				t.Errorf("the server has %d connections of the run, want at most %d", n, bound)
			}
			if c.request != "read k1" {
				next().expect("read k2 → null")
			}
			s.Admin(c.heal)
			next().await("write k2 8 → 8")
		})
	}
}
