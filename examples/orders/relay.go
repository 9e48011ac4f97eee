package main

import (
	"context"
	"time"
)

// relay moves orders from the store to the broker, each at least once.
type relay struct {
	db     *store
	broker broker
}

// step publishes one batch of orders and marks them as published.
func (r relay) step(ctx context.Context) (rest time.Duration, err error) {
	sql := `SELECT id, customer, key FROM orders WHERE NOT published ORDER BY created LIMIT $1`
	if defect == 4 {
		// Defect 4: fetching and marking in one statement loses the batch if
		// publishing it fails.
		sql = `UPDATE orders SET published = true WHERE id IN
			(SELECT id FROM orders WHERE NOT published ORDER BY created LIMIT $1)
			RETURNING id, customer, key`
	}
	orders, err := query[order](ctx, r.db, sql, batchSize)
	if len(orders) < batchSize {
		rest = 100 * time.Millisecond
	}
	if err != nil || len(orders) == 0 {
		return rest, err
	}
	if err := r.broker.publish(ctx, orders); err != nil {
		return 0, err
	}
	var ids []string
	for _, o := range orders {
		ids = append(ids, o.ID)
	}
	return rest, exec(ctx, r.db, `UPDATE orders SET published = true WHERE id = ANY($1::uuid[]) AND NOT published`, ids)
}
