package hunt

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/targets"
)

// Keeper repeats the seeds that a hunt has found, and stores them as runs.
type Keeper struct {
	Target    targets.Target
	Conductor *conduct.Conductor
	// starts a worker in another process, for seeds whose node gets stuck; nil: these are
	// not kept
	Start func() (Worker, error)
	Apart bool                // simulate all seeds in processes of Start, none in this one
	Twice func(uint64) string // returns the command that runs a seed twice and compares; may be nil
	Lost  func(Seed, error)   // is called for a seed that was not kept, or gave another history; may be nil
	First *Kept               // the lowest seed that was kept; nil: none yet
}

// Kept is a seed that was repeated.
type Kept struct {
	Trial *run.Trial
	Run   *conduct.Outcome // nil if it could not be kept
	Err   error            // why it was not kept, or not completely
	seed  uint64
}

// Keep repeats a seed and stores it as a run, even if ctx has ended. It sets s.Run to the
// run's directory, and s.Error if the repetition gave another history. A seed of a user's
// program is not repeated, since its worker has stored the run and it may not repeat.
func (k *Keeper) Keep(ctx context.Context, s *Seed) {
	kept := k.again(context.WithoutCancel(ctx), s)
	if kept.Err != nil && k.Lost != nil {
		k.Lost(*s, kept.Err)
	}
	if k.First == nil || s.Seed < k.First.seed {
		k.First = kept
	}
}

func (k *Keeper) again(ctx context.Context, s *Seed) *Kept {
	if s.Run != "" && k.Target.Programs {
		return k.stored(s)
	}
	tr, err := k.Conductor.Trial(k.Target, s.Manifest, nil)
	kept := &Kept{Trial: tr, Err: err, seed: s.Seed}
	if err != nil {
		return kept
	}
	if s.Stuck || k.Conductor.Stuck || k.Apart {
		kept.Run, kept.Err = k.elsewhere(ctx, Request{Manifest: s.Manifest, Store: k.Conductor.Store, Args: k.Conductor.Args})
	} else if err := alone(ctx, func() { kept.Run, kept.Err = k.Conductor.Do(ctx, tr, nil) }); err != nil {
		kept.Err = err
	}
	if kept.Run == nil {
		return kept
	}
	s.Run = kept.Run.Run
	if again, err := hash(kept.Run.History); errors.Join(kept.Err, err) == nil && s.Hash != "" && s.Hash != again {
		s.Error = fmt.Sprintf("not deterministic: repeated, it gave another history (%s), which is %s", s.Run, kept.Run.Verdict)
		if k.Twice != nil {
			s.Error += fmt.Sprintf(". To see where they differ: %s", k.Twice(s.Seed))
		}
		s.Error += "\n" + conduct.Impure
	}
	return kept
}

// stored returns the run that the worker of a seed has stored itself.
func (k *Keeper) stored(s *Seed) *Kept {
	kept := &Kept{seed: s.Seed}
	if kept.Trial, _, kept.Err = k.Conductor.Open(s.Run); kept.Err == nil {
		kept.Run, kept.Err = k.outcomeIn(s.Run)
	}
	return kept
}

// Shrink searches the kept run in dir for the smallest part that still fails, for limit
// at most, and stores it as a run. It uses another process.
func (k *Keeper) Shrink(ctx context.Context, dir string, limit time.Duration) (*conduct.Outcome, error) {
	return k.elsewhere(ctx, Request{Shrink: dir, Limit: limit})
}

// elsewhere has another process do r, which creates a run's directory. In this process a
// node may be stuck.
func (k *Keeper) elsewhere(ctx context.Context, r Request) (*conduct.Outcome, error) {
	if k.Start == nil {
		return nil, errSpent
	}
	w, err := k.Start()
	if err != nil {
		return nil, err
	}
	defer w.Close()
	ctx, cancel := context.WithTimeout(ctx, time.Hour) // what hangs is ended before, by itself
	defer cancel()
	res, err := w.Simulate(ctx, r)
	if err == nil && res.Error != "" {
		err = errors.New(res.Error)
	}
	if err != nil {
		return nil, err
	}
	return k.outcomeIn(res.Run)
}

// outcomeIn returns the outcome of the run in dir, with its history.
func (k *Keeper) outcomeIn(dir string) (*conduct.Outcome, error) {
	o := new(conduct.Outcome)
	b, err := os.ReadFile(store.Dir(dir).Path(store.ResultName))
	if err == nil {
		err = json.Unmarshal(b, o)
	}
	if err == nil {
		var opened *store.Opened
		if opened, err = k.Conductor.Limits.Open(dir); err == nil {
			o.History = opened.History
		}
	}
	return o, err
}
