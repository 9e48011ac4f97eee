package main

import (
	"context"
	"net/http"
	"time"
)

// worker turns messages from the broker into shipments at the warehouse.
type worker struct {
	broker    broker
	warehouse *warehouseClient
}

// runWorker consumes messages and serves only the health check.
func runWorker(ctx context.Context) error {
	go repeat(ctx, "worker", worker{newBroker(), newWarehouseClient()}.step)
	return serve(ctx, http.NewServeMux())
}

// step ships one batch. If it fails, the broker delivers the batch again.
func (w worker) step(ctx context.Context) (time.Duration, error) {
	messages, err := w.broker.receive(ctx)
	if err != nil || len(messages) == 0 {
		return 0, err
	}
	if defect == 6 {
		// Defect 6: messages are acknowledged on receipt, before the work is done.
		if err := w.broker.ack(ctx, messages); err != nil {
			return 0, err
		}
	}
	var batch []shipment
	for _, m := range messages {
		s := shipment{ID: m.order.ID, OrderID: m.order.ID, Customer: m.order.Customer, Key: m.order.Key}
		if defect == 1 {
			// Defect 1: the message's id survives redelivery, but an order
			// that is published twice has two of them.
			s.ID = m.id
		}
		batch = append(batch, s)
	}
	if err := w.warehouse.call(ctx, "POST", "/shipments", batch, nil); err != nil {
		return 0, err
	}
	return 0, w.broker.ack(ctx, messages)
}
