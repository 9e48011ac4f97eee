package main

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"log"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories/store"
)

const (
	controlReplays = 10 // on the fixed release, with a verdict
	repeatReplays  = 3  // on the affected release, with a verdict
	replaysAtOnce  = 3
)

// A series counts the replays of a find on one release.
type series struct {
	Release   string   `json:"release"`
	Clean     int      `json:"clean"`           // replays with a verdict that do not show the bug
	Shown     int      `json:"shown"`           // replays that show it
	Undecided int      `json:"undecided"`       // the others
	Other     []string `json:"other,omitempty"` // kinds of anomalies in the clean replays
}

// control sets row.Control and row.Repeats. The latter shows how much a clean replay means.
func (b *benchmark) control(ctx context.Context, row *bugRow) error {
	row.Control, row.Repeats = &series{Release: row.bug.fixed}, &series{Release: row.Find.Version}
	return errors.Join(b.replay(ctx, row, row.Control, controlReplays), b.replay(ctx, row, row.Repeats, repeatReplays))
}

// replay adds the stored replays of row's find to s. If that stage is selected, it also performs the missing ones.
func (b *benchmark) replay(ctx context.Context, row *bugRow, s *series, wanted int) error {
	affected, source := row.Find.release, row.Find.Run
	target := affected.at(s.Release)
	dir := store.Dir(b.dir(affected).Path(filepath.Join("controls", target.name(), filepath.Base(source))))
	replays := dir.Path(runsName)
	stored, err := os.ReadDir(replays)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	for _, e := range stored {
		if err := s.add(filepath.Join(replays, e.Name()), row.bug); err != nil {
			return err
		}
	}
	missing := func() int { return wanted - s.Clean - s.Shown }
	done := func() bool { return missing() <= 0 || ctx.Err() != nil }
	if !b.controls || done() {
		return nil
	}
	if target.version != affected.version {
		source = dir.Path("moved")
		defer os.RemoveAll(source)
		if err := b.move(ctx, row.Find, target, source); err != nil {
			return err
		}
	}
	var mu sync.Mutex // guards s and failed
	var failed error
	try := func() {
		var outcome struct{ Run string }
		_, err := b.call(ctx, target, []string{"replay", source}, replays, &outcome)
		mu.Lock()
		defer mu.Unlock()
		if outcome.Run != "" {
			err = errors.Join(err, s.add(outcome.Run, row.bug))
		}
		failed = cmp.Or(err, failed)
		log.Printf("%s %s on %s", row.System, row.ID, s.describe())
	}
	inParallel(ctx, missing(), try)
	for i := 0; i < wanted && !done(); i++ { // one at a time, since overload may have cost the others their verdicts
		try()
	}
	if done() {
		return nil
	}
	return failed
}

// inParallel calls f n times, with up to replaysAtOnce calls in progress. It begins none after the end of ctx.
func inParallel(ctx context.Context, n int, f func()) {
	var calls sync.WaitGroup
	slots := make(chan struct{}, replaysAtOnce)
	for range n {
		slots <- struct{}{}
		if ctx.Err() != nil {
			break
		}
		calls.Go(func() {
			f()
			<-slots
		})
	}
	calls.Wait()
}

// move writes a copy of f's run for another release to dir.
func (b *benchmark) move(ctx context.Context, f *find, target release, dir string) error {
	before, err := b.prepare(ctx, f.release)
	if err != nil {
		return err
	}
	after, err := b.prepare(ctx, target)
	if err != nil {
		return err
	}
	return moveRun(store.Dir(f.Run), store.Dir(dir), store.Dir(before), store.Dir(after))
}

// add counts the replay in dir. It is clean only if it could have shown the bug.
func (s *series) add(dir string, b bug) error {
	head, err := store.Dir(dir).ReadResult(store.Limits{})
	if errors.Is(err, fs.ErrNotExist) || err == nil && head.Verdict == "" { // its history may be unreadable too
		s.Undecided++
		return nil
	}
	if err != nil {
		return err
	}
	r, err := openRun(dir)
	if err != nil {
		return err
	}
	hasVerdict := head.Verdict == checker.Valid.String() || head.Verdict == checker.Invalid.String()
	obscured := len(r.result.ExcusedKinds) > 0 || r.has(b.maskedBy...) || slices.ContainsFunc(r.result.Anomalies, makesVacuous)
	switch {
	case b.cause(r) != "":
		s.Shown++
	case hasVerdict && head.State == store.Complete && !obscured:
		s.Clean++
		s.Other = slices.Compact(slices.Sorted(slices.Values(append(s.Other, r.kinds()...))))
	default:
		s.Undecided++
	}
	return nil
}
