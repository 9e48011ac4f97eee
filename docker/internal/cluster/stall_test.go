package cluster

import (
	"testing"
	"time"

	"github.com/torture-harness/torture/histories"
)

// A pause of the harness is recorded once.
func TestStall(t *testing.T) {
	cl := fakeCluster(t, nil, nil)
	look := func() (histories.Op, bool) {
		op, ok, err := cl.Wait(t.Context(), cl.Now())
		if err != nil {
			t.Fatal(err)
		}
		return op, ok
	}
	cl.base = cl.base.Add(-time.Minute) // before the loop begins
	if op, ok := look(); ok {
		t.Errorf("record before the loop began: %v", op)
	}
	cl.base = cl.base.Add(-10 * time.Second) // as if the harness had been stopped for 10 s
	op, ok := look()
	if !ok || op.Process != histories.World || op.Type != histories.Info || op.F != histories.StallRecord {
		t.Fatalf("got %v, %v; want a stall", op, ok)
	}
	if s, err := histories.Decode[histories.Stall](op); err != nil || s.For < 10*time.Second || s.For > time.Minute {
		t.Errorf("stall of %v, error %v", s.For, err)
	}
}
