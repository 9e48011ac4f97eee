// Package drivers chooses the built-in client of a user's database. Only the worlds of real systems import it,
// so that other programs and tests need not link the libraries of all protocols.
package drivers

import (
	"context"
	"os"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/blackbox/database"
	"github.com/torture-harness/torture/internal/blackbox/database/dburl"
	"github.com/torture-harness/torture/internal/blackbox/database/etcd"
	"github.com/torture-harness/torture/internal/blackbox/database/mysql"
	"github.com/torture-harness/torture/internal/blackbox/database/postgres"
	"github.com/torture-harness/torture/internal/blackbox/database/redis"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/histories/secret"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets"
)

var constructors = map[dburl.Protocol]func(database.Config) (database.Driver, error){
	dburl.Postgres: postgres.New, dburl.MySQL: mysql.New, dburl.Redis: redis.New, dburl.Etcd: etcd.New,
}

// Of returns the driver of s for the run with this first key, or nil if s has no built-in client. It connects to
// nothing. The error names a mistake in the URL.
func Of(s system.System, firstKey int) (database.Driver, error) { return Guarded(s, firstKey, nil) }

// Guarded is like Of, with the value of database.Config.Guard.
func Guarded(s system.System, firstKey int, guard *database.Guard) (database.Driver, error) {
	u, ok := realsystem.DatabaseOf(&s)
	if !ok {
		return nil, nil
	}
	config := database.Config{URL: u, Getenv: os.Getenv, FirstKey: firstKey, Guard: guard}
	if s.Nodes[0].Address == "" {
		config.Disposable, config.Getenv, config.HostNames = true, passwordVariable, map[string]string{}
		for _, n := range s.Nodes {
			config.HostNames[n.Name] = n.Role
			if n.Service != "" {
				config.HostNames[n.Name] = n.Service
			}
		}
	}
	return constructors[u.Protocol](config)
}

// passwordVariable returns a variable of the environment if it has a password, and otherwise "". The user's
// other variables, such as PGSSLMODE, are meant for other servers than those that torture starts.
func passwordVariable(name string) string {
	if !secret.IsName(name) {
		return ""
	}
	return os.Getenv(name)
}

// Connect returns the source of clients for s: its built-in client, or else that of realsystem.Connect.
func Connect(t targets.Target, w targets.Workload, s system.System, firstKey int, dir store.Dir) (system.Connect, error) {
	d, err := Of(s, firstKey)
	if err != nil {
		return nil, err
	}
	if d == nil {
		return realsystem.Connect(t, w, s, dir), nil
	}
	return Source(d), nil
}

// Source returns the source of the clients of d.
func Source(d database.Driver) system.Connect {
	return func(ctx context.Context, e system.Endpoint) (system.Client, error) { return d.Connect(ctx, e) }
}
