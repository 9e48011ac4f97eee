package main

import (
	"encoding/json"
	"slices"
)

// doubleBooking is the defect that a customer with an even number gets a seat that is taken.
const doubleBooking = "double-booking"

// The service for the generator of examples/own-workload.
func init() { services["own"] = service{startSeats, []string{doubleBooking}} }

type booking struct {
	Seat     int `json:"seat"`
	Customer int `json:"customer"`
}

func startSeats() machine {
	shows := map[string][]booking{}
	return func(r request) answer {
		show := string(r.Key)
		if r.F == "bookings" {
			return ok(append([]booking{}, shows[show]...))
		}
		var b booking
		check(json.Unmarshal(r.Value, &b))
		taken := slices.ContainsFunc(shows[show], func(other booking) bool { return other.Seat == b.Seat })
		if taken && (*defect != doubleBooking || b.Customer%2 == 1) {
			return fail("taken")
		}
		shows[show] = append(shows[show], b)
		return ok(b)
	}
}
