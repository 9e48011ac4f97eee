package postgres

import (
	"context"
	"fmt"
	"slices"

	gen "github.com/torture-harness/torture/generators"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/blackbox/database"
	"github.com/torture-harness/torture/internal/blackbox/database/dburl"
	builtin "github.com/torture-harness/torture/internal/blackbox/database/postgres"
	"github.com/torture-harness/torture/internal/histories/variant"
	"github.com/torture-harness/torture/system"
)

// A client is the built-in one, which reads only at the nodes that --reads names.
type client struct {
	database.Client
	reads        bool // the node serves reads
	standbyReads bool // only a standby does
}

func connect(ctx context.Context, e system.Endpoint) (system.Client, error) {
	c := &client{reads: slices.Contains(readers(e.Flags), e.Node), standbyReads: e.Flags["reads"] == "standby"}
	// The server finds deadlocks soon enough. The user's PGOPTIONS could override synchronous_commit.
	u := dburl.New(dburl.Postgres, false).With(dburl.IsolationParam, e.Flags["isolation"]).With(builtin.LockTimeoutParam, "0").With("sslmode", "disable")
	if c.reads && e.Node != primary {
		u = u.With(dburl.ReadsParam, dburl.AtAnyNode)
	}
	d, err := builtin.New(database.Config{URL: u, Getenv: func(string) string { return "" }, Disposable: true})
	if err == nil {
		c.Client, err = d.Connect(ctx, e)
	}
	if err != nil {
		return nil, fmt.Errorf("client of %s: %w", e.Node, err)
	}
	return c, nil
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
func (c *client) Do(ctx context.Context, op histories.Op) (any, error) {
	result, err := c.Client.Do(ctx, op)
	if err == nil && gen.ReadOnly(op) && !c.reads { // the primary has shown that it works, but the run reads elsewhere
		return nil, system.NotLeader
	}
	return result, err
}
