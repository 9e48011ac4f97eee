//go:build unix

package containertest

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/checker/symptom"
	"github.com/torture-harness/torture/internal/hunt/hunts"
	"github.com/torture-harness/torture/internal/results/conduct"
)

// TestHuntsFindAMaskedDefect expects one hunt of ten minutes to report both defects of a store. The first crashes nodes
// in most runs, and crashed nodes cannot show the second, a wrong read. The crashes alone never make a read wrong.
func TestHuntsFindAMaskedDefect(t *testing.T) {
	s := strangersBeside(t, nightlyVaults(t))
	runs := t.TempDir()
	if *vaultStore != "" {
		runs = filepath.Join(*vaultStore, t.Name())
		if _, err := os.Stat(runs); err == nil {
			t.Fatalf("%s exists, and its runs would end the hunt; remove it", runs)
		}
	}
	p := clitest.Start(t, s.torture, []string{"STRANGER_IMAGE=" + s.image}, "hunt", "--compose", "testdata/masked.yaml", "--client", s.client,
		"--store", runs, "--json", "--keep-going", "--no-shrink", "--for", "10m")
	go interruptWhen(t.Context(), p, func() bool { return showBothDefects(runs) })
	d := p.Wait(t)
	t.Log(d.Stderr)
	d.Want(t, clitest.ExitInvalid)
	r := clitest.Decode[hunts.Result](t, d)
	t.Logf("result: after %.0f s, %v", r.Elapsed.Seconds(), r)
	if !slices.ContainsFunc(r.Groups, func(g hunts.Group) bool { return symptom.IsCrash(g.Anomaly) }) {
		t.Errorf("no find is a crash: %+v", r.Groups)
	}
	if !slices.ContainsFunc(r.Groups, func(g hunts.Group) bool { return isWrongRead(g.Anomaly) }) {
		t.Errorf("no find is a wrong read: %+v", r.Groups)
	}
}

func isWrongRead(kind string) bool { return kind == "stale-read" || kind == "nonlinearizable" }

// showBothDefects reports whether one of the stored runs has a crash, and another has a wrong read without a crash.
// A hunt could list a wrong read beside a crash as the crash's consequence.
func showBothDefects(runs string) bool {
	var crash, wrongRead bool
	listed, _ := store.List(runs) // the hunt may not have made the folder yet
	for _, run := range listed {
		var o conduct.Outcome
		if run.Dir.Load(store.ResultName, &o) != nil || o.Verdict != checker.Invalid {
			continue
		}
		if kinds := distinctKinds(o); slices.ContainsFunc(kinds, symptom.IsCrash) {
			crash = true
		} else if slices.ContainsFunc(kinds, isWrongRead) {
			wrongRead = true
		}
	}
	return crash && wrongRead
}

// interruptWhen interrupts p once holds returns true. It gives up when ctx ends.
func interruptWhen(ctx context.Context, p *clitest.Command, holds func() bool) {
	for !holds() {
		select {
		case <-ctx.Done():
			return
		case <-time.After(2 * time.Second):
		}
	}
	_ = p.Process.Signal(os.Interrupt) // p may have ended by itself
}
