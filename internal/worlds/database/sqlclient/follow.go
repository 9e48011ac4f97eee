package sqlclient

import "context"

// HasSetup implements database.Follower.
func (c *client) HasSetup(ctx context.Context) error {
	if err := c.open(ctx); err != nil {
		return err
	}
	c.reads = true
	return c.session.Query(ctx, c.presence(), new(Rows))
}

// presence returns a query that fails with system.Gone if the server lacks the table.
func (d *Driver) presence() string { return "SELECT k FROM " + d.Table + " LIMIT 0" }
