package main

import (
	"context"
	"encoding/json"
	"net/http"
	"sync"
	"time"
)

const (
	// stockServiceTime models an inventory system that handles one check at a
	// time, 333 of them a second.
	stockServiceTime = 3 * time.Millisecond
	// maxStockBacklog is how much work may wait before checks are refused.
	maxStockBacklog = 300 * time.Millisecond
)

// shipment is a parcel for an order. Its sender chooses the id, and the
// warehouse ships once for each id.
type shipment struct {
	ID       string `json:"id"`
	OrderID  string `json:"order_id"`
	Customer string `json:"customer"`
	Key      string `json:"key"`
}

// warehouse is the downstream service that checks stock and ships.
type warehouse struct {
	db *store

	mu        sync.Mutex
	busyUntil time.Time // The inventory system finishes its backlog then.
}

// runWarehouse serves the API and the worker.
func runWarehouse(ctx context.Context) error {
	db, err := newStore(8, "")
	if err != nil {
		return err
	}
	h := &warehouse{db: db}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /stock", h.checkStock)
	mux.HandleFunc("POST /shipments", h.ship)
	mux.HandleFunc("GET /shipments", h.list)
	return serve(ctx, mux)
}

// checkStock waits its turn at the inventory system, where stock never ends.
func (h *warehouse) checkStock(w http.ResponseWriter, _ *http.Request) {
	h.mu.Lock()
	wait := max(time.Until(h.busyUntil), 0) + stockServiceTime
	if wait > maxStockBacklog {
		h.mu.Unlock()
		respond(w, 0, nil, errBusy)
		return
	}
	h.busyUntil = time.Now().Add(wait)
	h.mu.Unlock()
	time.Sleep(wait)
	respond(w, http.StatusOK, struct{}{}, nil)
}

// ship records those shipments of a batch that are new.
func (h *warehouse) ship(w http.ResponseWriter, r *http.Request) {
	var batch []shipment
	if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, 1<<20)).Decode(&batch); err != nil {
		respond(w, http.StatusBadRequest, problem{err.Error()}, nil)
		return
	}
	rows, _ := json.Marshal(batch) // Strings always encode.
	// Sorting keeps overlapping batches from deadlocking.
	err := exec(r.Context(), h.db, `INSERT INTO shipments (id, order_id, customer, key)
		SELECT * FROM json_to_recordset($1) AS s (id text, order_id uuid, customer text, key text)
		ORDER BY id ON CONFLICT (id) DO NOTHING`, string(rows))
	respond(w, http.StatusOK, struct{}{}, err)
}

// list lists a customer's shipments, oldest first.
func (h *warehouse) list(w http.ResponseWriter, r *http.Request) {
	rows, err := query[shipment](r.Context(), h.db, `SELECT id, order_id, customer, key FROM shipments
		WHERE customer = $1 ORDER BY created, id`, r.URL.Query().Get("customer"))
	respond(w, http.StatusOK, rows, err)
}
