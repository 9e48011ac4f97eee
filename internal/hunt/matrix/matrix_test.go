package matrix

import (
	"context"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/object"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/hunt"
	"github.com/torture-harness/torture/internal/run/compare"
	"github.com/torture-harness/torture/internal/testaid/short"
	_ "github.com/torture-harness/torture/internal/testaid/testgc"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/targets"
	"github.com/torture-harness/torture/targets/all"
)

// some returns targets by name, each with its default flags only.
func some(t *testing.T, names ...string) (c targets.Catalogue) {
	t.Helper()
	for _, name := range names {
		target, err := all.Targets().Named(name)
		if err != nil {
			t.Fatal(err)
		}
		c = append(c, target)
	}
	return c
}

// Each answer no has a stored run whose own files confirm it, and the same seed gives the same
// matrix.
func TestMatrix(t *testing.T) {
	short.Skip(t, "runs of every target")
	dir := t.TempDir()
	m := Matrix{Targets: some(t, "gossip", "fifo"), Kinds: []nemesis.Kind{nemesis.Partition, nemesis.Membership}, Seed: 3, Seeds: 1, Needs: []string{compare.Minority, compare.Converging}, Store: dir}
	m.Targets[0].Promises, m.Targets[0].Permits = m.Targets[0].Promises[:1], m.Targets[0].Permits[:1]
	m.Targets[1].Promises, m.Targets[1].Permits = m.Targets[1].Promises[:1], m.Targets[1].Permits[:1]
	for i := range m.Targets {
		m.Targets[i].Flags = slices.Clone(m.Targets[i].Flags)
		for k, f := range m.Targets[i].Flags {
			m.Targets[i].Flags[k].Values = f.Values[:1] // only the default
		}
		for k := range m.Targets[i].Promises {
			m.Targets[i].Promises[k].When = nil
		}
	}
	first, err := m.Take(context.Background())
	if err != nil {
		t.Fatal(err)
	}
	if first.Verdict != checker.Valid || first.State != store.Complete || first.Missing != 0 || len(first.Rows) != 2 {
		t.Fatalf("%+v", first)
	}
	holds := func(row, column int, question string) compare.Holds {
		return first.Rows[row].Cells[column].Answers[question].Holds
	}
	for i, c := range first.Columns {
		if c.Kind == string(nemesis.Membership) {
			if why := first.Rows[0].Cells[i].Unsupported; why != "gossip does not support membership faults" {
				t.Errorf("membership: %q", why)
			}
			continue
		}
		if holds(0, i, compare.Linearizable) != compare.No || holds(1, i, compare.Linearizable) != compare.Absent || holds(1, i, compare.Converging) != compare.Yes {
			t.Errorf("%s: %+v", c.Name, first.Rows)
		}
	}
	for _, r := range first.Rows {
		for i, c := range r.Cells {
			for question, f := range c.Answers {
				if (f.Holds == compare.No) != (f.Run != "") {
					t.Errorf("%s, %s, %s: %+v", r.Name, first.Columns[i].Name, question, f)
				}
				if f.Run != "" && question == compare.Linearizable {
					if opened, err := store.Open(f.Run); err != nil || opened.Manifest.Seed != f.Seed {
						t.Errorf("%s: %v", f.Run, err)
					}
					if _, err := os.Stat(filepath.Join(f.Run, f.Drawing)); err != nil || f.Drawing == "" {
						t.Errorf("no drawing: %v", err)
					}
				}
			}
		}
	}
	if second, err := m.Take(context.Background()); err != nil || !reflect.DeepEqual(first, second) {
		t.Errorf("the second time: %v, %+v, want %+v", err, second, first)
	}
}

// Gossip is causal for a client that stays at one replica, unless wall clocks order its writes. The
// proof is a run with the model causal.
func TestCausal(t *testing.T) {
	m := Matrix{Targets: some(t, "gossip"), Seed: 1, Seeds: 1, Store: t.TempDir()}
	simulate := func(ctx context.Context, r hunt.Request) (s hunt.Seed, err error) {
		err = hunt.Workers{}.Share(ctx, hunt.Job{Of: m.Targets, N: 1, Do: func(ctx context.Context, _ int, simulate hunt.Simulate) (err error) {
			s, err = simulate(ctx, r)
			return err
		}})
		return s, err
	}
	ask := func(resolve string) compare.Cell {
		v := variant{m.Targets[0], map[string]string{"resolve": resolve}}
		cell, err := m.cell(t.Context(), simulate, v, compare.Column{Name: "clock", Kind: string(nemesis.Clock)})
		if err != nil || cell.Error != "" {
			t.Fatalf("%s, seed %d: %v %s", resolve, m.Seed, err, cell.Error)
		}
		return cell
	}

	// About four seeds in five show the violation, so ten seeds all but never miss it.
	cell := ask("lww-wall")
	for cell.Answers[compare.Causal].Holds != compare.No && m.Seed < 10 {
		m.Seed++
		cell = ask("lww-wall")
	}
	f := cell.Answers[compare.Causal]
	if f.Holds != compare.No {
		t.Fatalf("lww-wall: no violation in %d seeds; the last answer is %+v", m.Seed, f)
	}
	opened, err := store.Open(f.Run)
	if err != nil || opened.Manifest.Model != "causal" || f.Run == cell.Answers[compare.Linearizable].Run {
		t.Fatalf("the proof is not a run of its own with the model causal: %v, %+v", err, cell)
	}
	if r := object.KeyValue(object.KeyValueOptions{}).Check(t.Context(), opened.History); r.Verdict != checker.Invalid || r.Anomalies[0].Why != f.Why {
		t.Errorf("%s is %s, but the matrix says %s", f.Run, r.Verdict, f.Why)
	}
	if f := ask("lww").Answers[compare.Causal]; f.Holds != compare.Yes {
		t.Errorf("lww, seed %d: %+v", m.Seed, f)
	}
}

// An interrupted matrix has the cells that were complete, and counts the others.
func TestInterrupted(t *testing.T) {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	m := Matrix{Targets: some(t, "causal"), Kinds: []nemesis.Kind{nemesis.Kill, nemesis.Pause}, Seeds: 1, Store: t.TempDir(), Each: func(done, _ int) {
		if done == 1 {
			cancel()
		}
	}}
	got, err := m.Take(ctx)
	if err != nil || got.State != store.Interrupted || got.Verdict != checker.Unknown || got.Missing != 2 {
		t.Fatalf("%v, %+v", err, got)
	}
	if cells := got.Rows[0].Cells; cells[0].Missing || cells[0].Seeds != 1 || !cells[1].Missing || !cells[2].Missing {
		t.Errorf("%+v", cells)
	}
}

// A target has a row for each set of flags with which it promises, permits or serves something
// else.
func TestVariants(t *testing.T) {
	for _, test := range []struct{ target, want string }{
		{"causal", "causal"},
		{"chain", "chain; chain --leases=true; chain --reads craq"},
		{"raft", "raft; raft --reads lease"},
		{"total", "total; total --order sequencer; total --order raft"},
		{"fifo", "fifo; fifo --by tcp"},
		{"breaker", "breaker; breaker --breaker=false"},
		{"primary", "primary; primary --reads primary; primary --sync one; primary --sync quorum; primary --failover monitor; " +
			"primary --failover monitor --reads primary; primary --failover monitor --sync one; primary --failover monitor --sync quorum"},
	} {
		var names []string
		for _, v := range variantsOf(some(t, test.target)[0]) {
			names = append(names, v.name())
		}
		want := strings.Split(test.want, "; ")
		slices.Sort(names)
		if slices.Sort(want); !slices.Equal(names, want) {
			t.Errorf("%q, want %q", names, want)
		}
	}
}

// Small clusters cannot have all shapes of partitions.
func TestUnsupportedShape(t *testing.T) {
	target := some(t, "causal")[0]
	target.Nodes = slices.Clone(target.Nodes)
	target.Nodes[0].Count = 2
	v := variant{target, nil}
	for shape, want := range map[string]string{"halves": "", "bridge": "causal has too few nodes for a partition of the shape bridge"} {
		if got := v.unsupported(compare.Column{Kind: "partition", Shape: shape}); got != want {
			t.Errorf("%s: %q, want %q", shape, got, want)
		}
	}
}

// A run without a result neither hides a broken promise nor lets its row meet a need.
func TestConclude(t *testing.T) {
	yes, no := compare.Finding{Holds: compare.Yes}, compare.Finding{Holds: compare.No}
	for name, test := range map[string]struct {
		cell    compare.Cell
		verdict checker.Verdict
		met     int
	}{
		"kept":            {compare.Cell{Answers: map[string]compare.Finding{compare.Promises: yes}}, checker.Valid, 1},
		"failed":          {compare.Cell{Error: "too slow", Answers: map[string]compare.Finding{compare.Promises: yes}}, checker.Unknown, 0},
		"broken":          {compare.Cell{Answers: map[string]compare.Finding{compare.Promises: no}}, checker.Invalid, 0},
		"broken, failed":  {compare.Cell{Error: "too slow", Answers: map[string]compare.Finding{compare.Promises: no}}, checker.Invalid, 0},
		"undecided":       {compare.Cell{Answers: map[string]compare.Finding{compare.Promises: {Holds: compare.Unknown}}}, checker.Vacuous, 0},
		"half decided":    {compare.Cell{Seeds: 4, Answers: map[string]compare.Finding{compare.Promises: {Holds: compare.Yes, Seeds: 2}}}, checker.Valid, 1},
		"seldom decided":  {compare.Cell{Seeds: 5, Answers: map[string]compare.Finding{compare.Promises: {Holds: compare.Yes, Seeds: 2}}}, checker.Vacuous, 1},
		"no run":          {compare.Cell{}, checker.Vacuous, 0},
		"not reached yet": {compare.Cell{Missing: true}, checker.Unknown, 0},
	} {
		m := &compare.Matrix{Verdict: checker.Valid, Needs: []string{compare.Promises}, Columns: []compare.Column{{Name: "none"}}, Rows: []compare.Row{{Name: "a", Cells: []compare.Cell{test.cell}}}}
		if conclude(m); m.Verdict != test.verdict || len(m.Met) != test.met {
			t.Errorf("%s: %s, met by %v", name, m.Verdict, m.Met)
		}
	}
}
