// Package mysql is the built-in client for the protocol of MySQL, MariaDB and Galera. Package sqlclient has its workloads.
// It uses the driver without database/sql, which would repeat statements.
package mysql

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"os/user"
	"slices"
	"strings"

	"github.com/go-sql-driver/mysql"

	"github.com/torture-harness/torture/internal/blackbox/database"
	"github.com/torture-harness/torture/internal/blackbox/database/sqlclient"
	"github.com/torture-harness/torture/system"
)

// New returns the driver of a run. It connects to nothing.
func New(c database.Config) (database.Driver, error) {
	params, err := c.URL.Settings("ssl-mode", "ssl-ca sslrootcert serverSslCert", "ssl-cert", "ssl-key", "tls", "allowPublicKeyRetrieval", "allowNativePasswords")
	if err != nil {
		return nil, err
	}
	mode, secure, err := tlsOf(params)
	if home := c.Getenv("HOME"); err == nil && mode == "" && home != "" {
		err = mustNotIgnoreOptions(home)
	}
	if err != nil {
		return nil, err
	}
	d := &sqlclient.Driver{
		Config: c, Remedy: remedy, Full: isFull, Table: c.Namespace(), Upsert: "ON DUPLICATE KEY UPDATE v =", Integer: "SIGNED", LaxReplicas: true,
		// ProxySQL resends a statement whose server has gone, and Galera repeats one after a conflict (wsrep_retry_autocommit).
		// The answer then says nothing of the first attempt.
		EnclosesWrites: true,
		TwoPrimaries:   "List only one system's servers. Set read_only at each replica, or start its replication and " + seeReplication,
	}
	if c.URL.Path == "" && !c.Disposable {
		return nil, errors.New("the URL names no database for torture's table. Add one, as in mysql://USER@HOST/DATABASE")
	} else if c.URL.Path == "" {
		d.Table, d.Create = "torture."+d.Table, []string{"CREATE DATABASE IF NOT EXISTS torture"}
	}
	d.Create = append(d.Create,
		"DROP VIEW IF EXISTS "+d.Table, // it needs the same right as DROP TABLE, but does no harm if it arrives late
		"CREATE TABLE IF NOT EXISTS "+d.Table+" (k BIGINT, e BIGINT, v MEDIUMTEXT NOT NULL, PRIMARY KEY (k, e)) ENGINE = InnoDB")

	base := mysql.NewConfig()
	base.User, base.Passwd, base.DBName = c.URL.User, cmp.Or(c.URL.Password, c.Getenv("MYSQL_PWD")), c.URL.Path
	if u, err := user.Current(); err == nil && !c.Disposable {
		base.User = cmp.Or(base.User, c.Getenv("USER"), u.Username)
	}
	base.User, base.Net, base.Logger = cmp.Or(base.User, "root"), "tcp", &mysql.NopLogger{}
	base.AllowNativePasswords = !slices.Contains([]string{"false", "0"}, strings.ToLower(params["allowNativePasswords"]))
	base.ClientFoundRows = true // a compare-and-set to the same value changes no row
	base.AllowFallbackToPlaintext = mode == "" || mode == preferred
	d.Login = func(e system.Endpoint) (sqlclient.Login, error) {
		config := base.Clone()
		config.Addr = e.Address
		plain := config.Clone()
		nodes := len(slices.Compact(slices.Sorted(maps.Values(e.Nodes))))
		if mode != disabled {
			config.TLS = secure.Clone()
			config.TLS.ServerName = c.HostName(e)
		}
		return func(ctx context.Context) (sqlclient.Session, error) {
			if mode == "" && c.Disposable { // TLS only if the server or the account demands it
				if s, err := login(ctx, plain, c, nodes); !is(err, errInsecure, errDenied) {
					return s, err
				}
			}
			return login(ctx, config, c, nodes)
		}, nil
	}
	return d, nil
}

// remedy implements sqlclient.Driver.Remedy. A failed login without a remedy is repeated, and its test of the protocol aborts
// a handshake each time. After max_connect_errors of these, the server would block all clients on torture's host.
func remedy(err error) string {
	switch {
	case is(err, errInsecure):
		return "Add the parameter ssl-mode=REQUIRED"
	case is(err, errDenied, 1698, 1130, 1820, 1862, 3118, 4151): // also: no password, a foreign host, an expired password, a locked account
		return "Check the user and the hosts that it may come from, and pass its password in the URL or MYSQL_PWD. If the server demands TLS, add ssl-mode=REQUIRED"
	case is(err, 1040, 1203, 1226): // too many connections of all users or of this one, or a limit per hour
		return "The server has no room for a run. Raise max_connections, or the limits of the user"
	case is(err, 1129): // ER_HOST_IS_BLOCKED
		return "Find the client on this host that aborts its connections"
	case is(err, errNoDatabase):
		return "Name an existing database in the URL, as in mysql://USER@HOST/DATABASE"
	case is(err, 1044, 1142, 1143): // access to a database, a table or a column
		return "Check the name of the database, and GRANT CREATE, DROP, SELECT, INSERT, UPDATE, DELETE on it to the user"
	case errors.Is(err, mysql.ErrNoTLS):
		return "Leave the parameters of TLS out"
	case strings.Contains(err.Error(), "remote error: tls"):
		return "Check the parameters ssl-cert and ssl-key"
	case strings.HasPrefix(err.Error(), "tls: "):
		return "Let the server offer TLS 1.2 or later"
	case is(err, 1251), errors.Is(err, mysql.ErrUnknownPlugin), errors.Is(err, mysql.ErrCleartextPassword), errors.Is(err, mysql.ErrOldPassword), errors.Is(err, mysql.ErrNativePassword):
		return "Name a user whose plugin is mysql_native_password, caching_sha2_password or ed25519"
	}
	return ""
}
