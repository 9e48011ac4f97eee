package report

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/tally"
	"github.com/torture-harness/torture/internal/histories/timeline"
	"github.com/torture-harness/torture/nemesis"
)

// latency returns the latency of the call c. It returns false if the call never completed.
func latency(h histories.History, c histories.Span) (time.Duration, bool) {
	if c.End == histories.Never {
		return 0, false
	}
	return max(0, time.Duration(h.Time(c.End)-h.Time(c.Begin))), true
}

// counts is a row of the table of operations.
type counts struct {
	F string
	*tally.Sum
}

// Took returns the quantile q of the latencies of successful operations, for display.
func (c counts) Took(q float64) string {
	if c.OK == 0 {
		return "–"
	}
	return brief(c.Sum.Took(q))
}

// operations returns a row for each kind of operation, and a last row for all of them.
func operations(h histories.History, cs []histories.Span) (rows []counts) {
	by, sum := tally.By{}, &tally.Sum{}
	for _, c := range cs {
		took, _ := latency(h, c)
		by.Of(h.F(c.Begin)).Add(c.Outcome, took)
		sum.Add(c.Outcome, took)
	}
	for _, f := range slices.Sorted(maps.Keys(by)) {
		rows = append(rows, counts{plain(clip(f, 60)), by[f]})
	}
	slices.SortStableFunc(rows, func(a, b counts) int { return cmp.Compare(a.F, b.F) })
	return append(rows, counts{"all", sum})
}

// reason is an error of operations that did not succeed, with its number of occurrences.
type reason struct {
	F, Type, Error string
	Count          int
}

// reasons returns the n most frequent errors of operations.
func reasons(h histories.History, cs []histories.Span, n int) []reason {
	type key struct {
		f, e string
		t    histories.Type
	}
	count := map[key]int{}
	for _, c := range cs {
		if c.Outcome != histories.OK {
			k := key{h.F(c.Begin), "never completed", c.Outcome}
			if c.End != histories.Never {
				k.e = h.Error(c.End)
			}
			count[k]++
		}
	}
	var all []reason
	for k, n := range count {
		all = append(all, reason{plain(clip(k.f, 60)), k.t.String(), plain(clip(k.e, 200)), n})
	}
	slices.SortFunc(all, func(a, b reason) int {
		return cmp.Or(cmp.Compare(b.Count, a.Count), cmp.Compare(a.F, b.F), cmp.Compare(a.Type, b.Type), cmp.Compare(a.Error, b.Error))
	})
	return all[:min(n, len(all))]
}

// fault is a fault as the report shows it.
type fault struct {
	ID, Kind, Victims, Params string
	From, To                  histories.Time // interval in which the fault was in force
	Op                        int            // that begins the injection
	fromOp, toOp              int            // those at From and To
	Verified, Cured           bool
	Hidden                    bool // the fault could not be observed, because other faults hid its effect
	Effective                 bool // false if the injection failed, so that the fault was never in force
	Open                      bool // the fault was never cured
	Checks                    []nemesis.Check
	Error                     string
	value                     json.RawMessage // of the injection
	Colour                    int             // index of the colour for its kind; see kindColour
}

// evidenceMax is the maximum number of observations shown for each fault.
const evidenceMax = 40

// faults returns the faults of h. A fault counts as in force from the completion of its
// injection to the invocation of its cure. If the outcome of the injection is unknown, the
// interval begins with its invocation.
func faults(h histories.History) []fault {
	var all []fault
	for _, iv := range timeline.Of(h).Faults {
		f := fault{ID: plain(clip(iv.ID, 60)), Kind: plain(clip(iv.Kind, 60)), Verified: iv.Verified, Cured: iv.CuredWell, Effective: !iv.Failed}
		var v struct {
			Params json.RawMessage `json:"params"`
		}
		_ = json.Unmarshal(iv.Value, &v) // a malformed fault has no parameters
		f.value, f.Victims = iv.Value, victims(iv.Value, nil)
		f.Params = value(v.Params, 600)
		f.Op, f.fromOp = iv.Inject, max(iv.Inject, iv.InForce)
		f.Open, f.toOp = iv.Cure < 0 && iv.Possibly.To == histories.Never, min(iv.Possibly.To, h.Len()-1)
		if iv.Cure >= 0 {
			f.toOp = max(f.fromOp, iv.Cure)
		}
		if end := h.Pair(iv.Inject); end >= 0 {
			var e nemesis.Evidence
			if json.Unmarshal(h.Value(end), &e) == nil {
				f.Checks = e.Checks[:min(len(e.Checks), evidenceMax)]
				f.Hidden = !f.Verified && len(e.Checks) == 0 && len(e.Holders) > 0
			}
			f.Error = plain(clip(h.Error(end), 300))
		}
		f.From, f.To = h.Time(f.fromOp), h.Time(f.toOp)
		f.Colour = kindColour(f.Kind)
		all = append(all, f)
	}
	return all
}

// kindCount is the number of faults of one kind, of those that were verified at their
// victims, and of those that other faults hid.
type kindCount struct {
	Kind                    string
	Colour                  int
	Count, Verified, Hidden int
}

// unverified returns how many faults were not observed in force, such as " (1 not
// verified)", or "".
func (k kindCount) unverified() string {
	var parts []string
	if n := k.Count - k.Verified - k.Hidden; n > 0 {
		parts = append(parts, number(n)+" not verified")
	}
	if k.Hidden > 0 {
		parts = append(parts, number(k.Hidden)+" hidden by other faults")
	}
	if len(parts) == 0 {
		return ""
	}
	return " (" + strings.Join(parts, ", ") + ")"
}

// String returns the kind and the numbers, such as "kill ×3 (1 not verified)".
func (k kindCount) String() string { return fmt.Sprintf("%s ×%d%s", k.Kind, k.Count, k.unverified()) }

// faultCounts counts the faults by kind, sorted by name.
func faultCounts(fs []fault) (kinds []kindCount) {
	at := map[string]int{}
	for _, f := range fs {
		if _, ok := at[f.Kind]; !ok {
			at[f.Kind] = len(kinds)
			kinds = append(kinds, kindCount{Kind: f.Kind, Colour: f.Colour})
		}
		k := &kinds[at[f.Kind]]
		k.Count++
		switch {
		case f.Verified:
			k.Verified++
		case f.Hidden:
			k.Hidden++
		}
	}
	slices.SortFunc(kinds, func(a, b kindCount) int { return strings.Compare(a.Kind, b.Kind) })
	return kinds
}
