package report

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/kinds"
)

// coverage is what happened under the faults of one kind.
type coverage struct {
	kindCount
	Succeeded string // operations under them, as the checker stats has counted them; "" without that checker
	Recovery  string // longest time from the first call after a fault to the success of any call after it
}

// coverageOf returns a row for each kind of fault that the run had, or was asked to have.
func coverageOf(in Input, calls []histories.Span, fs []fault) (rows []coverage) {
	counted, kinds := operationsUnder(in.Result), faultCounts(fs)
	for kind := range counted {
		if !slices.ContainsFunc(kinds, func(k kindCount) bool { return k.Kind == Plain(kind, 60) }) {
			kinds = append(kinds, kindCount{Kind: Plain(kind, 60), Colour: kindColour(kind)})
		}
	}
	slices.SortFunc(kinds, func(a, b kindCount) int { return strings.Compare(a.Kind, b.Kind) })
	recovery := recoveries(in.History, calls, fs)
	for _, k := range kinds {
		row := coverage{kindCount: k, Recovery: recovery[k.Kind]}
		if n, ok := counted[k.Kind]; ok {
			row.Succeeded = number(n.Operations)
		}
		rows = append(rows, row)
	}
	return rows
}

// operationsUnder returns the figures of the checker stats in r, by the kind of fault.
func operationsUnder(r checker.Result) (byKind map[string]struct{ Operations int }) {
	if table, err := json.Marshal(r.Stats["faults"]); err == nil && json.Unmarshal(table, &byKind) == nil && len(byKind) > 0 {
		return byKind
	}
	for _, part := range r.Parts {
		if byKind := operationsUnder(part); byKind != nil {
			return byKind
		}
	}
	return nil
}

// recoveries returns coverage.Recovery by the kind of fault. calls are in the order of their invocations.
func recoveries(h histories.History, calls []histories.Span, fs []fault) map[string]string {
	// firstOK[i] is the first op that completes one of the calls from i on with success.
	firstOK := make([]int, len(calls)+1)
	firstOK[len(calls)] = histories.Never
	for i, c := range slices.Backward(calls) {
		if firstOK[i] = firstOK[i+1]; c.Outcome == histories.OK {
			firstOK[i] = min(firstOK[i], c.End)
		}
	}
	longest, texts := map[string]time.Duration{}, map[string]string{}
	for _, f := range fs {
		next, _ := slices.BinarySearchFunc(calls, f.toOp, func(c histories.Span, op int) int { return c.Begin - op })
		switch {
		case !f.Effective || f.Open || next == len(calls) || texts[f.Kind] == "never":
		case firstOK[next] == histories.Never:
			texts[f.Kind] = "never"
		default:
			// Clients may be quiet when the fault ends, so the wait begins with their next call.
			longest[f.Kind] = max(longest[f.Kind], time.Duration(h.Time(firstOK[next])-h.Time(calls[next].Begin)))
			texts[f.Kind] = brief(longest[f.Kind])
		}
	}
	return texts
}

// A shortfall is a reason why a run is vacuous.
type shortfall struct{ Wanted, Seen string }

// shortfalls returns the reasons of a vacuous result.
func shortfalls(r checker.Result) (all []shortfall) {
	for _, a := range r.Anomalies[:min(len(r.Anomalies), anomaliesMax)] {
		wanted := cmp.Or(kinds.Wanted(a.Kind), "no "+a.Kind)
		all = append(all, shortfall{Plain(strings.TrimSpace(wanted), 200), Plain(a.Why, 2000)})
	}
	return all
}
