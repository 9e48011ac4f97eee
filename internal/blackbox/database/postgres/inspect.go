package postgres

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/torture-harness/torture/internal/blackbox/database"
	"github.com/torture-harness/torture/internal/blackbox/database/sqlclient"
)

// This file has the questions by which a run avoids harm to a server. An ordinary user may ask them all.

// errPrivilege is the SQLSTATE of a missing right.
const errPrivilege = "42501"

// stopsReplication continues the name of something that would publish the run's table. PostgreSQL replicates no CREATE TABLE.
const stopsReplication = " would publish torture's table. A subscriber lacks that table, so its replication would stop for good. "

// publishers are queries for the names of what would publish the run's table, each with the text of its refusal.
// Older servers and other products lack some of these catalogs.
var publishers = []struct{ query, refusal string }{
	{
		"SELECT quote_ident(pubname) FROM pg_publication WHERE puballtables",
		"the publication %s is FOR ALL TABLES, and" + stopsReplication + "Name another database of this server in the URL",
	},
	{
		`SELECT quote_ident(pubname) FROM pg_publication p JOIN pg_publication_namespace s ON pnpubid = p.oid
JOIN pg_namespace n ON n.oid = pnnspid WHERE nspname = current_schema()`,
		"the publication %s has the user's whole schema, and" + stopsReplication +
			"Name another database in the URL, or another schema as in options=-c%%20search_path%%3Dtests",
	},
	{ // the manuals of pglogical and Spock have such a trigger
		`SELECT quote_ident(evtname) FROM pg_event_trigger JOIN pg_proc p ON p.oid = evtfoid
WHERE evtenabled IN ('O', 'A') AND prosrc ~* '(replication_set|repset)_add_table'`,
		"the event trigger %s adds new tables to a replication set, and" + stopsReplication + "Name another database of this server in the URL",
	},
}

// distributed has a row at a product whose primaries have the same data, although each has its own system identifier or none.
const distributed = `SELECT 1 WHERE version() ~ 'CockroachDB|-YB-' OR EXISTS (SELECT 1 FROM pg_extension WHERE extname IN ('bdr', 'spock'))`

// others begins a count of the other sessions. An ordinary user sees only the database and the user of a foreign one.
const others = "(SELECT count(*) FROM pg_stat_activity WHERE pid <> pg_backend_pid() AND datid IS NOT NULL AND usesysid IS NOT NULL"

// freeConnections has a query for each limit of connections. It has no row if the limit is not set.
var freeConnections = map[string]string{
	"max_connections": `SELECT current_setting('max_connections')::int - current_setting('superuser_reserved_connections')::int
- coalesce(current_setting('reserved_connections', true), '0')::int - ` + others + ") WHERE current_setting('max_connections')::int > 0",
	"the user's CONNECTION LIMIT":     "SELECT rolconnlimit - " + others + " AND usename = rolname) FROM pg_roles WHERE rolname = session_user AND rolconnlimit >= 0 AND NOT rolsuper",
	"the database's CONNECTION LIMIT": "SELECT datconnlimit - " + others + " AND datid = d.oid) FROM pg_database d WHERE datname = current_database() AND datconnlimit >= 0",
}

func (s *session) Inspect(ctx context.Context, table string) (sqlclient.Standing, error) {
	standing := sqlclient.Standing{Role: sqlclient.Replica, Free: map[string]int{}}
	leads, err := s.Leads(ctx)
	if err != nil {
		return standing, err
	}
	if leads { // a standby has the catalogs of its primary
		standing.Role = sqlclient.Primary
		err = s.mustNotPublish(ctx, table)
	}
	fact := func(query string) (answer string) {
		if err != nil {
			return ""
		}
		answer, err = s.ask(ctx, query)
		if codeOf(err) == errPrivilege {
			err = nil
		}
		return answer
	}
	standing.MultiPrimary = fact(distributed) != ""
	if !standing.MultiPrimary {
		standing.System = fact("SELECT system_identifier FROM pg_control_system()")
		standing.Server = fact("SELECT extract(epoch FROM pg_postmaster_start_time()) WHERE NOT pg_is_in_recovery()")
	}
	for limit, query := range freeConnections {
		free, unknown := strconv.Atoi(fact(query))
		if unknown == nil {
			standing.Free[limit] = free
		}
	}
	return standing, err
}

// mustNotPublish returns a Misconfigured error if logical replication would cover the new table.
func (s *session) mustNotPublish(ctx context.Context, table string) error {
	for _, p := range publishers {
		names, err := s.ask(ctx, p.query)
		switch {
		case codeOf(err) == errPrivilege:
			return database.Misconfiguredf("%v. So torture cannot see whether its table would stop a logical replication. GRANT SELECT on that catalog to the user", err)
		case err != nil:
			return err
		case names != "":
			return database.Misconfiguredf(p.refusal, names)
		}
	}
	// Only a trial shows what other event triggers do.
	triggers, err := s.ask(ctx, "SELECT 1 FROM pg_event_trigger WHERE evtenabled IN ('O', 'A') AND EXISTS (SELECT 1 FROM pg_publication)")
	if err != nil || triggers == "" {
		return err
	}
	var names sqlclient.Rows
	err = s.Query(ctx, fmt.Sprintf("BEGIN; "+createTable+"; SELECT quote_ident(pubname) FROM pg_publication_tables WHERE tablename = '%[1]s'; ROLLBACK", table), &names)
	if names.String() != "" {
		return database.Misconfiguredf("an event trigger adds new tables to the publication %s, which"+stopsReplication+"Name another database of this server in the URL", &names)
	}
	return err
}

// ask returns the rows of a query, with commas between them. It returns none if the server lacks what the query names.
func (s *session) ask(ctx context.Context, query string) (string, error) {
	var r sqlclient.Rows
	err := s.Query(ctx, atPrimary+query, &r)
	code := codeOf(err)
	inClass := func(class string) bool { return strings.HasPrefix(code, class) }
	if code != errPrivilege && slices.ContainsFunc([]string{"42", "0A"}, inClass) { // undefined, or not supported
		return "", nil
	}
	return r.String(), err
}

// codeOf returns the SQLSTATE of err, or "".
func codeOf(err error) string {
	if e, ok := errors.AsType[*pgconn.PgError](err); ok {
		return e.Code
	}
	return ""
}

// busy counts the backends of the user that may perform a statement of torture. Its pattern does not match its own text.
// Without track_activities, only the wait event shows that a backend is idle.
//
// The server releases waiting commits at a standby's next reply, which an idle standby sends only each 10 s. So the query then
// takes a transaction ID, whose commit waits for no standby, but makes each of them reply.
const busy = atPrimary + `SELECT count(*), CASE WHEN bool_or(wait_event = 'SyncRep') THEN txid_current() END, set_config('synchronous_commit', 'local', true)
FROM pg_stat_activity WHERE usename = session_user AND datname = current_database() AND pid <> pg_backend_pid() AND wait_event IS DISTINCT FROM 'ClientRead'
AND (state = 'disabled' OR state = 'active' AND (query ~ 'torture[_]|^COMMIT' OR query_start < now() - interval '1 second'))`

func (s *session) Busy(ctx context.Context) (int, error) {
	var r sqlclient.Rows
	err := s.Query(ctx, busy, &r)
	if err != nil {
		return 0, err
	}
	return strconv.Atoi(r.String())
}

// isFull implements sqlclient.Driver.Full. Hosted servers give the code disk_full to a quota too.
func isFull(err error) bool { return codeOf(err) == "53100" }
