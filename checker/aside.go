package checker

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker/internal/explain"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/reason"
)

// Permit returns a checker that moves the anomalies of c for which allowed returns true
// to Result.Permitted. The verdict is the one that the history has without these
// anomalies.
//
// allowed also sees the anomalies that a Result does not list. If c has only counted some of
// them, they are never permitted, and the verdict is at best Unknown. If c has found more than
// 10,000 of a kind, the later ones have their kind, key and ops, but no sentence of their own.
func Permit(c Checker, allowed func(Anomaly) bool) Checker {
	return Func(func(ctx context.Context, h histories.History) Result {
		return checkUnder(ctx, c, h, reason.Rule[Anomaly]{Covers: func(a Anomaly, _ bool) bool { return allowed(a) }})
	})
}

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
// nodes can be its cause. explains sees unlisted anomalies as described for Permit.
func ExcuseSome(c Checker, late func(histories.History) string, explains func(histories.History, Anomaly) bool) Checker {
	return Func(func(ctx context.Context, h histories.History) Result {
		why := late(h)
		if why == "" {
			return c.Check(ctx, h)
		}
		return checkUnder(ctx, c, h, reason.Rule[Anomaly]{
			Effect:  reason.Excuse,
			Covers:  func(a Anomaly, _ bool) bool { return explains(h, a) },
			Because: func(Anomaly) reason.Reason { return reason.Reason{Code: "overload", Why: why} },
		})
	})
}

// Excused reports whether Excuse or ExcuseSome has removed an anomaly from r or from one of
// its parts.
func (r Result) Excused() bool {
	return len(r.ExcusedKinds) > 0 || slices.ContainsFunc(r.Parts, Result.Excused)
}

// checkUnder returns the result of c under a rule. If the rule needs anomalies that c has only counted,
// c checks h again, and is asked to explain more of them.
//
// A checker with costly proofs explains only CasesMax anomalies at first, and 10,000 more in the second check.
func checkUnder(ctx context.Context, c Checker, h histories.History, rule reason.Rule[Anomaly]) Result {
	r, complete := c.Check(ctx, h).setAside(rule)
	if !complete && explain.Max(ctx) == explain.Listed {
		r, _ = c.Check(explain.More(ctx), h).setAside(rule)
	}
	return r
}

// A Rule selects the anomalies that Result.SetAside removes, and gives the reason for the new verdict.
type Rule = reason.Rule[Anomaly]

// An Effect is what a Rule does to a checker that has no other anomalies. The zero Effect permits the anomalies.
type Effect = reason.Effect

// SetAside returns r without the anomalies that the rule covers, listed or not, and with new verdicts for
// r and its parts. It serves torture's own rules of verdicts. Other callers use Permit or ExcuseSome.
func (r Result) SetAside(rule Rule) Result {
	r, _ = r.setAside(rule)
	return r
}

// setAside implements SetAside. complete is false if a verdict depends on anomalies that were only counted.
func (r Result) setAside(rule reason.Rule[Anomaly]) (_ Result, complete bool) {
	s := sieve{Rule: rule, timely: map[string][]string{}, first: map[string]Anomaly{}, unseen: map[string]reason.Reason{}}
	s.readParts("", r)
	all, piles, bySource := r.Anomalies, r.piles(), map[source][]Anomaly{}
	original := r
	r.Anomalies, r.Permitted, r.Truncated, r.unlisted = nil, slices.Clip(r.Permitted), maps.Clone(r.Truncated), piles
	for _, a := range all {
		bySource[source{a.Part, a.Kind}] = append(bySource[source{a.Part, a.Kind}], a)
	}
	seen, covered := map[source]int{}, map[source]int{}
	for _, a := range all {
		from := source{a.Part, a.Kind}
		if s.covers(a) {
			covered[from]++
			s.aside = append(s.aside, a)
		} else {
			r.Anomalies = append(r.Anomalies, a)
		}
		if seen[from]++; seen[from] == len(bySource[from]) && r.unlisted[from] != nil && r.Truncated[a.Kind] > 0 {
			s.siftUnlisted(&r, from, bySource[from], covered[from])
		}
	}
	if len(s.aside) == 0 {
		return original, true
	}
	s.conclude(&r)
	return r, len(s.unseen) == 0
}

// A sieve applies a rule to one Result. Its maps have the paths of parts as keys, such as
// "register/linearizable", or "" for the whole.
type sieve struct {
	reason.Rule[Anomaly]
	timely map[string][]string      // Declaration.Timely of the part's checker
	first  map[string]Anomaly       // the first covered anomaly
	unseen map[string]reason.Reason // says that the rule may not cover some anomalies that were only counted
	aside  []Anomaly                // the covered anomalies, at most CasesMax of each source
}

// readParts fills in s.timely for r, whose path is given, and for its parts.
func (s *sieve) readParts(path string, r Result) {
	s.timely[path] = r.timely
	for _, part := range r.Parts {
		s.readParts(below(path, part), part)
	}
}

// below returns the path of a part, given that of the Result that contains it.
func below(path string, part Result) string { return strings.TrimPrefix(path+"/"+part.Checker, "/") }

// covers reports whether the rule applies to a.
func (s *sieve) covers(a Anomaly) bool {
	timely := slices.Contains(s.timely[a.Part], family(a.Kind))
	if s.Effect == reason.Excuse && !timely || !s.Covers(a, timely) {
		return false
	}
	if _, has := s.first[a.Part]; !has {
		s.first[a.Part] = a
	}
	return true
}

// siftUnlisted applies the rule to the unlisted anomalies of a source. The earliest ones take the places
// that the listed ones have left free. covered is the number of listed ones that the rule covers.
func (s *sieve) siftUnlisted(r *Result, from source, listed []Anomaly, covered int) {
	old := r.unlisted[from]
	standing := &pile{room: max(0, CasesMax-len(listed)+covered)}
	aside := &pile{room: max(0, CasesMax-covered), closed: true}
	if s.Onward && covered > 0 && s.covers(slices.MaxFunc(listed, compareEnds)) {
		aside.unlisted = old.unlisted
	} else {
		for a := range old.kept(from) {
			if s.covers(a) {
				aside.add(draft{Anomaly: a})
			} else {
				standing.add(draft{Anomaly: a})
			}
		}
		standing.unlisted += old.counted()
	}
	if n := standing.unlisted; n > 0 && covered == len(listed) && len(standing.listed) == 0 {
		s.unseen[from.part] = reason.Reason{Code: "only-counted", Why: fmt.Sprintf(
			"%d more anomalies of the kind %s were only counted, so the permit or excuse of the others may not cover them", n, from.kind)}
	}
	r.Anomalies, s.aside = append(r.Anomalies, standing.listed...), append(s.aside, aside.listed...)
	r.unlisted[from] = standing
	r.Truncated[from.kind] += standing.unlisted - old.unlisted
	if s.Effect == reason.Permit { // Truncated also counts permitted anomalies
		r.Truncated[from.kind] += aside.unlisted
	}
	if r.Truncated[from.kind] <= 0 {
		delete(r.Truncated, from.kind)
	}
}

// conclude gives r the verdict that follows from its remaining anomalies, and records the others.
func (s *sieve) conclude(r *Result) {
	open := s.rejudge("", r, r.Anomalies)
	switch s.Effect {
	case reason.Permit:
		r.Permitted = append(r.Permitted, s.aside...)
	case reason.Excuse:
		var kinds []string
		for _, a := range s.aside {
			kinds = union(kinds, []string{a.Kind})
		}
		r.ExcusedKinds = union(slices.Clip(r.ExcusedKinds), kinds)
		open = append(open, strings.Join(kinds, ", ")+": slow nodes on a busy machine can cause this")
		if why := s.Because(s.aside[0]); r.Verdict == Unknown || r.Verdict == Vacuous { // the excuse comes first, and only once
			others := slices.DeleteFunc(slices.Clone(r.reasons()), func(other reason.Reason) bool { return other.Code == why.Code })
			r.because(slices.Insert(others, 0, why)...)
		}
	}
	r.Checked = slices.DeleteFunc(slices.Clone(r.Checked), func(what string) bool { return slices.Contains(open, what) })
	r.Unchecked = union(slices.Clip(r.Unchecked), open)
	r.dropEnough()
}

// rejudge recomputes the verdicts of r and its parts, given the path of r and all remaining anomalies. It
// returns the properties that are no longer judged, because their checker has become Unknown or Vacuous.
func (s *sieve) rejudge(path string, r *Result, standing []Anomaly) (open []string) {
	if len(r.Parts) > 0 {
		r.Parts = slices.Clone(r.Parts)
		for i := range r.Parts {
			open = append(open, s.rejudge(below(path, r.Parts[i]), &r.Parts[i], standing)...)
		}
		if s.touches(path) {
			r.conclude()
		}
		return open
	}
	first, touched := s.first[path]
	if !touched || r.Verdict == Valid || slices.ContainsFunc(standing, func(a Anomaly) bool { return a.Part == path }) {
		return nil
	}
	wasInvalid := r.Verdict == Invalid
	var reasons []reason.Reason
	switch {
	case s.Effect != reason.Permit:
		if reasons = append(reasons, s.Because(first)); wasInvalid {
			r.Verdict = Unknown
		}
		if s.Effect == reason.Vacuous {
			r.Verdict = Vacuous
		}
	case !wasInvalid:
		return nil
	case r.otherwise == Unknown && r.whyOtherwise == nil: // the Result was not made by Findings
		r.Verdict = Valid
	default:
		r.Verdict, reasons = r.otherwise, r.whyOtherwise
	}
	if unseen, ok := s.unseen[path]; ok {
		r.Verdict, reasons = Unknown, append(slices.Clip(reasons), unseen)
	}
	if r.because(reasons...); wasInvalid && r.claimsTooMuch() {
		open = slices.Concat(r.Checked, r.judged)
	}
	return open
}

// touches reports whether the rule covers an anomaly of a part below path. Other combined parts keep their
// verdicts, which a checker may have changed after All.
func (s *sieve) touches(path string) bool {
	return path == "" || slices.ContainsFunc(s.aside, func(a Anomaly) bool { return strings.HasPrefix(a.Part, path+"/") })
}
