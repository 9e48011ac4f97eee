// Package matrix runs every target under every kind of fault, and asks the same questions about
// each run: see package compare. Each answer "no" comes with a stored run that proves it. The
// result depends on the seed only, not on the number of workers.
package matrix

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/hunt"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/run/compare"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/targets"
)

// Matrix describes the runs to do. Take does them.
type Matrix struct {
	Targets targets.Catalogue
	Kinds   []nemesis.Kind // the kinds of faults; nil: all that the simulator supports
	Seed    uint64         // the first seed of each cell
	Seeds   int            // number of seeds for each cell
	Latency string         // distance between nodes: lan, wan or geo; "": one rack
	Needs   []string       // names of questions that a target must answer with yes

	Store   string   // folder for runs that prove the answer no
	Args    []string // the command line, for run.json
	Workers hunt.Workers
	Limit   time.Duration // of one run, in real time; 0: a minute
	Longer  string        // tells the user how to raise Limit; may be ""
	Each    func(done, all int)
}

// Take does the runs. If ctx ends, the result has the cells that were complete. An error means
// that no worker could be started.
func (m Matrix) Take(ctx context.Context) (*compare.Matrix, error) {
	if m.Kinds == nil {
		m.Kinds = run.Simulator().Kinds
	}
	all := &compare.Matrix{Verdict: checker.Valid, State: store.Complete, Seed: m.Seed, Seeds: m.Seeds, Latency: m.Latency, Needs: m.Needs, Columns: columns(m.Kinds)}
	type place struct{ row, column int }
	var variants []variant
	var open []place
	for _, t := range m.Targets {
		for _, v := range variantsOf(t) {
			row := compare.Row{Name: v.name(), Target: t.Name, Flags: v.flags, Workload: v.workload(), Doc: t.Doc, Cells: make([]compare.Cell, len(all.Columns))}
			for i, c := range all.Columns {
				if row.Cells[i].Unsupported = v.unsupported(c); row.Cells[i].Unsupported == "" {
					row.Cells[i].Missing = true
					open = append(open, place{len(all.Rows), i})
				}
			}
			all.Rows, variants = append(all.Rows, row), append(variants, v)
		}
	}
	err := m.Workers.Share(ctx, hunt.Job{Of: m.Targets, Limit: m.Limit, Longer: m.Longer, N: len(open), Each: m.Each, Do: func(ctx context.Context, i int, simulate hunt.Simulate) error {
		at := open[i]
		c, err := m.cell(ctx, simulate, variants[at.row], all.Columns[at.column])
		if ctx.Err() == nil && err == nil {
			all.Rows[at.row].Cells[at.column] = c
		}
		return err
	}})
	if ctx.Err() != nil {
		err = nil
	}
	conclude(all)
	return all, err
}

// conclude sets the verdict and the state of the matrix, the number of missing cells, and the rows
// that meet the user's needs. A broken promise makes the verdict invalid; an error or a missing cell
// makes it at least unknown. It is vacuous if most runs of some row have no verdict on promises,
// or if no run at all has one.
func conclude(all *compare.Matrix) {
	kept, undecided := false, false
	for _, r := range all.Rows {
		promises := r.Overall(compare.Promises, all.Columns).Holds
		kept, undecided = kept || promises == compare.Yes, undecided || promises == compare.Unknown || mostlyUndecided(r)
		for _, c := range r.Cells {
			if c.Missing {
				all.Missing++
			}
			if c.Error != "" { // its other runs count nevertheless
				all.Verdict = checker.Worse(all.Verdict, checker.Unknown)
			}
			if c.Answers[compare.Promises].Holds == compare.No {
				all.Verdict = checker.Invalid
			}
		}
		if len(all.Needs) > 0 && r.Complete() && len(r.Lacks(all.Needs, all.Columns)) == 0 {
			all.Met = append(all.Met, r.Name)
		}
	}
	if all.Missing > 0 {
		all.State, all.Verdict = store.Interrupted, checker.Worse(all.Verdict, checker.Unknown)
	}
	if all.Verdict == checker.Valid && (undecided || !kept) {
		all.Verdict = checker.Vacuous
	}
}

// mostlyUndecided reports whether most runs of r under promised faults have no verdict on the promises.
func mostlyUndecided(r compare.Row) bool {
	runs, decided := 0, 0
	for _, c := range r.Cells {
		if f := c.Answers[compare.Promises]; f.Holds != compare.Absent {
			runs, decided = runs+c.Seeds, decided+f.Seeds
		}
	}
	return 2*decided < runs
}

// cell does the runs of one cell, and stores those that prove an answer no.
func (m Matrix) cell(ctx context.Context, simulate hunt.Simulate, v variant, c compare.Column) (compare.Cell, error) {
	var runs []hunt.Seed
	for i := range m.Seeds {
		r := m.request(v, c, m.Seed+uint64(i))
		res, err := simulate(ctx, r)
		if err == nil && res.Error == "" && res.Compared != nil {
			err = v.askCausal(ctx, simulate, r, res)
		}
		if ctx.Err() != nil {
			return compare.Cell{}, nil
		}
		if err != nil {
			res = hunt.Seed{Seed: r.Manifest.Seed, Error: err.Error()}
		}
		runs = append(runs, res)
	}
	cell := summarize(runs, v.promises(c))
	for _, p := range v.proofs(cell, runs) {
		r := m.request(v, c, p.seed)
		if p.sessions {
			r = withSessions(r)
		}
		r.Store, r.Args, r.Manifest.ID = m.Store, m.Args, v.id(c, r)
		dir, err := m.keep(ctx, simulate, r)
		if ctx.Err() != nil {
			return compare.Cell{}, nil
		}
		if err != nil {
			cell.Error = cmp.Or(cell.Error, err.Error())
			continue
		}
		prove(&cell, p.questions, runs[p.seed-m.Seed], dir)
	}
	return cell, nil
}

// keep stores the run of r, and returns its directory. A run that an earlier matrix of the same
// program has stored is not repeated.
func (m Matrix) keep(ctx context.Context, simulate hunt.Simulate, r hunt.Request) (string, error) {
	dir, err := reuse(r)
	if dir != "" || err != nil {
		return dir, err
	}
	res, err := simulate(ctx, r)
	if err == nil && res.Error != "" {
		err = errors.New(res.Error)
	}
	return res.Run, err
}
