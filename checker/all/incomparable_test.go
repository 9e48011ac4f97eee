package all

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/checkertest"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// A place is where the ops with one f have a number: their value, a member of it, or a further field.
type place struct {
	f, name string
	inValue bool
}

// withNumbers returns h with the result of edit in place of each whole number that has a place.
func withNumbers(t *testing.T, h histories.History, edit func(at place, number []byte) []byte) histories.History {
	b := histories.Builder{Compact: true}
	for _, op := range h.All() {
		replace := func(name string, inValue bool, value []byte) []byte {
			if _, whole := jsontext.Integer(value); whole && !op.Process.Nemesis() {
				return edit(place{op.F, name, inValue}, value)
			}
			return value
		}
		for name, value := range op.Ext {
			op.Ext[name] = replace(name, false, value)
		}
		var members map[string]json.RawMessage
		if json.Unmarshal(op.Value, &members) == nil && members != nil {
			for name, value := range members {
				members[name] = replace(name, true, value)
			}
			op.Value = histories.Encode(members)
		}
		op.Value = replace("", true, op.Value)
		if err := b.Add(op); err != nil {
			t.Fatal(err)
		}
	}
	return b.History().WithCompleteness(h.Completeness())
}

// If a checker needs a number for a verdict or an anomaly, it never takes another value for a missing one
// without a word.
func TestNoNumberIsSkippedSilently(t *testing.T) {
	tried := 0
	for _, g := range goldens(t) {
		places := map[place]bool{}
		withNumbers(t, g.history, func(at place, number []byte) []byte {
			places[at] = true
			return number
		})
		said := func(at place, format string) (string, checker.Result) {
			edited := g
			edited.history = withNumbers(t, g.history, func(other place, number []byte) []byte {
				if other != at {
					return number
				}
				return bytes.ReplaceAll([]byte(format), []byte("#"), number)
			})
			r := edited.check(t)
			return fmt.Sprint(r.Verdict, checkertest.Kinds(r)), r
		}
		for _, at := range slices.SortedFunc(maps.Keys(places), func(a, b place) int { return bytes.Compare(fmt.Append(nil, a), fmt.Append(nil, b)) }) {
			usual, _ := said(at, "#")
			missing, without := said(at, "null")
			// If any other number has the effect of null too, the numbers only name something.
			if other, _ := said(at, "#.7777e4"); missing == usual || missing == other || without.Verdict == checker.Unknown {
				continue
			}
			tried++
			for _, format := range []string{"#.5", "#.5e30", `"v#"`, "[#]"} {
				got, r := said(at, format)
				if got == missing && slices.Equal(r.Unchecked, without.Unchecked) && sameSentences(r, without) {
					t.Errorf("%s: with %s as %+v, the checker %s says the same as with null: %s, instead of %s", g.file, format, at, g.Checker, got, usual)
					break
				}
			}
		}
	}
	if tried < 100 {
		t.Errorf("only %d numbers have mattered", tried)
	}
}

func sameSentences(a, b checker.Result) bool {
	return a.Why == b.Why && slices.EqualFunc(a.Anomalies, b.Anomalies, func(x, y checker.Anomaly) bool { return x.Why == y.Why })
}
