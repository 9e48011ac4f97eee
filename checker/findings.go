package checker

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/torture-harness/torture/internal/checker/reason"
)

// Findings collects what a checker finds in one history, and creates the Result.
//
// Anomalies are sorted by kind, in the order of Declaration.Kinds, and then by the index
// of their first op. At most CasesMax of a kind are listed: those whose last op comes first
// in the history. Permits and excuses also see the others, whose sentences and facts are encoded
// only then. So the arguments of Addf and With must not change after the call.
type Findings struct {
	// Stats and Table become the fields of the same names in the Result.
	Stats map[string]any
	Table [][]string
	// Key is the key of the object to which the following calls of Addf and Emptyf
	// refer. Their sentences begin with it. It is empty if there is only one object.
	Key string

	by        Declaration      // declaration of the checker that has these findings
	cases     map[string]*pile // anomalies by kind
	permits   []string         // kinds of anomalies that the guarantees allow
	invalid   bool             // an anomaly was reported that is not permitted
	emptied   bool             // Emptyf was called, so that the verdict is at best Vacuous
	undecided string           // argument of Undecided: the reason of an Unknown verdict
	stalled   string           // argument of Stalled: the reason of an Unknown verdict
	vacuous   string           // argument of Vacuous: the reason of a Vacuous verdict
	stated    []statedFact     // arguments of With, for the next anomaly

	checked, unchecked []string
}

// Find returns empty Findings for the checker that d declares. Adding an anomaly panics
// if its kind is not in d.Kinds.
func Find(d Declaration) *Findings {
	return &Findings{by: d, cases: map[string]*pile{}, Stats: map[string]any{}, checked: nonEmpty(d.Looks)}
}

// Looked adds a phrase to Result.Checked, which lists the properties judged. If the
// verdict is Unknown, or Vacuous by a call of Vacuous, the phrase moves to Unchecked.
func (f *Findings) Looked(what string) { f.checked = append(f.checked, what) }

// Skipped adds a phrase to Result.Unchecked: a property that the checker does not judge,
// although a reader may expect it. A phrase is listed once.
func (f *Findings) Skipped(what string) { f.unchecked = union(f.unchecked, []string{what}) }

// Permit declares that the guarantees allow anomalies of these kinds. It must be called
// before the first anomaly is added.
func (f *Findings) Permit(kinds ...string) { f.permits = append(f.permits, kinds...) }

// With states a fact about the next anomaly that Add, Addf or Emptyf adds, and returns f:
//
//	f.With("nodes", []string{leader}).Addf("stale-read", ops, …)
//
// The value goes to Anomaly.Facts as encoding/json encodes it, and is left out if it is nil or
// cannot be encoded. Only the facts of anomalies that the Result may list are encoded. A fact
// waits for the next anomaly, however late that comes, so call With only where one follows.
func (f *Findings) With(name string, value any) *Findings {
	f.stated = append(f.stated, statedFact{name, value})
	return f
}

// Add adds an anomaly. The verdict is then Invalid, unless the kind is permitted.
func (f *Findings) Add(a Anomaly) {
	f.invalid = f.invalid || !slices.Contains(f.permits, a.Kind)
	f.note(draft{Anomaly: a})
}

// Addf adds an anomaly of a kind, with the indices of the ops that prove it and a
// sentence that names them. The verdict is then Invalid, unless the kind is permitted.
func (f *Findings) Addf(kind string, ops []int, format string, args ...any) {
	f.invalid = f.invalid || !slices.Contains(f.permits, kind)
	f.note(draft{Anomaly: Anomaly{Kind: kind, Ops: ops, Key: f.Key}, format: format, args: args})
}

// Omit counts n more anomalies of a kind that was added, for a checker that picks the
// CasesMax earliest ones itself. The functions Permit and ExcuseSome cannot see these anomalies,
// and so never cover them.
func (f *Findings) Omit(kind string, n int) { f.pile(kind).unlisted += n }

// Emptyf adds an anomaly that means that too little happened, such as no successful
// read. If there are no other anomalies, the verdict is Vacuous. Result.Checked then
// lacks Declaration.Looks, but keeps the phrases of Looked.
func (f *Findings) Emptyf(kind string, format string, args ...any) {
	f.emptied = true
	f.note(draft{Anomaly: Anomaly{Kind: kind, Key: f.Key}, format: format, args: args})
}

// Undecided sets the reason why a part of the history could not be judged. If there are
// no anomalies, the verdict is then Unknown. An empty reason has no effect.
func (f *Findings) Undecided(why string) { f.undecided = cmp.Or(why, f.undecided) }

// Stalled sets the reason why the system appears to stand still, or to lack acknowledged data,
// although it breaks no guarantee that the checker can prove. If there are no anomalies, the verdict
// is then Unknown, and its reason has the code "standstill". An empty reason has no effect.
func (f *Findings) Stalled(why string) { f.stalled = cmp.Or(why, f.stalled) }

// Vacuous sets the reason why too little happened for a verdict. If the verdict would be
// Valid, it becomes Vacuous. An empty reason has no effect.
func (f *Findings) Vacuous(why string) { f.vacuous = cmp.Or(why, f.vacuous) }

// Unknown returns a Result for a checker that failed with err. The checker returns it
// instead of calling Result.
func (f *Findings) Unknown(err error) Result {
	return Result{Checker: f.by.Name, Verdict: Unknown, Why: err.Error(), Unchecked: append(f.unchecked, f.checked...)}
}

// Result returns the verdict and the findings. The verdict is Invalid if there is an
// anomaly that is not permitted. Otherwise it is Vacuous or Unknown if Emptyf, Undecided,
// Stalled or Vacuous was called, and Valid if none of them was.
func (f *Findings) Result() Result {
	r := Result{Checker: f.by.Name, Table: f.Table, Checked: f.checked, Unchecked: f.unchecked, timely: f.by.Timely}
	if len(f.Stats) > 0 {
		r.Stats = f.Stats
	}
	var kinds []string
	for kind, p := range f.cases {
		if len(p.listed) > 0 {
			kinds = append(kinds, kind)
		}
	}
	slices.SortFunc(kinds, func(a, b string) int {
		return cmp.Or(cmp.Compare(f.severity(a), f.severity(b)), cmp.Compare(a, b))
	})
	var gaps []reason.Reason
	for _, kind := range kinds {
		p := *f.cases[kind]
		cases := slices.SortedStableFunc(slices.Values(p.listed), compareCases)
		if slices.Contains(f.permits, kind) {
			r.Permitted = append(r.Permitted, cases...)
		} else {
			r.Anomalies = append(r.Anomalies, cases...)
		}
		if p.unlisted > 0 {
			if r.Truncated == nil {
				r.Truncated, r.unlisted = map[string]int{}, map[source]*pile{}
			}
			r.Truncated[kind], r.unlisted[source{"", kind}] = p.unlisted, &p
		}
		for _, a := range cases {
			gaps = append(gaps, reason.Reason{Code: kind, Why: a.Why})
		}
	}
	switch {
	case f.stalled != "":
		r.Verdict = Unknown
		r.because(append(reason.Of(f.undecided, nil), reason.Reason{Code: reason.Standstill, Why: f.stalled})...)
	case f.emptied:
		r.Verdict = Vacuous
		r.because(gaps...)
	case f.undecided != "":
		r.Verdict, r.Why = Unknown, f.undecided
	case f.vacuous != "":
		r.Verdict, r.Why = Vacuous, f.vacuous
	default:
		r.Verdict = Valid
	}
	r.otherwise, r.whyOtherwise = r.Verdict, r.reasons()
	if f.invalid {
		r.Verdict, r.Why, r.Reasons = Invalid, "", nil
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

// note adds an anomaly to the pile of its kind, with the facts that With has stated.
func (f *Findings) note(d draft) {
	if f.severity(d.Kind) < 0 {
		panic(fmt.Sprintf("checker %s reports %s, which is not on its list of kinds", f.by.Name, d.Kind))
	}
	d.stated, f.stated = f.stated, f.stated[:0]
	f.pile(d.Kind).add(d)
}

// pile returns the pile of a kind.
func (f *Findings) pile(kind string) *pile {
	p := f.cases[kind]
	if p == nil {
		p = &pile{room: CasesMax, closed: slices.Contains(f.permits, kind)}
		f.cases[kind] = p
	}
	return p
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
