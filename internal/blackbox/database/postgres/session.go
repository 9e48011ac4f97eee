package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/torture-harness/torture/internal/blackbox/database"
	"github.com/torture-harness/torture/internal/blackbox/database/dburl"
	"github.com/torture-harness/torture/internal/blackbox/database/sqlclient"
	"github.com/torture-harness/torture/internal/histories/replica"
	"github.com/torture-harness/torture/system"
)

// A session implements sqlclient.Session by the simple query protocol.
type session struct {
	conn         *pgconn.PgConn
	lockTimeout  uint64 // see LockTimeoutParam
	writes       int    // of the current transaction
	unreplicated bool   // the server has given up waiting for a standby during the current statement
}

// login opens a session at address.
//
// After a timeout, pgconn dials again to cancel the statement. That would end a commit's wait for a synchronous standby.
// Readers would then see a write that a failover may undo, through the client's own fault. So the session dials only during its login.
func login(ctx context.Context, config *pgconn.Config, address string, lockTimeout uint64) (_ sqlclient.Session, err error) {
	s := &session{lockTimeout: lockTimeout}
	var over atomic.Bool
	defer over.Store(true)
	config = config.Copy()
	config.DialFunc = func(ctx context.Context, _, _ string) (net.Conn, error) {
		if over.Load() {
			return nil, errors.ErrUnsupported
		}
		return new(net.Dialer).DialContext(ctx, "tcp", address)
	}
	config.OnNotice = func(_ *pgconn.PgConn, n *pgconn.Notice) {
		s.unreplicated = s.unreplicated || n.Routine == "SyncRepWaitForLSN" // the text depends on the locale
	}
	if s.conn, err = pgconn.ConnectConfig(ctx, config); err != nil {
		return nil, cause(err)
	}
	return s, nil
}

// cause returns the reason why a login has failed. pgconn reports each of its attempts, with and without TLS.
// An attempt of the kind that the server does not accept says the least.
func cause(err error) error {
	attempts, ok := errors.Unwrap(err).(interface{ Unwrap() []error })
	if !ok {
		return err
	}
	weight := func(err error) int {
		return slices.IndexFunc([]string{"server refused TLS", "no encryption", ""}, func(text string) bool { return strings.Contains(err.Error(), text) })
	}
	err = slices.MaxFunc(attempts.Unwrap(), func(a, b error) int { return weight(a) - weight(b) })
	return cmp.Or(errors.Unwrap(err), err) // without the address
}

// errUnreplicated follows the server's warning that a commit is only local. It has taken effect, but a failover may undo it.
var errUnreplicated = errors.New("the server has stopped waiting for a synchronous standby")

// send performs sql, adds its rows to r, and returns the tag of its last statement.
func (s *session) send(ctx context.Context, sql string, r *sqlclient.Rows) (tag pgconn.CommandTag, err error) {
	s.unreplicated = false
	results := s.conn.Exec(ctx, sql)
	for wanted := !strings.HasPrefix(sql, atPrimary); results.NextResult(); wanted = true {
		rows := results.ResultReader()
		for rows.NextRow() {
			if values := rows.Values(); wanted && r != nil && len(values) > 0 {
				r.Add(values[0])
			}
		}
		tag, _ = rows.Close() // results has the error too
	}
	switch err = results.Close(); {
	case s.conn.IsClosed():
		s.conn.Conn().Close() // pgconn would wait for the statement's end, and a pooler would keep the transaction's locks
	case err == nil && s.unreplicated:
		err = errUnreplicated
	case err == nil && sql == "COMMIT" && tag.String() == "ROLLBACK":
		err = system.NoEffect("rolled back")
	}
	return tag, classify(err)
}

// refusals are the errors that abort a transaction before its commit, by SQLSTATE (the manual's appendix A, and section 13.5).
// Other errors, such as that of a shutdown, can follow the commit.
var refusals = map[string]system.NoEffect{
	"25006": system.NotLeader, "42P01": system.Gone,
	"40001": database.Serialization, "40P01": database.Deadlock, "55P03": database.LockTimeout,
}

// unforwarded begin the errors with which PgBouncer drops a client that waits for a server (janitor.c, and check_fast_fail
// in objects.c). Its other errors, such as "server conn crashed?" and query_timeout, can follow the commit.
var unforwarded = []string{"query_wait_timeout", "pgbouncer cannot connect to server", "server login has been failing"}

// classify returns err, together with the refusal that it stands for.
func classify(err error) error {
	e, ok := errors.AsType[*pgconn.PgError](err)
	if !ok {
		return err
	}
	refusal := refusals[e.Code]
	if e.Code == "0A000" && strings.Contains(strings.ToLower(e.Hint), "repeatable read") {
		refusal = sqlclient.NotSerializable
	}
	for _, prefix := range unforwarded {
		if e.Code == "08P01" && strings.HasPrefix(e.Message, prefix) {
			refusal = system.NoEffect(prefix)
		}
	}
	if refusal == "" {
		return e
	}
	return fmt.Errorf("%w: %w", refusal, e)
}

func (s *session) Query(ctx context.Context, sql string, r *sqlclient.Rows) error {
	_, err := s.send(ctx, sql, r)
	return err
}

func (s *session) Exec(ctx context.Context, sql string) (int64, error) {
	// A transaction holds no lock before its second write, so its first cannot be part of a deadlock.
	if s.conn.TxStatus() == 'T' && s.lockTimeout > 0 && strings.HasPrefix(sql, "INSERT") {
		if s.writes++; s.writes == 2 {
			sql = fmt.Sprintf("SET LOCAL lock_timeout = %d; %s", s.lockTimeout, sql)
		}
	}
	if sql == "ROLLBACK" && s.conn.TxStatus() == 'I' && !s.Broken() { // the server would log a warning
		return 0, nil
	}
	tag, err := s.send(ctx, sql, nil)
	return tag.RowsAffected(), err
}

func (s *session) Begin(ctx context.Context, level dburl.Level) error {
	sql := "BEGIN"
	if s.writes = 0; level != "" && level != dburl.DefaultLevel {
		sql += " ISOLATION LEVEL " + level.SQL()
	}
	return s.Query(ctx, sql, nil)
}

func (s *session) Autocommits() bool { return true }

func (s *session) Privileged() bool { return false }

// Guard relies on a setting that is fixed before the transaction takes its snapshot. By contrast,
// pg_is_in_recovery() may turn false after a standby has taken a stale one.
func (s *session) Guard() string {
	return "SELECT NULL WHERE current_setting('transaction_read_only') = 'on'"
}

// Leads uses SHOW, which takes no snapshot. So it also works at a standby whose default level is serializable.
func (s *session) Leads(ctx context.Context) (bool, error) {
	var r sqlclient.Rows
	err := s.Query(ctx, atPrimary+"SHOW transaction_read_only", &r)
	return r.String() == "off", err
}

func (s *session) Describe(ctx context.Context) (sqlclient.Server, error) {
	var r sqlclient.Rows
	err := s.Query(ctx, atPrimary+"SELECT concat_ws('|', current_setting('default_transaction_isolation'), current_setting('synchronous_commit'), current_setting('fsync', true), version())", &r)
	values := strings.Split(r.String(), "|")
	if err != nil {
		return sqlclient.Server{}, err
	}
	product, _, _ := strings.Cut(values[len(values)-1], " on ") // the platform and the compiler follow
	server := sqlclient.Server{Product: product, Default: dburl.LevelOf(values[0]), Models: map[dburl.Level]string{
		dburl.ReadUncommitted: "read-committed", dburl.ReadCommitted: "read-committed", dburl.RepeatableRead: "snapshot-isolation", dburl.Serializable: "serializable",
	}}
	for i, warning := range []string{"synchronous_commit is off, so a crash loses the last acknowledged commits", "fsync is off, so a power loss can lose or corrupt any data"} {
		if i+1 < len(values) && values[i+1] == "off" {
			server.Warnings = append(server.Warnings, warning)
		}
	}
	return server, nil
}

const progressQuery = `SELECT concat(CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_lsn() END - '0/0', '|',
CASE WHEN pg_is_in_recovery() THEN nullif(current_setting('recovery_min_apply_delay', true), '0') END, '|', host(inet_server_addr()) || ':' || inet_server_port())`

func (s *session) Progress(ctx context.Context) (server replica.Server, err error) {
	var r sqlclient.Rows
	err = s.Query(ctx, atPrimary+progressQuery, &r)
	position, rest, _ := strings.Cut(r.String(), "|")
	server.Position, _ = strconv.ParseUint(position, 10, 64)
	server.Delay, server.Name, _ = strings.Cut(rest, "|")
	return server, err
}

func (s *session) Broken() bool { return s.conn.IsClosed() }

func (s *session) Close() {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	_ = s.conn.Close(ctx) // the connection ends in any case
}
