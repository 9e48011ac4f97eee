// Package witness builds the excerpts of anomalies: short histories that show one anomaly
// by themselves. An excerpt can take as long to build as a read has elements, and a
// history can have a million anomalies. So only the anomalies that a Result keeps get one.
package witness

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/checker/internal/explain"
	"github.com/torture-harness/torture/checker/internal/initial"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/checker/fact"
)

// Findings is checker.Findings for anomalies with a Detail.
type Findings struct {
	*checker.Findings
	h     histories.History
	most  int // number of anomalies of one kind to explain
	kinds map[string]*kind
}

// Detail completes an anomaly, which has its Kind, Ops, Key and Why. It is called by
// Findings.Result, and only for the anomalies that the Result has.
type Detail func(a *checker.Anomaly)

// With returns a Detail that does what d does, and also states a fact about the anomaly:
// see checker.Findings.With.
func (d Detail) With(name string, value any) Detail {
	return func(a *checker.Anomaly) {
		d(a)
		facts := fact.Builder{Map: a.Facts}
		facts.Add(name, value)
		a.Facts = facts.Map
	}
}

// kind has the anomalies of one kind.
type kind struct {
	count int
	first []draft // at most Findings.most, in the order of compare
}

// draft is an anomaly whose sentence is not formatted yet.
type draft struct {
	ops         []int
	key, format string
	args        []any
	detail      Detail
}

// compare orders drafts as checker.Findings orders the anomalies that it keeps.
func compare(a, b draft) int {
	return cmp.Or(cmp.Compare(slices.Max(a.ops), slices.Max(b.ops)), cmp.Compare(slices.Min(a.ops), slices.Min(b.ops)), slices.Compare(a.ops, b.ops))
}

// Find returns empty Findings for the checker that d declares, about the history h.
func Find(ctx context.Context, d checker.Declaration, h histories.History) *Findings {
	return &Findings{Findings: checker.Find(d), h: h, most: explain.Max(ctx), kinds: map[string]*kind{}}
}

// Reportf adds an anomaly like Addf. It leaves initial.Op out of ops, which must have another op.
// detail may be nil.
func (f *Findings) Reportf(name string, ops []int, detail Detail, format string, args ...any) {
	k := f.kinds[name]
	if k == nil {
		k = &kind{}
		f.kinds[name] = k
	}
	k.count++
	d := draft{slices.DeleteFunc(ops, isInitial), f.Key, format, args, detail}
	at := len(k.first)
	for at > 0 && compare(d, k.first[at-1]) < 0 {
		at--
	}
	if at < f.most {
		k.first = slices.Insert(k.first[:min(len(k.first), f.most-1)], at, d)
	}
}

func isInitial(op int) bool { return op == initial.Op }

// Result returns the verdict and the findings.
func (f *Findings) Result() checker.Result {
	for _, name := range slices.Sorted(maps.Keys(f.kinds)) {
		for _, d := range f.kinds[name].first {
			a := checker.Anomaly{Kind: name, Ops: d.ops, Key: d.key, Why: display.Object(d.key) + fmt.Sprintf(d.format, d.args...)}
			if d.detail != nil {
				d.detail(&a)
			}
			f.Add(a)
		}
		f.Omit(name, f.kinds[name].count-len(f.kinds[name].first))
	}
	clear(f.kinds)
	return f.Findings.Result()
}

// Keep returns a Detail that sets the excerpt to the calls of the anomaly's ops and of
// the ops also. Of the lists that these calls read, it has only the elements for which
// keep returns true. keep gets the position of an element, and its JSON text.
func (f *Findings) Keep(keep func(at int, element []byte) bool, also ...int) Detail {
	return func(a *checker.Anomaly) {
		a.Excerpt = Calls(f.h, slices.Concat(a.Ops, also))
		for i, op := range a.Excerpt {
			if op.Type != histories.OK || op.F != "read" && op.F != "strong-read" && op.F != "drain" {
				continue
			}
			list, at := []byte{'['}, 0
			isList := jsontext.Elements(op.Value, func(e []byte) {
				if keep(at, e) {
					if len(list) > 1 {
						list = append(list, ',')
					}
					list = append(list, e...)
				}
				at++
			})
			if isList {
				a.Excerpt[i].Value = append(list, ']')
			}
		}
	}
}

// Only is Keep for one element, given as canonical JSON.
func (f *Findings) Only(element string, also ...int) Detail {
	return func(a *checker.Anomaly) {
		f.Keep(func(_ int, e []byte) bool { return string(e) == element }, also...)(a)
	}
}

// Calls returns the invocations and completions of the calls to which ops belong, in the
// order of h.
func Calls(h histories.History, ops []int) []histories.Op {
	all := slices.DeleteFunc(slices.Clone(ops), isInitial)
	for _, i := range all {
		if other := h.Pair(i); other >= 0 {
			all = append(all, other)
		}
	}
	slices.Sort(all)
	var calls []histories.Op
	for _, i := range slices.Compact(all) {
		calls = append(calls, h.At(i))
	}
	return calls
}

// Op returns the op by which an anomaly names a call: its completion, or its invocation
// if it has none.
func Op(c histories.Span) int {
	if c.End == histories.Never {
		return c.Begin
	}
	return c.End
}
