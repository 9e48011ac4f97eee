package sqlclient

import (
	"context"
	"errors"
	"fmt"

	"github.com/torture-harness/torture/internal/blackbox/database"
	"github.com/torture-harness/torture/internal/blackbox/database/dburl"
	"github.com/torture-harness/torture/internal/histories/replica"
	"github.com/torture-harness/torture/system"
)

// Describe implements database.Describer. Its queries run at repeatable read, since a replica may refuse the default level.
func (c *client) Describe(ctx context.Context, _ string, withDigest bool) (seen database.Sighting, err error) {
	c.reads = true
	err = c.mustLead(ctx)
	role := replica.Primary
	if errors.Is(err, system.NotLeader) {
		role = replica.Replica
	} else if err != nil {
		return seen, outcome(err)
	}
	if !c.hidesProgress {
		err = c.transact(ctx, dburl.RepeatableRead, func() (err error) {
			seen.Server, err = c.session.Progress(ctx)
			return err
		})
		if c.session.Broken() {
			return database.Sighting{}, outcome(err)
		}
		c.hidesProgress = err != nil // each further attempt would add a line to the server's log
	}
	seen.Role = role
	if !withDigest && (c.hasTable || seen.Delay != "") {
		return seen, nil
	}
	query := c.presence()
	if withDigest {
		query = fmt.Sprintf("SELECT CONCAT(k%s, ' ', e%[1]s, ' ', v) FROM %s ORDER BY k, e", c.AsText, c.Table)
	}
	var rows Rows
	err = c.transact(ctx, dburl.RepeatableRead, func() error { return c.session.Query(ctx, c.AtPrimary+query, &rows) })
	c.hasTable = err == nil
	switch {
	case errors.Is(err, system.Gone):
		seen.Detached, err = "lacks the table of the run", nil
	case err == nil && withDigest:
		seen.Digest = replica.Digest(rows.count, "row", rows.joined)
	}
	return seen, outcome(err)
}

// presence returns a query that fails with system.Gone if the server lacks the table.
func (d *Driver) presence() string { return "SELECT k FROM " + d.Table + " LIMIT 0" }
