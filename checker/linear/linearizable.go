package linear

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/checker/internal/explain"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/checker/reason"
)

// Options limits the search for an order of an object's calls. The limit is an amount of
// work, not a time, so a history has the same verdict on every machine.
type Options struct {
	// Budget is the work that the search may do per object, in configurations. A configuration
	// is a possible state, together with the calls that have taken effect. Large ones count
	// as several, so the budget bounds time and memory. If the search needs more, the verdict
	// is Unknown. 0 means a million, and 64 more for each call on the object.
	Budget int `json:"budget,omitempty"`

	advise bool // suggest flags of the command line if the search exceeds its budget
	noInit bool // the user has not chosen an initial value, so an anomaly may suggest one
}

// budget returns the budget for an object with n calls.
func (o Options) budget(n int) int {
	if o.Budget > 0 {
		return o.Budget
	}
	return defaultBudget(n)
}

// Linearizable returns a checker of linearizability with the model m. The calls on each
// object must have an order that m allows and that respects real time: a call that ended
// before another began comes first. This is the definition of Herlihy and Wing (ACM
// TOPLAS 12(3), 1990). Real time is the order of ops in the history; their times are
// ignored.
//
// A violation is a stale-read if the history is linearizable once reads may return older
// values, and nonlinearizable otherwise. Reads of the final phase must return the
// current value even then. Otherwise a lost write would pass as a stale read. A value of a
// register that no call wrote or tried to write is unexpected instead.
//
// A violation is also applied-twice if one write of a register explains it: the history is
// linearizable once that write may take effect twice. Its value was read, then another
// value while the write was still open, and then its value again at the same node.
//
// A failed call had no effect and is left out, unless m.Observes returns true for it. A
// call of unknown outcome may take effect at any time after its invocation, or never.
//
// With the models of this package, the verdict is Vacuous if no read of an updated object
// succeeded. Dequeues and pops count as reads. In a history without reads, so do updates whose
// results depend on the state, such as a cas.
//
// Each object is judged by itself, which is exact because linearizability is local. If
// the model has a polynomial algorithm for the calls, that decides. Otherwise a search
// decides, within the budget of o.
func Linearizable[S comparable, C any](m Model[S, C], o Options) checker.Checker {
	if m.readings == nil {
		return linearizable(m, o)
	}
	return checker.Func(func(ctx context.Context, h histories.History) (r checker.Result) {
		for _, reading := range m.readings(m, h) {
			if r = linearizable(reading, o).Check(ctx, h); r.Verdict != checker.Invalid {
				break
			}
		}
		return r
	})
}

// linearizable is Linearizable without the readings of m.
func linearizable[S comparable, C any](m Model[S, C], o Options) checker.Checker {
	return checker.Func(func(ctx context.Context, h histories.History) checker.Result {
		m := m.bind(ctx)
		f := checker.Find(declareLinearizable())
		f.Looked(m.looksAt())
		keys, parts, err := m.split(h)
		if err != nil {
			return f.Unknown(err)
		}
		all := judgeAll(ctx, m, parts, o.Budget)
		failed := m.failedWrites(h, keys, all)
		for i, j := range all {
			if j.found != nil && j.found.missing != "" {
				j.found.invented = failed[i] == nil && m.values != nil && m.values.ofRegisters
			}
		}
		drawn, _ := firstViolations(all, checker.CasesMax)
		shown, truncated := firstViolations(all, explain.Max(ctx))
		inParallel(len(shown), func(i int) { m.explain(ctx, &all[shown[i]]) })
		tried := map[string]string{}
		for _, i := range shown {
			if j := &all[i]; o.noInit && failed[i] == nil { // a failed write is the likelier cause
				j.found.why += m.suggestInit(ctx, j.part, parts, o.Budget, tried)
			}
		}
		if err := ctx.Err(); err != nil {
			return f.Unknown(err)
		}
		files := map[string][]byte{}
		pages := make([][]byte, len(shown))
		inParallel(len(shown), func(n int) {
			if slices.Contains(drawn, shown[n]) {
				pages[n] = draw(ctx, m, picture(parts[shown[n]], all[shown[n]].found), drawingSteps)
			}
		})
		for n, i := range shown {
			j, file := all[i], ""
			if pages[n] != nil {
				file = drawingName(keys[i], i, files)
				files[file] = pages[n]
			}
			if j.listed {
				a := m.anomaly(h, j.found.kind(), keys[i], j.part, j.found, failed[i])
				a.File = file
				f.Add(a)
			}
			if j.twiceListed {
				a := m.anomaly(h, "applied-twice", keys[i], j.part, j.twice, nil)
				a.File = file
				f.Add(a)
			}
		}
		f.Stats["model"] = m.Name
		if !m.decodesAnswer(parts) || m.queries.Asked(h) { // a user's Decode may know reads by other names
			m.queries.Weigh(f, h)
		}
		if m.stalled != nil {
			m.stalled(h).Report(f)
		}
		if m.note != nil {
			m.note(f)
		}
		for kind, n := range truncated {
			f.Omit(kind, n)
		}
		why, reasons := reason.Fields(summarize(f, o, keys, all)...)
		f.Undecided(reason.Independent(f.Stats, why))
		r := f.Result()
		if r.Verdict == checker.Unknown {
			r.Reasons = reasons
		}
		if len(files) > 0 {
			r.Files = files
		}
		return r
	})
}

// decodesAnswer reports whether a successful call is a read, or takes something out of a container.
func (m Model[S, C]) decodesAnswer(parts [][]span[C]) bool {
	answers := func(s span[C]) bool {
		if m.Reads != nil {
			return !s.open() && m.Reads(s.call)
		}
		return !s.open() && m.values != nil && len(m.values.finds(nil, s.call)) > 0
	}
	return slices.ContainsFunc(parts, func(part []span[C]) bool { return slices.ContainsFunc(part, answers) })
}

// bind returns the model for a check that ends with ctx.
func (m Model[S, C]) bind(ctx context.Context) Model[S, C] {
	if m.withContext != nil {
		m.Step = m.withContext(ctx)
	}
	return m
}

// firstViolations chooses the anomalies of the Result, since an explanation costs more than a
// verdict. Of each kind they are those that end first, up to most. shown has the indices of their
// judgements, and truncated counts the others.
func firstViolations[C any](all []judgement[C], most int) (shown []int, truncated map[string]int) {
	var invalid []int
	for i := range all {
		if all[i].found != nil {
			invalid = append(invalid, i)
		}
	}
	slices.SortFunc(invalid, func(a, b int) int { return cmp.Or(cmp.Compare(all[a].last, all[b].last), cmp.Compare(a, b)) })
	count := map[string]int{}
	list := func(kind string) bool {
		if count[kind]++; count[kind] <= most {
			return true
		}
		if truncated == nil {
			truncated = map[string]int{}
		}
		truncated[kind]++
		return false
	}
	for _, i := range invalid {
		j := &all[i]
		j.listed, j.twiceListed = list(j.found.kind()), j.twice != nil && list("applied-twice")
		if j.listed || j.twiceListed {
			shown = append(shown, i)
		}
	}
	slices.Sort(shown)
	return shown, truncated
}

// summarize adds to f the statistics, and returns the reasons why objects have no verdict.
func summarize[C any](f *checker.Findings, o Options, keys []string, all []judgement[C]) (undecided []reason.Reason) {
	calls, fast, visited, more, succeeded := 0, 0, 0, 0, false
	for i := range all {
		j := &all[i]
		calls, visited = calls+len(j.part), visited+j.visited
		succeeded = succeeded || slices.ContainsFunc(j.part, func(s span[C]) bool { return !s.open() })
		switch {
		case j.fast:
			fast++
		case j.decided:
		case len(undecided) == checker.CasesMax:
			more++
		default:
			undecided = append(undecided, reason.Reason{Why: fmt.Sprintf("%snot decided: the search of %d calls exceeded its budget of %d configurations%s",
				display.Object(keys[i]), len(j.part), o.budget(len(j.part)), o.advice(len(j.part)))})
		}
	}
	if more > 0 {
		undecided = append(undecided, reason.Reason{Why: fmt.Sprintf("and %d more", more)})
	}
	f.Stats["objects"], f.Stats["calls"], f.Stats["objects-by-shape"], f.Stats["configurations"] = len(all), calls, fast, visited
	if !succeeded {
		f.Vacuous("no call succeeded")
	}
	return undecided
}

func declareLinearizable() checker.Declaration {
	return checker.Declaration{
		Name:  "linearizable",
		Doc:   "operations seem to happen one at a time, each between its invocation and its completion",
		Kinds: kinds.Names("linearizable"),
		New:   checker.BindChecked(linearizableByName),
		Options: map[string]string{
			"model":    "the model of the object, such as queue (default register)",
			"init":     "the initial value of the object (default: null, 0 or empty, by the model)",
			"mismatch": "the error of a cas that found another value than expected; true if every failed cas did",
			"siblings": "true if a read returns a list of all concurrent values",
			"permits":  "the number of permits of a semaphore (default 1)",
			"budget":   "how much work the search may do per object, in configurations",
		},
		Example: "--option model=cas-register --option init=0 --independent",
	}
}

// advice suggests a flag of the command line for a search that exceeded its budget.
func (o Options) advice(calls int) string {
	if !o.advise {
		return ""
	}
	return fmt.Sprintf(". Raise it with --option budget=%d", 16*o.budget(calls))
}

// suggestInit returns a suggestion for the calls of a part that are not linearizable: an initial
// value with which all parts are. It returns "" if it finds none. tried has the earlier
// suggestions by their values.
func (m Model[S, C]) suggestInit(ctx context.Context, part []span[C], parts [][]span[C], budget int, tried map[string]string) string {
	if m.withInit == nil || m.guessInit == nil {
		return ""
	}
	init := string(m.guessInit(part))
	if suggestion, known := tried[init]; known || init == "" {
		return suggestion
	}
	tried[init] = ""
	other, err := m.withInit([]byte(init))
	fails := func(part []span[C]) bool { return !other.decide(part, sideMeter(ctx, budget, len(part))).valid() }
	if err == nil && (len(parts) == 1 || !fails(part)) && !slices.ContainsFunc(parts, fails) {
		tried[init] = fmt.Sprintf("; with the initial value %s the history is linearizable: if that is right, pass --option init='%s'", init, strings.ReplaceAll(init, "'", `'\''`))
	}
	return tried[init]
}

// drawingName returns the name of the drawing of object i, which is not yet in files.
func drawingName(key string, i int, files map[string][]byte) string {
	name := "linearizability"
	if key := display.Name(key); key != "" {
		name += "-" + fileName(key)
	}
	if files[name+".html"] != nil { // such as by the key "1" beside 1
		return fmt.Sprintf("%s.%d.html", name, i)
	}
	return name + ".html"
}

// fileName returns s with all characters except ASCII letters, digits, - and _ replaced
// by _, cut to 64 bytes.
func fileName(s string) string {
	clean := strings.Map(func(r rune) rune {
		if r == '-' || r == '_' || r >= '0' && r <= '9' || r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' {
			return r
		}
		return '_'
	}, s)
	return clean[:min(len(clean), 64)]
}

// describe returns a text for a call, such as "write 3". It uses the function Describe if
// the model has it.
func (m Model[S, C]) describe(c C) string {
	if m.Describe != nil {
		return m.Describe(c)
	}
	return fmt.Sprint(c)
}

// describeState returns a text for a state. It uses the function DescribeState if the
// model has it.
func (m Model[S, C]) describeState(s S) string {
	if m.DescribeState != nil {
		return m.DescribeState(s)
	}
	return fmt.Sprint(s)
}

// looksAt returns a phrase for the property that the checker judges, such as "register:
// linearizability per key".
func (m Model[S, C]) looksAt() string {
	if m.Part != nil {
		return m.Name + ": linearizable"
	}
	return m.Name + ": linearizability per key"
}
