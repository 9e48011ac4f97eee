package conduct

import (
	"context"
	"errors"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/node"
	"github.com/torture-harness/torture/targets"
	"github.com/torture-harness/torture/targets/all"
)

// conducted is a simulated run of total with a bug, or without if that is "", and
// who did it.
func conducted(t *testing.T, bug string, said *[]string) (*Conductor, *Outcome) {
	t.Helper()
	c := &Conductor{Targets: all.Targets(), Store: t.TempDir(), Say: func(s string) { *said = append(*said, s) }}
	tr, err := c.Trial(named(t, c, "total"), store.Manifest{Seed: 1, Bug: bug, TimeLimit: 10 * time.Second}, nil)
	if err != nil {
		t.Fatal(err)
	}
	o, err := c.Do(t.Context(), tr, nil)
	if err != nil {
		t.Fatal(err)
	}
	return c, o
}

// What is left of a run beside it fails as the run did, and can be done again.
func TestShrink(t *testing.T) {
	var said []string
	c, whole := conducted(t, "local-first", &said)
	tr, opened, err := c.Open(whole.Run)
	if err != nil {
		t.Fatal(err)
	}
	tries := 0
	show := func(s *run.Shrunk) {
		if s != nil {
			tries = s.Tries
		}
	}
	o, err := c.Shrink(t.Context(), tr, opened.History, whole.Run, time.Minute, show)
	if err != nil || o.Verdict != checker.Invalid || o.Run != whole.Run+"-shrunk" || o.Ops >= whole.Ops/10 || tries == 0 {
		t.Fatalf("%+v, %v, after %d tries", o, err, tries)
	}
	if last := said[len(said)-1]; !strings.HasPrefix(last, "shrunk to ") {
		t.Errorf("said: %q", last)
	}
	for _, dir := range []string{whole.Run, o.Run} {
		r, err := c.Replay(dir, "")
		if err != nil {
			t.Fatal(err)
		}
		for range 2 {
			c.Store = t.TempDir()
			again, err := r.Once(t.Context())
			if err != nil || again.Verdict != checker.Invalid || !again.Repeats.Identical {
				t.Errorf("%s again: %+v, %v", dir, again, err)
			}
		}
	}
}

func TestShrinkStoresNoRunThatIsNotSmaller(t *testing.T) {
	var said []string
	c, o := conducted(t, "local-first", &said)
	for range 5 {
		dir := o.Run
		tr, opened, err := c.Open(dir)
		if err != nil {
			t.Fatal(err)
		}
		if o, err = c.Shrink(t.Context(), tr, opened.History, dir, time.Minute, nil); err != nil || o.Verdict != checker.Invalid {
			t.Fatalf("%+v, %v", o, err)
		}
		if _, err := os.Stat(dir + "-shrunk"); o.Run == dir && err != nil {
			return
		}
	}
	t.Errorf("each search has stored a further run: %q", said)
}

// A run that broke no promise is nobody's failure, and nothing to shrink.
func TestShrinkUnfit(t *testing.T) {
	var said []string
	c, o := conducted(t, "", &said)
	tr, opened, err := c.Open(o.Run)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.Shrink(t.Context(), tr, opened.History, o.Run, time.Minute, nil); !errors.As(err, new(Unfit)) || !strings.Contains(err.Error(), "only a run with an anomaly can be shrunk") {
		t.Errorf("%v", err)
	}
}

// A shrink that is interrupted before it has anything is no failure.
func TestShrinkInterrupted(t *testing.T) {
	for _, cut := range []string{"while it is judged", "while it is played again"} {
		t.Run(cut, func(t *testing.T) {
			var said []string
			c, o := conducted(t, "local-first", &said)
			tr, opened, err := c.Open(o.Run)
			if err != nil {
				t.Fatal(err)
			}
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			tr.Target.Nodes = slices.Clone(tr.Target.Nodes)
			for i := range tr.Target.Nodes {
				sound := tr.Target.Nodes[i].New
				tr.Target.Nodes[i].New = func(o node.Options) node.Node {
					cancel()
					return sound(o)
				}
			}
			if cut == "while it is judged" {
				cancel()
			}
			_, err = c.Shrink(ctx, tr, opened.History, o.Run, time.Minute, nil)
			if err != ErrInterrupted || !slices.Contains(said, "interrupted before any smaller failing run was found") {
				t.Errorf("%v, said %q", err, said)
			}
		})
	}
}

func named(t *testing.T, c *Conductor, name string) targets.Target {
	t.Helper()
	target, err := c.Targets.Named(name)
	if err != nil {
		t.Fatal(err)
	}
	return target
}
