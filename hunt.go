// Package torture tests your own system from a Go test. Hunt simulates the nodes of a
// target, that is, of your system with its guarantees. It searches for a run that
// violates them. Explore tries all executions of a small cluster instead. Run tests a real
// system, such as that of a compose file, with your client in Go. Drive only calls a
// client function of yours, which may use any system. The command line is package cli.
package torture

import (
	"bytes"
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/resources"
	"github.com/torture-harness/torture/internal/hunt"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/report"
	"github.com/torture-harness/torture/targets"
)

// Options limit the search of Hunt. With the zero value, Hunt checks all guarantees of
// the target. It injects every kind of fault under which at least one of them must hold.
type Options struct {
	Seeds    int               // maximum number of seeds; 0: 100, or 10 with -short
	First    uint64            // the first seed; the others follow it
	Workload string            // name of the workload; "": the one that reveals Bug; without Bug, each seed draws one
	Model    string            // consistency model to check, such as causal for the workload register; "": the target's own guarantees
	Flags    map[string]string // flags of the target; each seed draws values for all others
	Nemesis  []nemesis.Kind    // kinds of faults to inject; nil: all under which some guarantee must hold
	Bug      string            // name of a deliberate defect of the target, to switch on; "": none
	Store    string            // folder for failed runs; "": runs, next to the test
}

// envSeed is the environment variable that limits every Hunt to one seed, and gives it to every Run.
const envSeed = "TORTURE_SEED"

// Hunt simulates many runs of a target in parallel. Each has a seed, from which its
// cluster, load and faults are drawn. The test fails if a run violates a guarantee, if a
// run has no verdict, or if most runs are vacuous. It also fails if at least three runs had
// one kind of fault, and all of these are vacuous. The message shows the few operations
// and faults that suffice for the violation, the run's directory, and the command that
// repeats it. A hunt ends before the test's deadline.
//
// The runs are simulated in other processes. Each of them is the test program, started
// again for this test only. So the test's code before the call of Hunt runs in each
// process.
func Hunt(t testing.TB, target targets.Target, o Options) {
	t.Helper()
	start := workers(t, target)
	if start == nil {
		return
	}
	h, err := o.hunt(target)
	if err != nil {
		t.Error(err)
		return
	}
	h.Again = func(seed uint64) string { return repeats(t, seed) }
	h.Workers = hunt.Workers{Count: min(resources.Processors(), h.Seeds), Start: start}
	shrink := time.Minute
	h.SeedLimit = 5 * time.Minute // for a slow machine, and the race detector
	if left, ok := timeLeft(t); ok {
		h.Limit, shrink = left*3/4, min(shrink, left/8)
		h.SeedLimit = max(time.Minute, h.Limit/2) // less, or one that hangs is not noticed
	}
	folder, err := filepath.Abs(cmp.Or(o.Store, "runs"))
	if err != nil {
		t.Error(err)
		return
	}
	k := &hunt.Keeper{Target: target, Conductor: &conduct.Conductor{Store: folder, Args: os.Args[1:]}, Start: start, Apart: true, Twice: h.Again}
	h.Keep = func(s *hunt.Seed) { k.Keep(t.Context(), s) }
	tally, err := h.Run(t.Context())
	switch {
	case err != nil:
		t.Error(err)
	case tally.Verdict == checker.Valid:
		t.Log(tally)
	case len(tally.Found) > 0 && tally.Found[0].Error == "":
		t.Errorf("%s is invalid: %s\n%s", target.Name, tally, story(t, k, shrink))
	default:
		t.Errorf("%s is %s: %s", target.Name, tally.Verdict, tally)
	}
}

// timeLeft returns the time until the deadline of a test, and whether it has one.
func timeLeft(t testing.TB) (time.Duration, bool) {
	d, ok := t.(interface{ Deadline() (time.Time, bool) })
	if !ok {
		return 0, false
	}
	end, ok := d.Deadline()
	return time.Until(end), ok
}

// hunt returns the search that o describes.
func (o Options) hunt(t targets.Target) (*hunt.Hunt, error) {
	m := store.Manifest{Workload: o.Workload, Model: o.Model, Flags: o.Flags, Bug: o.Bug}
	if o.Nemesis == nil {
		o.Nemesis = run.Simulator().Promised(t, m)
	}
	for _, k := range o.Nemesis {
		m.Nemesis = append(m.Nemesis, string(k))
	}
	if _, err := run.NewTrial(t, m, nil); err != nil {
		return nil, err
	}
	h := &hunt.Hunt{Target: t, Base: m, First: o.First, Seeds: o.Seeds, Twice: 50}
	switch {
	case o.Seeds <= 0 && testing.Short():
		h.Seeds = 10
	case o.Seeds <= 0:
		h.Seeds = 100
	}
	if seed := os.Getenv(envSeed); seed != "" {
		n, err := strconv.ParseUint(seed, 10, 64)
		if err != nil {
			return nil, fmt.Errorf("%s=%s: want the number of a seed", envSeed, seed)
		}
		h.First, h.Seeds = n, 1
	}
	return h, nil
}

// story describes the run of the lowest seed that violated a guarantee. It first removes
// operations and faults that are not needed for the violation, and spends no more time on
// that than limit.
func story(t testing.TB, k *hunt.Keeper, limit time.Duration) string {
	o, err := k.First.Run, k.First.Err
	if err != nil {
		return fmt.Sprintf("it is not kept: %v", err)
	}
	note := fmt.Sprintf("whole run: %s\n", o.Run)
	if small, err := k.Shrink(t.Context(), o.Run, limit); err != nil {
		note = fmt.Sprintf("it is not shrunk: %v\n", err)
	} else {
		o = small
	}
	in := o.Input()
	in.Command = repeats(t, o.Manifest.Seed)
	b := bytes.NewBufferString(note)
	if err := report.Text(b, in); err != nil {
		fmt.Fprintln(b, err)
	}
	return b.String()
}

// repeats returns the command that runs this test with one seed.
func repeats(t testing.TB, seed uint64) string {
	program := "."
	if info, ok := debug.ReadBuildInfo(); ok {
		program = strings.TrimSuffix(info.Path, ".test")
	}
	return fmt.Sprintf("%s=%d go test %s -run %s", envSeed, seed, program, conduct.Quoted(only(t)))
}
