package redis

import (
	"context"

	"github.com/torture-harness/torture/internal/blackbox/database"
	"github.com/torture-harness/torture/internal/blackbox/database/dburl"
	builtin "github.com/torture-harness/torture/internal/blackbox/database/redis"
	"github.com/torture-harness/torture/system"
)

// connect returns the built-in client without its set-up, which only looks for a user's mistakes. It
// asks no Sentinel, since route sends operations to each node that considers itself primary.
func connect(ctx context.Context, e system.Endpoint) (system.Client, error) {
	driver, err := builtin.New(database.Config{URL: dburl.New(dburl.Redis, false), Getenv: func(string) string { return "" }, Disposable: true})
	if err != nil {
		return nil, err
	}
	c, err := driver.Connect(ctx, e)
	return struct{ system.VariantClient }{c}, err
}
