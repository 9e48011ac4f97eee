package main

import (
	"fmt"
	"math"
	"regexp"
	"slices"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/blackbox/runlog"
	"github.com/torture-harness/torture/nemesis"
)

// A run is a stored run, as predicates see it.
type run struct {
	dir      string
	manifest store.Manifest
	history  histories.History
	result   checker.Result
	faults   []fault // those that came into force, in the order of their injection
	log      []line  // node by node
}

// A fault lasts from the invocation of its injection to the completion of its cure.
type fault struct {
	nemesis.Fault
	evidence    nemesis.Evidence // of the injection
	from, until histories.Time
	inForce     histories.Time // completion of the injection
}

// A line is a line of a node's log, with the time at which torture received it.
type line struct {
	node string
	runlog.Line
}

// never is later than every event of a run. A duration can be added to it.
const never histories.Time = math.MaxInt64 / 2

// openRun reads the run in dir, which must have a result.
func openRun(dir string) (*run, error) {
	opened, err := store.Open(dir)
	if err != nil {
		return nil, err
	}
	var stored struct{ Result checker.Result }
	if err := opened.Load(store.ResultName, &stored); err != nil {
		return nil, err
	}
	r := &run{dir: dir, manifest: opened.Manifest, history: opened.History, result: stored.Result}
	if r.faults, err = faultsOf(r.history); err != nil {
		return nil, fmt.Errorf("%s: %w", dir, err)
	}
	for i := range r.manifest.Nodes {
		node := fmt.Sprint("n", i+1)
		lines, _ := runlog.Around(opened.Dir, node, 0, math.MaxInt32)
		for _, l := range lines {
			r.log = append(r.log, line{node, l})
		}
	}
	return r, nil
}

func faultsOf(h histories.History) (faults []fault, err error) {
	for _, in := range h.Intervals() {
		if in.InForce < 0 {
			continue
		}
		f := fault{from: h.Time(in.Inject), inForce: h.Time(in.InForce), until: never}
		if in.Over >= 0 {
			f.until = h.Time(in.Over)
		}
		if f.Fault, err = histories.Decode[nemesis.Fault](h.At(in.Inject)); err != nil {
			return nil, err
		}
		if f.evidence, err = histories.Decode[nemesis.Evidence](h.At(in.InForce)); err != nil {
			return nil, err
		}
		faults = append(faults, f)
	}
	return faults, nil
}

// anomalies returns the run's violations of these kinds.
func (r *run) anomalies(kinds ...string) []checker.Anomaly {
	return filter(r.result.Anomalies, func(a checker.Anomaly) bool { return slices.Contains(kinds, a.Kind) })
}

// struck returns the faults of these kinds that had node among their victims. "" stands for any node.
func (r *run) struck(node string, kinds ...nemesis.Kind) []fault {
	return filter(r.faults, func(f fault) bool {
		return slices.Contains(kinds, f.Kind) && (node == "" || slices.Contains(f.Targets, node))
	})
}

// logged returns the lines of node's log that match a regular expression. "" stands for any node.
func (r *run) logged(node, pattern string) []line {
	re := regexp.MustCompile(pattern)
	return filter(r.log, func(l line) bool { return (node == "" || l.node == node) && re.MatchString(l.Text) })
}

// crashes returns the kills and power losses of node. "" stands for any node.
func (r *run) crashes(node string) []fault { return r.struck(node, nemesis.Kill, nemesis.Power) }

// has reports whether the run has a violation of one of these kinds.
func (r *run) has(kinds ...string) bool { return len(r.anomalies(kinds...)) > 0 }

// logDelay is the time that a line of a log may take to reach torture.
const logDelay = 500 * time.Millisecond

// between returns the lines that may have been written in a period.
func between(lines []line, from, until histories.Time) []line {
	return filter(lines, func(l line) bool { return from <= l.Time && l.Time <= until.Add(logDelay) })
}

func filter[T any](all []T, keep func(T) bool) (kept []T) {
	for _, v := range all {
		if keep(v) {
			kept = append(kept, v)
		}
	}
	return kept
}
