package clusters

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/internal/hunt"
	"github.com/torture-harness/torture/internal/testaid/short"
)

func TestExcusedSeedRunsAgainAlone(t *testing.T) {
	short.Skip(t, "hunts in real time")
	const otherSeed, excused = 9, "unknown; not counted as violations, because the machine was overloaded or torture was delayed: final-never-ok:read, no-recovery"
	for _, c := range []struct {
		name, ends, want string
		kept             int // runs in the store
		clusters         int
		known            bool   // every find is known
		lonely           bool   // no other run is in progress
		huntEnds         string // "waiting" or "repeating"; "": the hunt goes on
	}{
		{name: "confirmed", ends: "excused no-recovery", want: "invalid: no-recovery", kept: 2},
		{name: "confirmed and known", ends: "excused no-recovery", known: true, want: "invalid: no-recovery", kept: 2},
		{name: "another find", ends: "excused stale-read", want: "invalid: stale-read; not counted as violations, because the machine was overloaded or torture was delayed: final-never-ok:read, no-recovery", kept: 2},
		{name: "another known find", ends: "excused stale-read", known: true, want: excused, kept: 2},
		{name: "not repeatable", ends: "excused valid", want: excused, kept: 1},
		{name: "excused again", ends: "excused excused", want: excused, kept: 2},
		{name: "failure", ends: "excused crash", want: "failed; not counted as violations, because the machine was overloaded or torture was delayed: final-never-ok:read, no-recovery", kept: 2},
		{name: "end of the wait", ends: "excused", huntEnds: "waiting", want: excused, kept: 1},
		{name: "end of the repetition", ends: "excused no-recovery", huntEnds: "repeating", want: excused, kept: 1},
		{name: "alone already", ends: "excused", lonely: true, want: excused, kept: 1},
		{name: "fixed number", ends: "excused", clusters: 2, want: excused, kept: 1},
		{name: "no violation", ends: "sparse", want: "unknown; not counted as violations, because the machine was overloaded or torture was delayed: few-operations:kill", kept: 1},
		{name: "nothing excused", ends: "valid", want: "valid"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			ctx, endHunt := context.WithCancel(t.Context())
			defer endHunt()
			runs, ends, tries := t.TempDir(), strings.Fields(c.ends), 0
			p := NewPool(Config{Clusters: c.clusters, Store: runs, Known: func(hunt.Seed) bool { return c.known }})
			p.cfg.Args = func(seed uint64) []string {
				if tries++; tries > 1 && p.Capacity() > 1 {
					t.Error("the repetition is not alone")
				}
				if tries > 1 && c.huntEnds == "repeating" {
					endHunt()
				}
				return []string{"-test.run=^TestRunProcess$", filepath.Join(runs, fmt.Sprintf("try%d-%d", tries, seed)), ends[tries-1]}
			}
			p.cfg.Say = func(line string) {
				switch waits := strings.Contains(line, "will run again alone"); {
				case waits && c.huntEnds == "waiting":
					endHunt()
				case waits:
					time.AfterFunc(2*aloneEvery, func() { p.release(ctx, hunt.Seed{Seed: otherSeed}, nil) })
				}
			}
			if !c.lonely {
				p.begin(otherSeed)
			}
			s, err := worker{p}.Simulate(ctx, hunt.Request{})
			if kept := len(p.storedRuns(s.Seed)); err != nil || resultOf(s) != c.want || tries != len(ends) || kept != c.kept {
				t.Errorf("%q, %v, after %d tries, with %d runs kept; want %q", resultOf(s), err, tries, kept, c.want)
			}
		})
	}
}
