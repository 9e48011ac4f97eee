package retry

import (
	"time"

	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/checker/internal/records"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/jsontext"
)

// A record is what a caller tells about one of its calls.
type record struct {
	op   int // its index in the history
	node int // number of the caller
	call string
	at   time.Duration // the caller's clock

	result    string        // of an attempt, or the error of a given-up call
	permanent bool          // the dependency says that a retry would fail, too
	after     time.Duration // delay that the dependency requests
	wait      time.Duration // planned delay until the next attempt, if planned is set
	planned   bool
}

// recordOf reads op i, which the caller with the given number recorded.
func recordOf(h histories.History, i, node int) (record, error) {
	r := record{op: i, node: node, at: h.Time(i).Duration()}
	valid := true
	duration := func(d *time.Duration, text []byte) bool {
		n, ok := jsontext.Integer(text)
		*d = time.Duration(n)
		valid = valid && ok
		return ok
	}
	jsontext.Members(h.Value(i), func(name, text []byte) bool {
		switch string(name) {
		case "call":
			r.call = display.Name(jsontext.Text(text))
		case "result", "error":
			r.result = display.Name(jsontext.Text(text))
		case "retryable":
			r.permanent = string(text) == "false"
		case "at":
			duration(&r.at, text)
		case "after":
			duration(&r.after, text)
		case "wait":
			r.planned = duration(&r.wait, text)
		}
		return true
	})
	switch {
	case r.call == "" || r.call == "null":
		return r, records.Missing(h.At(i), "want an object with call, the name of a call")
	case !valid:
		return r, records.Missing(h.At(i), "want whole numbers of nanoseconds as at, after and wait")
	case h.F(i) == "attempt-end" && r.result == "":
		return r, records.Missing(h.At(i), `want an object with result: "ok" or an error`)
	}
	return r, nil
}
