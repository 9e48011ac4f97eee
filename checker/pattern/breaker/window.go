package breaker

import (
	"time"

	"github.com/torture-harness/torture/internal/checker/fact"
)

// A window has the results that count for a closed breaker.
type window struct {
	Options
	results  []outcome // in the order of their times; those before first have expired
	first    int
	failures int
	// bad reports whether enough results count, and the share of failures is above the
	// threshold. since is the time from which on this has been so.
	bad   bool
	since time.Duration
}

type outcome struct {
	at     time.Duration
	failed bool
}

// add counts a result.
func (w *window) add(r outcome) {
	w.advance(r.at)
	w.results = append(w.results, r)
	if r.failed {
		w.failures++
	}
	w.judge(r.at)
}

// advance removes the results that have expired at a time, in their order.
func (w *window) advance(now time.Duration) {
	for w.first < len(w.results) && w.results[w.first].at+w.Window <= now {
		expired := w.results[w.first].at + w.Window
		for w.first < len(w.results) && w.results[w.first].at+w.Window == expired {
			if w.results[w.first].failed {
				w.failures--
			}
			w.first++
		}
		w.judge(expired)
	}
}

// judge notes whether the share of failures is above the threshold at a time.
func (w *window) judge(now time.Duration) {
	n := len(w.results) - w.first
	// The quotient of 29 and 100 equals the threshold 0.29. The product of 0.29 and 100 is below 29.
	bad := n >= w.Volume && float64(w.failures)/float64(n) > w.Threshold
	if bad && !w.bad {
		w.since = now
	}
	w.bad = bad
}

// trips reports whether the share of failures has been above the threshold for the time
// Sustain and slack.
func (w *window) trips(now, slack time.Duration) bool {
	w.advance(now)
	return w.bad && now-w.since >= w.Sustain+slack
}

// counted returns the numbers of results and of failures in the window.
func (w *window) counted() fact.Results {
	return fact.Results{Results: len(w.results) - w.first, Failures: w.failures}
}
