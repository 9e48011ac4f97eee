package conduct

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/sim"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets/all"
)

// A run that is interrupted while its world comes up is that, and no failure,
// whatever the world says of it; but if some of it is left.
func TestInterruptedLaunch(t *testing.T) {
	for why, want := range map[error]store.State{errors.New("it took too long"): store.Interrupted, remains{}: store.Failed} {
		ctx, cancel := context.WithCancel(t.Context())
		elsewhere := run.Place{
			Name: "elsewhere", TimeLimit: func([]string) time.Duration { return time.Minute }, Timeout: time.Second, Interval: time.Second,
			Launch: func(context.Context, *run.Trial, run.Setting) (run.World, error) {
				cancel()
				return nil, why
			},
		}
		c := &Conductor{Targets: all.Targets(), Places: []run.Place{elsewhere}, Store: t.TempDir()}
		tr, err := c.Trial(named(t, c, "total"), store.Manifest{World: "elsewhere"}, nil)
		if err != nil {
			t.Fatal(err)
		}
		o, err := c.Do(ctx, tr, nil)
		if o == nil || o.State != want || (err != nil) != (want == store.Failed) {
			t.Errorf("%v: %+v, %v; want it %s", why, o, err, want)
		}
	}
}

// A failed removal is reported beside the verdict. Any other error of Close fails the run.
func TestFailedRemoval(t *testing.T) {
	for closed, judged := range map[error]bool{errors.Join(remains{}): true, errors.Join(remains{}, errors.New("records are lost")): false} {
		place := run.Simulator()
		place.Name = "elsewhere"
		place.Launch = func(_ context.Context, tr *run.Trial, _ run.Setting) (run.World, error) {
			return unclosable{tr.Simulated(), closed}, nil
		}
		var said string
		c := &Conductor{Targets: all.Targets(), Places: []run.Place{place}, Store: t.TempDir(), Say: func(s string) { said += s }}
		tr, err := c.Trial(named(t, c, "total"), store.Manifest{World: place.Name, Seed: 1}, nil)
		if err != nil {
			t.Fatal(err)
		}
		o, err := c.Do(t.Context(), tr, nil)
		if o == nil || (err == nil) != judged || (o.Verdict == checker.Valid) != judged || (o.RemovalError != "") != judged {
			t.Errorf("%v: %+v, %v; want a verdict: %v", closed, o, err, judged)
		}
		if told := fmt.Sprint(said, err); !strings.Contains(told, "some is left") || !strings.Contains(told, "torture clean") {
			t.Errorf("%v: %q lacks the error or its remedy", closed, told)
		}
	}
}

// A slow engine may take eleven minutes to remove a cluster.
func TestSlowRemoval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		place := run.Simulator()
		place.Name = "elsewhere"
		place.Launch = func(_ context.Context, tr *run.Trial, _ run.Setting) (run.World, error) {
			return slowToClose{tr.Simulated()}, nil
		}
		c := &Conductor{Targets: all.Targets(), Places: []run.Place{place}, Store: t.TempDir(), Exit: func() { t.Error("the watchdog ends the run") }}
		tr, err := c.Trial(named(t, c, "total"), store.Manifest{World: place.Name, Seed: 1}, nil)
		if err != nil {
			t.Fatal(err)
		}
		if o, err := c.Do(t.Context(), tr, nil); err != nil || o.Verdict != checker.Valid {
			t.Errorf("%+v, %v; want a valid run", o, err)
		}
	})
}

type slowToClose struct{ *sim.World }

func (w slowToClose) Close() error {
	<-time.After(11 * time.Minute)
	return w.World.Close()
}

type unclosable struct {
	*sim.World
	err error
}

func (w unclosable) Close() error { return errors.Join(w.World.Close(), w.err) }

type remains struct{}

func (remains) Error() string { return "some is left" }
func (remains) Left() bool    { return true }

// Of a run that was cut short, what is judged is a consistent cut.
func TestKnown(t *testing.T) {
	const (
		n1 = `{"time":1,"process":"n1","type":"info","f":"started","lamport":1}` + "\n"
		n2 = `{"time":2,"process":"n2","type":"info","f":"started","lamport":2}` + "\n"
		n3 = `{"time":3,"process":"n1","type":"info","f":"bcast","lamport":3}` + "\n"
		n4 = `{"time":4,"process":"n2","type":"info","f":"deliver","lamport":4}` + "\n"
		n5 = `{"time":5,"process":"n2","type":"info","f":"deliver","lamport":5}` + "\n"
		w6 = `{"time":6,"process":"world","type":"info","f":"heal","lamport":6}` + "\n"
		c7 = `{"time":7,"process":"n1","type":"info","f":"crash","lamport":7}` + "\n"
		r8 = `{"time":8,"process":"n1","type":"info","f":"restart","lamport":8}` + "\n"
		n9 = `{"time":9,"process":"n2","type":"info","f":"deliver","lamport":9}` + "\n"
	)
	for _, test := range []struct {
		name, history string
		want          int
	}{
		{"nothing", "", 0},
		{"all are up to the same", n1 + n2, 1},
		{"the least of the last", n1 + n2 + n3 + n4 + n5 + w6, 3},
		{"one said nothing", n1 + n3, 0},
		{"one has ended", n1 + n2 + n3 + n4 + c7 + n9, 6},
		{"one has ended and begun again", n1 + n2 + n3 + c7 + r8 + n9, 5},
	} {
		h, _, err := store.Read(strings.NewReader(test.history), "test.jsonl", histories.ReadOptions{})
		if err != nil {
			t.Fatal(err)
		}
		cut := known(h, []string{"n1", "n2"})
		if cut.Len() != test.want {
			t.Errorf("%s: %d events of %d, want %d", test.name, cut.Len(), h.Len(), test.want)
		}
		for i := range cut.Len() {
			if got, want := histories.Encode(cut.At(i)), histories.Encode(h.At(i)); string(got) != string(want) {
				t.Errorf("%s: op %d is %s, want %s", test.name, i, got, want)
			}
		}
	}
}

// Only results of earlier versions are recognized by the words of their error.
func TestCulpritSurvivesInTheResult(t *testing.T) {
	for stored, want := range map[string]bool{
		`{"state":"failed","error":"other words","culprit":"client"}`:                       true,
		`{"state":"failed","error":"a log says: the client is broken","culprit":"torture"}`: false,
		`{"state":"failed","error":"op 3: the client is broken: no JSON"}`:                  true,
		`{"state":"failed","error":"the disk is full"}`:                                     false,
	} {
		dir, c := t.TempDir(), &Conductor{}
		if err := store.Dir(dir).SaveFile(store.ResultName, []byte(stored)); err != nil {
			t.Fatal(err)
		}
		for range 2 {
			cut := c.CutShort(dir, 0)
			if errors.Is(cut, system.ErrBroken) != want {
				t.Errorf("%s: want a broken client: %v", stored, want)
			}
			if err := recorded(dir, cut); err != nil {
				t.Fatal(err)
			}
		}
	}
}
