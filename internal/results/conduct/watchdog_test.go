package conduct

import (
	"context"
	"errors"
	"math"
	"testing"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/targets/all"
)

// The watchdog grants what a run may well spend in silence.
func TestHangLimit(t *testing.T) {
	for _, test := range []struct {
		m    store.Manifest
		want time.Duration // at least
	}{
		{store.Manifest{Rate: 100}, time.Minute},
		{store.Manifest{Rate: 100, Recovery: time.Hour}, time.Hour},
		{store.Manifest{Rate: 100, Timeout: time.Hour}, time.Hour},
		{store.Manifest{Rate: 100, End: time.Hour}, time.Hour},
		{store.Manifest{Rate: 1e-3}, time.Hour},
		{store.Manifest{Rate: 1e-300}, time.Hour},
		{store.Manifest{Rate: 100, Recovery: math.MaxInt64, Timeout: math.MaxInt64, End: math.MaxInt64}, 48 * time.Hour},
	} {
		if got := hangLimit(test.m); got < test.want || test.m.Recovery < math.MaxInt64 && got > 48*time.Hour {
			t.Errorf("%+v: %v, want %v at least", test.m, got, test.want)
		}
	}
}

// mute is a world that completes no operation, and goes on to record the load of its
// machine.
type mute struct {
	run.World // what else there is nobody asks for
	nodes     []string
	began     time.Time
	open      context.Context // until close
	close     context.CancelFunc
}

func (m mute) Nodes() []string           { return m.nodes }
func (m mute) Roles() []histories.Player { return nil }
func (m mute) Now() histories.Time       { return histories.Time(time.Since(m.began)) }
func (m mute) Stamp(*histories.Op)       {}
func (m mute) Invoke(histories.Op)       {}

func (m mute) Wait(ctx context.Context, until histories.Time) (op histories.Op, ok bool, err error) {
	if until <= m.Now() {
		return op, false, nil
	}
	select {
	case <-m.open.Done():
		return op, false, errors.New("the world is closed")
	case <-ctx.Done():
		return op, false, ctx.Err()
	case <-time.After(time.Millisecond):
		return histories.Op{Process: histories.World, Type: histories.Info, F: histories.LoadRecord, Value: histories.Encode(histories.Load{})}, true, nil
	}
}

func (m mute) Heal(context.Context) error { return nil }

func (m mute) Close() error {
	m.close()
	return nil
}

// A run hangs although its world still tells of the machine's load.
func TestHangUnderLoadRecords(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	elsewhere := run.Place{
		Name: "elsewhere", TimeLimit: func([]string) time.Duration { return time.Minute }, Timeout: time.Second, Interval: time.Second,
		Launch: func(_ context.Context, tr *run.Trial, _ run.Setting) (run.World, error) {
			w := mute{nodes: tr.Nodes, began: time.Now()}
			w.open, w.close = context.WithCancel(context.Background())
			return w, nil
		},
	}
	exited := make(chan struct{})
	c := &Conductor{Targets: all.Targets(), Places: []run.Place{elsewhere}, Store: t.TempDir(), Hang: 300 * time.Millisecond, Exit: func() { close(exited) }}
	tr, err := c.Trial(named(t, c, "total"), store.Manifest{World: "elsewhere"}, nil)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.Do(ctx, tr, nil); err == nil {
		t.Error("a run ends well of which no operation was completed")
	}
	select {
	case <-exited:
	case <-ctx.Done():
		t.Error("nobody notices that the run hangs")
	}
}
