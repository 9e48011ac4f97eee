package health

import (
	"context"
	"fmt"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
)

// stallShare says when the checker Stalls mentions the time in which the harness made no
// progress: if it was more than 1/stallShare of the run.
const stallShare = 10

// Stalls returns a checker that measures for how long the harness itself made no
// progress. Clients then waited for the harness, not for the nodes. The verdict is always
// Valid. If the time was more than a tenth of the run, Result.Unchecked mentions it.
func Stalls() checker.Checker {
	return checker.Func(func(_ context.Context, h histories.History) checker.Result {
		f := checker.Find(declareStalls())
		total, times := histories.Stalls(h)
		if times == 0 {
			return f.Result()
		}
		span := h.Time(h.Len() - 1).Duration()
		f.Stats["stalls"], f.Stats["stood"], f.Stats["of"] = times, total, span
		if total > span/stallShare {
			f.Skipped(fmt.Sprintf("%v of %v, in which torture itself was delayed", total.Round(100*time.Millisecond), span.Round(100*time.Millisecond)))
		}
		return f.Result()
	})
}

func declareStalls() checker.Declaration {
	return checker.Declaration{
		Name: "stalls",
		Doc:  "measures how long torture itself was delayed; always valid",
	}
}
