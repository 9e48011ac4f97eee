package postgres

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/data/variant"
	"github.com/torture-harness/torture/system"
)

// client has one session. Its library never retries.
type client struct {
	workload string
	begin    string // the statement that begins a transaction
	config   *pgconn.Config
	reads    bool           // the node serves reads
	conn     *pgconn.PgConn // nil: not connected
	login    *login         // nil: none is in progress

	standbyReads bool // the run reads at standbys
}

func connect(_ context.Context, e system.Endpoint) (system.Client, error) {
	config, err := pgconn.ParseConfig("postgres://postgres@" + e.Address + "/postgres?sslmode=disable&target_session_attrs=any")
	if err != nil {
		return nil, fmt.Errorf("client of %s: %w", e.Node, err)
	}
	clear(config.RuntimeParams) // the user's PGOPTIONS could override synchronous_commit
	return &client{
		workload: e.Workload, begin: begin(e.Node, e.Flags["isolation"]), config: config, reads: slices.Contains(readers(e.Flags), e.Node),
		standbyReads: e.Flags["reads"] == "standby",
	}, nil
}

// Supports implements system.VariantClient. The delete of an absent row is a read at the primary. So
// if standbys serve the reads, deletes would make two nodes serve them.
func (c *client) Supports() []string {
	if c.standbyReads {
		return []string{variant.WriteOnce, variant.ManyKeys}
	}
	return []string{variant.WriteOnce, variant.ManyKeys, variant.Deletes}
}

// Do performs op at the client's node.
func (c *client) Do(ctx context.Context, op histories.Op) (result any, err error) {
	if err := c.open(ctx); err != nil {
		return nil, system.NoEffect(err.Error())
	}
	if body := c.body(op); body != nil {
		result, err = c.transact(ctx, op, body)
	} else {
		result, err = c.autocommit(ctx, op)
	}
	if err == nil && gen.ReadOnly(op) && !c.reads { // the node has shown that it works, but its answer may be stale
		return nil, system.NotLeader
	}
	return result, err
}

// autocommit performs op by one statement, which commits by itself.
func (c *client) autocommit(ctx context.Context, op histories.Op) (any, error) {
	sql, args, err := statement(op)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", system.ErrBroken, err)
	}
	r := c.conn.ExecParams(ctx, sql, args, nil, nil, nil).Read()
	switch {
	case r.Err != nil:
		return nil, classify(r.Err)
	case op.F == "cas" && r.CommandTag.RowsAffected() == 0:
		return nil, system.Mismatch
	case op.F != "read":
		return op.Value, nil
	case len(r.Rows) == 0:
		return nil, nil
	}
	return json.RawMessage(r.Rows[0][0]), nil
}

const (
	readRegister  = "SELECT value FROM registers WHERE key = $1"
	writeRegister = "INSERT INTO registers VALUES ($1, $2) ON CONFLICT (key) DO UPDATE SET value = $2"
)

// statement returns the SQL for op. A read selects its result as JSON.
func statement(op histories.Op) (sql string, args [][]byte, err error) {
	key := []byte(strings.Trim(string(op.Key), `"`))
	switch op.F {
	case "read":
		if len(key) == 0 {
			return "SELECT coalesce(json_agg(value), '[]') FROM elements", nil, nil
		}
		return readRegister, [][]byte{key}, nil
	case "write":
		return writeRegister, [][]byte{key, op.Value}, nil
	case "delete":
		return "DELETE FROM registers WHERE key = $1", [][]byte{key}, nil
	case "add":
		return "INSERT INTO elements VALUES ($1)", [][]byte{op.Value}, nil
	case "cas":
		pair, err := histories.Decode[[2]json.RawMessage](op)
		return "UPDATE registers SET value = $3 WHERE key = $1 AND value = $2", [][]byte{key, pair[0], pair[1]}, err
	}
	return "", nil, fmt.Errorf("postgres has no operation %q: want read, write, delete, cas, add, txn or transfer", op.F)
}

// refusals are the errors after which a transaction is known to be rolled back, by SQLSTATE.
var refusals = map[string]system.NoEffect{"25006": system.NotLeader, "40001": errSerialization, "40P01": errDeadlock}

// classify returns the refusal that err stands for, and otherwise err. Other errors, such as that
// of a shutdown, can follow the commit.
func classify(err error) error {
	if e, ok := errors.AsType[*pgconn.PgError](err); ok && refusals[e.Code] != "" {
		return refusals[e.Code]
	}
	return err
}
