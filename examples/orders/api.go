package main

import (
	"context"
	"net/http"
	"net/url"
	"regexp"
	"strconv"
)

// order is what a customer has ordered under one idempotency key.
type order struct {
	ID       string `json:"id"`
	Customer string `json:"customer"`
	Key      string `json:"key"`
}

// validName matches the names of customers and idempotency keys.
var validName = regexp.MustCompile(`^[ -~]{1,200}$`)

// api serves clients.
type api struct {
	db        *store
	warehouse *warehouseClient
}

// runAPI serves clients and relays their orders to the broker.
func runAPI(ctx context.Context) error {
	settings := ""
	if defect == 3 {
		// Defect 3: a latency tweak confirms orders before they are on disk.
		settings = "synchronous_commit=off"
	}
	db, err := newStore(16, settings)
	if err != nil {
		return err
	}
	outbox, err := newStore(1, "")
	if err != nil {
		return err
	}
	go repeat(ctx, "relay", relay{outbox, newBroker()}.step)

	a := api{db, newWarehouseClient()}
	mux := http.NewServeMux()
	mux.HandleFunc("POST /customers/{customer}/orders", forCustomer(a.placeOrder))
	mux.HandleFunc("GET /customers/{customer}/orders", forCustomer(a.listOrders))
	mux.HandleFunc("GET /customers/{customer}/shipments", forCustomer(a.listShipments))
	return serve(ctx, mux)
}

// forCustomer checks the customer in the path and passes it to h.
func forCustomer(h func(http.ResponseWriter, *http.Request, string)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if customer := r.PathValue("customer"); validName.MatchString(customer) {
			h(w, r, customer)
			return
		}
		respond(w, http.StatusBadRequest, problem{"a customer is 1 to 200 printable ASCII characters"}, nil)
	}
}

// placeOrder stores an order, or finds the one that already has its key.
func (a api) placeOrder(w http.ResponseWriter, r *http.Request, customer string) {
	ctx, key := r.Context(), r.Header.Get("Idempotency-Key")
	if unquoted, err := strconv.Unquote(key); err == nil && key[0] == '"' {
		key = unquoted // some clients leave out the quotes
	}
	if !validName.MatchString(key) {
		respond(w, http.StatusBadRequest, problem{"Idempotency-Key must be 1 to 200 printable ASCII characters"}, nil)
		return
	}
	if err := a.warehouse.checkStock(ctx); err != nil {
		respond(w, 0, nil, err)
		return
	}
	if defect == 2 {
		// Defect 2: shielding the write from cancellation drops its deadline too.
		ctx = context.WithoutCancel(ctx)
	}
	// The idle update makes the statement return the row that is already there.
	rows, err := query[order](ctx, a.db, `INSERT INTO orders (customer, key) VALUES ($1, $2)
		ON CONFLICT (customer, key) DO UPDATE SET key = excluded.key
		RETURNING id, customer, key`, customer, key)
	if err != nil {
		respond(w, 0, nil, err)
		return
	}
	respond(w, http.StatusCreated, rows[0], nil)
}

// listOrders lists a customer's orders, oldest first.
func (a api) listOrders(w http.ResponseWriter, r *http.Request, customer string) {
	rows, err := query[order](r.Context(), a.db,
		`SELECT id, customer, key FROM orders WHERE customer = $1 ORDER BY created`, customer)
	respond(w, http.StatusOK, rows, err)
}

// listShipments asks the warehouse for a customer's shipments.
func (a api) listShipments(w http.ResponseWriter, r *http.Request, customer string) {
	var rows []shipment
	err := a.warehouse.call(r.Context(), "GET", "/shipments?customer="+url.QueryEscape(customer), nil, &rows)
	respond(w, http.StatusOK, rows, err)
}
