package kit

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strconv"
)

// Span is the range of whole numbers from First to Last, both included.
type Span struct{ First, Last uint64 }

// Everything is the span of all numbers.
var Everything = Span{0, math.MaxUint64}

// Has reports whether s contains n.
func (s Span) Has(n uint64) bool { return s.First <= n && n <= s.Last }

// Meets reports whether s and o have a number in common.
func (s Span) Meets(o Span) bool { return s.First <= o.Last && o.First <= s.Last }

// MarshalJSON returns the span as histories store it: [first, end], where end is the
// first number after the span. If the span has no upper limit, end is null.
func (s Span) MarshalJSON() ([]byte, error) {
	if s.Last == math.MaxUint64 {
		return json.Marshal([2]any{Text(s.First), nil})
	}
	return json.Marshal([2]any{Text(s.First), Text(s.Last + 1)})
}

// UnmarshalJSON parses the form that MarshalJSON returns.
func (s *Span) UnmarshalJSON(b []byte) error {
	var ends [2]json.Number // json.Number accepts strings too
	err := json.Unmarshal(b, &ends)
	first, wrong := strconv.ParseUint(string(ends[0]), 10, 64)
	last := uint64(math.MaxUint64)
	if ends[1] != "" && err == nil && wrong == nil {
		last, wrong = strconv.ParseUint(string(ends[1]), 10, 64)
		last--
	}
	if *s = (Span{first, last}); err != nil || wrong != nil || first > last || ends[1] == "0" {
		return fmt.Errorf("span %.80s: want [from, to] with whole numbers, of which to is greater, or null", b)
	}
	return nil
}

// Text returns n as histories store it: as a number, or as a string from 2^53 on, where
// JSON numbers lose digits in many programs.
func Text(n uint64) any {
	if n < 1<<53 {
		return n
	}
	return strconv.FormatUint(n, 10)
}

// Join returns the fewest spans that contain the same numbers, in ascending order.
func Join(spans []Span) (all []Span) {
	spans = slices.SortedFunc(slices.Values(spans), func(a, b Span) int { return cmp.Compare(a.First, b.First) })
	for _, s := range spans {
		if n := len(all); n > 0 && (s.First <= all[n-1].Last || s.First == all[n-1].Last+1) {
			all[n-1].Last = max(all[n-1].Last, s.Last)
		} else {
			all = append(all, s)
		}
	}
	return all
}
