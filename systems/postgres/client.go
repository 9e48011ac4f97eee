package postgres

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/system"
)

// client sends each operation as one statement, which commits by itself. Its library never retries.
type client struct {
	config *pgconn.Config
	reads  bool           // the node serves reads
	conn   *pgconn.PgConn // nil: not connected
}

func connect(_ context.Context, e system.Endpoint) (system.Client, error) {
	config, err := pgconn.ParseConfig("postgres://postgres@" + e.Address + "/postgres?sslmode=disable&target_session_attrs=any")
	if err != nil {
		return nil, fmt.Errorf("client of %s: %w", e.Node, err)
	}
	clear(config.RuntimeParams) // the user's PGOPTIONS could override synchronous_commit
	return &client{config: config, reads: e.Node == reader(e.Flags)}, nil
}

// Do performs op at the client's node.
func (c *client) Do(ctx context.Context, op histories.Op) (any, error) {
	sql, args, err := statement(op)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", system.ErrBroken, err)
	}
	if c.conn == nil || c.conn.IsClosed() {
		if c.conn, err = pgconn.ConnectConfig(ctx, c.config); err != nil {
			rest(ctx)
			return nil, system.NoEffect(err.Error())
		}
	}
	r := c.conn.ExecParams(ctx, sql, args, nil, nil, nil).Read()
	switch {
	case r.Err != nil:
		return nil, classify(r.Err)
	case op.F == "cas" && r.CommandTag.RowsAffected() == 0:
		return nil, system.Mismatch
	case op.F != "read":
		return op.Value, nil
	case !c.reads: // the node has shown that it works, but its answer may be stale
		return nil, system.NotLeader
	case len(r.Rows) == 0:
		return nil, nil
	}
	return json.RawMessage(r.Rows[0][0]), nil
}

// rest waits briefly after a failed connection. The server forks a process even to refuse one,
// so eager clients would delay its recovery.
func rest(ctx context.Context) {
	select {
	case <-ctx.Done():
	case <-time.After(250 * time.Millisecond):
	}
}

// Close closes the connection.
func (c *client) Close() error {
	if c.conn == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	return c.conn.Close(ctx)
}

// statement returns the SQL for op. A read selects its result as JSON.
func statement(op histories.Op) (sql string, args [][]byte, err error) {
	key := []byte(strings.Trim(string(op.Key), `"`))
	switch op.F {
	case "read":
		if len(key) == 0 {
			return "SELECT coalesce(json_agg(value), '[]') FROM elements", nil, nil
		}
		return "SELECT value FROM registers WHERE key = $1", [][]byte{key}, nil
	case "write":
		return "INSERT INTO registers VALUES ($1, $2) ON CONFLICT (key) DO UPDATE SET value = $2", [][]byte{key, op.Value}, nil
	case "add":
		return "INSERT INTO elements VALUES ($1)", [][]byte{op.Value}, nil
	case "cas":
		pair, err := histories.Decode[[2]json.RawMessage](op)
		return "UPDATE registers SET value = $3 WHERE key = $1 AND value = $2", [][]byte{key, pair[0], pair[1]}, err
	}
	return "", nil, fmt.Errorf("postgres has no operation %q: want read, write, cas or add", op.F)
}

// classify returns NotLeader for a standby's refusal of a write, and otherwise err. Other
// errors, such as that of a shutdown, can follow the commit.
func classify(err error) error {
	const readOnlyTransaction = "25006"
	if e, ok := errors.AsType[*pgconn.PgError](err); ok && e.Code == readOnlyTransaction {
		return system.NotLeader
	}
	return err
}
