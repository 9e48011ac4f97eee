package checker

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/torture-harness/torture/histories"
)

// Excuse returns a checker that does not blame nodes for being slow if their machine was
// overloaded. The function late returns the reason why nodes were slow in a history, or
// "" if they had no such excuse. Without a reason, the result is that of c.
//
// With a reason, the anomalies that report slow nodes are removed, and Result.Unchecked
// lists their kinds. Declaration.Timely says which kinds these are. If a checker found no
// other anomalies, its verdict becomes Unknown instead of Invalid, with that reason. A
// Vacuous verdict stays Vacuous, with that reason.
func Excuse(c Checker, late func(histories.History) string) Checker {
	return ExcuseSome(c, late, func(histories.History, Anomaly) bool { return true })
}

// ExcuseSome is like Excuse, but removes an anomaly only if explains reports that the slow
// nodes can be its cause.
func ExcuseSome(c Checker, late func(histories.History) string, explains func(histories.History, Anomaly) bool) Checker {
	return Func(func(ctx context.Context, h histories.History) Result {
		r := c.Check(ctx, h)
		why := late(h)
		if why == "" {
			return r
		}
		e := excuse{why: why, kinds: map[string][]string{}, explains: func(a Anomaly) bool { return explains(h, a) }}
		e.read("", r)
		if !slices.ContainsFunc(r.Anomalies, e.covers) {
			return r
		}
		e.all = r.Anomalies
		r.ExcusedKinds = union(r.ExcusedKinds, e.covered())
		r.Anomalies = slices.DeleteFunc(slices.Clone(e.all), e.covers)
		kept := slices.Concat(r.Anomalies, r.Permitted)
		maps.DeleteFunc(r.Truncated, func(kind string, _ int) bool {
			return !slices.ContainsFunc(kept, func(a Anomaly) bool { return a.Kind == kind })
		})
		open := append(e.apply("", &r), strings.Join(e.covered(), ", ")+": slow nodes on a busy machine can cause this")
		r.Checked = slices.DeleteFunc(r.Checked, func(s string) bool { return slices.Contains(open, s) })
		r.Unchecked = union(r.Unchecked, open)
		if r.Verdict == Unknown || r.Verdict == Vacuous { // the reason comes first, and only once
			others := slices.DeleteFunc(strings.Split(r.Why, "; "), func(s string) bool { return strings.HasSuffix(s, why) })
			r.Why = strings.Join(append([]string{why}, others...), "; ")
		}
		return r
	})
}

// Excused reports whether Excuse or ExcuseSome has removed an anomaly from r or from one of
// its parts.
func (r Result) Excused() bool {
	return len(r.ExcusedKinds) > 0 || slices.ContainsFunc(r.Parts, Result.Excused)
}

// excuse holds the reason why nodes were slow, and the anomalies of one Result that it
// explains.
type excuse struct {
	why      string              // reason why nodes were slow
	kinds    map[string][]string // Declaration.Timely of each part's checker, by the part's path
	all      []Anomaly           // all anomalies of the Result, explained or not
	explains func(Anomaly) bool
}

// read collects the kinds of anomalies that report slow nodes, for the Result r and,
// recursively, for its parts. path says where r is in the whole Result: "" for the whole,
// or names such as "register/linearizable".
func (e *excuse) read(path string, r Result) {
	e.kinds[path] = r.timely
	for _, part := range r.Parts {
		e.read(below(path, part), part)
	}
}

// below returns where a part is in a composed Result, such as "register/linearizable".
// path is the place of the Result that contains the part: "register".
func below(path string, part Result) string { return strings.TrimPrefix(path+"/"+part.Checker, "/") }

// covers reports whether slow nodes explain the anomaly.
func (e *excuse) covers(a Anomaly) bool {
	return slices.Contains(e.kinds[a.Part], family(a.Kind)) && e.explains(a)
}

// covered returns the kinds of the anomalies that slow nodes explain, without
// duplicates.
func (e *excuse) covered() (kinds []string) {
	for _, a := range e.all {
		if e.covers(a) && !slices.Contains(kinds, a.Kind) {
			kinds = append(kinds, a.Kind)
		}
	}
	return kinds
}

// apply recomputes the verdicts of r and its parts without the anomalies that slow nodes
// explain. path says where r is in the whole Result, such as "register/linearizable". It
// returns the properties that are no longer judged, because their checker's verdict
// became Unknown.
func (e *excuse) apply(path string, r *Result) (open []string) {
	if len(r.Parts) > 0 {
		for i := range r.Parts {
			open = append(open, e.apply(below(path, r.Parts[i]), &r.Parts[i])...)
		}
		r.conclude()
		return open
	}
	mine := slices.DeleteFunc(slices.Clone(e.all), func(a Anomaly) bool { return a.Part != path })
	proven := slices.ContainsFunc(mine, func(a Anomaly) bool { return !e.covers(a) })
	switch {
	case len(mine) == 0 || proven:
	case r.Verdict == Invalid:
		r.Verdict, r.Why = Unknown, e.why
		open = slices.Concat(r.Checked, r.judged)
	default:
		r.Why = e.why
	}
	return open
}
