// Package postgres is the built-in client for the protocol of PostgreSQL. Package sqlclient has its workloads.
package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"os/user"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/torture-harness/torture/internal/blackbox/database"
	"github.com/torture-harness/torture/internal/blackbox/database/sqlclient"
	"github.com/torture-harness/torture/system"
)

// variables has the parameters of libpq that the client obeys or refuses, each with its variable.
var variables = map[string]string{
	"application_name": "PGAPPNAME", "channel_binding": "PGCHANNELBINDING", "options": "PGOPTIONS", "passfile": "PGPASSFILE",
	"require_auth": "PGREQUIREAUTH", "sslcert": "PGSSLCERT", "sslcertmode": "PGSSLCERTMODE", "sslkey": "PGSSLKEY", "sslmode": "PGSSLMODE",
	"sslnegotiation": "PGSSLNEGOTIATION", "sslpassword": "PGSSLPASSWORD", "sslrootcert": "PGSSLROOTCERT", "sslsni": "PGSSLSNI",
	"sslcrl": "PGSSLCRL", "sslcrldir": "PGSSLCRLDIR", "gssencmode": "PGGSSENCMODE",
	"ssl_min_protocol_version": "PGSSLMINPROTOCOLVERSION", "ssl_max_protocol_version": "PGSSLMAXPROTOCOLVERSION",
}

// unread are the variables by which psql would reach another server than torture, or with other settings of TLS.
var unread = []string{"PGSERVICE", "PGHOSTADDR"}

// homeFiles has the files in the user's home that libpq reads by default.
var homeFiles = map[string]string{
	"passfile": ".pgpass", "sslrootcert": ".postgresql/root.crt", "sslcert": ".postgresql/postgresql.crt", "sslkey": ".postgresql/postgresql.key",
	"sslcrl": ".postgresql/root.crl",
}

// homeFile returns the path of the file that libpq reads for a parameter without a value, or "" if there is none.
func homeFile(c database.Config, param string) string {
	home, file := c.Getenv("HOME"), homeFiles[param]
	if runtime.GOOS == "windows" && c.Getenv("APPDATA") != "" {
		home, file = c.Getenv("APPDATA"), strings.NewReplacer(".pgpass", "postgresql/pgpass.conf", ".postgresql", "postgresql").Replace(file)
	} else if u, err := user.Current(); err == nil && !c.Disposable {
		home = cmp.Or(home, u.HomeDir)
	}
	_, err := os.Stat(filepath.Join(home, file))
	if home == "" || file == "" || err != nil {
		return ""
	}
	return filepath.Join(home, file)
}

// LockTimeoutParam names the parameter that limits, in milliseconds, a wait for a lock that may be part of a deadlock.
// By default, the server looks for a deadlock only after a second, when the operation has timed out. 0 sets no limit.
const LockTimeoutParam = "lock_timeout"

// New returns the driver of a run. It connects to nothing.
func New(c database.Config) (database.Driver, error) {
	settings, err := settingsOf(c)
	if err != nil {
		return nil, err
	}
	lockTimeout, err := strconv.ParseUint(settings[LockTimeoutParam], 10, 31)
	if err != nil {
		return nil, fmt.Errorf("the parameter %s must be a number of milliseconds, or 0", LockTimeoutParam)
	}
	d := &sqlclient.Driver{
		Config: c, Remedy: remedy, Full: isFull, Table: c.Namespace(),
		TwoPrimaries: "List only one primary, and its physical standbys",
		Create:       []string{fmt.Sprintf(create, c.Namespace())}, // its owner may drop it
		AtPrimary:    atPrimary, Upsert: "ON CONFLICT (k, e) DO UPDATE SET v =", Integer: "bigint", Returning: true,
		AsText: "::text", // in CockroachDB before 24.2, concat takes only strings
		Login: func(e system.Endpoint) (sqlclient.Login, error) {
			_, port, _ := net.SplitHostPort(e.Address)
			config, err := parse(settings, c.HostName(e), port)
			return func(ctx context.Context) (sqlclient.Session, error) {
				return login(ctx, config, e.Address, lockTimeout)
			}, err
		},
	}
	if _, err := parse(settings, "localhost", "5432"); err != nil {
		return nil, err
	}
	return d, nil
}

// atPrimary begins a query that Pgpool must not send to a standby. Pgpool balances no query of several statements, whereas
// a comment such as NO LOAD BALANCE counts only for SELECT, and only in some settings. SHOW takes no snapshot. Its row is dropped.
const atPrimary = "SHOW transaction_read_only; "

// create makes the table in one transaction, which waits for the disk even if synchronous_commit is off.
const create = `SELECT set_config('synchronous_commit', 'local', true) WHERE current_setting('synchronous_commit') = 'off';
` + createTable

const createTable = "CREATE TABLE IF NOT EXISTS %s (k bigint, e bigint, v text NOT NULL, PRIMARY KEY (k, e))"

// settingsOf returns a value for each setting that pgconn would otherwise take from the environment of the process, and for LockTimeoutParam.
func settingsOf(c database.Config) (map[string]string, error) {
	params, err := c.URL.Settings(append(slices.Sorted(maps.Keys(variables)), LockTimeoutParam, "search_path schema currentSchema")...)
	if err != nil {
		return nil, fmt.Errorf("%w. Pass a setting of the server as in options=-c%%20work_mem%%3D8MB", err)
	}
	for _, variable := range unread {
		if c.Getenv(variable) != "" {
			return nil, fmt.Errorf("psql obeys the variable %s, but torture does not. Unset it, and put the host and the parameters of TLS in the URL", variable)
		}
	}
	s := map[string]string{
		"user": cmp.Or(c.URL.User, c.Getenv("PGUSER")), "password": cmp.Or(c.URL.Password, c.Getenv("PGPASSWORD")), "dbname": cmp.Or(c.URL.Path, c.Getenv("PGDATABASE")),
		LockTimeoutParam: cmp.Or(params[LockTimeoutParam], "50"), "target_session_attrs": "any", "connect_timeout": "0", "min_protocol_version": "", "max_protocol_version": "",
	}
	for name, variable := range variables {
		s[name] = cmp.Or(params[name], c.Getenv(variable), homeFile(c, name))
	}
	if path := params["search_path"]; path != "" {
		s["options"] += " -c search_path=" + strings.NewReplacer(`\`, `\\`, " ", `\ `).Replace(path)
	}
	if strings.HasPrefix(c.Getenv("PGREQUIRESSL"), "1") { // the predecessor of PGSSLMODE
		s["sslmode"] = cmp.Or(s["sslmode"], "require")
	}
	if c.Disposable { // allow uses TLS only if the server demands it
		s["sslmode"] = cmp.Or(s["sslmode"], "allow")
	} else if u, err := user.Current(); err == nil {
		s["user"] = cmp.Or(s["user"], u.Username)
	}
	s["user"], s["sslcertmode"] = cmp.Or(s["user"], "postgres"), cmp.Or(s["sslcertmode"], "allow")
	s["dbname"] = cmp.Or(s["dbname"], s["user"])
	return s, nil
}

// parse returns the settings for one host, which decides the password in a passfile and the name in a certificate.
func parse(settings map[string]string, host, port string) (*pgconn.Config, error) {
	settings = maps.Clone(settings)
	delete(settings, LockTimeoutParam) // it is no setting of the session
	strict, err := takeStrictness(settings)
	if err != nil {
		return nil, err
	}
	escape := strings.NewReplacer(`\`, `\\`, `'`, `\'`).Replace
	text := fmt.Sprintf("host='%s' port='%s'", escape(host), port)
	for name, value := range settings {
		text += fmt.Sprintf(" %s='%s'", name, escape(value))
	}
	config, err := pgconn.ParseConfig(text)
	if e, ok := errors.AsType[*pgconn.ParseConfigError](err); ok {
		e.ConnString = "" // it has the passwords
		return nil, errors.New("the parameters of PostgreSQL: " + strings.TrimPrefix(e.Error(), "cannot parse ``: "))
	} else if err != nil {
		return nil, err
	}
	maps.DeleteFunc(config.RuntimeParams, func(name, value string) bool { return value == "" || settings[name] == "" })
	config.LookupFunc = func(_ context.Context, host string) ([]string, error) { return []string{host}, nil } // see login
	strict.apply(config)
	return config, nil
}

// remedy implements sqlclient.Driver.Remedy. PgBouncer gives all its errors the code 08P01.
func remedy(err error) string {
	code, text := codeOf(err), err.Error()
	has := func(parts ...string) bool {
		return slices.ContainsFunc(parts, func(part string) bool { return strings.Contains(text, part) })
	}
	switch {
	case errors.Is(err, errRevocation):
		return "Give the server a valid certificate, or renew the file of sslcrl"
	case has("tls: protocol version not supported", "tls: no supported versions", "unsupported protocol version"):
		return "Check ssl_min_protocol_version and ssl_max_protocol_version, in the URL and at the server"
	case has("channel binding", "authentication method requirement"):
		return "The server does not authenticate as channel_binding or require_auth demands. Check the address, and the rule in pg_hba.conf"
	case code == "28000" && has("no encryption", "SSL off"), has("SSL required"):
		return "If the server demands TLS, add the parameter sslmode=require. Otherwise let pg_hba.conf admit this user and host"
	case code == "28P01", code == "08P01" && has("authentication failed"):
		return "Check the user, and pass its password in the URL, PGPASSWORD or ~/.pgpass"
	case code == "28000", code == "08P01" && has("no such user", "login rejected"), has("remote error: tls"):
		return "Check the user in the URL, its rule in pg_hba.conf, and the parameters sslcert and sslkey"
	case code == "3D000", code == "08P01" && has("no such database"):
		return "Name an existing database in the URL, as in postgres://USER@HOST/DATABASE"
	case code == errPrivilege, code == "3F000":
		return "The user must be able to connect and to create a table: GRANT CREATE ON SCHEMA public TO the user, or give it a schema of its name"
	case code == "42704", code == "22023", code == "08P01" && has("unsupported startup parameter"):
		return "Check the parameters options and schema, and the variable PGOPTIONS"
	case code == "53300":
		return "The server has no connection left for a run. Raise max_connections, or the CONNECTION LIMIT of the user or the database"
	case has("server refused TLS"):
		return "Check the port, or leave the parameter sslmode out"
	}
	return ""
}
