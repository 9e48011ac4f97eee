package breaker

import (
	"slices"
	"time"

	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/checker/internal/records"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/jsontext"
)

// States of a breaker.
const (
	closed   = "CLOSED"
	open     = "OPEN"
	halfOpen = "HALF_OPEN"
)

// A record is what a breaker or the dependency tells.
type record struct {
	op int    // its index in the history
	by string // the node
	at time.Duration

	id       string // of the call
	admitted bool
	ok       bool
	ignored  bool
	from, to string
}

// recordOf reads op i, which the node recorded.
func recordOf(h histories.History, i int, by string) (record, error) {
	r := record{op: i, by: by, at: h.Time(i).Duration()}
	decision, timed := "", true
	jsontext.Members(h.Value(i), func(name, text []byte) bool {
		switch string(name) {
		case "id":
			r.id = display.Name(jsontext.Text(text))
		case "decision":
			decision = display.Name(string(text))
		case "ok":
			r.ok = string(text) == "true"
		case "ignored":
			r.ignored = string(text) == "true"
		case "from":
			r.from = display.Name(string(text))
		case "to":
			r.to = display.Name(string(text))
		case "at":
			var at int64
			at, timed = jsontext.Integer(text)
			r.at = time.Duration(at)
		}
		return true
	})
	r.admitted = decision == "admit"
	states := []string{closed, open, halfOpen}
	switch f := h.F(i); {
	case !timed:
		return r, records.Missing(h.At(i), "want a whole number of nanoseconds as at")
	case f == "state" && !(slices.Contains(states, r.from) && slices.Contains(states, r.to)):
		return r, records.Missing(h.At(i), "want an object with from and to: CLOSED, OPEN or HALF_OPEN")
	case f != "state" && (r.id == "" || r.id == "null"):
		return r, records.Missing(h.At(i), "want an object with the id of a call")
	case f == "call" && !r.admitted && decision != "reject":
		return r, records.Missing(h.At(i), "want an object with decision: admit or reject")
	}
	return r, nil
}
