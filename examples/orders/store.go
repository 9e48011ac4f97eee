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

// query runs one statement and returns its rows once it has committed. The
// caller leaves at its deadline, but the statement gets a second more, because
// replacing the connections of a store that is merely slow would slow it further.
func query[T any](ctx context.Context, db *store, sql string, args ...any) ([]T, error) {
	var out []T
	done := make(chan error, 1)
	go func() {
		work := context.Background()
		if deadline, ok := ctx.Deadline(); ok {
			var cancel context.CancelFunc
			work, cancel = context.WithDeadline(work, deadline.Add(time.Second))
			defer cancel()
		}
		done <- db.use(work, func(c *pgx.Conn) error {
			rows, err := c.Query(work, sql, args...)
			if err == nil {
				out, err = pgx.CollectRows(rows, pgx.RowToStructByPos[T])
			}
			return err
		})
	}()
	select {
	case err := <-done:
		return out, err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// exec runs one statement that returns no rows.
func exec(ctx context.Context, db *store, sql string, args ...any) error {
	_, err := query[struct{}](ctx, db, sql, args...)
	return err
}
