package checker

import (
	"context"
	"fmt"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/histories"
)

// All returns a checker that runs every part and combines their Results. The verdict is
// the most severe one of the parts.
//
// The anomalies and files of the parts move to the combined Result, and so do the
// properties that the parts list as Checked or Unchecked. Anomaly.Part names the part
// that found an anomaly. If the verdict of a part is Unknown or Vacuous, its Checked
// properties become Unchecked. The Checked of a Vacuous Result never has the property
// "enough operations and faults for a verdict".
func All(name string, parts ...Checker) Checker {
	return Func(func(ctx context.Context, h histories.History) Result {
		all := Result{Checker: name}
		for _, part := range parts {
			all.Parts = append(all.Parts, Safe(name, part).Check(ctx, h))
		}
		all.conclude()
		for i := range all.Parts {
			all.merge(&all.Parts[i])
		}
		all.dropEnough()
		return all
	})
}

// dropEnough removes the claim that enough has happened from a combined Result, if a part has found too little.
func (r *Result) dropEnough() {
	if r.Verdict == Vacuous && len(r.Parts) > 0 {
		r.Checked = slices.DeleteFunc(r.Checked, func(what string) bool { return what == display.Enough })
	}
}

// conclude sets the verdict of a composed Result to the most severe one of its parts. If
// that is Unknown or Vacuous, r.Why gets the reasons of the parts with this verdict. If
// it is Valid, r.Unproven gets those of the parts.
func (r *Result) conclude() {
	r.Verdict, r.Why, r.Reasons, r.Unproven = Valid, "", nil, ""
	if len(r.Parts) == 0 {
		r.Verdict, r.Why = Vacuous, "there is nothing to check"
	}
	for _, part := range r.Parts {
		r.Verdict = Worse(r.Verdict, part.Verdict)
	}
	if r.Verdict == Valid {
		var doubts []string
		for _, part := range r.Parts {
			doubts = union(doubts, nonEmpty(part.Unproven))
		}
		r.Unproven = strings.Join(doubts, "; ")
	}
	if r.Verdict != Unknown && r.Verdict != Vacuous {
		return
	}
	reasons := r.reasons()
	for _, part := range r.Parts {
		if part.Verdict == r.Verdict && part.Why != "" {
			own := slices.Clone(part.reasons())
			own[0].Why = part.Checker + ": " + own[0].Why
			reasons = append(reasons, own...)
		}
	}
	r.because(reasons...)
}

// nonEmpty returns a list of s, or nil if s is empty.
func nonEmpty(s string) []string {
	if s == "" {
		return nil
	}
	return []string{s}
}

// merge moves the anomalies and files of a part's Result to r, and the properties that it
// lists as Checked or Unchecked. A file whose name is taken gets a number: graph-2.html.
func (r *Result) merge(part *Result) {
	renamed := map[string]string{}
	for _, name := range sortedKeys(part.Files) {
		free := name
		for i := 2; r.Files[free] != nil; i++ {
			ext := filepath.Ext(name)
			free = fmt.Sprintf("%s-%d%s", strings.TrimSuffix(name, ext), i, ext)
		}
		if r.Files == nil {
			r.Files = map[string][]byte{}
		}
		r.Files[free] = part.Files[name]
		renamed[name] = free
	}
	path := func(inPart string) string { return strings.TrimSuffix(part.Checker+"/"+inPart, "/") }
	from := func(all []Anomaly) []Anomaly {
		all = slices.Clone(all)
		for i, a := range all {
			if to, ok := renamed[a.File]; ok {
				all[i].File = to
			}
			all[i].Part = path(a.Part)
		}
		return all
	}
	r.Anomalies = append(r.Anomalies, from(part.Anomalies)...)
	r.Permitted = append(r.Permitted, from(part.Permitted)...)
	for kind, n := range part.Truncated {
		if r.Truncated == nil {
			r.Truncated = map[string]int{}
		}
		r.Truncated[kind] += n
	}
	for from, p := range part.piles() {
		from.part = path(from.part)
		if same := r.unlisted[from]; same != nil { // two parts have the same name
			p = same.joined(p, from)
		}
		if r.unlisted == nil {
			r.unlisted = map[source]*pile{}
		}
		r.unlisted[from] = p
	}
	part.because(part.reasons()...)
	if part.claimsTooMuch() {
		part.withdraw()
	}
	r.Checked = union(r.Checked, part.Checked)
	r.Unchecked = union(r.Unchecked, part.Unchecked)
	r.ExcusedKinds = union(r.ExcusedKinds, part.ExcusedKinds)
	if part.Verdict == Invalid {
		part.judged = part.Checked
	}
	part.Anomalies, part.Permitted, part.Truncated, part.Files, part.Checked, part.Unchecked, part.unlisted = nil, nil, nil, nil, nil, nil, nil
}

// claimsTooMuch reports whether r is Unknown or Vacuous, and its Checked properties do not
// reflect that yet. They do if r has its verdict from a part.
func (r *Result) claimsTooMuch() bool {
	inherited := slices.ContainsFunc(r.Parts, func(part Result) bool { return part.Verdict == r.Verdict })
	return !inherited && (r.Verdict == Unknown || r.Verdict == Vacuous && !r.settled)
}

// withdraw moves the Checked properties of r to Unchecked.
func (r *Result) withdraw() {
	r.Unchecked, r.Checked = slices.Concat(r.Unchecked, r.Checked), nil
}

// union appends to a the elements of b that a lacks.
func union(a, b []string) []string {
	for _, s := range b {
		if !slices.Contains(a, s) {
			a = append(a, s)
		}
	}
	return a
}

// Safe returns a checker that recovers from panics of c. The verdict is then Unknown,
// and the reason names the panic and its stack.
func Safe(name string, c Checker) Checker { return safe(Declaration{Name: name}, c) }

// safe returns a checker that calls c, but recovers from panics: the verdict is then
// Unknown. If the context has ended before the check begins, c is not called and the
// verdict is Unknown, too. d is the declaration of c.
func safe(d Declaration, c Checker) Checker {
	return Func(func(ctx context.Context, h histories.History) (r Result) {
		defer func() {
			if p := recover(); p != nil {
				r = Result{Checker: d.Name, Verdict: Unknown, Why: fmt.Sprintf("the checker panicked: %v, at %s", p, Where())}
			}
		}()
		if err := ctx.Err(); err != nil {
			return Find(d).Unknown(fmt.Errorf("not checked: %w", err))
		}
		return c.Check(ctx, h)
	})
}

// Where returns the stack of a panic, innermost function first, at most 12 functions. The
// deferred function that recovers from the panic must call Where. The text has files and
// lines, but no addresses, so it does not differ between runs.
func Where() string {
	pcs := make([]uintptr, 64)
	frames := runtime.CallersFrames(pcs[:runtime.Callers(3, pcs)])
	var lines []string
	for {
		f, more := frames.Next()
		if f.Function != "" && !strings.HasPrefix(f.Function, "runtime.") {
			lines = append(lines, fmt.Sprintf("%s (%s:%d)", filepath.Base(f.Function), filepath.Base(f.File), f.Line))
		}
		if !more || len(lines) == 12 {
			return strings.Join(lines, " < ")
		}
	}
}
