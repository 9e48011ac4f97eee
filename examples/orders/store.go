package main

import (
	"context"
	"time"

	"github.com/jackc/pgx/v5"
)

// store is a pool of PostgreSQL connections.
type store = pool[*pgx.Conn]

// newStore returns a store of at most size connections, opened on demand with
// the given extra settings.
func newStore(size int, settings string) (*store, error) {
	cfg, err := pgx.ParseConfig(env("STORE", "host=store user=app dbname=postgres sslmode=disable") + " " + settings)
	if err != nil {
		return nil, err
	}
	// Each transaction is one statement in one message, so a client that
	// falls silent never holds a lock.
	cfg.DefaultQueryExecMode = pgx.QueryExecModeSimpleProtocol
	cfg.DialFunc = dial
	cfg.LookupFunc = func(_ context.Context, host string) ([]string, error) { return []string{host}, nil }
	return &store{
		slots: make(chan struct{}, size),
		open:  func(ctx context.Context) (*pgx.Conn, error) { return pgx.ConnectConfig(ctx, cfg) },
		close: func(c *pgx.Conn) {
			ctx, cancel := context.WithTimeout(context.Background(), time.Second)
			defer cancel()
			c.Close(ctx)
		},
	}, nil
}

// query runs one statement and returns its rows once it has committed.
func query[T any](ctx context.Context, db *store, sql string, args ...any) (out []T, err error) {
	err = db.use(ctx, func(c *pgx.Conn) error {
		rows, err := c.Query(ctx, sql, args...)
		if err == nil {
			out, err = pgx.CollectRows(rows, pgx.RowToStructByPos[T])
		}
		return err
	})
	return out, err
}

// exec runs one statement that returns no rows.
func exec(ctx context.Context, db *store, sql string, args ...any) error {
	_, err := query[struct{}](ctx, db, sql, args...)
	return err
}
