package nemesis

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/testaid/short"
)

// spans returns the durations of faults, and of the pauses between faults of one kind,
// in the schedules of a few seeds.
func spans(t *testing.T, p Plan) (faults map[string]Fault, lasted map[string]time.Duration, calms []time.Duration) {
	faults, lasted = map[string]Fault{}, map[string]time.Duration{}
	for seed := range short.Rounds(uint64(20)) {
		w := newWorld(t, seed, p)
		w.latency = latency(time.Millisecond)
		since := map[string]histories.Time{}
		over := map[Kind]histories.Time{}
		for _, op := range w.run(p.Generator(), time.Hour) {
			f, _ := Decode(op)
			id := fmt.Sprintf("%d %s", seed, f.ID)
			switch {
			case op.F == histories.Inject && op.Type == histories.Invoke:
				faults[id] = f
				if at, ok := over[f.Kind]; ok {
					calms = append(calms, (op.Time - at).Duration())
				}
			case op.F == histories.Inject:
				since[id] = op.Time
			case op.Type == histories.Invoke && op.Time < histories.Time(p.TimeLimit):
				lasted[id] = (op.Time - since[id]).Duration()
			case op.Type == histories.OK:
				over[f.Kind] = op.Time
			}
		}
	}
	return faults, lasted, calms
}

// In the simulator, half of the faults last at least an interval. Shorter and longer
// faults are both log-uniform, from 10 ms to several intervals.
func TestDurationsAreLogUniform(t *testing.T) {
	short.Skip(t, "the statistics of many schedules")
	p := Plan{Kinds: []Kind{Kill, Loss}, Interval: 1500 * time.Millisecond, Cluster: group(5), TimeLimit: 5 * time.Minute}
	_, lasted, calms := spans(t, p)
	ends := []time.Duration{122 * time.Millisecond, 1500 * time.Millisecond, 3 * time.Second, 6001 * time.Millisecond}
	var counts [4]int
	for id, d := range lasted {
		part := slices.IndexFunc(ends, func(end time.Duration) bool { return d < end })
		if d < shortestFault || part < 0 {
			t.Errorf("%s lasts %v: want 10ms to 6s", id, d)
			continue
		}
		counts[part]++
	}
	for i, n := range counts {
		if n*5 < len(lasted) || n*3 > len(lasted) {
			t.Errorf("below %v: %d of %d faults, want about a quarter of them", ends[i], n, len(lasted))
		}
	}
	slices.Sort(calms)
	if low, high := calms[0], calms[len(calms)*9/10]; low < 75*time.Millisecond || low > 150*time.Millisecond || high > 2250*time.Millisecond {
		t.Errorf("calms from %v, and nine tenths of them up to %v: want 75ms to 2.25s", low, high)
	}
}

// In containers, no fault is too short to be observed.
func TestDurationsInContainers(t *testing.T) {
	p := Plan{Kinds: Kinds, Interval: 3 * time.Second, Cluster: group(5), TimeLimit: 2 * time.Minute, Containers: true}
	faults, lasted, _ := spans(t, p)
	for id, d := range lasted {
		if f := faults[id]; d < minDuration(f, true) {
			t.Errorf("%s %s lasts %v, and it takes %v to see it", id, f.Kind, d, minDuration(f, true))
		}
	}
	if got, want := minDuration(Fault{Kind: Loss, Params: Params{Probability: 0.01}}, true), minDuration(Fault{Kind: Loss, Params: Params{Probability: 0.5}}, true); got <= want {
		t.Errorf("rare losses are seen in %v, frequent ones in %v", got, want)
	}
}
