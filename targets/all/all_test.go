package all

import (
	"bytes"
	"context"
	"flag"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/testaid/short"
	_ "github.com/torture-harness/torture/internal/testaid/testgc"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/targets"
)

var (
	first = flag.Uint64("first", 1, "the first seed")
	seeds = flag.Uint64("seeds", 0, "how many seeds every promise must hold for; 0: one run of each target's first promise")
	bugs  = flag.Bool("bugs", false, "search for every planted bug; else only for those that are found within 5 runs")
)

// TestPromises runs every target under all faults of each promise. The seed determines
// the flags that a promise leaves open.
//
//	go test ./targets/all -run TestPromises/raft -seeds 500
func TestPromises(t *testing.T) {
	for _, target := range Targets() {
		promises, n := target.Promises, *seeds
		if n == 0 {
			promises, n = promises[:min(1, len(promises))], 1
		}
		for _, p := range promises {
			t.Run(target.Name+"/"+p.Workload+"/"+flagsOf(p.When), func(t *testing.T) {
				t.Logf("%s", p.Guarantee)
				for seed := *first; seed < *first+n; seed++ {
					m := store.Manifest{Seed: seed, Workload: p.Workload, Flags: drawn(target, p.When, seed), Nemesis: names(p.Under)}
					h, r := simulate(t, target, run.Draw(target, m))
					if r.Verdict == checker.Invalid || r.Verdict == checker.Unknown {
						t.Errorf("seed %d %s: %s %s (of %d ops)%s", seed, flagsOf(m.Flags), r.Verdict, r.Why, h.Len(), anomalies(r))
					}
					if r.Verdict == checker.Vacuous {
						t.Logf("seed %d %s: vacuous: %s", seed, flagsOf(m.Flags), r.Why)
					}
				}
			})
		}
	}
}

// TestBugs searches for every planted bug. One of its declared anomalies must appear within
// the declared number of runs.
//
//	go test ./targets/all -run TestBugs -bugs
func TestBugs(t *testing.T) {
	short.Skip(t, "the search for anomalies in many runs")
	for _, target := range Targets() {
		for _, b := range target.Bugs {
			t.Run(target.Name+"/"+b.Name, func(t *testing.T) {
				if !*bugs && b.Within > 5 {
					t.Skip("may take minutes: -bugs")
				}
				other := map[string]int{}
				for n := range uint64(b.Within) {
					m := store.Manifest{Seed: *first + n, Bug: b.Name, Nemesis: names(b.Under)}
					_, r := simulate(t, target, run.Draw(target, m))
					for _, a := range r.Anomalies {
						if kind, _, _ := strings.Cut(a.Kind, ":"); slices.Contains(b.Anomalies, kind) {
							t.Logf("found in run %d: %s: %s", n+1, a.Kind, a.Why)
							return
						}
						other[a.Kind]++
					}
				}
				t.Errorf("not found in %d runs by one of %v; what was seen: %v", b.Within, b.Anomalies, other)
			})
		}
	}
}

// TestDeterminism runs a seed of every target twice, under all of its faults. Both
// histories must have the same bytes.
func TestDeterminism(t *testing.T) {
	for _, target := range Targets() {
		t.Run(target.Name, func(t *testing.T) {
			var texts [2][]byte
			for i := range texts {
				m := run.Draw(target, store.Manifest{Seed: *first, Nemesis: names(target.Faults), TimeLimit: 10 * time.Second})
				trial, err := run.NewTrial(target, m, nil)
				if err != nil {
					t.Fatal(err)
				}
				w := trial.Simulated()
				err = run.Loop(t.Context(), trial.Plan(w.Now()), w, func(op histories.Op) error {
					texts[i] = append(histories.AppendJSON(texts[i], op), '\n')
					return nil
				})
				w.Close()
				if err != nil {
					t.Fatal(err)
				}
			}
			if !bytes.Equal(texts[0], texts[1]) {
				a, b := bytes.Split(texts[0], []byte("\n")), bytes.Split(texts[1], []byte("\n"))
				i := 0
				for i < len(a) && i < len(b) && bytes.Equal(a[i], b[i]) {
					i++
				}
				t.Errorf("line %d differs:\n%s\n%s", i+1, a[min(i, len(a)-1)], b[min(i, len(b)-1)])
			}
		})
	}
}

func simulate(t *testing.T, target targets.Target, m store.Manifest) (histories.History, checker.Result) {
	t.Helper()
	trial, err := run.NewTrial(target, m, nil)
	if err != nil {
		t.Fatal(err)
	}
	h, r, err := trial.Simulate(context.Background())
	if err != nil {
		t.Errorf("faults %v: %v", m.Nemesis, err)
	}
	return h, r
}

// drawn adds a random value for each flag that is missing in flags.
func drawn(target targets.Target, flags map[string]string, seed uint64) map[string]string {
	all := map[string]string{}
	for i, f := range target.Flags {
		r := rand.New(rand.NewPCG(seed, uint64(i)))
		all[f.Name] = f.Values[r.IntN(len(f.Values))]
		if v, ok := flags[f.Name]; ok {
			all[f.Name] = v
		}
	}
	return all
}

func names(kinds []nemesis.Kind) (names []string) {
	for _, k := range kinds {
		names = append(names, string(k))
	}
	return names
}

func flagsOf(flags map[string]string) string {
	var all []string
	for k, v := range flags {
		all = append(all, k+"="+v)
	}
	slices.Sort(all)
	return strings.Join(all, ",")
}

func anomalies(r checker.Result) string {
	var b strings.Builder
	for _, a := range r.Anomalies[:min(5, len(r.Anomalies))] {
		b.WriteString("\n  " + a.Kind + ": " + a.Why)
	}
	return b.String()
}

// TestDeclarations checks the declaration of each target without running it.
func TestDeclarations(t *testing.T) {
	var seen []string
	for _, target := range Targets() {
		t.Run(target.Name, func(t *testing.T) {
			if slices.Contains(seen, target.Name) {
				t.Errorf("there are two of that name")
			}
			seen = append(seen, target.Name)
			if target.Doc == "" || target.Source == "" || target.Messages == nil {
				t.Errorf("a doc, a source or messages are missing")
			}
			leaves := slices.ContainsFunc(target.Admin, func(a nemesis.Admin) bool { return a.Leaves && a.Undo != "" })
			if able := slices.Contains(target.Faults, nemesis.Membership); able != leaves || able != (target.Members != "") {
				t.Errorf("membership among the faults, an operation to leave that can be undone, and one that lists members: it has some, want all or none")
			}
			others := slices.ContainsFunc(target.Admin, func(a nemesis.Admin) bool { return !a.Leaves })
			if able := slices.Contains(target.Faults, nemesis.Maintenance); able != others {
				t.Errorf("maintenance among the faults: %t; operations for it: %t", able, others)
			}
			if err := target.CheckRoles(); err != nil {
				t.Error(err)
			}
			if _, err := target.LogPatterns(); err != nil {
				t.Error(err)
			}
			kinds := func(what string, under []nemesis.Kind) {
				for _, k := range under {
					if !slices.Contains(target.Faults, k) {
						t.Errorf("%s: fault %s is not among those that the target offers", what, k)
					}
				}
			}
			workload := func(what, name string) {
				if !slices.Contains(target.WorkloadNames(), name) {
					t.Errorf("%s: there is no workload %q", what, name)
				}
			}
			for _, p := range target.Promises {
				workload("promise", p.Workload)
				kinds("promise of "+p.Workload, p.Under)
				if err := target.CheckFlags(p.When); err != nil {
					t.Errorf("promise of %s: %v", p.Workload, err)
				}
			}
			for _, w := range target.WorkloadNames() {
				if !slices.ContainsFunc(target.Promises, func(p targets.Promise) bool { return p.Workload == w }) {
					t.Errorf("nothing is promised of workload %s", w)
				}
			}
			if err := target.CheckKinds(); err != nil {
				t.Error(err)
			}
			for _, p := range target.Permits {
				kinds("permit of "+p.Anomaly, p.Under)
				if err := target.CheckFlags(p.When); err != nil {
					t.Errorf("permit of %s: %v", p.Anomaly, err)
				}
			}
			for _, b := range target.Bugs {
				workload(b.Name, b.Workload)
				kinds(b.Name, b.Under)
				if err := target.CheckFlags(b.Flags); err != nil {
					t.Errorf("%s: %v", b.Name, err)
				}
				if b.Doc == "" || b.Within < 1 || len(b.Anomalies) == 0 {
					t.Errorf("%s: a doc, anomalies or a number of runs are missing", b.Name)
				}
			}
		})
	}
}

func TestNamed(t *testing.T) {
	for _, target := range Targets() {
		if got, err := Targets().Named(target.Name); err != nil || got.Name != target.Name {
			t.Errorf("Named(%q) = %q, %v", target.Name, got.Name, err)
		}
	}
	for name, want := range map[string]string{
		"totall": `there is no target "totall": did you mean total?`,
		"tota":   `did you mean total?`,
		"":       `there is no target "" (there are `,
		"zebra":  `there is no target "zebra" (there are `,
	} {
		if _, err := Targets().Named(name); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Named(%q): %v, want %q", name, err, want)
		}
	}
}
