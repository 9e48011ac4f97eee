package mysql

import (
	"context"
	"database/sql/driver"
	"errors"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/go-sql-driver/mysql"

	"github.com/torture-harness/torture/internal/blackbox/database"
	"github.com/torture-harness/torture/internal/blackbox/database/sqlclient"
	"github.com/torture-harness/torture/internal/histories/replica"
)

// This file has the questions by which a run avoids harm to a server. An ordinary user may ask them all.

// seeReplication is the remedy for a user who may not see the state of replication.
const seeReplication = "grant the user REPLICATION CLIENT (SLAVE MONITOR in MariaDB)"

// runningReplica has a row at a replica of MariaDB. Unlike SHOW SLAVE STATUS, it needs no right. Proxies send a locking read to the primary.
const runningReplica = "SELECT 'Yes' AS Slave_SQL_Running FROM information_schema.global_status WHERE variable_name = 'SLAVES_RUNNING' AND variable_value > 0 FOR UPDATE"

// ownSessions ends a query for the other sessions of the user.
const ownSessions = " FROM information_schema.processlist WHERE id <> CONNECTION_ID() AND user = SUBSTRING_INDEX(USER(), '@', 1)"

const (
	statusQuery = "SHOW GLOBAL STATUS WHERE Variable_name IN ('Threads_connected', 'Slave_heartbeat_period', 'wsrep_ready', 'wsrep_cluster_state_uuid')"
	limitsQuery = "SHOW VARIABLES WHERE Variable_name IN ('max_connections', 'max_user_connections', 'group_replication_group_name')"
)

// hourlyQuota matches a limit of an account that a run would use up.
var hourlyQuota = regexp.MustCompile(`MAX_(QUERIES|UPDATES|CONNECTIONS)_PER_HOUR [1-9]\d*`)

// frontEnds matches the version of a product whose servers all write to one store.
var frontEnds = regexp.MustCompile(`TiDB|Vitess`)

// An inquiry asks a session for facts. A question that the server refuses has no answer. After any other error, no question has one.
type inquiry struct {
	*session
	err error
}

// rows calls f with each row of a query.
func (q *inquiry) rows(ctx context.Context, sql string, f func(row []driver.Value)) {
	if q.err != nil {
		return
	}
	q.err = q.each(ctx, sql, func(_ []string, row []driver.Value) { f(row) })
	if errors.As(q.err, new(*mysql.MySQLError)) && !q.Broken() {
		q.err = nil
	}
}

// fact returns the first column of the rows of a query, joined.
func (q *inquiry) fact(ctx context.Context, sql string) (answer string) {
	q.rows(ctx, sql, func(row []driver.Value) { answer += string(text(row[0])) })
	return answer
}

func (s *session) Inspect(ctx context.Context, _ string) (sqlclient.Standing, error) {
	leads, err := s.Leads(ctx)
	q, shown := &inquiry{session: s, err: err}, map[string]string{}
	for _, sql := range []string{statusQuery, limitsQuery} {
		q.rows(ctx, sql, func(row []driver.Value) { shown[string(text(row[0]))] = string(text(row[1])) })
	}
	// MySQL shows the limits in the first statement, and its versions before 5.7 in the second.
	account := q.fact(ctx, "SHOW CREATE USER CURRENT_USER()") + q.fact(ctx, "SHOW GRANTS")
	if quota := hourlyQuota.FindString(account); quota != "" {
		return sqlclient.Standing{}, database.Misconfiguredf("the user has the limit %s. A run could use it up, and the server would then refuse "+
			"all clients of that user for up to an hour. Name a user without limits per hour", quota)
	}
	standing := sqlclient.Standing{Role: sqlclient.Replica, Free: q.freeConnections(ctx, shown)}
	if !leads {
		if !s.readOnly {
			standing.Role = sqlclient.WritableReplica
		}
		return standing, q.err
	}
	standing.Role, standing.Server = sqlclient.Primary, s.primary+"/"+s.primaryID
	standing.MultiPrimary = s.isGalera() || s.isGroup() || frontEnds.MatchString(s.variables["version"])
	standing.System = shown["group_replication_group_name"]
	if s.isGalera() && shown["wsrep_ready"] == "ON" {
		standing.System = shown["wsrep_cluster_state_uuid"]
	}
	stopped := !standing.MultiPrimary && standing.System == "" && q.mayHaveSource(ctx, shown) && q.onlyReplicated(ctx)
	if stopped {
		return standing, database.Misconfiguredf("the server seems to be a replica without read_only, since its transactions have come from another server. "+
			"A write of its own could stop its replication. Name the primary instead. If this server has been promoted, run RESET REPLICA ALL there, and %s", seeReplication)
	}
	return standing, q.err
}

// freeConnections returns sqlclient.Standing.Free. shown has the server's variables and status. The limit 0 is none.
func (q *inquiry) freeConnections(ctx context.Context, shown map[string]string) map[string]int {
	number := func(text string) int {
		n, _ := strconv.Atoi(text) // what the server does not show counts as 0
		return n
	}
	free := map[string]int{}
	if limit := number(shown["max_connections"]); limit > 0 {
		free["max_connections"] = limit - max(number(shown["Threads_connected"])-1, 0)
	}
	if limit := number(shown["max_user_connections"]); limit > 0 {
		free["max_user_connections"] = limit - number(q.fact(ctx, "SELECT COUNT(*)"+ownSessions))
	}
	return free
}

// mayHaveSource reports whether the server may be set up to replicate another one, even if it does not do so now. Leads must precede it.
func (q *inquiry) mayHaveSource(ctx context.Context, shown map[string]string) (may bool) {
	switch {
	case len(q.status) == 0:
		return true
	case q.status[0] == runningReplica: // only a server that has had a source since its start has a period of heartbeats
		return strings.Trim(shown["Slave_heartbeat_period"], "0.") != ""
	}
	q.rows(ctx, q.status[0], func([]driver.Value) { may = true })
	return may
}

// onlyReplicated reports whether the server's GTIDs show transactions of other servers, and none of its own after these.
// Its first own one would be an errant transaction, at which MariaDB's gtid_strict_mode stops the replication.
func (q *inquiry) onlyReplicated(ctx context.Context) bool {
	condition := "@@global.gtid_executed <> '' AND LOCATE(@@global.server_uuid, @@global.gtid_executed) = 0"
	if q.isMariaDB() {
		condition = "@@global.log_bin AND @@global.gtid_slave_pos <> '' AND @@global.gtid_current_pos = @@global.gtid_slave_pos"
	}
	return q.fact(ctx, "SELECT "+condition+" FOR UPDATE") == "1"
}

// lastTransactions matches the number of the last transaction of each source in a set of GTIDs, such as 0-1-17 or UUID:1-17.
var lastTransactions = regexp.MustCompile(`(\d+)(,|$)`)

// Progress counts the transactions in the server's GTIDs. Only a user who may see the state of replication learns of a delay.
func (s *session) Progress(ctx context.Context) (replica.Server, error) {
	q, server, gtids := &inquiry{session: s}, replica.Server{Name: s.primary}, "@@global.gtid_executed"
	if s.isMariaDB() {
		gtids = "@@global.gtid_current_pos"
	}
	for _, match := range lastTransactions.FindAllStringSubmatch(q.fact(ctx, "SELECT "+gtids), -1) {
		n, _ := strconv.ParseUint(match[1], 10, 64)
		server.Position += n
	}
	for _, sql := range s.status {
		refusal := s.each(ctx, sql, func(columns []string, row []driver.Value) {
			if i := slices.Index(columns, "SQL_Delay"); i >= 0 && string(text(row[i])) != "0" {
				server.Delay = string(text(row[i])) + "s"
			}
		})
		if refusal == nil {
			break
		}
	}
	return server, q.err
}

// Busy has a pattern that does not match its own text. MySQL allows no locking read of the processlist.
func (s *session) Busy(ctx context.Context) (int, error) {
	sql := "SELECT COUNT(*)" + ownSessions + " AND info IS NOT NULL AND (info RLIKE 'torture[_]|^COMMIT' OR time >= 1)"
	if s.isMariaDB() {
		sql += " FOR UPDATE"
	}
	var r sqlclient.Rows
	err := s.Query(ctx, sql, &r)
	if err != nil {
		return 0, err
	}
	return strconv.Atoi(r.String())
}

// isFull implements sqlclient.Driver.Full. Several errors quote that of the operating system.
func isFull(err error) bool {
	e, ok := errors.AsType[*mysql.MySQLError](err)
	return ok && (is(err, errDiskFull, errTableFull) || strings.Contains(e.Message, "No space left on device"))
}
