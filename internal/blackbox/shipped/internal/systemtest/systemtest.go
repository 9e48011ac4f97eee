// Package systemtest has the tests that every shipped system passes without an engine.
package systemtest

import (
	"bytes"
	"cmp"
	"encoding/json"
	"flag"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/node"
	"github.com/torture-harness/torture/targets"
)

var rewrite = flag.Bool("rewrite", false, "write the golden declarations anew")

// historyMax is the greatest size of a recorded history, in bytes.
const historyMax = 160 << 10

// Declaration compares the target's System under flags with the file testdata/NAME.json.
// go test -rewrite writes the file.
func Declaration(t *testing.T, target targets.Target, name string, flags map[string]string) {
	t.Helper()
	var got bytes.Buffer
	e := json.NewEncoder(&got)
	e.SetEscapeHTML(false)
	e.SetIndent("", "  ")
	must(t, e.Encode(target.System(params(t, target, targets.Published{Flags: flags}))))
	path := filepath.Join("testdata", name+".json")
	if *rewrite {
		must(t, os.MkdirAll("testdata", 0o755))
		must(t, os.WriteFile(path, got.Bytes(), 0o644))
	}
	if want, _ := os.ReadFile(path); !bytes.Equal(got.Bytes(), want) {
		t.Errorf("the declaration differs from %s: run go test -rewrite, and review the change", path)
	}
}

// Findings judges two recorded histories of each finding by the checker of its workload.
// testdata/NAME.jsonl.zst must have a declared anomaly, and testdata/NAME-control.jsonl.zst
// must be valid. torture convert writes such a file from a run.
func Findings(t *testing.T, target targets.Target) {
	for _, f := range target.Findings {
		t.Run(f.Name, func(t *testing.T) {
			if f.Doc == "" || f.Version == "" || f.Source == "" || f.Tries < 1 || f.Seen < 1 || f.Seen > f.Runs {
				t.Errorf("want Doc, Version, Source, Tries, and Seen from 1 to Runs: %+v", f)
			}
			r := judge(t, target, f)
			declared := func(a checker.Anomaly) bool {
				kind, _, _ := strings.Cut(a.Kind, ":")
				return slices.Contains(f.Anomalies, kind) || slices.Contains(f.Anomalies, a.Kind)
			}
			if r.Verdict != checker.Invalid || !slices.ContainsFunc(r.Anomalies, declared) {
				t.Errorf("the history is %s, want one of %q: %s %v", r.Verdict, f.Anomalies, r.Why, r.Anomalies)
			}
			if r := judge(t, target, control(t, target, f)); r.Verdict != checker.Valid {
				t.Errorf("the control is %s, want valid: %s %v", r.Verdict, r.Why, r.Anomalies)
			}
		})
	}
}

// control returns f with the name and the flags of its control.
func control(t *testing.T, target targets.Target, f targets.Published) targets.Published {
	t.Helper()
	flags := target.FlagsOf("", f.Flags)
	f.Name, f.Flags = f.Name+"-control", maps.Clone(flags)
	maps.Copy(f.Flags, f.Control)
	if len(f.Control) != 1 || maps.Equal(flags, f.Flags) {
		t.Errorf("the control %v must change exactly one of the flags %v", f.Control, flags)
	}
	return f
}

func judge(t *testing.T, target targets.Target, f targets.Published) checker.Result {
	t.Helper()
	path := filepath.Join("testdata", f.Name+".jsonl.zst")
	info, err := os.Stat(path)
	must(t, err)
	if info.Size() > historyMax {
		t.Errorf("%s has %d bytes, want at most %d: record a shorter run", path, info.Size(), historyMax)
	}
	h, _, err := store.ReadFile(path, histories.ReadOptions{})
	must(t, err)
	i := slices.Index(target.WorkloadNames(), f.Workload)
	if i < 0 {
		t.Fatalf("workload %q: want one of %q", f.Workload, target.WorkloadNames())
	}
	w, p := target.Workloads[i], params(t, target, f)
	if w.Model != nil {
		p.Model = cmp.Or(f.Model, w.Model(p))
	}
	return w.Checker(p).Check(t.Context(), h)
}

// params returns the parameters of a run of f.
func params(t *testing.T, target targets.Target, f targets.Published) targets.Params {
	t.Helper()
	flags := target.FlagsOf("", f.Flags)
	must(t, target.CheckFlags(flags))
	target = target.With(flags)
	cast, err := target.Cast(cmp.Or(f.Nodes, target.Size()))
	must(t, err)
	return targets.Params{
		Options: node.Options{Flags: flags}, Nodes: cast.Names(), Cast: cast,
		Clients: cmp.Or(f.Clients, 2*len(cast)), Rate: cmp.Or(f.Rate, 100), Recovery: cmp.Or(f.Recovery, 10*time.Second),
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
