package checker

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/internal/fact"
)

// Findings collects what a checker finds in one history, and creates the Result.
//
// Anomalies are sorted by kind, in the order of Declaration.Kinds, and then by the index
// of their first op. At most CasesMax of a kind are kept: those whose last op comes first
// in the history. The others are only counted.
type Findings struct {
	// Stats and Table become the fields of the same names in the Result.
	Stats map[string]any
	Table [][]string
	// Key is the key of the object to which the following calls of Addf and Emptyf
	// refer. Their sentences begin with it. It is empty if there is only one object.
	Key string

	by        Declaration          // declaration of the checker that has these findings
	cases     map[string][]Anomaly // kept anomalies by kind, sorted by compareEnds
	count     map[string]int       // number of anomalies by kind, kept or not
	permits   []string             // kinds of anomalies that the guarantees allow
	invalid   bool                 // an anomaly was reported that is not permitted
	emptied   bool                 // Emptyf was called, so that the verdict is at best Vacuous
	undecided string               // argument of Undecided: the reason of an Unknown verdict
	vacuous   string               // argument of Vacuous: the reason of a Vacuous verdict
	stated    []statedFact         // arguments of With, for the next anomaly

	checked, unchecked []string
}

// statedFact is a fact that is not encoded yet.
type statedFact struct {
	name  string
	value any
}

// Find returns empty Findings for the checker that d declares. Adding an anomaly panics
// if its kind is not in d.Kinds.
func Find(d Declaration) *Findings {
	return &Findings{by: d, cases: map[string][]Anomaly{}, count: map[string]int{}, Stats: map[string]any{}, checked: nonEmpty(d.Looks)}
}

// Looked adds a phrase to Result.Checked, which lists the properties judged. If the
// verdict is Unknown, or Vacuous by a call of Vacuous, the phrase moves to Unchecked.
func (f *Findings) Looked(what string) { f.checked = append(f.checked, what) }

// Skipped adds a phrase to Result.Unchecked: a property that the checker does not judge,
// although a reader may expect it.
func (f *Findings) Skipped(what string) { f.unchecked = append(f.unchecked, what) }

// Permit declares that the guarantees allow anomalies of these kinds. It must be called
// before the first anomaly is added.
func (f *Findings) Permit(kinds ...string) { f.permits = append(f.permits, kinds...) }

// With states a fact about the next anomaly that Add, Addf or Emptyf adds, and returns f:
//
//	f.With("nodes", []string{leader}).Addf("stale-read", ops, …)
//
// The value goes to Anomaly.Facts as encoding/json encodes it, and is left out if it is nil or
// cannot be encoded. Only the facts of anomalies that the Result may keep are encoded. A fact
// waits for the next anomaly, however late that comes, so call With only where one follows.
func (f *Findings) With(name string, value any) *Findings {
	f.stated = append(f.stated, statedFact{name, value})
	return f
}

// Add adds an anomaly. The verdict is then Invalid, unless the kind is permitted.
func (f *Findings) Add(a Anomaly) {
	f.invalid = f.invalid || !slices.Contains(f.permits, a.Kind)
	f.note(a)
}

// Addf adds an anomaly of a kind, with the indices of the ops that prove it and a
// sentence that names them. The verdict is then Invalid, unless the kind is permitted.
func (f *Findings) Addf(kind string, ops []int, format string, args ...any) {
	f.invalid = f.invalid || !slices.Contains(f.permits, kind)
	f.notef(kind, ops, format, args...)
}

// Omit counts n more anomalies of a kind that was added, for a checker that picks the
// CasesMax earliest ones itself.
func (f *Findings) Omit(kind string, n int) { f.count[kind] += n }

// Emptyf adds an anomaly that means that too little happened, such as no successful
// read. If there are no other anomalies, the verdict is Vacuous. Result.Checked then
// lacks Declaration.Looks, but keeps the phrases of Looked.
func (f *Findings) Emptyf(kind string, format string, args ...any) {
	f.emptied = true
	f.notef(kind, nil, format, args...)
}

// Undecided sets the reason why a part of the history could not be judged. If there are
// no anomalies, the verdict is then Unknown. An empty reason has no effect.
func (f *Findings) Undecided(why string) { f.undecided = cmp.Or(why, f.undecided) }

// Vacuous sets the reason why too little happened for a verdict. If the verdict would be
// Valid, it becomes Vacuous. An empty reason has no effect.
func (f *Findings) Vacuous(why string) { f.vacuous = cmp.Or(why, f.vacuous) }

// Unknown returns a Result for a checker that failed with err. The checker returns it
// instead of calling Result.
func (f *Findings) Unknown(err error) Result {
	return Result{Checker: f.by.Name, Verdict: Unknown, Why: err.Error(), Unchecked: append(f.unchecked, f.checked...)}
}

// Result returns the verdict and the findings. The verdict is Invalid if there is an
// anomaly that is not permitted. Otherwise it is Vacuous or Unknown if Emptyf, Undecided
// or Vacuous was called, and Valid if none of them was.
func (f *Findings) Result() Result {
	r := Result{Checker: f.by.Name, Table: f.Table, Checked: f.checked, Unchecked: f.unchecked, timely: f.by.Timely}
	if len(f.Stats) > 0 {
		r.Stats = f.Stats
	}
	var kinds []string
	for kind := range f.cases {
		kinds = append(kinds, kind)
	}
	slices.SortFunc(kinds, func(a, b string) int {
		return cmp.Or(cmp.Compare(f.severity(a), f.severity(b)), cmp.Compare(a, b))
	})
	var reasons []string
	for _, kind := range kinds {
		cases := slices.SortedStableFunc(slices.Values(f.cases[kind]), compareCases)
		if slices.Contains(f.permits, kind) {
			r.Permitted = append(r.Permitted, cases...)
		} else {
			r.Anomalies = append(r.Anomalies, cases...)
		}
		if cut := f.count[kind] - len(cases); cut > 0 {
			if r.Truncated == nil {
				r.Truncated = map[string]int{}
			}
			r.Truncated[kind] = cut
		}
		for _, a := range cases {
			reasons = append(reasons, a.Why)
		}
	}
	switch {
	case f.emptied:
		r.Verdict, r.Why = Vacuous, strings.Join(reasons, "; ")
	case f.undecided != "":
		r.Verdict, r.Why = Unknown, f.undecided
	case f.vacuous != "":
		r.Verdict, r.Why = Vacuous, f.vacuous
	default:
		r.Verdict = Valid
	}
	r.otherwise, r.whyOtherwise = r.Verdict, r.Why
	if f.invalid {
		r.Verdict, r.Why = Invalid, ""
	}
	switch {
	case r.Verdict == Vacuous && f.emptied:
		r.Checked = slices.DeleteFunc(slices.Clone(r.Checked), func(what string) bool { return what == f.by.Looks })
		r.settled = true
	case r.Verdict == Vacuous, r.Verdict == Unknown:
		r.withdraw()
	}
	return r
}

// notef adds an anomaly for Addf and Emptyf. The Result has at most CasesMax anomalies of
// a kind. For those that it will not have, notef saves the time to format a sentence.
func (f *Findings) notef(kind string, ops []int, format string, args ...any) {
	a := Anomaly{Kind: kind, Ops: ops, Key: f.Key}
	if !f.keeps(a) {
		f.count[kind]++
		f.stated = f.stated[:0]
		return
	}
	a.Why = display.Object(f.Key) + fmt.Sprintf(format, args...)
	f.note(a)
}

// note counts an anomaly, and keeps it if it may belong in the Result. Of each kind, the
// Result has only the CasesMax anomalies whose last op comes first in the history.
func (f *Findings) note(a Anomaly) {
	if f.severity(a.Kind) < 0 {
		panic(fmt.Sprintf("checker %s reports %s, which is not on its list of kinds", f.by.Name, a.Kind))
	}
	f.count[a.Kind]++
	stated := f.stated
	f.stated = stated[:0]
	if !f.keeps(a) {
		return
	}
	facts := fact.Builder{Map: maps.Clone(a.Facts)}
	for _, s := range stated {
		facts.Add(s.name, s.value)
	}
	a.Facts = facts.Map
	cases := append(f.cases[a.Kind], a)
	slices.SortStableFunc(cases, compareEnds)
	f.cases[a.Kind] = cases[:min(len(cases), CasesMax)]
}

// keeps reports whether the anomaly a may belong in the Result. Of each kind, the Result
// has only the CasesMax anomalies whose last op comes first in the history.
func (f *Findings) keeps(a Anomaly) bool {
	cases := f.cases[a.Kind]
	if len(cases) < CasesMax {
		return true
	}
	last := cases[len(cases)-1].Ops
	return cmp.Or(cmp.Compare(latest(a.Ops), latest(last)), compareOps(a.Ops, last)) <= 0
}

// severity returns the position of a kind in Declaration.Kinds, from 0 for the most
// severe, or -1 if the kind is not there. never-ok:cas has the position of never-ok.
func (f *Findings) severity(kind string) int {
	return slices.Index(f.by.Kinds, family(kind))
}

// family returns a kind without the name behind its colon: never-ok for never-ok:cas.
func family(kind string) string {
	name, _, _ := strings.Cut(kind, ":")
	return name
}

// compareEnds orders anomalies by the index of their last op.
func compareEnds(a, b Anomaly) int {
	return cmp.Or(cmp.Compare(latest(a.Ops), latest(b.Ops)), compareCases(a, b))
}

// compareCases orders anomalies by the index of their first op, and equal ones by the
// other ops, key and sentence.
func compareCases(a, b Anomaly) int {
	return cmp.Or(compareOps(a.Ops, b.Ops), cmp.Compare(a.Key, b.Key), cmp.Compare(a.Why, b.Why))
}

func compareOps(a, b []int) int {
	return cmp.Or(cmp.Compare(earliest(a), earliest(b)), slices.Compare(a, b))
}

func earliest(ops []int) int {
	if len(ops) == 0 {
		return -1
	}
	return slices.Min(ops)
}

func latest(ops []int) int {
	if len(ops) == 0 {
		return -1
	}
	return slices.Max(ops)
}
