package docker

import (
	"context"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/torture-harness/torture/docker/internal/cluster"
	"github.com/torture-harness/torture/docker/internal/host/wire"
	"github.com/torture-harness/torture/internal/nemesis/ledger"
	"github.com/torture-harness/torture/nemesis"
)

// clockTolerance is the largest accepted difference between a clock and its expected
// time.
const clockTolerance = 2 * time.Millisecond

// checkClock tests whether the node's clocks show the effect of f. If inForce is false,
// the effect must be over.
func (ck *clockFaults) checkClock(ctx context.Context, m *cluster.Member, ls leases, f nemesis.Fault, inForce bool) []nemesis.Check {
	want := "clock " + f.Params.Shape
	if !inForce {
		ck.w.recovery.await(ctx, m)
	}
	got, seen, err := clockShows(ctx, m, ls, f, inForce)
	if err != nil {
		return []nemesis.Check{{Node: m.Name, Want: want, Got: err.Error()}}
	}
	return []nemesis.Check{verdict(m.Name, "", want, got, seen, inForce)}
}

// clockShows reports in seen whether the node's clocks show the effect of f, and
// describes the clocks in got. ls are all active faults, whose effects add up. After the
// cure of a jump, seen is true unless the clocks show exactly the effects of the other
// faults.
func clockShows(ctx context.Context, m *cluster.Member, ls leases, f nemesis.Fault, inForce bool) (got string, seen bool, err error) {
	p := f.Params
	others := time.Duration(0)    // sum of the jumps of other faults
	strobes := []time.Duration{0} // offsets that the strobes may cause together
	rate := 1.0
	for _, l := range ledger.On(ls, m.Name, nemesis.Clock) {
		switch q := l.Params; {
		case q.Shape == "strobe":
			for _, s := range strobes {
				strobes = append(strobes, s+time.Duration(q.Offset))
			}
		case l.ID == f.ID:
		case q.Shape == "jump":
			others += time.Duration(q.Offset)
		case q.Shape == "drift":
			rate *= 1 + q.Drift
		}
	}
	switch p.Shape {
	case "strobe":
		return measureStrobe(ctx, m, f)
	case "drift":
		measured, err := clockRate(ctx, m)
		if err != nil {
			return "", false, err
		}
		// The rate must be closer to the one with f than to the one without.
		return fmt.Sprintf("rate %.4f", measured), math.Abs(measured-rate*(1+p.Drift)) < math.Abs(measured-rate), nil
	default: // jump
		r, err := readClock(ctx, m)
		if err != nil {
			return "", false, err
		}
		want := others
		if inForce {
			want += time.Duration(p.Offset)
		}
		matches := slices.ContainsFunc(strobes, func(s time.Duration) bool { return (wallOffset(r) - s - want).Abs() <= clockTolerance })
		return fmt.Sprintf("offset %v", r.Wall-r.TrueWall), matches == inForce, nil
	}
}

// measureStrobe watches the clock for two periods of the strobe f. seen reports whether
// the clock jumps back and forth by the offset of f.
func measureStrobe(ctx context.Context, m *cluster.Member, f nemesis.Fault) (got string, seen bool, err error) {
	period, offset := time.Duration(f.Params.Period), time.Duration(f.Params.Offset)
	low, high := time.Duration(math.MaxInt64), time.Duration(math.MinInt64)
	for until := time.Now().Add(2*period + cluster.SilenceTimeout); time.Now().Before(until); {
		r, err := readClock(ctx, m)
		if err != nil {
			return "", false, err
		}
		low, high = min(low, wallOffset(r)), max(high, wallOffset(r))
		if seen = high-low >= offset.Abs()-clockTolerance; seen {
			break
		}
		time.Sleep(min(period/4, 20*time.Millisecond))
	}
	return fmt.Sprintf("swings %v", high-low), seen, nil
}

// wallOffset returns how far the node's time of day is ahead of the machine's, without
// the part that drift has caused.
func wallOffset(r wire.ClockReading) time.Duration { return r.Offset - r.Drifted }

// clockRateTime is how long clockRate watches a clock.
const clockRateTime = 20 * time.Millisecond

// clockRate measures how fast the node's clock runs, relative to the machine's clock. 1
// means equally fast.
func clockRate(ctx context.Context, m *cluster.Member) (float64, error) {
	before, err := readClock(ctx, m)
	if err != nil {
		return 0, err
	}
	time.Sleep(clockRateTime)
	after, err := readClock(ctx, m)
	if err != nil {
		return 0, err
	}
	own, drifted := after.Now-before.Now, after.Drifted-before.Drifted
	return float64(own) / float64(own-drifted), nil
}

func readClock(ctx context.Context, m *cluster.Member) (r wire.ClockReading, err error) {
	body, err := m.Call(ctx, "GET", wire.Clocks, nil, time.Second)
	if err != nil {
		return r, err
	}
	return r, json.Unmarshal(body, &r)
}
