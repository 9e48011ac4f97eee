// Package loadend ends the load and the faults of a run before their time limit, once the run is certain to be
// invalid. The recovery and the final operations follow as usual. The history has a record of that moment.
package loadend

import (
	"context"
	"time"

	"github.com/torture-harness/torture/histories"
)

// Record is the name of the world's record of an early end. Its value is the kind of the anomaly, as a string.
const Record = "load-ended"

// The load outlasts an anomaly of clients by ShapeTime, and by ShapeWrites acknowledged writes. The shape of
// its damage depends on the writes after it: only these tell a tail from a gap.
const (
	ShapeTime   = 3 * time.Second
	ShapeWrites = 24
)

// A Due function returns the kind of the anomaly for which the load must end at the time now, or "". The loop
// calls it before each operation, so it must not block.
type Due func(now histories.Time) (anomaly string)

type key struct{}

// When returns a context in which the loop of a run obeys due.
func When(ctx context.Context, due Due) context.Context { return context.WithValue(ctx, key{}, due) }

// DueIn returns the function that When has added to ctx, or nil.
func DueIn(ctx context.Context) Due {
	due, _ := ctx.Value(key{}).(Due)
	return due
}

// An End is the early end of a run's load.
type End struct {
	At      time.Duration // since the run began
	Anomaly string        // the kind that was certain by then
}

// Of returns the early end of the load in h. ok is false if the load had its whole time.
func Of(h histories.History) (e End, ok bool) {
	for i := range h.Len() {
		if h.Process(i) == histories.World && h.F(i) == Record {
			anomaly, err := histories.Decode[string](h.At(i))
			return End{h.Time(i).Duration(), anomaly}, err == nil
		}
	}
	return e, false
}
