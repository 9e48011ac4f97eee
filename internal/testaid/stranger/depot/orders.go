package main

import (
	"encoding/json"
	"slices"
	"time"
)

// The defects of orders with idempotency keys.
const (
	forgetsKeys = "forgets-keys" // only the latest orders of an account are looked up
	shipsTwice  = "ships-twice"  // every tenth order is shipped twice
)

// shippingTime is the time from an order to its arrival downstream.
const shippingTime = 300 * time.Millisecond

func init() {
	services["idempotency"] = service{start: startOrders, defects: []string{forgetsKeys, shipsTwice}}
}

type order struct {
	ID     int    `json:"id"`
	Key    string `json:"idempotency-key"`
	placed time.Time
}

func startOrders() machine {
	accounts, ids := map[string][]order{}, 0
	return func(r request) answer {
		orders := accounts[string(r.Key)]
		switch r.F {
		case "effects":
			return ok(append([]order{}, orders...))
		case "downstream":
			return ok(shipped(orders, r.Now))
		}
		var o order
		if json.Unmarshal(r.Value, &o) != nil {
			return fail("bad request")
		}
		known := orders
		if *defect == forgetsKeys {
			known = orders[max(0, len(orders)-10):]
		}
		if i := slices.IndexFunc(known, func(other order) bool { return other.Key == o.Key }); i >= 0 {
			return ok(known[i].ID)
		}
		ids++
		o.ID, o.placed = ids, r.Now
		accounts[string(r.Key)] = append(orders, o)
		return ok(o.ID)
	}
}

// shipped returns the ids of the orders that have arrived downstream.
func shipped(orders []order, now time.Time) []int {
	ids := []int{}
	for _, o := range orders {
		if now.Sub(o.placed) < shippingTime {
			break
		}
		ids = append(ids, o.ID)
		if o.ID%10 == 0 && *defect == shipsTwice {
			ids = append(ids, o.ID)
		}
	}
	return ids
}
