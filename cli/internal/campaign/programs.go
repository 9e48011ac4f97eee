package campaign

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/cli/internal/spec"
	"github.com/torture-harness/torture/internal/histories/runname"
	"github.com/torture-harness/torture/internal/hunt"
)

// equipForProgram adapts h to nodes that are processes of a user's program. Such a run may not repeat, so the
// worker stores it the first time.
func (e *Simulator) equipForProgram(h *hunt.Hunt) {
	h.SeedLimit = cmp.Or(h.SeedLimit, spec.ProgramSeedLimit)
	h.Workers.Start = func() (hunt.Worker, error) {
		w, err := e.Start()
		return storingWorker{w, e.conductor.Store, e.conductor.Args, h.Known}, err
	}
}

// A storingWorker gives each run a directory, and removes it unless the run is a new find or torture has failed.
// Simulator.Finish stores the examples of known finds.
type storingWorker struct {
	hunt.Worker
	store string
	args  []string
	known func(hunt.Seed) bool
}

func (w storingWorker) Simulate(ctx context.Context, r hunt.Request) (hunt.Seed, error) {
	r.Store, r.Args, r.Manifest.ID = w.store, w.args, runname.At(time.Now(), r.Manifest)
	res, err := w.Worker.Simulate(ctx, r)
	if err != nil || res.Error == "" && (res.Verdict != checker.Invalid || res.Counted(w.known).Known) {
		res.Run, err = "", errors.Join(err, os.RemoveAll(filepath.Join(w.store, r.Manifest.ID)))
	}
	return res, err
}
