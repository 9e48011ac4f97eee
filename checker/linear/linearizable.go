package linear

import (
	"context"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/scan"
	"github.com/torture-harness/torture/histories"
)

// Options limits the search for an order of an object's calls. The limit is a number of
// steps, not a time, so a history has the same verdict on every machine.
type Options struct {
	// Budget is the number of configurations that the search may visit per object; 0
	// means a million. A configuration is a possible state, together with the calls that
	// have taken effect. If the search needs more, the library porcupine tries with a
	// similar limit. If that fails too, the verdict is Unknown.
	Budget int `json:"budget,omitempty"`

	advise bool // suggest flags of the command line if the search exceeds its budget
	noInit bool // the user has not chosen an initial value, so an anomaly may suggest one
}

const (
	budgetDefault = 1 << 20
	drawingMax    = 400     // maximum number of calls in the drawing of a violation
	drawingSteps  = 1 << 18 // steps that the library porcupine may take to draw a violation
	// bytes that the library porcupine may use to remember which states it has visited
	cacheMax = 1 << 28
)

// Linearizable returns a checker of linearizability with the model m. The calls on each
// object must have an order that m allows and that respects real time: a call that ended
// before another began comes first. This is the definition of Herlihy and Wing (ACM
// TOPLAS 12(3), 1990). Real time is the order of ops in the history; their times are
// ignored.
//
// A violation is a stale-read if the history is linearizable once reads may return older
// values, and nonlinearizable otherwise. Reads of the final phase must return the
// current value even then. Otherwise a lost write would pass as a stale read.
//
// A violation is also applied-twice if one write of a register explains it: the history is
// linearizable once that write may take effect twice. Its value was read, then another
// value while the write was still open, and then its value again at the same node.
//
// A failed call had no effect and is left out, unless m.Observes returns true for it. A
// call of unknown outcome may take effect at any time after its invocation, or never.
//
// Each object is judged by itself, which is exact because linearizability is local. If
// the model has a polynomial algorithm for the calls, that decides. Otherwise a search
// decides, and if that exceeds its budget, porcupine.
func Linearizable[S comparable, C any](m Model[S, C], o Options) checker.Checker {
	if o.Budget <= 0 {
		o.Budget = budgetDefault
	}
	return checker.Func(func(ctx context.Context, h histories.History) checker.Result {
		f := checker.Find(declareLinearizable())
		f.Looked(m.looksAt())
		keys, parts, err := m.split(h)
		if err != nil {
			return f.Unknown(err)
		}
		judgements := judgeAll(ctx, m, parts, o.Budget)
		var undecided []string
		drawn := map[string]int{} // index of the judgement that each drawing shows, by file name
		calls, succeeded, fast, visited := 0, 0, 0, 0
		for i, j := range judgements {
			calls += len(parts[i])
			for _, s := range parts[i] {
				if !s.open() {
					succeeded++
				}
			}
			visited += j.visited
			if j.fast {
				fast++
			}
			switch {
			case !j.decided:
				undecided = append(undecided, fmt.Sprintf("%snot decided: the search of %d calls exceeded its budget of %d configurations%s", scan.Object(keys[i]), len(parts[i]), o.Budget, o.advice(keys)))
			case j.found != nil:
				if o.noInit {
					j.found.why += suggestInit(ctx, m, parts[i], o.Budget)
				}
				a := checker.Anomaly{Kind: j.found.kind(), Key: scan.Name(keys[i]), Why: scan.Object(keys[i]) + j.found.why, Steps: j.found.steps, File: "linearizability.html"}
				if a.Key != "" {
					a.File = "linearizability-" + fileName(a.Key) + ".html"
				}
				if _, taken := drawn[a.File]; taken { // such as by the key "1" beside 1
					a.File = fmt.Sprintf("linearizability-%s.%d.html", fileName(a.Key), i)
				}
				drawn[a.File] = i
				for _, s := range j.found.spans {
					a.Ops = append(a.Ops, j.part[s].op())
				}
				f.Add(a)
				if j.twice != nil {
					a.Kind, a.Why, a.Ops = "applied-twice", scan.Object(keys[i])+j.twice.why, nil
					for _, s := range j.twice.spans {
						a.Ops = append(a.Ops, parts[i][s].op())
					}
					f.Add(a)
				}
			}
		}
		f.Stats["model"], f.Stats["objects"], f.Stats["calls"] = m.Name, len(parts), calls
		f.Stats["objects-by-shape"], f.Stats["configurations"] = fast, visited
		if err := ctx.Err(); err != nil {
			undecided = []string{err.Error()}
		}
		if len(undecided) > checker.CasesMax {
			undecided = append(undecided[:checker.CasesMax], fmt.Sprintf("and %d more", len(undecided)-checker.CasesMax))
		}
		f.Undecided(strings.Join(undecided, "; "))
		if succeeded == 0 {
			f.Vacuous("no call succeeded")
		}
		r := f.Result()
		for i, a := range r.Anomalies {
			if r.Files[a.File] != nil {
				continue // another anomaly of the same object has it too
			}
			page := draw(ctx, m, judgements[drawn[a.File]].picture(), drawingSteps)
			if page == nil {
				r.Anomalies[i].File = ""
				continue
			}
			if r.Files == nil {
				r.Files = map[string][]byte{}
			}
			r.Files[a.File] = page
		}
		return r
	})
}

func declareLinearizable() checker.Declaration {
	return checker.Declaration{
		Name:  "linearizable",
		Doc:   "operations seem to happen one at a time, each between its invocation and its completion",
		Kinds: []string{"applied-twice", "nonlinearizable", "stale-read"},
		New:   checker.BindChecked(linearizableByName),
		Options: map[string]string{
			"model":    "the object, one of the models below (default register)",
			"init":     "its initial value",
			"mismatch": "the error of a cas that found another value than expected; true if every failed cas did",
			"siblings": "true if a read returns a list of all concurrent values",
			"budget":   "how many configurations the search may visit per object",
		},
		Example: "--option model=cas-register --option init=0 --independent",
	}
}

// advice suggests flags of the command line for a search that exceeded its budget. keys
// are the keys of all objects. If there is only one object, without a key, one of the
// flags splits the history by key.
func (o Options) advice(keys []string) string {
	if !o.advise {
		return ""
	}
	s := fmt.Sprintf(". Raise it with --option budget=%d", 16*o.Budget)
	if len(keys) == 1 && keys[0] == "" {
		s += ", or pass --independent if values are [key value]: then each key is judged by itself, which is faster"
	}
	return s
}

// suggestInit returns a suggestion for calls that are not linearizable: an initial value
// with which they are. It returns "" if it finds none.
func suggestInit[S comparable, C any](ctx context.Context, m Model[S, C], part []span[C], budget int) string {
	if m.withInit == nil || m.guessInit == nil {
		return ""
	}
	init := m.guessInit(part)
	if init == nil {
		return ""
	}
	other, err := m.withInit(init)
	if err != nil {
		return ""
	}
	if j := judge(ctx, other, part, min(budget, minimiseBudget)); !j.decided || j.found != nil {
		return ""
	}
	return fmt.Sprintf("; with the initial value %s the history is linearizable: if that is right, pass --option init='%s'", init, init)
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

// judgement is the result for the calls on one object.
type judgement[C any] struct {
	part    []span[C] // calls on the object, without those that cannot matter
	found   *witness  // proof that the calls are not linearizable, or nil
	twice   *witness  // proof that an update took effect twice, or nil; its spans are indices of all calls on the object
	decided bool      // the search was completed
	fast    bool      // a polynomial algorithm decided, not a search
	visited int       // number of configurations that the search visited
}

// judgeAll judges the calls on each object in parallel, those with most calls first. The
// results have the order of parts.
func judgeAll[S comparable, C any](ctx context.Context, m Model[S, C], parts [][]span[C], budget int) []judgement[C] {
	order := make([]int, len(parts))
	for i := range order {
		order[i] = i
	}
	slices.SortStableFunc(order, func(a, b int) int { return len(parts[b]) - len(parts[a]) })
	all := make([]judgement[C], len(parts))
	var next atomic.Int64
	var wg sync.WaitGroup
	var crash atomic.Value
	for range min(runtime.GOMAXPROCS(0), len(parts)) {
		wg.Go(func() {
			defer func() {
				if p := recover(); p != nil {
					crash.CompareAndSwap(nil, fmt.Sprintf("%v, at %s", p, checker.Where()))
				}
			}()
			for {
				i := int(next.Add(1)) - 1
				if i >= len(order) {
					return
				}
				all[order[i]] = judge(ctx, m, parts[order[i]], budget)
			}
		})
	}
	wg.Wait()
	if p := crash.Load(); p != nil {
		panic(p)
	}
	return all
}

// judge decides whether the calls on an object are linearizable, and if not, whether
// stale reads or an update that took effect twice explain that.
func judge[S comparable, C any](ctx context.Context, m Model[S, C], part []span[C], budget int) judgement[C] {
	j := order(ctx, m, part, budget)
	if late := withStaleReads(part); j.found != nil && late != nil {
		again := order(ctx, m, late, budget)
		j.found.stale = again.decided && again.found == nil
		j.visited += again.visited
	}
	if j.found != nil {
		j.twice = appliedTwice(ctx, m, part)
	}
	return j
}

// withStaleReads returns a copy of part for which stale reads are no violation. Each read
// that may be stale begins before all other calls there, so it may return any older
// value. The result is nil if no read may be stale.
func withStaleReads[C any](part []span[C]) []span[C] {
	late := slices.Clone(part)
	any := false
	for i := range late {
		if late[i].stale {
			late[i].begin, any = -1, true
		}
	}
	if !any {
		return nil
	}
	return late
}

// order decides whether the calls of part have an order that the model allows and that
// respects real time.
func order[S comparable, C any](ctx context.Context, m Model[S, C], part []span[C], budget int) judgement[C] {
	if m.fast != nil {
		if d, fits := m.fast(part); fits {
			return judgement[C]{part: part, found: d.found, decided: true, fast: true}
		}
	}
	part = m.useful(part)
	s := newSearch(m, part, budget)
	out := s.run(ctx)
	j := judgement[C]{part: part, decided: out.decided, visited: s.visited}
	switch {
	case !out.decided:
		steps := min(2*budget, cacheMax/(len(part)/8+64))
		var ok bool
		if ok, j.decided = depthFirst(ctx, m, part, steps); j.decided && !ok {
			j.found = &witness{why: fmt.Sprintf("no order of its %d calls is possible", len(part))}
		}
	case out.stuck >= 0:
		j.found = minimise(ctx, m, part, out)
	}
	return j
}

// useful returns part without those calls of unknown outcome whose effect no call
// observed.
func (m Model[S, C]) useful(part []span[C]) []span[C] {
	if m.unobserved == nil {
		return part
	}
	drop := m.unobserved(part)
	if !slices.Contains(drop, true) {
		return part
	}
	var kept []span[C]
	for i, s := range part {
		if !drop[i] {
			kept = append(kept, s)
		}
	}
	return kept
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

// picture returns the calls to draw. If some calls prove that the object is not
// linearizable, these are all calls that began before the last of them ended. If that is
// too much for a drawing, picture returns only the calls of the proof.
func (j judgement[C]) picture() []span[C] {
	if j.found == nil || len(j.found.spans) == 0 {
		return j.part[:min(len(j.part), drawingMax)]
	}
	last := 0
	for _, s := range j.found.spans {
		last = max(last, j.part[s].op())
	}
	var all []span[C]
	for _, s := range j.part {
		if s.begin <= last {
			if s.end > last {
				s.end = never
			}
			all = append(all, s)
		}
	}
	if len(all) <= drawingMax {
		return all
	}
	all = nil
	for _, s := range slices.Sorted(slices.Values(j.found.spans)) {
		all = append(all, j.part[s])
	}
	return all
}

// looksAt returns a phrase for the property that the checker judges, such as "register:
// linearizability per key".
func (m Model[S, C]) looksAt() string {
	if m.Part != nil {
		return m.Name + ": linearizable"
	}
	return m.Name + ": linearizability per key"
}
