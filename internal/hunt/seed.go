package hunt

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/jsonl"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/histories/faultkind"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/run/compare"
	"github.com/torture-harness/torture/internal/sim"
	"github.com/torture-harness/torture/report"
	"github.com/torture-harness/torture/targets"
)

// Request is one task for a worker.
type Request struct {
	Manifest store.Manifest `json:"manifest"`
	Script   []histories.Op `json:"script,omitempty"`  // faults to inject
	Measure  string         `json:"measure,omitempty"` // name of the benchmark whose figures to return
	// the target that declares this benchmark; "": the one that runs
	MeasureOf string   `json:"measure-of,omitempty"`
	History   string   `json:"history,omitempty"` // file to write the history to; "": none
	Clients   bool     `json:"clients,omitempty"` // judge only what clients saw
	Hash      bool     `json:"hash,omitempty"`    // return the history's hash even if it is valid
	Store     string   `json:"store,omitempty"`   // folder in which to keep the run; "": do not keep it
	Args      []string `json:"args,omitempty"`    // the command line, for run.json
	// directory of a run to shrink; nothing else is simulated
	Shrink string        `json:"shrink,omitempty"`
	Limit  time.Duration `json:"limit,omitempty"` // for shrinking, in real time
	// Compare asks for the answers of package compare. A run that is kept then has the drawings
	// of its counterexamples, and a compressed history.
	Compare bool `json:"compare,omitempty"`
}

// Seed is the result of simulating one seed.
type Seed struct {
	Seed    uint64          `json:"seed"`
	Verdict checker.Verdict `json:"verdict"`
	Kinds   []string        `json:"kinds,omitempty"`   // of anomalies
	Permits []string        `json:"permits,omitempty"` // kinds of permitted anomalies
	Excused []string        `json:"excused,omitempty"` // kinds of anomalies that an overloaded machine has excused
	// Unproven names the checkers of a valid seed whose search was incomplete. Why then has the reason.
	Unproven []string `json:"unproven,omitempty"`
	// FailedStart is the error of a first try that ended before its first operation. The other fields
	// describe the second try.
	FailedStart string `json:"failed-start,omitempty"`
	// Symptoms tell the anomalies of an invalid seed apart. Its standstills follow them. An unknown seed may have standstills too.
	Symptoms []Symptom `json:"symptoms,omitempty"`
	// Otherwise is the verdict that a seed would have without its symptoms, and nil if that is Valid.
	// The reason is in Why if the seed is invalid, and in WhyOtherwise if it is unknown.
	Otherwise    *checker.Verdict `json:"otherwise,omitempty"`
	WhyOtherwise string           `json:"why-otherwise,omitempty"`

	Known   bool          `json:"known,omitempty"` // the seed has symptoms, but passes; see Hunt.Known
	Why     string        `json:"why,omitempty"`
	Ops     int           `json:"ops"`            // events in the history
	Steps   uint64        `json:"steps"`          // events handled by nodes
	Virtual time.Duration `json:"virtual"`        // virtual time, ns
	Hash    string        `json:"hash,omitempty"` // SHA-256 of the history, if requested or not valid
	Error   string        `json:"error,omitempty"`
	Run     string        `json:"run,omitempty"`    // the run's directory, if it was kept
	Repeat  string        `json:"repeat,omitempty"` // the command that repeats the seed; see Hunt.Again
	// a node's handler did not return; the worker is no longer usable
	Stuck bool      `json:"stuck,omitempty"`
	Gaps  []sim.Gap `json:"gaps,omitempty"` // crash points, if the run had kills or power losses

	Faults int `json:"faults,omitempty"` // verified injections of a run in containers
	// Outages has the longest outage of each fault that had one, by the kind of the fault, or "none".
	Outages map[string][]time.Duration `json:"outages,omitempty"`

	Figures  []targets.Figure `json:"figures,omitempty"`  // of a benchmark, if the run is valid
	Compared *compare.Result  `json:"compared,omitempty"` // if requested

	Manifest store.Manifest `json:"-"`
}

// columns returns the columns of the benchmark whose figures r asks for, or nil. The argument
// all has the target that declares it.
func (r Request) columns(all targets.Catalogue) []targets.Column {
	t, _ := all.Named(cmp.Or(r.MeasureOf, r.Manifest.Target))
	m, _ := t.Measure(r.Measure)
	return m.Columns
}

// simulateHere does request in this process. events is the expected length of the
// history, and only saves allocations.
func simulateHere(ctx context.Context, c *conduct.Conductor, request Request, events int) (res Seed) {
	res.Seed = request.Manifest.Seed
	defer func() {
		if p := recover(); p != nil {
			res.Error = fmt.Sprintf("panic: %v, at %s", p, checker.Where())
		}
	}()
	if request.Shrink != "" {
		return shrunk(ctx, c, request)
	}
	t, err := c.Targets.Named(request.Manifest.Target)
	if err != nil {
		res.Error = err.Error()
		return res
	}
	tr, err := c.Trial(t, request.Manifest, request.Script)
	if err != nil {
		res.Error = err.Error()
		return res
	}
	if request.Store != "" {
		return conducted(ctx, c, tr, request)
	}
	w := tr.Simulated()
	defer w.Close()
	var b histories.Builder
	b.Grow(events)
	stuck, err := c.Loop(ctx, tr.Plan(w.Now()), w, b.Add)
	if err != nil {
		res.Error = err.Error()
	}
	h := b.History()
	res.Ops, res.Stuck = h.Len(), stuck != ""
	if !res.Stuck { // else the world is not ours to ask
		res.Steps, res.Virtual = w.Steps(), w.Now().Duration()
		if slices.ContainsFunc(tr.Manifest.Nemesis, faultkind.Crashes) {
			res.Gaps = w.Gaps()
		}
	}
	if request.History != "" {
		_ = store.WriteFile(request.History, h) // who misses it will say so
	}
	if columns := request.columns(c.Targets); res.Error == "" {
		c := tr.Checker()
		if request.Clients {
			c = tr.ClientsChecker()
		}
		res.judged(tr, columns, h, c.Check(ctx, h))
		res.compared(ctx, tr, request, h)
	}
	if request.Hash || res.Verdict != checker.Valid { // which takes as long as all that checkers do
		if res.Hash, err = hash(h); err != nil {
			res.Error = err.Error()
		}
	}
	return res
}

// hash returns the SHA-256 of a history in its normal form. A file may have the same
// values with the members of an object in another order.
func hash(h histories.History) (string, error) {
	sum := sha256.New()
	err := jsonl.Write(sum, h.WithCompleteness(histories.Unmarked)) // only a stored history has the mark
	return hex.EncodeToString(sum.Sum(nil)), err
}

// judged sets the verdict, the anomalies and the figures, which are those of columns.
func (res *Seed) judged(tr *run.Trial, columns []targets.Column, h histories.History, r checker.Result) {
	if len(columns) > 0 && onlyOneSided(tr.Manifest, r) {
		r.Verdict, r.Why = checker.Valid, "" // a benchmark tests its claim, and not the workload's guarantee
	}
	res.SetResult(h, r)
	if r.Verdict == checker.Valid {
		res.Figures = tr.Figures(columns, h)
	}
}

// onlyOneSided reports whether m asks for only reads or only writes, and r is vacuous by the workload's checker alone.
func onlyOneSided(m store.Manifest, r checker.Result) bool {
	oneSided := m.ReadShare != nil && (*m.ReadShare == 0 || *m.ReadShare == 1)
	return oneSided && r.Verdict == checker.Vacuous && len(r.Parts) > 0 && r.Parts[0].Verdict == checker.Vacuous &&
		!slices.ContainsFunc(r.Parts[1:], func(part checker.Result) bool { return part.Verdict != checker.Valid })
}

// SetResult sets the fields that follow from r, the checkers' result for the seed's history h. A Worker
// that uses it leaves out nothing that a Tally counts.
func (res *Seed) SetResult(h histories.History, r checker.Result) {
	res.Verdict, res.Kinds, res.Why = r.Verdict, run.Kinds(r), r.Why
	res.Symptoms, res.Excused = append(Symptoms(h, r), standstills(h, r)...), r.ExcusedKinds
	res.Outages = outagesOf(r)
	res.Permits, res.Unproven, res.Otherwise, res.WhyOtherwise = nil, nil, nil, ""
	if r.Verdict == checker.Invalid || res.StoodStill() {
		res.setOtherwise(r)
	}
	for _, a := range r.Permitted {
		if !slices.Contains(res.Permits, a.Kind) {
			res.Permits = append(res.Permits, a.Kind)
		}
	}
	if r.Verdict != checker.Valid || r.Unproven == "" {
		return
	}
	res.Why = r.Unproven
	for _, c := range report.Cases("", report.Input{Result: r}, "") {
		if c.Status != report.Passed {
			res.Unproven = append(res.Unproven, c.Name)
		}
	}
	if res.Unproven == nil { // the doubt is about the whole, and about no single part
		res.Unproven = []string{r.Checker}
	}
}

// compared answers the questions of package compare, if request asks for that.
func (res *Seed) compared(ctx context.Context, tr *run.Trial, request Request, h histories.History) {
	if !request.Compare {
		return
	}
	o := compare.Options{Nodes: tr.Nodes, Timeout: tr.Manifest.Timeout, Settle: compare.Settles(tr.Target)}
	r := compare.Ask(ctx, h, o)
	res.Compared = &r
	if res.Run == "" {
		return
	}
	d := store.Dir(res.Run)
	err := store.WriteFileUntil(ctx, d.Path(store.HistoryName+".zst"), h)
	if err == nil {
		err = os.Remove(d.Path(store.HistoryName))
	}
	for _, q := range slices.Sorted(maps.Keys(r.Answers)) {
		for _, name := range slices.Sorted(maps.Keys(r.Answers[q].Files)) {
			err = errors.Join(err, d.SaveFile(name, r.Answers[q].Files[name]))
		}
	}
	if err != nil {
		res.Error = err.Error()
	}
}

// conducted does request as a run with a directory.
func conducted(ctx context.Context, c *conduct.Conductor, tr *run.Trial, request Request) (res Seed) {
	res.Seed = request.Manifest.Seed
	keeper := *c
	keeper.Store, keeper.Args = request.Store, request.Args
	o, err := keeper.Do(ctx, tr, nil)
	if err != nil {
		res.Error = err.Error()
	}
	c.Stuck = c.Stuck || keeper.Stuck
	if res.Stuck = keeper.Stuck; o != nil {
		res.judged(tr, request.columns(c.Targets), o.History, o.Result)
		res.Run = o.Run
		if n := o.History.Len(); n > 0 && tr.Manifest.Program != nil { // a hunt of a program stores each run, and sums these
			res.Ops, res.Virtual = n, o.History.Time(n-1).Duration()
		}
		res.compared(ctx, tr, request, o.History)
	}
	return res
}

// shrunk shrinks the run that request.Shrink names, and returns the new run's directory.
func shrunk(ctx context.Context, c *conduct.Conductor, request Request) (res Seed) {
	tr, opened, err := c.Open(request.Shrink)
	if err == nil {
		var o *conduct.Outcome
		if o, err = c.Shrink(ctx, tr, opened.History, request.Shrink, request.Limit, nil); o != nil {
			res.Run = o.Run
		}
	}
	if err != nil {
		res.Error = err.Error()
	}
	return res
}
