package mysql

import (
	"cmp"
	"context"
	"database/sql/driver"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/go-sql-driver/mysql"

	"github.com/torture-harness/torture/internal/blackbox/database"
	"github.com/torture-harness/torture/internal/blackbox/database/dburl"
	"github.com/torture-harness/torture/internal/blackbox/database/sqlclient"
	"github.com/torture-harness/torture/system"
)

// A conn is the part of the driver's connection that a session uses.
type conn interface {
	driver.Conn
	driver.ExecerContext
	driver.QueryerContext
	driver.Validator
}

// A session implements sqlclient.Session by the text protocol.
type session struct {
	conn       conn
	nodes      int // of the run
	privileged bool
	variables  map[string]string // as they were at the login
	start      string            // the statement that begins a transaction

	primaryID string    // the server_id of the server that answered Leads
	primary   string    // its nodeName
	readOnly  bool      // it refuses the writes of ordinary users
	status    []string  // the statements that may show the state of replication, without those that the server has refused
	idle      time.Time // when status last showed no replication
}

const variablesQuery = `SHOW VARIABLES WHERE Variable_name IN ('version', 'version_comment', 'autocommit', 'completion_type', 'tx_isolation', 'transaction_isolation',
'innodb_snapshot_isolation', 'innodb_flush_log_at_trx_commit', 'log_bin', 'sync_binlog', 'wsrep_on', 'wsrep_provider', 'wsrep_sync_wait',
'group_replication_single_primary_mode', 'group_replication_consistency')`

// privileges matches a row of SHOW GRANTS with a right that read_only does not stop.
var privileges = regexp.MustCompile(`(ALL PRIVILEGES|SUPER|READ.ONLY ADMIN|CONNECTION_ADMIN).* ON \*\.\*`)

// login opens a session, and reads the variables that decide its statements.
func login(ctx context.Context, config *mysql.Config, c database.Config, nodes int) (sqlclient.Session, error) {
	connector, err := mysql.NewConnector(config)
	if err != nil {
		return nil, err
	}
	opened, err := connector.Connect(ctx)
	if err != nil {
		return nil, err
	}
	s := &session{conn: opened.(conn), nodes: nodes, variables: map[string]string{}, start: "START TRANSACTION", status: []string{"SHOW REPLICA STATUS", "SHOW SLAVE STATUS"}}
	err = s.each(ctx, variablesQuery, func(_ []string, row []driver.Value) { s.variables[string(text(row[0]))] = string(text(row[1])) })
	if s.isMariaDB() {
		s.status = []string{"SHOW ALL SLAVES STATUS", runningReplica}
	}
	// With this bit, a node of Galera applies all earlier commits before it begins a transaction.
	if mask, _ := strconv.Atoi(s.variables["wsrep_sync_wait"]); err == nil && s.isGalera() && mask&1 == 0 && !c.URL.ReadsAnywhere() {
		if s.isMariaDB() {
			s.start = "SET STATEMENT wsrep_sync_wait = 1 FOR " + s.start
		} else { // MySQL has no other way. ProxySQL and MaxScale carry this variable to each connection
			_, err = s.Exec(ctx, "SET SESSION wsrep_sync_wait = 1")
		}
	}
	// BEFORE does the same in Group Replication. With AFTER, each commit waits for the other members instead.
	if level := s.variables["group_replication_consistency"]; err == nil && s.isGroup() && level != "" && !strings.Contains(level, "AFTER") && !c.URL.ReadsAnywhere() {
		_, err = s.Exec(ctx, "SET SESSION group_replication_consistency = 'BEFORE'")
	}
	if err == nil {
		var grants sqlclient.Rows
		refusal := s.Query(ctx, "SHOW GRANTS", &grants)
		if s.privileged = refusal != nil || privileges.MatchString(grants.String()); s.Broken() {
			err = refusal
		}
	}
	if err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}

func (s *session) isMariaDB() bool { return strings.Contains(s.variables["version"], "MariaDB") }

func (s *session) isGalera() bool {
	return s.variables["wsrep_on"] == "ON" && s.variables["wsrep_provider"] != "none"
}

// isGroup reports whether the server is set up for Group Replication with several primaries.
func (s *session) isGroup() bool {
	return s.variables["group_replication_single_primary_mode"] == "OFF"
}

func (s *session) defaultLevel() dburl.Level {
	return dburl.LevelOf(cmp.Or(s.variables["transaction_isolation"], s.variables["tx_isolation"]))
}

// each calls f with each row of a query. The row is valid only during the call.
func (s *session) each(ctx context.Context, sql string, f func(columns []string, row []driver.Value)) error {
	rows, err := s.conn.QueryContext(ctx, sql, nil)
	if err != nil {
		return classify(err)
	}
	columns := rows.Columns()
	row := make([]driver.Value, len(columns))
	for err = rows.Next(row); err == nil; err = rows.Next(row) {
		f(columns, row)
	}
	if closing := rows.Close(); err == io.EOF {
		err = closing
	}
	return classify(err)
}

// text returns a value as the server has sent it, and nil for NULL.
func text(value driver.Value) []byte {
	switch value := value.(type) {
	case nil:
		return nil
	case []byte:
		return value
	}
	return fmt.Append(nil, value)
}

func (s *session) Query(ctx context.Context, sql string, r *sqlclient.Rows) error {
	return s.each(ctx, sql, func(_ []string, row []driver.Value) { r.Add(text(row[0])) })
}

func (s *session) Exec(ctx context.Context, sql string) (int64, error) {
	var completion string
	if (sql == "COMMIT" || sql == "ROLLBACK") && cmp.Or(s.variables["completion_type"], "NO_CHAIN") != "NO_CHAIN" {
		completion = " AND NO CHAIN NO RELEASE"
	}
	result, err := s.conn.ExecContext(ctx, sql+completion, nil)
	switch {
	case err == nil:
		return result.RowsAffected()
	case is(err, errNoView): // the table exists, and the user may drop it
		return 0, nil
	case is(err, errDeadlock) && sql == "COMMIT" && s.isGalera() && !s.inQuorum(ctx):
		return 0, err
	}
	return 0, classify(err)
}

// nodeName tells the nodes of Galera apart, which often have the same server_id.
const nodeName = "CONCAT(@@global.hostname, ':', @@global.port)"

// inQuorum reports whether a node of Galera is still in the primary component, after it has answered COMMIT with a deadlock.
// That error normally means that certification has failed. But it also hides the loss of the connection to the other nodes,
// which may have the writes (wsrep-lib, transaction::certify_commit). A causal read needs a round through the cluster.
// A proxy may send that read to another node, whose answer proves nothing.
func (s *session) inQuorum(ctx context.Context) bool {
	sql := "SELECT /*+ SET_VAR(wsrep_sync_wait = 1) */ " + nodeName + " FOR UPDATE"
	if s.isMariaDB() {
		sql = "SET STATEMENT wsrep_sync_wait = 1, wsrep_dirty_reads = OFF FOR SELECT " + nodeName + " FOR UPDATE"
	}
	var r sqlclient.Rows
	return s.Query(ctx, sql, &r) == nil && r.String() == s.primary
}

// Begin chooses the level by a statement that concerns only the next transaction.
func (s *session) Begin(ctx context.Context, level dburl.Level) (err error) {
	if level == "" && s.defaultLevel() == dburl.ReadUncommitted {
		level = dburl.ReadCommitted
	}
	if level != "" && level != dburl.DefaultLevel {
		_, err = s.Exec(ctx, "SET TRANSACTION ISOLATION LEVEL "+level.SQL())
	}
	if err == nil {
		_, err = s.Exec(ctx, s.start)
	}
	return err
}

// Autocommits is false for Galera, where the start of a transaction makes its reads fresh.
func (s *session) Autocommits() bool {
	return s.variables["autocommit"] == "ON" && s.defaultLevel() != dburl.ReadUncommitted && !s.isGalera()
}

func (s *session) Privileged() bool { return s.privileged }

// readOnly is true at a server that refuses the writes of ordinary users. In MariaDB 12, read_only is a word.
const readOnly = "(CONCAT(@@global.read_only) NOT IN ('0', 'OFF') OR @@global.innodb_read_only)"

// Guard also notices a proxy that sends a query to another server than the writes. A write cannot have
// such a guard, since a replica that replays statements would evaluate it too.
func (s *session) Guard() string {
	return "SELECT NULL FROM DUAL WHERE " + readOnly + " OR @@global.server_id <> " + s.primaryID
}

// Leads also looks for running threads of replication, since read_only does not stop root, and many replicas lack it.
// Stopped threads are what a promotion leaves behind. MaxScale sends SHOW to a replica, so threads that follow this very server do not count.
func (s *session) Leads(ctx context.Context) (leads bool, err error) {
	// Proxies send a locking read to the primary.
	err = s.each(ctx, "SELECT "+readOnly+", @@global.server_id, "+nodeName+" FOR UPDATE", func(_ []string, row []driver.Value) {
		leads, s.primaryID, s.primary = string(text(row[0])) == "0", string(text(row[1])), string(text(row[2]))
		s.readOnly = !leads
	})
	for err == nil && leads && len(s.status) > 0 && time.Since(s.idle) > sqlclient.RoleLife {
		err = s.each(ctx, s.status[0], func(columns []string, row []driver.Value) {
			var running, own bool
			for i, name := range columns {
				running = running || strings.HasSuffix(name, "_Running") && string(text(row[i])) != "No"
				own = own || strings.HasSuffix(name, "_Server_Id") && string(text(row[i])) == s.primaryID
			}
			leads = leads && (own || !running)
		})
		if is(err, errSyntax, errPrivilege, errUnsupported) {
			s.status, err = s.status[1:], nil
		} else if err == nil && leads {
			s.idle = time.Now()
		}
	}
	return leads && err == nil, err
}

func (s *session) Describe(context.Context) (sqlclient.Server, error) {
	v := s.variables
	// At repeatable read, InnoDB reads from a snapshot, but writes to the latest version of a row.
	server := sqlclient.Server{Product: "MySQL " + v["version"], Default: s.defaultLevel(), Models: map[dburl.Level]string{
		dburl.ReadUncommitted: "read-uncommitted", dburl.ReadCommitted: "read-committed", dburl.RepeatableRead: "read-committed", dburl.Serializable: "serializable",
	}}
	if number, _, ok := strings.Cut(v["version"], "-MariaDB"); ok {
		server.Product = "MariaDB " + number
	} else if v["version_comment"] != "" {
		server.Product += ", " + v["version_comment"]
	}
	if v["innodb_snapshot_isolation"] == "ON" {
		server.Models[dburl.RepeatableRead] = "snapshot-isolation"
	}
	if s.isGalera() {
		server.Product += " with Galera"
	}
	if s.isGalera() || s.isGroup() { // read locks are local to a node, and certification compares only writes
		server.Models[dburl.Serializable] = "snapshot-isolation"
	} else if len(s.status) == 0 && s.nodes > 1 {
		server.Warnings = append(server.Warnings, "a replica without read_only counts as a primary, unless you "+seeReplication)
	}
	if flush := cmp.Or(v["innodb_flush_log_at_trx_commit"], "1"); flush == "0" || flush == "2" {
		server.Warnings = append(server.Warnings, "innodb_flush_log_at_trx_commit is "+flush+", so a crash of the machine can lose the last acknowledged commits")
	}
	if v["log_bin"] == "ON" && v["sync_binlog"] != "1" {
		server.Warnings = append(server.Warnings, "sync_binlog is "+v["sync_binlog"]+", so a crash of the machine can take acknowledged commits from the binary log")
	}
	return server, nil
}

func (s *session) Broken() bool { return !s.conn.IsValid() }

func (s *session) Close() { _ = s.conn.Close() } // the connection ends in any case

// The numbers of some errors of the server.
const (
	errDenied, errNoDatabase, errSyntax, errDeadlock     = 1045, 1049, 1064, 1213
	errPrivilege, errUnsupported, errNoView, errInsecure = 1227, 1235, 1347, 3159
	errDiskFull, errTableFull                            = 1021, 1114
)

// refusals are the errors that prove that nothing was committed. Others can follow the commit, such as 1180 (during COMMIT),
// 1317 (interrupted), 1927 (killed) and the errors of proxies, which may have repeated the statement.
// Group Replication's 3101 proves only a local rollback: a member that leaves its group also rolls back what it has broadcast (unblock_waiting_transactions).
var refusals = map[uint16]system.NoEffect{
	// mysql_execute_command raises these before it executes a statement, and ha_commit_trans raises 1290 before it prepares.
	1290: system.NotLeader, 1792: system.NotLeader, 1047: "not-ready",
	1146: system.Gone, errNoDatabase: system.Gone,
	// InnoDB rolls back the transaction or its only statement (the manual's "InnoDB Error Handling").
	errDeadlock: database.Deadlock, 1205: database.LockTimeout, 1020: database.Serialization,
	// TiDB finds a write conflict in the first phase of a commit, and has another error for an unknown outcome (twoPhaseCommitter.execute).
	9007: database.Serialization,
}

// classify returns err, together with the refusal that it stands for.
func classify(err error) error {
	if e, ok := errors.AsType[*mysql.MySQLError](err); ok && refusals[e.Number] != "" {
		return fmt.Errorf("%w: %w", refusals[e.Number], err)
	}
	return err
}

// is reports whether err is an error of the server with one of the numbers.
func is(err error, numbers ...uint16) bool {
	e, ok := errors.AsType[*mysql.MySQLError](err)
	return ok && slices.Contains(numbers, e.Number)
}
